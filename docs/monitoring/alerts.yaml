# Alerts for Prometheus: list this file under rule_files. docs/metrics.md says what the meters mean, docs/runbook.md what to do.
# Times and shares are for services that answer people; set them to what yours may take.
groups:
  - name: raftoral
    rules:
      - alert: RaftoralNoLeader
        # Also where all nodes are gone, with whatever they told: a cluster is known for three days. Followers know a leader that
        # Prometheus does not reach.
        expr: group by (cluster) (last_over_time(raftoral_raft_term[3d])) unless on (cluster) (raftoral_raft_leader_id > 0)
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.cluster }} has no leader: nothing begins or goes on"
          action: "Start the nodes that are down. A majority has to reach each other."

      - alert: RaftoralLeaderChanges
        expr: max by (cluster) (increase(raftoral_raft_leader_changes_total[30m])) > 5
        labels: {severity: warning}
        annotations:
          summary: "The leader of {{ $labels.cluster }} has changed {{ $value | humanize }} times within half an hour"
          action: "Give the nodes more processor time and memory, and disks of their own: raftoral_process_pause_seconds_max shows which one is not run."

      - alert: RaftoralNodeMissing
        # As the leader sees it: neither a restart nor a member that was removed is taken for a loss.
        expr: max by (cluster) (raftoral_raft_members_silent) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} of the nodes of {{ $labels.cluster }} do not answer its leader"
          action: "raftoral cluster status names them. Start them again, or replace them: one more may be too many."

      - alert: RaftoralWarns
        # Whatever else is wrong and costs nothing yet, such as an address that is wrong on one node.
        expr: max by (cluster, node) (raftoral_warnings) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.node }} of {{ $labels.cluster }} has something to say"
          action: "raftoral cluster status has its warnings, and says what to do."

      - alert: RaftoralNodeIdle
        # Where the leader acts for all, one node alone has a share.
        expr: raftoral_owners_share == 0 and on (cluster) count by (cluster) (raftoral_owners_share > 0) > 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.node }} of {{ $labels.cluster }} is up, and the others do its work"
          action: "raftoral cluster status says why: its disk is full, its clock is off, or it does not reach the leader."

      - alert: RaftoralStartsRefused
        expr: sum by (cluster, cause) (rate(raftoral_engine_starts_refused_total{cause=~"overloaded|no_leader|unavailable|limit_exceeded"}[5m])) > 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.cluster }} refuses new workflows: {{ $labels.cause }}"
          action: "raftoral cluster status says why: too many open runs, full disks, or no leader."

      - alert: RaftoralRunsWaitForMemory
        expr: max by (cluster, node) (raftoral_engine_memory_runs{state="queued"}) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} runs on {{ $labels.node }} of {{ $labels.cluster }} are waiting for memory"
          action: "raftoral workflow list --stuck 1m shows what causes the backlog. Fix that, or raise the heap or maxRunMemoryBytes."

      - alert: RaftoralSlow
        expr: histogram_quantile(0.99, sum by (cluster, le) (rate(raftoral_client_request_seconds_bucket{operation="start"}[5m]))) > 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "One start in a hundred takes {{ $value | humanizeDuration }} in {{ $labels.cluster }}"
          action: "Compare raftoral_log_fsync_seconds of the nodes: it is the disk more often than not."

      - alert: RaftoralRunsBlocked
        expr: raftoral_engine_runs_blocked_longest_seconds > 300
        labels: {severity: critical}
        annotations:
          summary: "Workflows cannot go on at {{ $labels.node }} of {{ $labels.cluster }}"
          action: "raftoral workflow list --stuck 5m names them, and describe says why: a release without their code, or one that changed it."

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
        # Not increase(): most often code differs when a process has just begun, and its counter with it.
        expr: raftoral_engine_divergences_last_seconds < 900
        labels: {severity: critical}
        annotations:
          summary: "Workflow code at {{ $labels.node }} of {{ $labels.cluster }} does something else than open workflows began with"
          action: "raftoral workflow list --diverged names them. A call of changed(...) in the new code mends each."

      - alert: RaftoralScheduleFails
        expr: max by (cluster) (raftoral_schedules_failing) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} schedules of {{ $labels.cluster }} fail repeatedly or refer to a missing queue"
          action: "raftoral schedule list shows the last run of each schedule. schedule describe shows recent runs and a missing queue."

      - alert: RaftoralQueueStands
        expr: max by (cluster, queue) (raftoral_queue_waiting) > 0 unless max by (cluster, queue) (increase(raftoral_queue_begun_total[15m])) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} runs or side effects wait in queue {{ $labels.queue }} of {{ $labels.cluster }}, and none begins"
          action: "raftoral queue describe {{ $labels.queue }} says whether it is paused, and which runs have its places."

      - alert: RaftoralQueueFallsBehind
        # One in which nothing begins has the alert above. A batch that is put in at once and takes hours fires this one too:
        # leave its queue out.
        expr: >-
          max by (cluster, queue) (raftoral_queue_oldest_seconds) > 900
          and max by (cluster, queue) (raftoral_queue_oldest_seconds) > max by (cluster, queue) (raftoral_queue_oldest_seconds offset 10m)
          and max by (cluster, queue) (increase(raftoral_queue_begun_total[15m])) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "The oldest in queue {{ $labels.queue }} of {{ $labels.cluster }} has waited for {{ $value | humanizeDuration }}, and the wait grows"
          action: "raftoral queue describe {{ $labels.queue }} has its limits, its rate and who waits longest. Raise the limits, or start less."

      - alert: RaftoralQueueFills
        expr: max by (cluster, queue) (raftoral_queue_waiting) / max by (cluster, queue) (raftoral_queue_capacity) > 0.8
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Queue {{ $labels.queue }} of {{ $labels.cluster }} is {{ $value | humanizePercentage }} full: a full one refuses starts"
          action: "raftoral queue describe {{ $labels.queue }} says what holds it back. Let more begin, or more wait, with raftoral queue put."

      - alert: RaftoralNodeUnavailable
        expr: max by (cluster, node, kind) (raftoral_health_problem{severity="unavailable"}) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.node }} of {{ $labels.cluster }} cannot execute workflows: {{ $labels.kind }}"
          action: "raftoral cluster status names the cause and what to do. Degraded nodes raise RaftoralWarns instead."

      - alert: RaftoralRunsStuck
        expr: raftoral_engine_runs_stuck > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Workflow code at {{ $labels.node }} of {{ $labels.cluster }} loops, or blocks outside of a side effect"
          action: "The node's log has its stack, and so has raftoral workflow describe."

      - alert: RaftoralRunsFail
        # Over an hour, for those that are rare; more than one, since it may be the only one.
        expr: >-
          sum by (cluster, type) (increase(raftoral_engine_run_seconds_count{status=~"failed|timed_out"}[1h]))
          > 1.5 + 0.1 * sum by (cluster, type) (increase(raftoral_engine_run_seconds_count[1h]))
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "More than a tenth of the workflows {{ $labels.type }} fail in {{ $labels.cluster }}"
          action: "raftoral workflow list --status FAILED --since 1h names them, and describe has the cause."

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
          summary: "{{ $value }} tasks named {{ $labels.task }} wait in {{ $labels.cluster }}, and no worker is connected"
          action: "raftoral task list shows the connected workers and their tasks. Start a worker that handles {{ $labels.task }}."

      - alert: RaftoralEffectsFail
        expr: >-
          sum by (cluster, type, effect) (increase(raftoral_engine_effect_seconds_count{outcome=~"failed|timed_out|unknown"}[1h]))
          > 1.5 + 0.1 * sum by (cluster, type, effect) (increase(raftoral_engine_effect_seconds_count[1h]))
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "More than a tenth of the attempts of {{ $labels.effect }} in {{ $labels.type }} fail"
          action: "Look at the service that it calls. Its workflows try again as their retry policy says."

      - alert: RaftoralEffectHangs
        expr: raftoral_engine_effects_oldest_seconds > 900
        labels: {severity: warning}
        annotations:
          summary: "A side effect has run for {{ $value | humanizeDuration }} at {{ $labels.node }} of {{ $labels.cluster }}"
          action: "raftoral workflow list --stuck 15m names its workflow, and describe --stack shows where it waits. Give effects a time-out."

      - alert: RaftoralDiskHangs
        expr: raftoral_log_waiting > 0 and rate(raftoral_log_syncs_total[3m]) == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "The disk of {{ $labels.node }} of {{ $labels.cluster }} has taken nothing for minutes"
          action: "Look at the machine's disk. If it does not come back, kill the node and replace it: the others go on."

      - alert: RaftoralDiskFills
        # By node, since a new process may have other labels and the same disk.
        expr: >-
          max by (cluster, node) (raftoral_disk_low) == 1
          or predict_linear(min by (cluster, node) (raftoral_disk_free_bytes)[6h:5m], 86400) < 0
          and min by (cluster, node) (raftoral_disk_free_bytes offset 3h) > 0
          and min by (cluster, node) (raftoral_disk_free_bytes) > 0
        for: 10m
        labels: {severity: critical}
        annotations:
          summary: "The disk of {{ $labels.node }} of {{ $labels.cluster }} will be full within a day, or is"
          action: "Make room: a node without any stops."

      - alert: RaftoralCertificateEnds
        expr: raftoral_certificate_left_seconds < 14 * 86400
        labels: {severity: critical}
        annotations:
          summary: "The certificate of {{ $labels.node }} of {{ $labels.cluster }} ends in {{ $value | humanizeDuration }}"
          action: "Replace the files: the node reads them by itself. After the end nobody connects to it."

      - alert: RaftoralClockOff
        expr: abs(raftoral_clock_offset_seconds) > 2
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The clock of {{ $labels.node }} of {{ $labels.cluster }} is {{ $value | humanizeDuration }} off"
          action: "Have it set by NTP. Beyond 5 seconds the node does not lead."

      - alert: RaftoralPaused
        expr: raftoral_process_pause_seconds_max > 0.5
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "The process of {{ $labels.node }} of {{ $labels.cluster }} is paused again and again"
          action: "Look for garbage collection, swapping, and limits on its processors: pauses cost leadership."
