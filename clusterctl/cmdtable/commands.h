/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Commands: the functions that carry them out. The table that names them is in commands/. */
#ifndef CLUSTERCTL_CMDTABLE_COMMANDS_H
#define CLUSTERCTL_CMDTABLE_COMMANDS_H

struct ctl;
struct ctl_error;
struct cli_call;

typedef int command_fn(struct ctl *ctl, const struct cli_call *call);

command_fn cmd_status, cmd_validate;
command_fn cmd_validate_guests, cmd_validate_guests_status, cmd_validate_guests_stop;
command_fn cmd_backup, cmd_cluster_rekey;
command_fn cmd_cluster_backup_enable, cmd_cluster_backup_disable, cmd_cluster_backup_now;
command_fn cmd_cluster_backup_list, cmd_cluster_backup_unpack, cmd_cluster_restore;
command_fn cmd_create, cmd_token, cmd_join;
command_fn cmd_cluster_upgrade, cmd_cluster_stop, cmd_cluster_start, cmd_cluster_ring;
command_fn cmd_disarm, cmd_arm;
command_fn cmd_incident_list, cmd_incident_show, cmd_incident_approve, cmd_incident_deny;
command_fn cmd_node_drain, cmd_node_resume, cmd_node_confirm_dead, cmd_node_fence;
command_fn cmd_node_load_history, cmd_vm_load_history;
command_fn cmd_node_list, cmd_node_show, cmd_node_set, cmd_node_add, cmd_node_remove;
command_fn cmd_vm_list, cmd_vm_show, cmd_vm_dumpxml;
command_fn cmd_vm_add, cmd_vm_import, cmd_vm_edit, cmd_vm_remove, cmd_vm_set, cmd_vm_rename;
command_fn cmd_vm_snapshot_list, cmd_vm_snapshot_add, cmd_vm_snapshot_revert;
command_fn cmd_vm_snapshot_remove, cmd_vm_disk_move, cmd_vm_disk_track;
command_fn cmd_vm_clone, cmd_vm_spec, cmd_vm_apply;
command_fn cmd_volume_content, cmd_image_list, cmd_image_upload, cmd_image_fetch, cmd_image_remove;
command_fn cmd_node_power_on, cmd_node_updates, cmd_maintain_log, cmd_fence_agents;
command_fn cmd_node_devices, cmd_node_shutdown;
command_fn cmd_rule_list, cmd_rule_set; /* without VMs, the second removes the rule */
extern const char *const rule_kinds[];
command_fn cmd_vm_backup_now, cmd_vm_backup_cancel;
command_fn cmd_vm_backup_list, cmd_vm_backup_restore, cmd_vm_backup_remove;
command_fn cmd_vm_backup_verify, cmd_vm_backup_mount, cmd_vm_backup_unmount;
command_fn cmd_vm_rehearse, cmd_vm_rehearsal_screen, cmd_rehearse_here;
command_fn cmd_files_open, cmd_files_ask;
command_fn cmd_vm_backup_pin, cmd_vm_backup_unpin, cmd_vm_backup_note, cmd_vm_backup_encrypt;
command_fn cmd_backup_policy_list, cmd_backup_policy_set, cmd_backup_policy_remove;
command_fn cmd_network_list, cmd_network_show, cmd_network_add, cmd_network_set, cmd_network_remove;
command_fn cmd_switch_list, cmd_switch_show, cmd_switch_add, cmd_switch_set, cmd_switch_remove;
command_fn cmd_peer_token, cmd_peer_add, cmd_peer_list, cmd_peer_remove, cmd_peer_answer;
command_fn cmd_replica_add, cmd_replica_list, cmd_replica_sync, cmd_replica_remove;
command_fn cmd_replica_pause, cmd_replica_resume, cmd_replica_test, cmd_replica_test_end;
command_fn cmd_replica_switch, cmd_replica_failover, cmd_replica_stay, cmd_replica_protect;
command_fn cmd_vm_disk_list, cmd_vm_disk_add, cmd_vm_disk_grow, cmd_vm_disk_set, cmd_vm_disk_remove;
command_fn cmd_vm_cd_insert, cmd_vm_cd_eject, cmd_vm_discard_edit;
command_fn cmd_vm_nic_list, cmd_vm_nic_add, cmd_vm_nic_set, cmd_vm_nic_remove;
command_fn cmd_vm_act; /* start, stop, reset …: wire/vm_action.h */
command_fn cmd_vm_migrate, cmd_vm_cancel, cmd_vm_accept;
command_fn cmd_vm_console, cmd_vm_screen;
command_fn cmd_relay, cmd_session, cmd_disk_new, cmd_media;
command_fn cmd_access_list, cmd_access_grant, cmd_access_revoke, cmd_access_check;
command_fn cmd_key_list, cmd_key_add, cmd_key_remove;
command_fn cmd_fence_list, cmd_fence_add, cmd_fence_set, cmd_fence_test, cmd_fence_remove;
command_fn cmd_cpu_list, cmd_cpu_baseline, cmd_cpu_show, cmd_cpu_check;
command_fn cmd_volume_list, cmd_volume_add, cmd_volume_remove, cmd_volume_show;
command_fn cmd_volume_online, cmd_volume_offline, cmd_volume_maintenance, cmd_volume_move;
command_fn cmd_volume_set, cmd_volume_devices, cmd_volume_grow, cmd_volume_vms, cmd_volume_mark;
command_fn cmd_volume_find;
command_fn cmd_settings_get, cmd_settings_set;
command_fn cmd_operation_list, cmd_operation_show, cmd_operation_wait, cmd_operation_cancel;
command_fn cmd_plan, cmd_what_if, cmd_balance, cmd_consolidate, cmd_headroom;
command_fn cmd_survives;
/* Ends a monitoring check. Such systems show the first line of stdout, so the error goes there. */
int status_fail(struct ctl *ctl, struct ctl_error *error);
command_fn cmd_balance_status, cmd_balance_pause, cmd_balance_resume;
command_fn cmd_why_vm, cmd_why_not, cmd_snapshot;
command_fn cmd_events, cmd_vm_history, cmd_report;
command_fn cmd_problem_list, cmd_problem_acknowledge, cmd_problem_reopen;
command_fn cmd_help, cmd_complete;

int cmd_maintain_start(struct ctl *ctl, const struct cli_call *call);
int cmd_maintain_status(struct ctl *ctl, const struct cli_call *call);
int cmd_maintain_pause(struct ctl *ctl, const struct cli_call *call);
int cmd_maintain_resume(struct ctl *ctl, const struct cli_call *call);
int cmd_maintain_cancel(struct ctl *ctl, const struct cli_call *call);
int cmd_maintain_turn(struct ctl *ctl, const struct cli_call *call);

#endif
