# SPDX-License-Identifier: GPL-2.0-or-later
# promtool test rules test_alerts.yml
rule_files: [../../../../frontends/metrics/alerts.yml]
tests:
  - name: all is well for an hour, and then each rule fires once
    interval: 1m
    input_series:
      - {series: 'clusterd_quorate{instance="n1"}', values: 1x60 0x250}
      - {series: 'clusterd_vm_running{instance="n1",vm="a"}', values: 1x60 0x250}
      - {series: 'clusterd_vm_running{instance="n1",vm="b"}', values: 1x60 0x250}
      - {series: 'clusterd_vm_wanted{instance="n1",vm="a"}', values: 1x60 1x250}
      - {series: 'clusterd_vm_wanted{instance="n1",vm="b"}', values: 1x60 1x250}
      - {series: 'clusterd_copies_differ{instance="n1"}', values: 0x60 1x250}
      - {series: 'clusterd_up{instance="n1"}', values: 1x60 0x250}
      - {series: 'clusterd_node_state{instance="n1",node="n3",state="off"}', values: 0x60 1x250}
      - {series: 'clusterd_node_state{instance="n1",node="n2",state="up"}', values: 1x60 1x250}
      - {series: 'clusterd_node_fenceable{instance="n1",node="n2"}', values: 1x60 0x250}
      - {series: 'clusterd_vm_protected{instance="n1",vm="c"}', values: 1x60 0x250}
      - {series: 'clusterd_room{instance="n1"}', values: 1x60 0x250}
      - {series: 'clusterd_volume_size_bytes{instance="n1",volume="v"}', values: 1000x60 1000x250}
      - {series: 'clusterd_volume_free_bytes{instance="n1",volume="v"}', values: 900x60 300-1x250}
      - {series: 'clusterd_epochs_total{instance="n1"}', values: 1x60 1+1x250}
      - {series: 'clusterd_failover_seconds_count{instance="n1"}', values: 0+1x60 61+1x250}
      - {series: 'clusterd_failover_seconds_bucket{instance="n1",le="60"}', values: 0+1x60 60x250}
      - {series: 'clusterd_disarmed{instance="n1"}', values: 0x60 1x250}
      - {series: 'clusterd_fence_tested_timestamp_seconds{instance="n1",device="d",node="n2"}', values: 0x60 -3000000x250}
      - {series: 'clusterd_backups_overdue{instance="n1"}', values: 0x60 1x250}
      - {series: 'clusterd_notifications_failing{instance="n1",channel="ops"}', values: 0x60 1x250}
      - {series: 'clusterd_site_problems{instance="n1"}', values: 0x60 1x250}
      - {series: 'clusterd_problems{instance="n1",severity="critical"}', values: 0x60 1x250}
      - {series: 'clusterd_up{instance="n3"}', values: 1x60}
      - {series: 'node_textfile_mtime_seconds{file="/x/clusterd.prom"}', values: 0+60x60 3600x250}
    promql_expr_test:
      - {expr: ALERTS, eval_time: 1h, exp_samples: []}
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 310m
        exp_samples:
          - {labels: '{alertname="ClusterdNoQuorum"}', value: 1}
          - {labels: '{alertname="ClusterdVmDown"}', value: 1}
          - {labels: '{alertname="ClusterdCopiesDiffer"}', value: 1}
          - {labels: '{alertname="ClusterdDaemonDown"}', value: 1}
          - {labels: '{alertname="ClusterdSilent"}', value: 1}
          - {labels: '{alertname="ClusterdStale"}', value: 1}
          - {labels: '{alertname="ClusterdNodeAway"}', value: 1}
          - {labels: '{alertname="ClusterdUnprotected"}', value: 1}
          - {labels: '{alertname="ClusterdNoRoom"}', value: 1}
          - {labels: '{alertname="ClusterdUnfenceable"}', value: 1}
          - {labels: '{alertname="ClusterdVolumeFull"}', value: 1}
          - {labels: '{alertname="ClusterdVolumeFilling"}', value: 1}
          - {labels: '{alertname="ClusterdRestless"}', value: 1}
          - {labels: '{alertname="ClusterdSlowFailover"}', value: 1}
          - {labels: '{alertname="ClusterdDisarmed"}', value: 1}
          - {labels: '{alertname="ClusterdFenceUntested"}', value: 1}
          - {labels: '{alertname="ClusterdBackupOverdue"}', value: 1}
          - {labels: '{alertname="ClusterdChannelFails"}', value: 1}
          - {labels: '{alertname="ClusterdSecondSite"}', value: 1}
          - {labels: '{alertname="ClusterdLastingProblem"}', value: 1}
  - name: a fault outlasts the leader, and one node without quorum is none
    interval: 1m
    input_series:
      - {series: 'clusterd_vm_running{instance="n1",vm="a"}', values: 0 0 stale}
      - {series: 'clusterd_vm_running{instance="n2",vm="a"}', values: _ 0 0 0}
      - {series: 'clusterd_vm_wanted{instance="n1",vm="a"}', values: 1 1 stale}
      - {series: 'clusterd_vm_wanted{instance="n2",vm="a"}', values: _ 1 1 1}
      - {series: 'clusterd_quorate{instance="n1"}', values: 0x3}
      - {series: 'clusterd_quorate{instance="n2"}', values: 1x3}
    alert_rule_test:
      - {alertname: ClusterdNoQuorum, eval_time: 2m, exp_alerts: []}
      - alertname: ClusterdVmDown
        eval_time: 2m
        exp_alerts:
          - exp_labels: {severity: critical}
            exp_annotations:
              summary: "VMs that should be running but are not: 1"
              description: Run clusterctl status to see which VMs are down, and why
  - name: an acknowledged warning is no lasting problem
    interval: 1m
    input_series:
      - {series: 'clusterd_problems{instance="n1",severity="warning"}', values: 1x60 2x60}
      - {series: 'clusterd_problems_acknowledged{instance="n1",severity="warning"}', values: 1x121}
    promql_expr_test:
      - {expr: 'ALERTS{alertname="ClusterdLastingProblem"}', eval_time: 50m, exp_samples: []}
      - expr: count(ALERTS{alertname="ClusterdLastingProblem",alertstate="firing"})
        eval_time: 110m
        exp_samples: [{labels: '{}', value: 1}]
