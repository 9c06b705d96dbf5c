# promtool test rules alerts_test.yaml: in a cluster that is well no alert fires, and in one that is not each does.
rule_files: [alerts.yaml]
evaluation_interval: 1m

tests:
  - name: a cluster that is well
    interval: 1m
    input_series:
      - {series: 'raftoral_raft_term{cluster="c", node="n1"}', values: "3+0x600"}
      - {series: 'raftoral_raft_term{cluster="c", node="n2"}', values: "3+0x600"}
      # A third node is replaced, by one with another address.
      - {series: 'raftoral_raft_term{cluster="c", node="n3", instance="a"}', values: "3+0x400 stale"}
      - {series: 'raftoral_raft_term{cluster="c", node="n3", instance="b"}', values: "_x404 3+0x195"}
      - {series: 'raftoral_raft_members_silent{cluster="c", node="n1"}', values: "0+0x600"}
      - {series: 'raftoral_raft_members_silent{cluster="c", node="n2"}', values: "0+0x400 1+0x3 0+0x195"}
      - {series: 'raftoral_raft_leader_id{cluster="c", node="n1"}', values: "1+0x300 _x100 2+0x199"}
      - {series: 'raftoral_raft_leader_id{cluster="c", node="n2"}', values: "1+0x450 2+0x149"}
      # Each node in turn is started anew.
      - {series: 'raftoral_raft_leader_changes_total{cluster="c", node="n2"}', values: "1+0x400 2 3 4+0x197"}
      # The third has begun anew, and gets its share when it has caught up. In another cluster the leader acts for all.
      - {series: 'raftoral_owners_share{cluster="c", node="n1"}', values: "0.33+0x400 0.5+0x5 0.33+0x193"}
      - {series: 'raftoral_owners_share{cluster="c", node="n2"}', values: "0.33+0x400 0.5+0x5 0.33+0x193"}
      - {series: 'raftoral_owners_share{cluster="c", node="n3"}', values: "0.33+0x400 _ _ 0+0x3 0.33+0x193"}
      - {series: 'raftoral_owners_share{cluster="e", node="n1"}', values: "1+0x600"}
      - {series: 'raftoral_owners_share{cluster="e", node="n2"}', values: "0+0x600"}
      - {series: 'raftoral_owners_share{cluster="e", node="n3"}', values: "0+0x600"}
      - {series: 'raftoral_engine_starts_refused_total{cluster="c", node="n1", cause="overloaded"}', values: "7+0x600"}
      - {series: 'raftoral_engine_starts_refused_total{cluster="c", node="n1", cause="bad_request"}', values: "0+9x600"}
      - {series: 'raftoral_client_request_seconds_bucket{cluster="c", node="n1", operation="start", outcome="ok", le="0.05"}', values: "0+1000x600"}
      - {series: 'raftoral_client_request_seconds_bucket{cluster="c", node="n1", operation="start", outcome="ok", le="5.0"}', values: "0+1001x600"}
      - {series: 'raftoral_client_request_seconds_bucket{cluster="c", node="n1", operation="start", outcome="ok", le="+Inf"}', values: "0+1001x600"}
      - {series: 'raftoral_engine_run_seconds_count{cluster="c", node="n1", type="Order", status="completed"}', values: "0+95x600"}
      - {series: 'raftoral_engine_run_seconds_count{cluster="c", node="n1", type="Order", status="failed"}', values: "0+5x600"}
      - {series: 'raftoral_engine_effect_seconds_count{cluster="c", node="n1", type="Order", effect="charge", outcome="completed"}', values: "0+95x600"}
      - {series: 'raftoral_engine_effect_seconds_count{cluster="c", node="n1", type="Order", effect="charge", outcome="failed"}', values: "0+5x600"}
      - {series: 'raftoral_engine_runs_blocked_longest_seconds{cluster="c", node="n1"}', values: "0+0x600"}
      - {series: 'raftoral_engine_divergences_last_seconds{cluster="c", node="n1"}', values: "90000+60x600"}
      - {series: 'raftoral_engine_runs_stuck{cluster="c", node="n1"}', values: "0+0x600"}
      - {series: 'raftoral_health_problem{kind="carriers-starved", severity="unavailable", cluster="c", node="n1"}', values: "0+0x600"}
      - {series: 'raftoral_schedules_failing{cluster="c", node="n1"}', values: "0+0x600"}
      - {series: 'raftoral_schedules_skipping{cluster="c", node="n1"}', values: "0+0x600"}
      - {series: 'raftoral_queue_waiting{cluster="c", node="n1", queue="mail"}', values: "30+0x600"}
      - {series: 'raftoral_queue_begun_total{cluster="c", node="n1", queue="mail"}', values: "0+9x600"}
      - {series: 'raftoral_queue_capacity{cluster="c", node="n1", queue="mail"}', values: "1000+0x600"}
      - {series: 'raftoral_queue_oldest_seconds{cluster="c", node="n1", queue="mail"}', values: "200+0x600"}
      - {series: 'raftoral_engine_effects_oldest_seconds{cluster="c", node="n1"}', values: "30+0x600"}
      - {series: 'raftoral_warnings{cluster="c", node="n1"}', values: "0+0x100 1+0x5 0+0x494"}
      - {series: 'raftoral_disk_low{cluster="c", node="n1"}', values: "0+0x600"}
      - {series: 'raftoral_disk_free_bytes{cluster="c", node="n1"}', values: "90000000000-1000000x600"}
      - {series: 'raftoral_log_waiting{cluster="c", node="n1"}', values: "1+0x600"}
      - {series: 'raftoral_log_syncs_total{cluster="c", node="n1"}', values: "0+500x600"}
      - {series: 'raftoral_certificate_left_seconds{cluster="c", node="n1"}', values: "9000000+0x600"}
      - {series: 'raftoral_clock_offset_seconds{cluster="c", node="n1"}', values: "0.01+0x600"}
      - {series: 'raftoral_process_pause_seconds_max{cluster="c", node="n1"}', values: "0.2+0x600"}
    promql_expr_test:
      - {expr: 'count by (alertname) (ALERTS{alertstate="firing"})', eval_time: 409m, exp_samples: []}
      - {expr: 'count by (alertname) (ALERTS)', eval_time: 595m, exp_samples: []}

  - name: two clusters that are not well at once, one with a process that was replaced, until both are gone
    interval: 1m
    input_series:
      - {series: 'raftoral_raft_term{cluster="c", node="n1", instance="a"}', values: "_x30 3+0x299 stale"}
      - {series: 'raftoral_raft_leader_id{cluster="c", node="n1", instance="a"}', values: "_x30 0+0x299 stale"}
      - {series: 'raftoral_raft_leader_changes_total{cluster="c", node="n1", instance="a"}', values: "_x30 7+1x299 stale"}
      - {series: 'raftoral_raft_members_silent{cluster="c", node="n1", instance="a"}', values: "_x30 1+0x299 stale"}
      - {series: 'raftoral_owners_share{cluster="c", node="n1", instance="a"}', values: "_x30 0+0x299 stale"}
      - {series: 'raftoral_owners_share{cluster="c", node="n2", instance="a"}', values: "_x30 0.5+0x299 stale"}
      - {series: 'raftoral_owners_share{cluster="c", node="n3", instance="a"}', values: "_x30 0.5+0x299 stale"}
      - {series: 'raftoral_engine_starts_refused_total{cluster="c", node="n1", instance="a", cause="overloaded"}', values: "_x30 0+7x299 stale"}
      - {series: 'raftoral_client_request_seconds_bucket{cluster="c", node="n1", instance="a", operation="start", outcome="ok", le="0.05"}', values: "_x30 0+10x299 stale"}
      - {series: 'raftoral_client_request_seconds_bucket{cluster="c", node="n1", instance="a", operation="start", outcome="ok", le="5.0"}', values: "_x30 0+20x299 stale"}
      - {series: 'raftoral_client_request_seconds_bucket{cluster="c", node="n1", instance="a", operation="start", outcome="ok", le="+Inf"}', values: "_x30 0+20x299 stale"}
      - {series: 'raftoral_engine_run_seconds_count{cluster="c", node="n1", instance="a", type="Order", status="completed"}', values: "_x30 0+8x299 stale"}
      - {series: 'raftoral_engine_run_seconds_count{cluster="c", node="n1", instance="a", type="Order", status="failed"}', values: "_x30 0+2x299 stale"}
      - {series: 'raftoral_engine_effect_seconds_count{cluster="c", node="n1", instance="a", type="Order", effect="charge", outcome="completed"}', values: "_x30 0+8x299 stale"}
      - {series: 'raftoral_engine_effect_seconds_count{cluster="c", node="n1", instance="a", type="Order", effect="charge", outcome="timed_out"}', values: "_x30 0+2x299 stale"}
      - {series: 'raftoral_engine_runs_blocked_longest_seconds{cluster="c", node="n1", instance="a"}', values: "_x30 0+60x299 stale"}
      - {series: 'raftoral_engine_divergences_last_seconds{cluster="c", node="n1", instance="a"}', values: "_x30 30+0x299 stale"}
      - {series: 'raftoral_engine_runs_stuck{cluster="c", node="n1", instance="a"}', values: "_x30 1+0x299 stale"}
      - {series: 'raftoral_health_problem{kind="carriers-starved", severity="unavailable", cluster="c", node="n1", instance="a"}', values: "_x30 1+0x299 stale"}
      - {series: 'raftoral_warnings{cluster="c", node="n1", instance="a"}', values: "_x30 1+0x299 stale"}
      - {series: 'raftoral_schedules_failing{cluster="c", node="n1", instance="a"}', values: "_x30 1+0x299 stale"}
      - {series: 'raftoral_schedules_skipping{cluster="c", node="n1", instance="a"}', values: "_x30 1+0x299 stale"}
      - {series: 'raftoral_queue_waiting{cluster="c", node="n1", instance="a", queue="mail"}', values: "_x30 30+0x299 stale"}
      - {series: 'raftoral_queue_begun_total{cluster="c", node="n1", instance="a", queue="mail"}', values: "_x30 70+0x299 stale"}
      - {series: 'raftoral_engine_effects_oldest_seconds{cluster="c", node="n1", instance="a"}', values: "_x30 0+60x299 stale"}
      - {series: 'raftoral_disk_low{cluster="c", node="n1", instance="a"}', values: "_x30 0+0x299 stale"}
      - {series: 'raftoral_disk_free_bytes{cluster="c", node="n1", instance="a"}', values: "_x30 300000000000-400000000x299 stale"}
      - {series: 'raftoral_log_waiting{cluster="c", node="n1", instance="a"}', values: "_x30 3+0x299 stale"}
      - {series: 'raftoral_log_syncs_total{cluster="c", node="n1", instance="a"}', values: "_x30 500+0x299 stale"}
      - {series: 'raftoral_certificate_left_seconds{cluster="c", node="n1", instance="a"}', values: "_x30 900000+0x299 stale"}
      - {series: 'raftoral_clock_offset_seconds{cluster="c", node="n1", instance="a"}', values: "_x30 -3+0x299 stale"}
      - {series: 'raftoral_process_pause_seconds_max{cluster="c", node="n1", instance="a"}', values: "_x30 0.8+0x299 stale"}
      - {series: 'raftoral_raft_term{cluster="c", node="n1", instance="b"}', values: "_x331 3+0x299 stale"}
      - {series: 'raftoral_raft_leader_id{cluster="c", node="n1", instance="b"}', values: "_x331 0+0x299 stale"}
      - {series: 'raftoral_raft_leader_changes_total{cluster="c", node="n1", instance="b"}', values: "_x331 7+1x299 stale"}
      - {series: 'raftoral_raft_members_silent{cluster="c", node="n1", instance="b"}', values: "_x331 1+0x299 stale"}
      - {series: 'raftoral_owners_share{cluster="c", node="n1", instance="b"}', values: "_x331 0+0x299 stale"}
      - {series: 'raftoral_owners_share{cluster="c", node="n2", instance="b"}', values: "_x331 0.5+0x299 stale"}
      - {series: 'raftoral_owners_share{cluster="c", node="n3", instance="b"}', values: "_x331 0.5+0x299 stale"}
      - {series: 'raftoral_engine_starts_refused_total{cluster="c", node="n1", instance="b", cause="overloaded"}', values: "_x331 0+7x299 stale"}
      - {series: 'raftoral_client_request_seconds_bucket{cluster="c", node="n1", instance="b", operation="start", outcome="ok", le="0.05"}', values: "_x331 0+10x299 stale"}
      - {series: 'raftoral_client_request_seconds_bucket{cluster="c", node="n1", instance="b", operation="start", outcome="ok", le="5.0"}', values: "_x331 0+20x299 stale"}
      - {series: 'raftoral_client_request_seconds_bucket{cluster="c", node="n1", instance="b", operation="start", outcome="ok", le="+Inf"}', values: "_x331 0+20x299 stale"}
      - {series: 'raftoral_engine_run_seconds_count{cluster="c", node="n1", instance="b", type="Order", status="completed"}', values: "_x331 0+8x299 stale"}
      - {series: 'raftoral_engine_run_seconds_count{cluster="c", node="n1", instance="b", type="Order", status="failed"}', values: "_x331 0+2x299 stale"}
      - {series: 'raftoral_engine_effect_seconds_count{cluster="c", node="n1", instance="b", type="Order", effect="charge", outcome="completed"}', values: "_x331 0+8x299 stale"}
      - {series: 'raftoral_engine_effect_seconds_count{cluster="c", node="n1", instance="b", type="Order", effect="charge", outcome="timed_out"}', values: "_x331 0+2x299 stale"}
      - {series: 'raftoral_engine_runs_blocked_longest_seconds{cluster="c", node="n1", instance="b"}', values: "_x331 0+60x299 stale"}
      - {series: 'raftoral_engine_divergences_last_seconds{cluster="c", node="n1", instance="b"}', values: "_x331 30+0x299 stale"}
      - {series: 'raftoral_engine_runs_stuck{cluster="c", node="n1", instance="b"}', values: "_x331 1+0x299 stale"}
      - {series: 'raftoral_health_problem{kind="carriers-starved", severity="unavailable", cluster="c", node="n1", instance="b"}', values: "_x331 1+0x299 stale"}
      - {series: 'raftoral_warnings{cluster="c", node="n1", instance="b"}', values: "_x331 1+0x299 stale"}
      - {series: 'raftoral_schedules_failing{cluster="c", node="n1", instance="b"}', values: "_x331 1+0x299 stale"}
      - {series: 'raftoral_schedules_skipping{cluster="c", node="n1", instance="b"}', values: "_x331 1+0x299 stale"}
      - {series: 'raftoral_queue_waiting{cluster="c", node="n1", instance="b", queue="mail"}', values: "_x331 30+0x299 stale"}
      - {series: 'raftoral_queue_begun_total{cluster="c", node="n1", instance="b", queue="mail"}', values: "_x331 70+0x299 stale"}
      - {series: 'raftoral_engine_effects_oldest_seconds{cluster="c", node="n1", instance="b"}', values: "_x331 0+60x299 stale"}
      - {series: 'raftoral_disk_low{cluster="c", node="n1", instance="b"}', values: "_x331 0+0x299 stale"}
      - {series: 'raftoral_disk_free_bytes{cluster="c", node="n1", instance="b"}', values: "_x331 180000000000-400000000x299 stale"}
      - {series: 'raftoral_log_waiting{cluster="c", node="n1", instance="b"}', values: "_x331 3+0x299 stale"}
      - {series: 'raftoral_log_syncs_total{cluster="c", node="n1", instance="b"}', values: "_x331 500+0x299 stale"}
      - {series: 'raftoral_certificate_left_seconds{cluster="c", node="n1", instance="b"}', values: "_x331 900000+0x299 stale"}
      - {series: 'raftoral_clock_offset_seconds{cluster="c", node="n1", instance="b"}', values: "_x331 -3+0x299 stale"}
      - {series: 'raftoral_process_pause_seconds_max{cluster="c", node="n1", instance="b"}', values: "_x331 0.8+0x299 stale"}
      - {series: 'raftoral_raft_term{cluster="d", node="n1", instance="a"}', values: "_x30 3+0x599 stale"}
      - {series: 'raftoral_raft_leader_id{cluster="d", node="n1", instance="a"}', values: "_x30 0+0x599 stale"}
      - {series: 'raftoral_raft_leader_changes_total{cluster="d", node="n1", instance="a"}', values: "_x30 7+1x599 stale"}
      - {series: 'raftoral_raft_members_silent{cluster="d", node="n1", instance="a"}', values: "_x30 1+0x599 stale"}
      - {series: 'raftoral_owners_share{cluster="d", node="n1", instance="a"}', values: "_x30 0+0x599 stale"}
      - {series: 'raftoral_owners_share{cluster="d", node="n2", instance="a"}', values: "_x30 0.5+0x599 stale"}
      - {series: 'raftoral_owners_share{cluster="d", node="n3", instance="a"}', values: "_x30 0.5+0x599 stale"}
      - {series: 'raftoral_engine_starts_refused_total{cluster="d", node="n1", instance="a", cause="overloaded"}', values: "_x30 0+7x599 stale"}
      - {series: 'raftoral_client_request_seconds_bucket{cluster="d", node="n1", instance="a", operation="start", outcome="ok", le="0.05"}', values: "_x30 0+10x599 stale"}
      - {series: 'raftoral_client_request_seconds_bucket{cluster="d", node="n1", instance="a", operation="start", outcome="ok", le="5.0"}', values: "_x30 0+20x599 stale"}
      - {series: 'raftoral_client_request_seconds_bucket{cluster="d", node="n1", instance="a", operation="start", outcome="ok", le="+Inf"}', values: "_x30 0+20x599 stale"}
      - {series: 'raftoral_engine_run_seconds_count{cluster="d", node="n1", instance="a", type="Order", status="completed"}', values: "_x30 0+8x599 stale"}
      - {series: 'raftoral_engine_run_seconds_count{cluster="d", node="n1", instance="a", type="Order", status="failed"}', values: "_x30 0+2x599 stale"}
      - {series: 'raftoral_engine_effect_seconds_count{cluster="d", node="n1", instance="a", type="Order", effect="charge", outcome="completed"}', values: "_x30 0+8x599 stale"}
      - {series: 'raftoral_engine_effect_seconds_count{cluster="d", node="n1", instance="a", type="Order", effect="charge", outcome="timed_out"}', values: "_x30 0+2x599 stale"}
      - {series: 'raftoral_engine_runs_blocked_longest_seconds{cluster="d", node="n1", instance="a"}', values: "_x30 0+60x599 stale"}
      - {series: 'raftoral_engine_divergences_last_seconds{cluster="d", node="n1", instance="a"}', values: "_x30 30+0x599 stale"}
      - {series: 'raftoral_engine_runs_stuck{cluster="d", node="n1", instance="a"}', values: "_x30 1+0x599 stale"}
      - {series: 'raftoral_health_problem{kind="carriers-starved", severity="unavailable", cluster="d", node="n1", instance="a"}', values: "_x30 1+0x599 stale"}
      - {series: 'raftoral_warnings{cluster="d", node="n1", instance="a"}', values: "_x30 1+0x599 stale"}
      - {series: 'raftoral_schedules_failing{cluster="d", node="n1", instance="a"}', values: "_x30 1+0x599 stale"}
      - {series: 'raftoral_schedules_skipping{cluster="d", node="n1", instance="a"}', values: "_x30 1+0x599 stale"}
      - {series: 'raftoral_queue_waiting{cluster="d", node="n1", instance="a", queue="mail"}', values: "_x30 30+0x599 stale"}
      - {series: 'raftoral_queue_begun_total{cluster="d", node="n1", instance="a", queue="mail"}', values: "_x30 70+0x599 stale"}
      - {series: 'raftoral_engine_effects_oldest_seconds{cluster="d", node="n1", instance="a"}', values: "_x30 0+60x599 stale"}
      - {series: 'raftoral_disk_low{cluster="d", node="n1", instance="a"}', values: "_x30 0+0x599 stale"}
      - {series: 'raftoral_disk_free_bytes{cluster="d", node="n1", instance="a"}', values: "_x30 300000000000-400000000x599 stale"}
      - {series: 'raftoral_log_waiting{cluster="d", node="n1", instance="a"}', values: "_x30 3+0x599 stale"}
      - {series: 'raftoral_log_syncs_total{cluster="d", node="n1", instance="a"}', values: "_x30 500+0x599 stale"}
      - {series: 'raftoral_certificate_left_seconds{cluster="d", node="n1", instance="a"}', values: "_x30 900000+0x599 stale"}
      - {series: 'raftoral_clock_offset_seconds{cluster="d", node="n1", instance="a"}', values: "_x30 -3+0x599 stale"}
      - {series: 'raftoral_process_pause_seconds_max{cluster="d", node="n1", instance="a"}', values: "_x30 0.8+0x599 stale"}
    promql_expr_test:
      # Nothing is there yet.
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples: []
      # All that can be wrong is.
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 325m
        exp_samples:
          - {labels: '{alertname="RaftoralCertificateEnds"}', value: 2}
          - {labels: '{alertname="RaftoralClockOff"}', value: 2}
          - {labels: '{alertname="RaftoralCodeDiffers"}', value: 2}
          - {labels: '{alertname="RaftoralDiskFills"}', value: 2}
          - {labels: '{alertname="RaftoralDiskHangs"}', value: 2}
          - {labels: '{alertname="RaftoralEffectHangs"}', value: 2}
          - {labels: '{alertname="RaftoralEffectsFail"}', value: 2}
          - {labels: '{alertname="RaftoralLeaderChanges"}', value: 2}
          - {labels: '{alertname="RaftoralNoLeader"}', value: 2}
          - {labels: '{alertname="RaftoralNodeIdle"}', value: 2}
          - {labels: '{alertname="RaftoralNodeMissing"}', value: 2}
          - {labels: '{alertname="RaftoralNodeUnavailable"}', value: 2}
          - {labels: '{alertname="RaftoralPaused"}', value: 2}
          - {labels: '{alertname="RaftoralQueueStands"}', value: 2}
          - {labels: '{alertname="RaftoralRunsBlocked"}', value: 2}
          - {labels: '{alertname="RaftoralRunsFail"}', value: 2}
          - {labels: '{alertname="RaftoralRunsStuck"}', value: 2}
          - {labels: '{alertname="RaftoralScheduleFails"}', value: 2}
          - {labels: '{alertname="RaftoralScheduleSkips"}', value: 2}
          - {labels: '{alertname="RaftoralSlow"}', value: 2}
          - {labels: '{alertname="RaftoralStartsRefused"}', value: 2}
          - {labels: '{alertname="RaftoralWarns"}', value: 2}
      # So it is in a process that has just begun.
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 355m
        exp_samples:
          - {labels: '{alertname="RaftoralCertificateEnds"}', value: 2}
          - {labels: '{alertname="RaftoralClockOff"}', value: 2}
          - {labels: '{alertname="RaftoralCodeDiffers"}', value: 2}
          - {labels: '{alertname="RaftoralDiskFills"}', value: 2}
          - {labels: '{alertname="RaftoralDiskHangs"}', value: 2}
          - {labels: '{alertname="RaftoralEffectHangs"}', value: 2}
          - {labels: '{alertname="RaftoralEffectsFail"}', value: 2}
          - {labels: '{alertname="RaftoralLeaderChanges"}', value: 2}
          - {labels: '{alertname="RaftoralNoLeader"}', value: 2}
          - {labels: '{alertname="RaftoralNodeIdle"}', value: 2}
          - {labels: '{alertname="RaftoralNodeMissing"}', value: 2}
          - {labels: '{alertname="RaftoralNodeUnavailable"}', value: 2}
          - {labels: '{alertname="RaftoralPaused"}', value: 2}
          - {labels: '{alertname="RaftoralQueueStands"}', value: 2}
          - {labels: '{alertname="RaftoralRunsBlocked"}', value: 2}
          - {labels: '{alertname="RaftoralRunsFail"}', value: 2}
          - {labels: '{alertname="RaftoralRunsStuck"}', value: 2}
          - {labels: '{alertname="RaftoralScheduleFails"}', value: 2}
          - {labels: '{alertname="RaftoralScheduleSkips"}', value: 2}
          - {labels: '{alertname="RaftoralSlow"}', value: 2}
          - {labels: '{alertname="RaftoralStartsRefused"}', value: 2}
          - {labels: '{alertname="RaftoralWarns"}', value: 2}
      # What is gone is no longer wrong, but nobody leads.
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 720m
        exp_samples:
          - {labels: '{alertname="RaftoralNoLeader"}', value: 2}

  - name: workflows that are rare, of which all fail or one has
    interval: 1m
    input_series:
      - {series: 'raftoral_engine_run_seconds_count{cluster="c", node="n1", type="Payout", status="failed"}', values: "1+0x20 2+0x20 3+0x20 4+0x20 5+0x20"}
      - {series: 'raftoral_engine_run_seconds_count{cluster="c", node="n1", type="Audit", status="failed"}', values: "1+0x50 2+0x50"}
      - {series: 'raftoral_engine_effect_seconds_count{cluster="c", node="n1", type="Payout", effect="pay", outcome="failed"}', values: "1+0x20 2+0x20 3+0x20 4+0x20 5+0x20"}
    promql_expr_test:
      - expr: count by (alertname, type) (ALERTS{alertstate="firing"})
        eval_time: 90m
        exp_samples:
          - {labels: '{alertname="RaftoralEffectsFail", type="Payout"}', value: 1}
          - {labels: '{alertname="RaftoralRunsFail", type="Payout"}', value: 1}

  - name: queues that fall behind or fill up, and those that only look so
    interval: 1m
    input_series:
      # The wait grows, while the process that reports it is replaced.
      - {series: 'raftoral_queue_oldest_seconds{cluster="c", node="n1", instance="a", queue="behind"}', values: "0+30x84 stale"}
      - {series: 'raftoral_queue_begun_total{cluster="c", node="n1", instance="a", queue="behind"}', values: "0+9x84 stale"}
      - {series: 'raftoral_queue_oldest_seconds{cluster="c", node="n1", instance="b", queue="behind"}', values: "_x85 2550+30x20"}
      - {series: 'raftoral_queue_begun_total{cluster="c", node="n1", instance="b", queue="behind"}', values: "_x85 765+9x20"}
      # The wait is long and shrinks, or grows and is short.
      - {series: 'raftoral_queue_oldest_seconds{cluster="c", node="n1", queue="recovers"}', values: "9000-30x100"}
      - {series: 'raftoral_queue_begun_total{cluster="c", node="n1", queue="recovers"}', values: "0+9x100"}
      - {series: 'raftoral_queue_oldest_seconds{cluster="c", node="n1", queue="short"}', values: "0+5x100"}
      - {series: 'raftoral_queue_begun_total{cluster="c", node="n1", queue="short"}', values: "0+9x100"}
      # Nothing begins: one alert is enough.
      - {series: 'raftoral_queue_oldest_seconds{cluster="c", node="n1", queue="paused"}', values: "0+60x100"}
      - {series: 'raftoral_queue_begun_total{cluster="c", node="n1", queue="paused"}', values: "7+0x100"}
      - {series: 'raftoral_queue_waiting{cluster="c", node="n1", queue="paused"}', values: "3+0x100"}
      # Two nodes report the same queues.
      - {series: 'raftoral_queue_waiting{cluster="c", node="n1", queue="full"}', values: "0+1x100"}
      - {series: 'raftoral_queue_capacity{cluster="c", node="n1", queue="full"}', values: "100+0x100"}
      - {series: 'raftoral_queue_waiting{cluster="c", node="n2", queue="full"}', values: "0+1x100"}
      - {series: 'raftoral_queue_capacity{cluster="c", node="n2", queue="full"}', values: "100+0x100"}
      - {series: 'raftoral_queue_waiting{cluster="c", node="n1", queue="half"}', values: "50+0x100"}
      - {series: 'raftoral_queue_capacity{cluster="c", node="n1", queue="half"}', values: "100+0x100"}
      - {series: 'raftoral_queue_waiting{cluster="c", node="n2", queue="half"}', values: "50+0x100"}
      - {series: 'raftoral_queue_capacity{cluster="c", node="n2", queue="half"}', values: "100+0x100"}
      - {series: 'raftoral_queue_begun_total{cluster="c", node="n1", queue="full"}', values: "0+9x100"}
      - {series: 'raftoral_queue_begun_total{cluster="c", node="n1", queue="half"}', values: "0+9x100"}
      # Full for two minutes.
      - {series: 'raftoral_queue_waiting{cluster="c", node="n1", queue="burst"}', values: "0+0x88 100 100 0+0x9"}
      - {series: 'raftoral_queue_capacity{cluster="c", node="n1", queue="burst"}', values: "100+0x100"}
      - {series: 'raftoral_queue_begun_total{cluster="c", node="n1", queue="burst"}', values: "0+9x100"}
    promql_expr_test:
      - expr: count by (alertname, queue) (ALERTS{alertstate="firing"})
        eval_time: 90m
        exp_samples:
          - {labels: '{alertname="RaftoralQueueFallsBehind", queue="behind"}', value: 1}
          - {labels: '{alertname="RaftoralQueueFills", queue="full"}', value: 1}
          - {labels: '{alertname="RaftoralQueueStands", queue="paused"}', value: 1}

  - name: runs that wait for memory briefly, and then for long
    interval: 1m
    input_series:
      - {series: 'raftoral_engine_memory_runs{cluster="c", node="n1", state="suspended"}', values: "9000+0x60"}
      - {series: 'raftoral_engine_memory_runs{cluster="c", node="n1", state="queued"}', values: "0+0x9 50+0x2 0+0x16 400+0x30"}
    promql_expr_test:
      - {expr: 'ALERTS{alertname="RaftoralRunsWaitForMemory", alertstate="firing"}', eval_time: 12m, exp_samples: []}
      - expr: count by (node) (ALERTS{alertname="RaftoralRunsWaitForMemory", alertstate="firing"})
        eval_time: 40m
        exp_samples:
          - {labels: '{node="n1"}', value: 1}

  - name: a regression alerts, and a check that passes does not
    interval: 1m
    input_series:
      - {series: 'raftoral_replay_regressions{cluster="c", node="n1"}', values: "0+0x9 18+0x9 0+0x20"}
      - {series: 'raftoral_replay_gated{cluster="c", node="n1"}', values: "1+0x19 0+0x20"}
    promql_expr_test:
      - {expr: 'ALERTS{alertname="RaftoralReplayCheckFailed"}', eval_time: 5m, exp_samples: []}
      - expr: count by (node) (ALERTS{alertname="RaftoralReplayCheckFailed", alertstate="firing"})
        eval_time: 12m
        exp_samples:
          - {labels: '{node="n1"}', value: 1}
      - {expr: 'ALERTS{alertname="RaftoralReplayCheckFailed"}', eval_time: 30m, exp_samples: []}

  - name: a slow node alerts with its cause, and a drained one does not
    interval: 1m
    input_series:
      - {series: 'raftoral_node_impaired{cluster="c", node="n1", cause="operator"}', values: "1+0x20"}
      - {series: 'raftoral_node_impaired{cluster="c", node="n3", cause="disk"}', values: "0 1 0 0 1+0x16"}
    promql_expr_test:
      - {expr: 'ALERTS{alertname="RaftoralNodeImpaired", alertstate="firing"}', eval_time: 3m, exp_samples: []}
      - expr: count by (node, cause) (ALERTS{alertname="RaftoralNodeImpaired", alertstate="firing"})
        eval_time: 10m
        exp_samples:
          - {labels: '{node="n3", cause="disk"}', value: 1}

  - name: a quarantined run is reported until it is released
    interval: 1m
    input_series:
      - {series: 'raftoral_engine_runs_quarantined{cluster="c", node="n1"}', values: "0+0x9 1+0x9 0+0x20"}
    promql_expr_test:
      - {expr: 'ALERTS{alertname="RaftoralRunsQuarantined"}', eval_time: 5m, exp_samples: []}
      - expr: count by (node) (ALERTS{alertname="RaftoralRunsQuarantined", alertstate="firing"})
        eval_time: 12m
        exp_samples:
          - {labels: '{node="n1"}', value: 1}
      - {expr: 'ALERTS{alertname="RaftoralRunsQuarantined"}', eval_time: 30m, exp_samples: []}

  - name: tasks without a worker are reported until one connects
    interval: 1m
    input_series:
      # A worker connects after 20 minutes.
      - {series: 'raftoral_tasks_waiting{cluster="c", node="n1", task="render"}', values: "2+0x30"}
      - {series: 'raftoral_tasks_workers{cluster="c", node="n1", task="render"}', values: "0+0x19 1+0x10"}
      - {series: 'raftoral_tasks_waiting{cluster="c", node="n2", task="render"}', values: "3+0x30"}
      - {series: 'raftoral_tasks_workers{cluster="c", node="n2", task="render"}', values: "0+0x19 1+0x10"}
      # A backlog with workers, and a task that is scaled to zero without a backlog.
      - {series: 'raftoral_tasks_waiting{cluster="c", node="n1", task="busy"}', values: "900+0x30"}
      - {series: 'raftoral_tasks_workers{cluster="c", node="n1", task="busy"}', values: "4+0x30"}
      - {series: 'raftoral_tasks_waiting{cluster="c", node="n1", task="idle"}', values: "0+0x30"}
      - {series: 'raftoral_tasks_workers{cluster="c", node="n1", task="idle"}', values: "0+0x30"}
      # An autoscaler starts the first worker within three minutes.
      - {series: 'raftoral_tasks_waiting{cluster="c", node="n1", task="scaled"}', values: "0+0x6 5+0x23"}
      - {series: 'raftoral_tasks_workers{cluster="c", node="n1", task="scaled"}', values: "0+0x10 1+0x19"}
      # Workers reach only one of the nodes.
      - {series: 'raftoral_tasks_waiting{cluster="c", node="n1", task="cut"}', values: "0+0x30"}
      - {series: 'raftoral_tasks_workers{cluster="c", node="n1", task="cut"}', values: "2+0x30"}
      - {series: 'raftoral_tasks_waiting{cluster="c", node="n2", task="cut"}', values: "7+0x14 0+0x15"}
      - {series: 'raftoral_tasks_workers{cluster="c", node="n2", task="cut"}', values: "0+0x30"}
    alert_rule_test:
      - {eval_time: 4m, alertname: RaftoralTasksWithoutWorker, exp_alerts: []}
      - eval_time: 18m
        alertname: RaftoralTasksWithoutWorker
        exp_alerts:
          - exp_labels: {cluster: c, task: render, severity: warning}
            exp_annotations:
              summary: "5 tasks named render wait in c, and their workers are missing or hung"
              action: "raftoral task list shows the connected workers and their tasks. Start a worker that handles render."
      - {eval_time: 22m, alertname: RaftoralTasksWithoutWorker, exp_alerts: []}
    promql_expr_test:
      - expr: count by (task) (ALERTS{alertname="RaftoralTasksWithoutWorker", alertstate="firing"})
        eval_time: 10m
        exp_samples:
          - {labels: '{task="render"}', value: 1}
          - {labels: '{task="cut"}', value: 1}

  - interval: 1m
    input_series:
      - {series: 'raftoral_transactions_starts_failed{instance="a"}', values: "0x4 1x4 0x4"}
      - {series: 'raftoral_transactions_starts_oldest_seconds{instance="a"}', values: "0+60x12"}
    alert_rule_test:
      - {eval_time: 4m, alertname: RaftoralOutboxFails, exp_alerts: []}
      - {eval_time: 4m, alertname: RaftoralOutboxLags, exp_alerts: []}
      - eval_time: 6m
        alertname: RaftoralOutboxFails
        exp_alerts:
          - exp_labels: {instance: a, severity: critical}
            exp_annotations:
              summary: "The cluster has rejected starts or signals that transactions had committed"
              action: "Transactions.failedStarts() has the reasons. Repair the cause, then call retryFailedStarts or discardFailedStarts."
      - eval_time: 6m
        alertname: RaftoralOutboxLags
        exp_alerts:
          - exp_labels: {instance: a, severity: warning}
            exp_annotations:
              summary: "A start or signal has waited in the outbox for over five minutes"
              action: "The column problem of raftoral_starts and raftoral_signals has the reason. Otherwise check the service's log and its database."
      - {eval_time: 11m, alertname: RaftoralOutboxFails, exp_alerts: []}

  - interval: 1m
    input_series:
      - {series: 'raftoral_export_lag_seconds{cluster="c", node="n1", exporter="jdbc"}', values: "0+60x10"}
      - {series: 'raftoral_export_lag_seconds{cluster="c", node="n2", exporter="jdbc"}', values: "0+0x10"}
    alert_rule_test:
      - {eval_time: 5m, alertname: RaftoralExportLags, exp_alerts: []}
      - eval_time: 9m
        alertname: RaftoralExportLags
        exp_alerts:
          - exp_labels: {cluster: c, exporter: jdbc, severity: warning}
            exp_annotations:
              summary: "Exporter jdbc of c is more than 5 minutes behind"
              action: "raftoral cluster status names the cause. Finished runs fill the disks until you repair the destination, skip the run or detach the exporter."

  - interval: 1m
    input_series:
      - {series: 'raftoral_health_problem{cluster="c", node="n1", kind="held-workflows", severity="degraded"}', values: "1+0x70"}
    alert_rule_test:
      - {eval_time: 59m, alertname: RaftoralWorkflowsHeld, exp_alerts: []}
      - eval_time: 65m
        alertname: RaftoralWorkflowsHeld
        exp_alerts:
          - exp_labels: {cluster: c, severity: warning}
            exp_annotations:
              summary: "Workflows of c are still held after a restore"
              action: "raftoral recovery status shows what is held. Review those workflows, and continue with raftoral recovery resume."

  # One step fails for 20 minutes. n1 is cut off, and misses its recovery. Another step only polls.
  - interval: 15s
    input_series:
      - {series: 'raftoral_engine_steps_failing_age_seconds{cluster="c", node="n1", type="Order", effect="charge"}', values: "0+15x100"}
      - {series: 'raftoral_engine_steps_failing_age_seconds{cluster="c", node="n2", type="Order", effect="charge"}', values: "0+15x79 0x20"}
      - {series: 'raftoral_engine_steps_failing_age_seconds{cluster="c", node="n2", type="Order", effect="poll"}', values: "0x100"}
      - {series: 'raftoral_engine_steps_failing_age_seconds{cluster="c", node="n3", type="Order", effect="charge"}', values: "0+15x79 0x20"}
    alert_rule_test:
      - {eval_time: 14m, alertname: RaftoralStepKeepsFailing, exp_alerts: []}
      - eval_time: 15m
        alertname: RaftoralStepKeepsFailing
        exp_alerts:
          - exp_labels: {cluster: c, type: Order, effect: charge, severity: warning}
            exp_annotations:
              summary: "Step charge of Order has failed for 15m 0s in c"
              action: "The console's overview and raftoral workflow failing show the exception and the runs. See Failing steps in the runbook."
      - {eval_time: 20m, alertname: RaftoralStepKeepsFailing, exp_alerts: []}

  - interval: 1m
    input_series:
      - {series: 'raftoral_engine_steps_waiting{cluster="c", node="n1", type="Order", effect="charge"}', values: "7 0"}
      - {series: 'raftoral_engine_steps_waiting{cluster="c", node="n2", type="Order", effect="charge"}', values: "7 0"}
    alert_rule_test:
      - {eval_time: 1m, alertname: RaftoralStepsWait, exp_alerts: []}
      - eval_time: 0m
        alertname: RaftoralStepsWait
        exp_alerts:
          - exp_labels: {cluster: c, type: Order, effect: charge, severity: critical}
            exp_annotations:
              summary: "Step charge of Order waits for an operator in c"
              action: "The console's overview and raftoral workflow failing show the exception. Repair its cause, then retry the group at a rate. See Failing steps in the runbook."

  - interval: 1m
    input_series:
      - {series: 'raftoral_standby_lag_seconds{cluster="c", node="n1"}', values: "0+10x10"}
    alert_rule_test:
      - {eval_time: 3m, alertname: RaftoralStandbyLags, exp_alerts: []}
      - eval_time: 6m
        alertname: RaftoralStandbyLags
        exp_alerts:
          - exp_labels: {cluster: c, severity: warning}
            exp_annotations:
              summary: "A standby of c is more than 30 seconds behind"
              action: "A disaster would lose that interval. raftoral cluster status shows whether the standby is up; check its network and disk."

  - interval: 1m
    input_series:
      - {series: 'raftoral_engine_run_warnings_total{cluster="c", node="n1", type="Order", kind="outcome-unknown"}', values: "1x70 2x10"}
      - {series: 'raftoral_engine_run_warnings_total{cluster="c", node="n1", type="Order", kind="late-message"}', values: "1+1x80"}
    alert_rule_test:
      - eval_time: 1m
        alertname: RaftoralRunsNeedAttention
        exp_alerts: &attention
          - exp_labels: {cluster: c, type: Order, kind: outcome-unknown, severity: warning}
            exp_annotations:
              summary: "Runs of Order in c need attention: outcome-unknown"
              action: "Open Needs attention in the console, or run raftoral workflow list --where '#attention!='. Each run's warnings name the step to check with its service. This alert clears after an hour, whether or not you have."
      - {eval_time: 65m, alertname: RaftoralRunsNeedAttention, exp_alerts: []}
      - {eval_time: 75m, alertname: RaftoralRunsNeedAttention, exp_alerts: *attention}

  # A restart removes a node's counters. That neither clears the alert early, nor raises it for an old warning.
  - interval: 1m
    input_series:
      - {series: 'raftoral_engine_run_warnings_total{cluster="c", node="n1", type="Order", kind="outcome-unknown"}', values: "1x3 stale"}
      - {series: 'raftoral_engine_run_warnings_total{cluster="c", node="n2", type="Order", kind="outcome-unknown"}', values: "_x70 1x70 stale"}
    alert_rule_test:
      - {eval_time: 55m, alertname: RaftoralRunsNeedAttention, exp_alerts: *attention}
      - {eval_time: 65m, alertname: RaftoralRunsNeedAttention, exp_alerts: []}
      - {eval_time: 145m, alertname: RaftoralRunsNeedAttention, exp_alerts: []}
      - {eval_time: 200m, alertname: RaftoralRunsNeedAttention, exp_alerts: []}

  - name: a failed scrape does not repeat an old warning
    interval: 1m
    input_series:
      - {series: 'raftoral_engine_run_warnings_total{cluster="c", node="n1", type="Order", kind="outcome-unknown"}', values: "1x100 stale 1x100"}
      - {series: 'raftoral_engine_run_warnings_last_timestamp_seconds{cluster="c", node="n1", type="Order", kind="outcome-unknown"}', values: "0x100 stale 0x100"}
    alert_rule_test:
      - {eval_time: 30m, alertname: RaftoralRunsNeedAttention, exp_alerts: *attention}
      - {eval_time: 62m, alertname: RaftoralRunsNeedAttention, exp_alerts: []}
      - {eval_time: 102m, alertname: RaftoralRunsNeedAttention, exp_alerts: []}
      - {eval_time: 161m, alertname: RaftoralRunsNeedAttention, exp_alerts: []}
      - {eval_time: 162m, alertname: RaftoralRunsNeedAttention, exp_alerts: []}

  - name: nor does it on a node of 0.10.0
    interval: 1m
    input_series:
      - {series: 'raftoral_engine_run_warnings_total{cluster="c", node="n1", type="Order", kind="outcome-unknown"}', values: "1x100 stale 1x100"}
    alert_rule_test:
      - {eval_time: 30m, alertname: RaftoralRunsNeedAttention, exp_alerts: *attention}
      - {eval_time: 62m, alertname: RaftoralRunsNeedAttention, exp_alerts: []}
      - {eval_time: 102m, alertname: RaftoralRunsNeedAttention, exp_alerts: []}
      - {eval_time: 161m, alertname: RaftoralRunsNeedAttention, exp_alerts: []}
      - {eval_time: 162m, alertname: RaftoralRunsNeedAttention, exp_alerts: []}

  - name: a scrape outage of hours does not repeat an old warning
    interval: 1m
    input_series:
      - {series: 'raftoral_engine_run_warnings_total{cluster="c", node="n1", type="Order", kind="outcome-unknown"}', values: "1x70 stale _x150 1x30"}
      - {series: 'raftoral_engine_run_warnings_last_timestamp_seconds{cluster="c", node="n1", type="Order", kind="outcome-unknown"}', values: "0x70 stale _x150 0x30"}
    alert_rule_test:
      - {eval_time: 225m, alertname: RaftoralRunsNeedAttention, exp_alerts: []}

  - name: a restart between two scrapes does not hide a warning that brings the counter to its old value
    interval: 1m
    input_series:
      - {series: 'raftoral_engine_run_warnings_total{cluster="c", node="n1", type="Order", kind="outcome-unknown"}', values: "1x200"}
      - {series: 'raftoral_engine_run_warnings_last_timestamp_seconds{cluster="c", node="n1", type="Order", kind="outcome-unknown"}', values: "0x99 6000x100"}
    alert_rule_test:
      - {eval_time: 99m, alertname: RaftoralRunsNeedAttention, exp_alerts: []}
      - {eval_time: 101m, alertname: RaftoralRunsNeedAttention, exp_alerts: *attention}
      - {eval_time: 159m, alertname: RaftoralRunsNeedAttention, exp_alerts: *attention}
      - {eval_time: 161m, alertname: RaftoralRunsNeedAttention, exp_alerts: []}

  - name: a counter that is reset, and a node that stops, keep the alert for an hour after the warning
    interval: 1m
    input_series:
      - {series: 'raftoral_engine_run_warnings_total{cluster="c", node="n1", type="Order", kind="outcome-unknown"}', values: "5x90 stale _x8 1x10 stale"}
      - {series: 'raftoral_engine_run_warnings_last_timestamp_seconds{cluster="c", node="n1", type="Order", kind="outcome-unknown"}', values: "0x90 stale _x8 6000x10 stale"}
    alert_rule_test:
      - {eval_time: 95m, alertname: RaftoralRunsNeedAttention, exp_alerts: []}
      - {eval_time: 101m, alertname: RaftoralRunsNeedAttention, exp_alerts: *attention}
      - {eval_time: 159m, alertname: RaftoralRunsNeedAttention, exp_alerts: *attention}
      - {eval_time: 161m, alertname: RaftoralRunsNeedAttention, exp_alerts: []}

  - name: an outage from minute 60 to 90 ends its alert within 15 minutes
    interval: 1m
    input_series:
      - {series: 'raftoral_engine_effect_seconds_count{cluster="c", node="n1", instance="a", type="Order", effect="busy", outcome="completed"}', values: "0+10x60 600x29 610+10x90"}
      - {series: 'raftoral_engine_effect_seconds_count{cluster="c", node="n1", instance="a", type="Order", effect="busy", outcome="failed"}', values: "_x60 0+30x30 900x90"}
      # The retries succeed, and nothing is called afterwards.
      - {series: 'raftoral_engine_effect_seconds_count{cluster="c", node="n1", instance="a", type="Order", effect="idle", outcome="completed"}', values: "0x91 5x90"}
      - {series: 'raftoral_engine_effect_seconds_count{cluster="c", node="n1", instance="a", type="Order", effect="idle", outcome="failed"}', values: "_x60 0+5x30 150x90"}
      # The repair restarts the process, with the same labels or with others.
      - {series: 'raftoral_engine_effect_seconds_count{cluster="c", node="n1", instance="a", type="Order", effect="reset", outcome="completed"}', values: "0+10x60 600x29 stale 0+10x90"}
      - {series: 'raftoral_engine_effect_seconds_count{cluster="c", node="n1", instance="a", type="Order", effect="reset", outcome="failed"}', values: "_x60 0+30x30 stale"}
      - {series: 'raftoral_engine_effect_seconds_count{cluster="c", node="n1", instance="a", type="Order", effect="moved", outcome="failed"}', values: "_x60 0+30x30 stale"}
      - {series: 'raftoral_engine_effect_seconds_count{cluster="c", node="n1", instance="b", type="Order", effect="moved", outcome="completed"}', values: "_x92 0+10x90"}
      # This one does not recover, and a scrape fails.
      - {series: 'raftoral_engine_effect_seconds_count{cluster="c", node="n1", instance="a", type="Order", effect="broken", outcome="failed"}', values: "_x60 0+30x43 stale 1350+30x80"}
    promql_expr_test:
      - expr: count by (effect) (ALERTS{alertname="RaftoralEffectsFail", alertstate="firing"})
        eval_time: 85m
        exp_samples:
          - {labels: '{effect="busy"}', value: 1}
          - {labels: '{effect="idle"}', value: 1}
          - {labels: '{effect="reset"}', value: 1}
          - {labels: '{effect="moved"}', value: 1}
          - {labels: '{effect="broken"}', value: 1}
      - expr: count by (effect) (ALERTS{alertname="RaftoralEffectsFail", alertstate="firing"})
        eval_time: 105m
        exp_samples:
          - {labels: '{effect="broken"}', value: 1}
      - expr: count by (effect) (ALERTS{alertname="RaftoralEffectsFail", alertstate="firing"})
        eval_time: 115m
        exp_samples:
          - {labels: '{effect="broken"}', value: 1}
      - expr: count by (effect) (ALERTS{alertname="RaftoralEffectsFail", alertstate="firing"})
        eval_time: 170m
        exp_samples:
          - {labels: '{effect="broken"}', value: 1}
