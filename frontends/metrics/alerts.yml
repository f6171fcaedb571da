# SPDX-License-Identifier: GPL-2.0-or-later
# Alert rules for Prometheus. The targets of a cluster must differ only in the label instance,
# which the rules drop: an alert then outlasts a migration and a change of leader.
groups:
  - name: clusterd
    rules:
      - alert: ClusterdNoQuorum
        expr: max without (instance) (clusterd_quorate) == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "No node has quorum: VMs cannot start or fail over"
          description: "Run clusterctl status to see which nodes are missing"
      - alert: ClusterdVmDown
        expr: count without (vm) (max without (instance) (clusterd_vm_running)
          < max without (instance) (clusterd_vm_wanted))
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "VMs that should be running but are not: {{ $value }}"
          description: "Run clusterctl status to see which VMs are down, and why"
      - alert: ClusterdCopiesDiffer
        expr: max without (instance) (clusterd_copies_differ) == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "The nodes' copies of the cluster's records differ"
          description: "Run clusterctl status to see what to do"
      - alert: ClusterdDaemonDown
        expr: clusterd_up == 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "clusterd on {{ $labels.instance }} is not responding"
          description: "Run systemctl status clusterd"
      - alert: ClusterdSilent
        expr: max_over_time(clusterd_up[1d]) unless clusterd_up
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has stopped reporting clusterd metrics"
          description: "Check the node and its clusterd-metrics.service"
      - alert: ClusterdStale
        expr: time() - node_textfile_mtime_seconds{file=~".*clusterd.prom"} > 120
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The metrics of {{ $labels.instance }} are no longer being updated"
          description: "Run systemctl status clusterd-metrics"
      - alert: ClusterdNodeAway
        expr: max without (instance, state) (clusterd_node_state{state=~"daemon-down|lost|off|left"}) == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Node {{ $labels.node }} is not up"
          description: "Run clusterctl node show {{ $labels.node }}"
      - alert: ClusterdUnprotected
        expr: count without (vm) (max without (instance) (clusterd_vm_protected) == 0)
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "VMs that are not protected by failover: {{ $value }}"
          description: "Run clusterctl status to see what is missing"
      - alert: ClusterdNoRoom
        expr: max without (instance) (clusterd_room) == 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "A VM would have nowhere to restart if a node failed"
          description: "Run clusterctl status for details"
      - alert: ClusterdUnfenceable
        expr: max without (instance) (clusterd_node_fenceable) == 0
          and max without (instance, state) (clusterd_node_state{state="up"}) == 1
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "Node {{ $labels.node }} could not be fenced if it failed"
          description: "Run clusterctl fence list"
      - alert: ClusterdVolumeFull
        expr: max without (instance) (clusterd_volume_free_bytes / clusterd_volume_size_bytes) < 0.1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Volume {{ $labels.volume }} is more than 90 % full"
          description: "Grow the volume, or move disks to another one"
      - alert: ClusterdVolumeFilling
        expr: predict_linear(max without (instance) (clusterd_volume_free_bytes)[6h:5m], 86400) < 0
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "Volume {{ $labels.volume }} will be full within a day"
          description: "Grow the volume, or move disks to another one"
      - alert: ClusterdRestless
        expr: max without (instance) (changes(clusterd_epochs_total[1h])) > 6
        labels: {severity: warning}
        annotations:
          summary: "The cluster keeps re-forming"
          description: "Run clusterctl validate to test the network"
      - alert: ClusterdSlowFailover
        expr: max without (instance) (increase(clusterd_failover_seconds_count[1h])
          - ignoring (le) increase(clusterd_failover_seconds_bucket{le=~"60|60.0"}[1h])) > 0.5
        labels: {severity: warning}
        annotations:
          summary: "A VM was down for more than a minute in a failover"
          description: "Run clusterctl incident show"
      - alert: ClusterdDisarmed
        expr: max without (instance) (clusterd_disarmed) == 1
        for: 4h
        labels: {severity: warning}
        annotations:
          summary: "Fencing is suspended"
          description: "Run clusterctl arm"
      - alert: ClusterdFenceUntested
        expr: time() - max without (instance) (clusterd_fence_tested_timestamp_seconds) > 30 * 86400
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.device }} has not passed a test in the last 30 days"
          description: "Run clusterctl fence test {{ $labels.device }} {{ $labels.node }}"
      - alert: ClusterdBackupOverdue
        expr: max without (instance) (clusterd_backups_overdue) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "VM backups are overdue"
          description: "Run clusterctl status to list them"
      - alert: ClusterdChannelFails
        expr: max without (instance) (clusterd_notifications_failing) == 1
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "Channel {{ $labels.channel }} cannot deliver notifications"
          description: "Run clusterctl notify list"
      - alert: ClusterdSecondSite
        expr: max without (instance) (clusterd_site_problems) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "A peer or a replica has a problem"
          description: "Run clusterctl status for details"
      # For problems without a rule of their own, unless they are acknowledged.
      # The severity is that of the problems.
      - alert: ClusterdLastingProblem
        expr: >-
          max without (instance)
          (clusterd_problems - (clusterd_problems_acknowledged or 0 * clusterd_problems)) > 0
        for: 30m
        annotations:
          summary: "Persistent problems: {{ $value }}"
          description: "Run clusterctl status to list them"
