# Alerts for Prometheus: list this file under rule_files. docs/metrics.md describes the meters, and docs/runbook.md the procedures.
# The thresholds suit interactive services; adjust them to your service level objectives.
groups:
  - name: raftoral
    rules:
      - alert: RaftoralNoLeader
        # Also fires if all nodes and their series are gone: a cluster is remembered for three days. Followers report a leader that
        # Prometheus cannot scrape.
        expr: group by (cluster) (last_over_time(raftoral_raft_term[3d])) unless on (cluster) (raftoral_raft_leader_id > 0)
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.cluster }} has no leader: no workflow can start or make progress"
          action: "Start the nodes that are down. A quorum of nodes must be able to reach each other."

      - alert: RaftoralLeaderChanges
        expr: max by (cluster) (increase(raftoral_raft_leader_changes_total[30m])) > 5
        labels: {severity: warning}
        annotations:
          summary: "The leader of {{ $labels.cluster }} has changed {{ $value | humanize }} times within half an hour"
          action: "Give the nodes more CPU and memory, and dedicated disks. raftoral_process_pause_seconds_max shows which node pauses."

      - alert: RaftoralNodeMissing
        # Uses the leader's view, so that neither a restart nor a removed member counts as a failure.
        expr: max by (cluster) (raftoral_raft_members_silent) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} of the nodes of {{ $labels.cluster }} do not respond to the leader"
          action: "raftoral cluster status names them. Restart or replace them: another failure may cost the quorum."

      - alert: RaftoralWarns
        # Other problems that have no impact yet, such as a wrong address on one node.
        expr: max by (cluster, node) (raftoral_warnings) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.node }} of {{ $labels.cluster }} reports warnings"
          action: "raftoral cluster status shows the warnings and what to do."

      - alert: RaftoralNodeImpaired
        expr: max by (cluster, node, cause) (raftoral_node_impaired{cause!="operator"}) > 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.node }} of {{ $labels.cluster }} is slow or failing, unlike its peers: {{ $labels.cause }}"
          action: "raftoral cluster status says what to check. raftoral cluster drain moves the node's work away meanwhile."

      - alert: RaftoralNodeIdle
        # If the leader owns all workflows, only one node has a share.
        expr: raftoral_owners_share == 0 and on (cluster) count by (cluster) (raftoral_owners_share > 0) > 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.node }} of {{ $labels.cluster }} is up, but owns no workflows"
          action: "raftoral cluster status shows the cause: a full disk, clock skew, or no connection to the leader."

      - alert: RaftoralStartsRefused
        expr: sum by (cluster, cause) (rate(raftoral_engine_starts_refused_total{cause=~"overloaded|no_leader|unavailable|limit_exceeded"}[5m])) > 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.cluster }} rejects new workflows: {{ $labels.cause }}"
          action: "raftoral cluster status shows the cause: too many open runs, full disks, or no leader."

      - alert: RaftoralRunsWaitForMemory
        expr: max by (cluster, node) (raftoral_engine_memory_runs{state="queued"}) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} runs on {{ $labels.node }} of {{ $labels.cluster }} are waiting for memory"
          action: "raftoral workflow failing and workflow list --stuck 1m show what causes the backlog. Fix that, or raise the heap or maxRunMemoryBytes."

      - alert: RaftoralSlow
        expr: histogram_quantile(0.99, sum by (cluster, le) (rate(raftoral_client_request_seconds_bucket{operation="start"}[5m]))) > 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "The 99th percentile of start latency is {{ $value | humanizeDuration }} in {{ $labels.cluster }}"
          action: "Compare raftoral_log_fsync_seconds across the nodes: a slow disk is the usual cause."

      - alert: RaftoralRunsBlocked
        expr: raftoral_engine_runs_blocked_longest_seconds > 300
        labels: {severity: critical}
        annotations:
          summary: "Workflows are blocked on {{ $labels.node }} of {{ $labels.cluster }}"
          action: "raftoral workflow list --stuck 5m lists them, and describe shows the cause: usually a build that lacks their code or changed it."

      - alert: RaftoralReplayCheckFailed
        expr: max by (cluster, node) (raftoral_replay_regressions) > 0
        labels: {severity: critical}
        annotations:
          summary: "The build on {{ $labels.node }} of {{ $labels.cluster }} cannot replay {{ $value }} runs that the previous build can"
          action: "Stop the rollout. raftoral cluster status names a run and the source line; roll back, or deploy compatible code."

      - alert: RaftoralRunsQuarantined
        expr: max by (cluster, node) (raftoral_engine_runs_quarantined) > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $value }} runs are quarantined on {{ $labels.node }} of {{ $labels.cluster }} because they killed its process"
          action: "The node's log names them. Fix the cause and release them with raftoral workflow retry, or terminate them."

      - alert: RaftoralCodeDiffers
        # Not increase(): code usually diverges right after startup, before the counter is first scraped.
        expr: raftoral_engine_divergences_last_seconds < 900
        labels: {severity: critical}
        annotations:
          summary: "Workflow code at {{ $labels.node }} of {{ $labels.cluster }} diverges from the journals of open runs"
          action: "raftoral workflow list --diverged lists them. Guard each change with changed(...) in the new code."

      - alert: RaftoralScheduleFails
        expr: max by (cluster) (raftoral_schedules_failing) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} schedules of {{ $labels.cluster }} fail repeatedly or refer to a missing queue"
          action: "raftoral schedule list shows the last run of each schedule. schedule describe shows recent runs and a missing queue."

      - alert: RaftoralScheduleSkips
        expr: max by (cluster) (raftoral_schedules_skipping) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} schedules of {{ $labels.cluster }} have missed due times or are held up by a run"
          action: "raftoral schedule list names the times or the run. Repair its failing step, or else cancel a stuck run. Use schedule backfill for skipped times. To dismiss the warning, pause and resume the schedule."

      - alert: RaftoralQueueStands
        expr: max by (cluster, queue) (raftoral_queue_waiting) > 0 unless max by (cluster, queue) (increase(raftoral_queue_begun_total[15m])) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} runs or side effects wait in queue {{ $labels.queue }} of {{ $labels.cluster }}, and none is dispatched"
          action: "raftoral queue describe {{ $labels.queue }} shows whether it is paused, and which runs hold its permits."

      - alert: RaftoralQueueFallsBehind
        # The alert above covers a queue that dispatches nothing. A large batch that takes hours also fires this alert:
        # exclude its queue.
        expr: >-
          max by (cluster, queue) (raftoral_queue_oldest_seconds) > 900
          and max by (cluster, queue) (raftoral_queue_oldest_seconds) > max by (cluster, queue) (raftoral_queue_oldest_seconds offset 10m)
          and max by (cluster, queue) (increase(raftoral_queue_begun_total[15m])) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "The oldest entry in queue {{ $labels.queue }} of {{ $labels.cluster }} has waited for {{ $value | humanizeDuration }}, and the wait is growing"
          action: "raftoral queue describe {{ $labels.queue }} shows its limits, throughput and oldest entry. Raise the limits, or reduce the load."

      - alert: RaftoralQueueFills
        expr: max by (cluster, queue) (raftoral_queue_waiting) / max by (cluster, queue) (raftoral_queue_capacity) > 0.8
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Queue {{ $labels.queue }} of {{ $labels.cluster }} is {{ $value | humanizePercentage }} full: a full queue rejects starts"
          action: "raftoral queue describe {{ $labels.queue }} shows what limits it. Raise its concurrency, rate or capacity with raftoral queue put."

      - alert: RaftoralNodeUnavailable
        expr: max by (cluster, node, kind) (raftoral_health_problem{severity="unavailable"}) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.node }} of {{ $labels.cluster }} cannot execute workflows: {{ $labels.kind }}"
          action: "raftoral cluster status names the cause and what to do. Degraded nodes raise RaftoralWarns instead."

      - alert: RaftoralWorkflowsHeld
        expr: max by (cluster) (raftoral_health_problem{kind="held-workflows"}) > 0
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "Workflows of {{ $labels.cluster }} are still held after a restore"
          action: "raftoral recovery status shows what is held. Review those workflows, and continue with raftoral recovery resume."

      - alert: RaftoralStandbyLags
        expr: max by (cluster) (raftoral_standby_lag_seconds) > 30
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "A standby of {{ $labels.cluster }} is more than 30 seconds behind"
          action: "A disaster would lose that interval. raftoral cluster status shows whether the standby is up; check its network and disk."

      - alert: RaftoralExportLags
        expr: max by (cluster, exporter) (raftoral_export_lag_seconds) > 300
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "Exporter {{ $labels.exporter }} of {{ $labels.cluster }} is more than 5 minutes behind"
          action: "raftoral cluster status names the cause. Finished runs fill the disks until you repair the destination, skip the run or detach the exporter."

      - alert: RaftoralRunsStuck
        expr: raftoral_engine_runs_stuck > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Workflow code at {{ $labels.node }} of {{ $labels.cluster }} loops, or blocks outside of a side effect"
          action: "The node's log and raftoral workflow describe show the stack trace."

      - alert: RaftoralRunsFail
        # The one-hour window covers rare workflow types. A single failure is ignored, because it may be the only run.
        expr: >-
          sum by (cluster, type) (increase(raftoral_engine_run_seconds_count{status=~"failed|timed_out"}[1h]))
          > 1.5 + 0.1 * sum by (cluster, type) (increase(raftoral_engine_run_seconds_count[1h]))
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "More than 10% of the {{ $labels.type }} workflows fail in {{ $labels.cluster }}"
          action: "raftoral workflow list --status FAILED --since 1h lists them, and describe shows the cause."

      - alert: RaftoralTasksWithoutWorker
        # Evaluated per node, because a node whose tasks no worker can reach is a problem even if the others have workers.
        expr: >-
          sum by (cluster, task) (
            max by (cluster, node, task) (raftoral_tasks_waiting) > 0
            unless max by (cluster, node, task) (raftoral_tasks_workers) > 0)
        # Long enough for an autoscaler to start a worker from zero.
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} tasks named {{ $labels.task }} wait in {{ $labels.cluster }}, and their workers are missing or hung"
          action: "raftoral task list shows the connected workers and their tasks. Start a worker that handles {{ $labels.task }}."

      - alert: RaftoralEffectsFail
        # The one-hour window covers rare steps. The last ten minutes that had attempts decide whether the step has recovered.
        expr: >-
          sum by (cluster, type, effect) (increase(raftoral_engine_effect_seconds_count{outcome=~"failed|timed_out|unknown"}[1h]))
          > 1.5 + 0.1 * sum by (cluster, type, effect) (increase(raftoral_engine_effect_seconds_count[1h]))
          and last_over_time((
            (sum by (cluster, type, effect) (increase(raftoral_engine_effect_seconds_count{outcome=~"failed|timed_out|unknown"}[10m]))
              or 0 * sum by (cluster, type, effect) (increase(raftoral_engine_effect_seconds_count[10m])))
            / (sum by (cluster, type, effect) (increase(raftoral_engine_effect_seconds_count[10m])) > 0))[1h:1m]) > 0.1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "More than 10% of the attempts of {{ $labels.effect }} in {{ $labels.type }} fail"
          action: "raftoral workflow failing shows the exceptions; see Failing steps in the runbook."

      - alert: RaftoralStepKeepsFailing
        # One step is enough. Uses the median of the nodes, because a node that is cut off misses a failure or a recovery.
        expr: quantile by (cluster, type, effect) (0.5, raftoral_engine_steps_failing_age_seconds) >= 900
        labels: {severity: warning}
        annotations:
          summary: "Step {{ $labels.effect }} of {{ $labels.type }} has failed for {{ $value | humanizeDuration }} in {{ $labels.cluster }}"
          action: "The console's overview and raftoral workflow failing show the exception and the runs. See Failing steps in the runbook."

      - alert: RaftoralStepsWait
        # RaftoralEffectsFail clears once the attempts stop. Every node counts the steps of the whole cluster.
        expr: max by (cluster, type, effect) (raftoral_engine_steps_waiting) > 0
        labels: {severity: critical}
        annotations:
          summary: "Step {{ $labels.effect }} of {{ $labels.type }} waits for an operator in {{ $labels.cluster }}"
          action: "The console's overview and raftoral workflow failing show the exception. Repair its cause, then retry the group at a rate. See Failing steps in the runbook."

      - alert: RaftoralRunsNeedAttention
        # The time of the last warning is unaffected by failed scrapes and restarts. Nodes of 0.10.0 have only the counter, which
        # appears with its first warning.
        expr: >-
          group by (cluster, type, kind) (
            max_over_time(raftoral_engine_run_warnings_last_timestamp_seconds{kind=~"outcome-unknown|compensation-incomplete|cleanup-overdue"}[1h]) > time() - 3600
            or ((increase(raftoral_engine_run_warnings_total{kind=~"outcome-unknown|compensation-incomplete|cleanup-overdue"}[1h]) > 0
              or (max_over_time(raftoral_engine_run_warnings_total{kind=~"outcome-unknown|compensation-incomplete|cleanup-overdue"}[1h])
                unless max_over_time(raftoral_engine_run_warnings_total[1h] offset 1h)))
              unless max_over_time(raftoral_engine_run_warnings_last_timestamp_seconds[1h])))
        labels: {severity: warning}
        annotations:
          summary: "Runs of {{ $labels.type }} in {{ $labels.cluster }} need attention: {{ $labels.kind }}"
          action: "Open Needs attention in the console, or run raftoral workflow list --where '#attention!='. Each run's warnings name the step to check with its service. This alert clears after an hour, whether or not you have."

      - alert: RaftoralOutboxFails
        # Every instance counts the whole outbox.
        expr: raftoral_transactions_starts_failed > 0
        labels: {severity: critical}
        annotations:
          summary: "The cluster has rejected starts or signals that transactions had committed"
          action: "Transactions.failedStarts() has the reasons. Repair the cause, then call retryFailedStarts or discardFailedStarts."

      - alert: RaftoralOutboxLags
        expr: raftoral_transactions_starts_oldest_seconds > 300
        labels: {severity: warning}
        annotations:
          summary: "A start or signal has waited in the outbox for over five minutes"
          action: "The column problem of raftoral_starts and raftoral_signals has the reason. Otherwise check the service's log and its database."

      - alert: RaftoralEffectHangs
        expr: raftoral_engine_effects_oldest_seconds > 900
        labels: {severity: warning}
        annotations:
          summary: "A side effect has run for {{ $value | humanizeDuration }} at {{ $labels.node }} of {{ $labels.cluster }}"
          action: "raftoral workflow list --stuck 15m names its workflow, and describe --stack shows where it waits. Set a timeout on side effects."

      - alert: RaftoralDiskHangs
        expr: raftoral_log_waiting > 0 and rate(raftoral_log_syncs_total[3m]) == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "The disk of {{ $labels.node }} of {{ $labels.cluster }} has completed no write for minutes"
          action: "Check the machine's disk. If it does not recover, kill the node and replace it; the other nodes continue."

      - alert: RaftoralDiskFills
        # Grouped by node, because a restarted process may have different labels but the same disk.
        expr: >-
          max by (cluster, node) (raftoral_disk_low) == 1
          or predict_linear(min by (cluster, node) (raftoral_disk_free_bytes)[6h:5m], 86400) < 0
          and min by (cluster, node) (raftoral_disk_free_bytes offset 3h) > 0
          and min by (cluster, node) (raftoral_disk_free_bytes) > 0
        for: 10m
        labels: {severity: critical}
        annotations:
          summary: "The disk of {{ $labels.node }} of {{ $labels.cluster }} is full, or will be within a day"
          action: "Enlarge the disk, or set a retention period: finished runs are kept forever by default. A node stops when its disk is full."

      - alert: RaftoralCertificateEnds
        expr: raftoral_certificate_left_seconds < 14 * 86400
        labels: {severity: critical}
        annotations:
          summary: "The certificate of {{ $labels.node }} of {{ $labels.cluster }} expires in {{ $value | humanizeDuration }}"
          action: "Replace the files: the node reloads them automatically. Nodes and clients cannot connect after the expiry."

      - alert: RaftoralClockOff
        expr: abs(raftoral_clock_offset_seconds) > 2
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The clock of {{ $labels.node }} of {{ $labels.cluster }} is {{ $value | humanizeDuration }} off"
          action: "Synchronize it with NTP. With more than 5 seconds of skew, the node gives up leadership."

      - alert: RaftoralPaused
        expr: raftoral_process_pause_seconds_max > 0.5
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "The process of {{ $labels.node }} of {{ $labels.cluster }} pauses repeatedly"
          action: "Look for garbage collection, swapping, and CPU throttling: pauses cause leader changes."
