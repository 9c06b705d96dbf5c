package io.raftoral.simulation.mutation;

import io.raftoral.simulation.mutation.Patch.BranchForced;
import io.raftoral.simulation.mutation.Patch.CallAnswers;
import io.raftoral.simulation.mutation.Patch.CallAnswersIfSet;
import io.raftoral.simulation.mutation.Patch.CallGivesFirst;
import io.raftoral.simulation.mutation.Patch.CallsOther;
import io.raftoral.simulation.mutation.Patch.ComparesEqual;
import io.raftoral.simulation.mutation.Patch.OneCallAnswers;
import io.raftoral.simulation.mutation.Patch.ReadsOtherField;
import io.raftoral.simulation.mutation.Patch.Returns;
import io.raftoral.simulation.mutation.Patch.Sets;
import io.raftoral.simulation.mutation.Patch.Skips;
import io.raftoral.simulation.mutation.Patch.VariableAsks;
import io.raftoral.simulation.mutation.Patch.VariableReads;
import io.raftoral.simulation.plan.SimPlan.Profile;
import java.lang.constant.ClassDesc;
import java.lang.constant.ConstantDescs;
import java.lang.constant.MethodTypeDesc;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * Known bugs that the simulator must detect. Each disables one rule of the production code with
 * bytecode {@link Patch}es.
 *
 * <p>In the names and descriptions, a <i>place</i> is a queue permit, a <i>line</i> is a per-key
 * queue, and a <i>turn</i> in a queue is a queue position. An owner's <i>permit</i> is its owner
 * lease, and a <i>founding</i> is a cluster bootstrap. See the glossary in {@code
 * docs/architecture.md}.
 */
public enum PlantedBug {
  // The journal's rules are redundant. Where disabling one is harmless, the bug also disables the
  // rule that would mask it.
  NO_FENCE(
      "an outcome is accepted in an entry of another term than it was computed in",
      new Returns(Names.APPLIER, "fence", 1),
      new ComparesEqual(Names.APPLIER, "chain", 2)),
  NO_CHAIN(
      "an outcome is accepted whatever its author knew of the journal, also from a thread that was rebuilt too early",
      new Returns(Names.APPLIER, "chain", 1),
      new CallAnswers(Names.REPLICA + "RunHost", "rebuildIfResolved", "isResolved", 1)),
  SECOND_INTENT(
      "a position takes a second intent, and whoever finds one proposes another",
      new Returns(Names.APPLIER, "intentFree", 1),
      new CallAnswers(Names.REPLICA + "BranchEffects", "tryResolveRight", "hasIntent", 0)),
  QUERY_INSIDE_HANDLER(
      "a query answers between the receipt of a message and its handler's assignments",
      new CallsOther(
          Names.REPLICA + "Settlement", "poll", "committedPosition", "positionWithoutProgress"),
      new CallAnswers(
          Names.REPLICA + "Settlement", "positionWithoutProgress", "isReportedAsBlocked", 1)),
  QUERY_OF_UNSETTLED_RUN(
      "a query sees whatever the owner has applied",
      new CallAnswers(Names.REPLICA + "Settlement", "poll", "isReportedAsBlocked", 1),
      new CallAnswers(
          Names.REPLICA + "Settlement", "positionWithoutProgress", "isReportedAsBlocked", 1)),
  QUERY_BEFORE_SIGNAL(
      "a query does not wait for earlier signals that are still in the inbox",
      new Returns(Names.REPLICA + "Settlement", "hasEarlierMessage", 0)),
  UNKNOWN_OUTCOME_REPORTED_AS_REFUSAL(
      "a node reports a command as not executed although its destination reported an unknown outcome",
      new Returns(Names.ROUTING + "CommandRouter", "isOutcomeUnknown", 0)),
  READ_WITHOUT_BARRIER(
      "a node serves a read before it has applied all acknowledged commands",
      new Patch.Rewrites(
          Names.ROUTING + "ReadRequests",
          "afterBarrier",
          "readBarrier",
          (code, _) -> {
            ClassDesc future = ClassDesc.of("java.util.concurrent.CompletableFuture");
            code.pop()
                .aconst_null()
                .invokestatic(
                    future, "completedFuture", MethodTypeDesc.of(future, ConstantDescs.CD_Object));
          })),
  ELECTION_FORGETS_EJECTION(
      "only the leader that has set a node aside knows of that",
      Profile.SLOW,
      new Skips(Names.OWNERS + "EjectionPolicy", "adoptFromPeers")),
  MISSING_REPORT_IS_HEALTHY(
      "a node that sends no report counts towards a healthy majority",
      Profile.SLOW,
      new Returns(Names.OWNERS + "Outliers", "isHealthy", 1)),
  UNFINISHED_SYNC_IGNORED(
      "a log sync is measured only when it has finished",
      Profile.SLOW,
      new Returns(Names.RAFT + "driver.SyncTimer", "unfinishedNanos", 0)),
  LAST_ELIGIBLE_OWNER_EXCLUDED(
      "a node that is set aside loses the workflows that no other node can run",
      Profile.SLOW,
      new CallAnswers(Names.OWNERS + "LeaseGrantor", "withoutAvoided", "isEmpty", 0)),
  RECOVERY_COUNTS_FROM_EJECTION(
      "a node returns a fixed time after it was set aside",
      Profile.SLOW,
      new Returns(Names.OWNERS + "EjectionPolicy", "hasRecovered", 1)),
  LEADERLESS_CLUSTER_UNREADY(
      "a node without a leader stops serving although no peer has one",
      Profile.SLOW,
      new Returns(Names.OWNERS + "HealthProbes", "anyHasLeader", 1)),
  EJECTION_CHASES_LOAD(
      "one leader after another is set aside for slowness that follows leadership",
      Profile.SLOW,
      new Returns(Names.OWNERS + "EjectionPolicy", "hasSlownessMoved", 0)),
  STEP_ASIDE_INTERRUPTS_EFFECT(
      "a slow leader transfers leadership while an at-most-once effect runs",
      Profile.SLOW,
      new Returns(Names.LIFECYCLE + "Runs", "tryPauseEffects", 1)),
  LOST_LAST_APPEND_NOT_RESENT(
      "a lost final append is not resent until the next proposal",
      new CallsOther(Names.RAFT + "Replication", "heartbeatAnswered", "match", "next")),
  OLD_WRITE_COVERS_REPLACED_ENTRY(
      "a write in flight marks the entry that replaced its own as stored",
      new CallGivesFirst(Names.RAFT + "log.UnstableTail", "truncate", "min", 1)),
  READ_CONFIRMED_BY_EARLIER_ROUND(
      "a read takes the index of an earlier request",
      new CallAnswers(
          Names.DRIVER + "ReadBatches", "lambda$confirmed$0", "context", Long.MAX_VALUE - 1)),
  SERVER_FAILED_FORWARD_REPORTED_AS_NOT_APPLIED(
      "a command whose forwarding timed out is reported as not applied",
      Profile.SERVER,
      new CallAnswers(Names.SERVER + "CommandQueue", "forwarded", "maybeExecuted", 0)),
  CANCELLED_WAITER_KEEPS_DEDUPLICATION_KEY(
      "the key of a run that ended while queued rejects all later starts",
      Profile.QUEUES,
      new CallAnswers(Names.QUEUE_STATE, "releaseEndedRun", "releaseDeduplicationKey", 0)),
  EVICTED_PERMIT_STAYS_IDLE(
      "a permit that is released soon after it became idle is used again",
      Profile.QUEUES,
      new ReadsOtherField(Names.LIMITER + "PermitCache", "remove", "idle", "idleAtLastSweep")),
  DUE_COMMAND_OVERRIDES_PAUSE(
      "a due command that is applied just after a pause starts a run",
      new ComparesEqual(Names.ENGINE + "state.apply.ScheduleState", "applyDue", 1)),
  PAUSE_MISSES_WAITING_STEPS(
      "a step that was waiting for a permit or a lease starts after its type was paused",
      Profile.REPAIRS,
      new Skips(Names.REPLICA + "BranchEffects", "throwIfTypePaused")),
  COMPLETED_STEP_RUNS_AGAIN(
      "the attempt after an operator's completion runs the step's body",
      Profile.REPAIRS,
      new Skips(Names.OPERATION + "EffectAttempt", "supply")),
  RESTART_FORGETS_PAUSE(
      "a node forgets the paused types when it restarts or installs a snapshot",
      Profile.REPAIRS,
      new Skips(Names.LIMITER + "TypePauses", "load")),
  RENEWED_TASK_LEASE_NEVER_EXPIRES(
      "the task of a worker that dies after a heartbeat is not reassigned",
      new CallAnswers(Names.TASK_LEASES, "checkLease", "watchLease", 0)),
  WATCH_READS_FIRST(
      "a watch registers its waiter after reading",
      Profile.OPERATIONS,
      WatchPatches.registersAfterReading()),
  WATCH_IGNORES_SNAPSHOT(
      "a snapshot wakes no watch",
      Profile.OPERATIONS,
      new Skips(WatchPatches.WAITS, "wakeAllWatches")),
  WATCH_ENDS_EARLY(
      "a watch leaves a finished run before its last page",
      Profile.OPERATIONS,
      new Returns(WatchPatches.CHANGES, "hasMore", 0)),
  WATCH_SKIPS_DELETED_RUN(
      "a watch continues with the next run that is still stored",
      Profile.OPERATIONS,
      new ComparesEqual(WatchPatches.CHANGES, "continues", 1)),
  WATCH_IGNORES_RESTORE(
      "a restored cluster accepts an earlier cursor",
      Profile.OPERATIONS,
      new CallAnswers(WatchPatches.CHANGES, "scope", "get", 0)),
  NO_OUTPUT_COMMIT(
      "effects begin before what they rest on is committed",
      new Skips(Names.REPLICA + "BranchJournal", "awaitOutputCommit")),
  RIGHT_FOR_EVERYBODY(
      "whoever finds an intent runs its at-most-once effect",
      new Returns(Names.REPLICA + "BranchEffects", "acquireExecutionRight", 1)),
  TASK_BEFORE_COMMIT(
      "a worker gets a task as soon as it asks, before the output commit and the intent",
      new CallAnswersIfSet(
          Names.ATTEMPT, "run", "awaitOutputCommit", 0, "remote", Names.REMOTE_BODY),
      new CallAnswersIfSet(
          Names.ATTEMPT, "run", "acquireExecutionRight", 1, "remote", Names.REMOTE_BODY)),
  TASK_WAITS_IN_ITS_BODY(
      "a task commits its intent and starts before it has a worker",
      new Skips(Names.ATTEMPT, "awaitWorker")),
  TASK_OFFERED_AGAIN(
      "an execution goes to another worker when its lease expires",
      new CallsOther(Names.TASK_LEASES, "checkLease", "giveUp", "release")),
  TASK_ID_REUSED(
      "a restarted node issues the same execution IDs again",
      new Returns(Names.TASK_BOARD, "randomIdPart", 0)),
  TASK_LEASE_FROM_RESPONSE(
      "a worker counts its lease from the response instead of the request",
      new VariableAsks(
          Names.WORKER + "WorkerLoop",
          "renew",
          0,
          "runtime",
          Names.WORKER + "WorkerRuntime",
          "nowMs")),
  LOST_WORKER_IS_NO_TIMEOUT(
      "an expired lease fails the attempt with an ordinary exception",
      new Skips(Names.REMOTE_BODY, "timeOut")),
  TASK_FAILURE_WRAPPED(
      "a worker's exception is recorded inside another one",
      new BranchForced(Names.OPERATION + "RunEnvironment", "logFailure", 0, true)),
  TASK_NOT_WITHDRAWN(
      "a waiting task stays on the board when its attempt is discarded",
      new CallAnswers(Names.REMOTE_BODY, "close", "withdraw", 0)),
  ADOPTER_OFFERS_RELEASED_TASK(
      "a new owner offers an at-most-once task again that its worker has released",
      AdoptionPatches.offersAgainAfter("has released it")),
  ADOPTER_OFFERS_EXPIRED_TASK(
      "a new owner offers an at-most-once task again when its lease expires",
      AdoptionPatches.offersAgainAfter("sent no heartbeat")),
  TASK_ACKNOWLEDGED_BEFORE_COMMIT(
      "the result of a recorded task is acknowledged from memory",
      new Returns(Names.TASK_LEASES, "awaitVerdict", 0)),
  TASK_GONE_WITHOUT_BARRIER(
      "a lagging node tells a worker that its recorded execution is gone",
      new CallAnswers(Names.TASK_LEASES, "onReports", "reattaches", 0)),
  DEPOSED_OWNER_RENEWS_TASK(
      "a node renews the leases of recorded tasks without its owner lease",
      Profile.OWNERS,
      new CallAnswers(Names.TASK_LEASES, "onReport", "holdsLease", 1)),
  RECORDED_PERMIT_STAYS_CACHED(
      "a process passes on a permit that has moved to an execution record",
      new CallAnswers(Names.LIMITER + "EffectPermits$PermitRequest", "uncache", "remove", 0),
      new Skips(Names.OPERATION + "ExecutionRecorder", "onRecorded")),
  ADOPTION_RESTARTS_TIMEOUT(
      "an adopted task gets its whole timeout again",
      new CallAnswers(Names.ATTEMPT, "adopt", "deadlineMs", Long.MAX_VALUE)),
  EVICTED_TASK_MISSES_DEADLINE(
      "an evicted run is not loaded at the total timeout of its task",
      AdoptionPatches.noAlarmForEvictedTasks()),
  COMPENSATION_PRECEDES_REPORT(
      "a cancellation does not wait for the worker's report",
      new CallAnswers(Names.REMOTE_BODY, "awaitReport", "requestStop", 0)),
  NO_REBUILD_BARRIER(
      "a thread is rebuilt while proposals of the old one are under way",
      new CallAnswers(Names.REPLICA + "RunHost", "rebuildIfResolved", "isResolved", 1),
      new ComparesEqual(Names.APPLIER, "chain", 2)),
  EFFECTS_AFTER_TRANSFER(
      "effects go on while leadership is handed over",
      new Skips(Names.REPLICA + "EffectAdmission", "stopForLeadershipTransfer")),
  ACTIVE_BEFORE_OWN_TERM_IS_APPLIED(
      "a leader is active before it has applied an entry of its own term",
      new ComparesEqual(Names.ENGINE + "WorkflowEngine", "activateIfReady", 1)),
  EFFECTS_WITHOUT_LEASE(
      "effects run whether there is a lease or not",
      new Returns(Names.REPLICA + "LeaseMonitor", "leaseLeftNanos", Long.MAX_VALUE / 2)),
  LOOK_AGAIN_AND_BELIEVE(
      "effects go on after the lease although nobody answers that this node still leads",
      new Returns(Names.REPLICA + "LeaseMonitor$Renewal", "tryWaitOneMoreCheck", 1)),
  DEPOSED_THREADS_GO_ON(
      "a thread that acted is kept when its node is deposed",
      new CallAnswers(Names.REPLICA + "RunHost", "deactivate", "hasBeenActive", 0)),
  SHADOWS_RUN_EFFECTS(
      "followers act as if they were active",
      new Returns(Names.REPLICA + "RunHost", "isActive", 1),
      new Returns(Names.REPLICA + "EffectAdmission", "tryStart", 1)),
  FOREIGN_OUTCOMES_COUNT_AS_OWN(
      "an outcome of another thread confirms one's own",
      new CallAnswers(Names.REPLICA + "RunHost", "onOutcomesApplied", "hasAuthor", 1)),
  PARENT_DOES_NOT_AWAIT_COMPENSATION(
      "a cancelled parent throws before its child has compensated",
      new Returns(Names.ENGINE + "operation.ChildWait", "defersCancel", 0)),
  LOST_RACE_CANCELS_CHILD(
      "a branch that loses a race cancels the child that it awaits",
      new Patch.CallsOnThrow(
          Names.ENGINE + "operation.Children$Child",
          "result",
          "io.raftoral.workflow.WorkflowCancelledException",
          "cancel")),
  COMPLETION_MATCHED_BY_NAME(
      "a completion accepts the response to any completion with its name",
      new CallAnswers("io.raftoral.workflow.internal.wire.CompletionToken", "signal", "id", 0)),
  // Workflows with owners.
  FORMER_OWNER_COUNTS(
      "an outcome is accepted from an owner whose epoch is over",
      Profile.OWNERS,
      new Returns(Names.APPLIER, "fence", 1)),
  RESTART_KEEPS_WORKFLOWS(
      "a node that restarts goes on with the workflows of its former process",
      Profile.OWNERS,
      new Sets(Names.HOLDER, "<init>", "life", 1)),
  EVERYBODY_OWNS_EVERYTHING(
      "a process acts for workflows that another one owns",
      Profile.OWNERS,
      new CallAnswers(Names.OWNERS + "OwnerExecution", "epoch", "equals", 1)),
  PERMIT_OUTLIVES_SILENCE(
      "a permit lasts longer than the silence after which others get the workflows",
      Profile.OWNERS,
      new CallAnswers(Names.OWNERS + "OwnerLease", "expiryNanos", "leaseMs", 60_000)),
  PERMIT_COUNTS_FROM_ANSWER(
      "a permit counts from when the answer comes, and not from when it was asked for",
      Profile.OWNERS,
      // Grace periods delay the reassignment of nearly every busy slot, which hides this bug.
      new Skips(Names.OWNERS + "Ownership", "reportLongRunning"),
      new VariableAsks(
          Names.OWNERS + "OwnerLease", "lambda$renew$0", 1, "runtime", Names.RUNTIME, "nowMs"),
      new VariableAsks(
          Names.OWNERS + "OwnerLease", "lambda$renew$0", 0, "runtime", Names.RUNTIME, "nanoTime")),
  WORKFLOWS_TAKEN_TOO_EARLY(
      "the workflows of a process go to others while its permit lasts",
      Profile.OWNERS,
      new Returns(Names.OWNERS + "LeaseTimes", "ownerTimeoutMs", 1)),
  PERMIT_BESIDE_A_TAKE(
      "a process gets a permit while its workflows are being handed to others",
      Profile.OWNERS,
      new CallAnswers(Names.OWNERS + "LeaseGrantor", "grant", "containsKey", 0)),
  NEW_LEADER_TAKES_AT_ONCE(
      "a new leader hands workflows to others without regard to permits that the one before has given",
      Profile.OWNERS,
      new CallAnswers(Names.OWNERS + "LeaseGrantor", "onElected", "nanoTime", 0)),
  GRACE_IGNORED(
      "a slot is reassigned while its owner relies on a grace period",
      Profile.OWNERS,
      new Returns(Names.OWNERS + "LeaseGrantor", "mayRelyOnGrace", 0)),
  GRACE_OUTLIVES_SILENCE(
      "a grace period lasts longer than the silence after which its slot is reassigned",
      Profile.OWNERS,
      new CallAnswers(Names.OWNERS + "OwnerLease", "grace", "graceMs", 60_000)),
  GRACE_KEPT_WHEN_ISOLATED(
      "an owner keeps its grace period although the others take it for dead",
      Profile.OWNERS,
      new Returns(Names.OWNERS + "OwnerLease", "isIsolated", 0)),
  GRACE_NOT_INHERITED(
      "a new leader removes the marks of grace periods that its predecessor granted",
      Profile.OWNERS,
      new Skips(Names.OWNERS + "GraceMarks", "inherit")),
  EXTENSION_IGNORED(
      "slots are reassigned without asking the voters whether they have extended the lease",
      Profile.OWNERS,
      new Returns(Names.OWNERS + "LeaseGrantor", "mayBeExtended", 0)),
  EXTENSION_WITHOUT_MAJORITY(
      "one voter suffices to extend a lease, or to rule out an extension",
      Profile.OWNERS,
      new Returns(Names.OWNERS + "LeaseWitnesses", "majorityOf", 1)),
  VOTERS_SILENCE_IGNORED(
      "a new leader and its voters forget that they have followed another one until now",
      Profile.OWNERS,
      new Returns(Names.RAFT + "Elections", "quietTicks", 1_000_000)),
  ANSWERED_BY_A_FORMER_OWNER(
      "a request is answered by a process that no longer acts for the workflow",
      Profile.OWNERS,
      new Returns(Names.ENGINE + "request.EngineRequests", "confirmOwnerOrFail", 1)),
  GIVEN_BESIDE_AN_EFFECT(
      "workflows are given away while side effects of them run",
      Profile.OWNERS,
      new CallAnswers(Names.LIFECYCLE + "SlotHandoff", "busySlots", "hasEffectInFlight", 0),
      new Skips(Names.REPLICA + "EffectRegistry", "removeBusySlots")),
  APPENDED_A_TERM_LATE(
      "what an owner has brought to one leader is appended by a later one",
      new Skips(Names.DRIVER + "Proposals", "refuseOfOtherTerms")),
  SENT_AGAIN_AT_ONCE(
      "what an owner has brought to the leader goes into the log again when it has heard no answer",
      Profile.OWNERS,
      new BranchForced(Names.OWNERS + "RelayReceiver", "receive", 6, true),
      new BranchForced(Names.OWNERS + "RelayReceiver", "receive", 4, true)),
  TOKEN_IS_THE_TERM(
      "a side effect's token is as old as its workflow's owner, so that whoever has seen a newer one refuses it",
      Profile.OWNERS,
      new CallGivesFirst(Names.OWNERS + "Ownership", "fencingToken", "max", 0)),
  // Starts, schedules and queues.
  START_TWICE(
      "a start does not look whether its id is taken",
      new CallAnswers(Names.ENGINE + "state.apply.Starts", "start", "info", 0)),
  OVERLAP_IGNORED(
      "a schedule does not look whether the run before is over",
      new CallAnswers(Names.ENGINE + "state.apply.ScheduleState", "isFree", "openRun", 0)),
  QUEUE_NEVER_FULL(
      "a queue does not look how many of its runs have not ended",
      new Returns(Names.ENGINE + "state.queue.LiveQueue", "isFull", 0)),
  KEYS_IGNORED(
      "runs of one key begin beside one another",
      new Returns(Names.ENGINE + "state.queue.LiveQueue", "isBelowKeyLimit", 1)),
  QUEUE_ORDER_REVERSED(
      "of a key's runs the last one begins first",
      new CallsOther(Names.QUEUE_LINES, "add", "addLast", "addFirst")),
  QUEUED_RUN_LOST(
      "a run leaves its queue and is not woken",
      new CallAnswers(Names.QUEUE_STATE, "startQueuedRun", "wakeDispatched", 0)),
  QUEUED_RUN_DOUBLED(
      "a start into a queue that is repeated makes a second run",
      new CallAnswers(Names.ENGINE + "state.apply.Starts", "startWithOptions", "info", 0)),
  RATE_IGNORED(
      "runs begin as fast as there is room",
      new Returns(Names.ENGINE + "state.queue.LiveQueue", "nextAllowedStartMs", 0)),
  PRIORITY_IGNORED(
      "every place goes to the oldest turn",
      new ComparesEqual(Names.QUEUE_LINES, "nextPriority", 1)),
  PRIORITY_STARVES(
      "no place goes to the oldest turn",
      new BranchForced(Names.QUEUE_LINES, "nextPriority", 0, true)),
  KEY_KEEPS_ITS_TURN(
      "a key goes first until none of its runs waits",
      new CallAnswers(Names.QUEUE_LINES, "dispatchNext", "removePosition", 0)),
  DUPLICATE_TAKEN(
      "several runs wait under one deduplication key",
      new OneCallAnswers(Names.QUEUE_STATE, "rejectionReasonIn", "get", 0, 0)),
  DEDUPLICATION_KEY_KEPT(
      "a deduplication key stays taken when its run has begun",
      new Skips(Names.QUEUE_STATE, "releaseDeduplicationKey")),
  // isDispatchPending is always false where these two patches read it.
  PAUSE_IGNORED(
      "runs begin while their queue is paused",
      new ReadsOtherField(Names.QUEUE_STATE, "dispatch", "paused", "isDispatchPending")),
  DRAIN_IGNORED(
      "a queue that drains takes runs",
      new ReadsOtherField(Names.QUEUE_STATE, "rejectionReasonIn", "draining", "isDispatchPending")),
  PURGE_IGNORED(
      "runs that were purged go on waiting",
      new Sets(Names.QUEUE_STATE, "change", "purgedBefore", 0)),
  PLACE_NOT_AWAITED(
      "a side effect runs before it has a place of its queue",
      new Returns(Names.LIMITER + "EffectPermits$PermitRequest", "isGranted", 1),
      new Returns(Names.LIMITER + "EffectPermits$PermitRequest", "isSafeToStart", 1)),
  PLACES_LOST_TOO_EARLY(
      "a process loses the places of its side effects while it runs them",
      new Returns(Names.PLACE_STATE, "heartbeatTimeoutMs", 600)),
  PLACE_FREE_AFTER_AN_INTERRUPT(
      "the place of a side effect that was interrupted is free at once, though the world goes on with it",
      new CallAnswers(
          Names.LIMITER + "EffectPermits$PermitRequest",
          "releaseAfterInterrupt",
          "permitRetentionMs",
          0)),
  PLACE_PASSED_ON_TOO_LONG(
      "a process goes on passing a place on that it has given back",
      new Returns(Names.LIMITER + "PermitCache", "remove", 0)),
  KEYS_OF_EFFECTS_IGNORED(
      "side effects of one key run beside one another",
      new Skips(Names.ENGINE + "state.queue.LiveQueue", "addEffectPermits")),
  WAITING_TIMES_FORGOTTEN(
      "what waits for a run to end does not begin when it has",
      new CallAnswers(Names.ENGINE + "state.apply.ScheduleState", "onRunsEnded", "schedule", 0)),
  MISSED_TIMES_FORGOTTEN(
      "of several times that came due in an outage a schedule makes up for the first one alone",
      new CallAnswers(Names.ENGINE + "schedule.Scheduler", "dueCommand", "catchUpMs", 0)),
  DELETED_SCHEDULE_STAYS_DUE(
      "a schedule is deleted, and stays among those that are due",
      new OneCallAnswers(Names.ENGINE + "state.apply.ScheduleState", "remove", "delete", 0, 0)),
  SCHEDULE_STAYS_DUE(
      "a schedule moves on, and stays among those that are due",
      new CallAnswers(Names.ENGINE + "state.apply.ScheduleState", "put", "delete", 0)),
  TIMERS_FIRE_EARLY(
      "a timer does not look at the clock",
      new ComparesEqual(Names.OPERATION + "BranchWaits$Timer", "poll", 1)),
  RETRY_WITHOUT_PROOF(
      "an at-most-once effect is tried again after any failure",
      new Returns(Names.OPERATION + "RetryRules", "provesNotExecuted", 1)),
  STATE_CALLED_DURABLE_TOO_EARLY(
      "the log is compacted up to what is applied, durable or not",
      new ReadsOtherField(
          Names.ENGINE + "Durability", "durableIndex", "durableIndex", "writtenIndex")),
  FLUSH_COUNTS_WHAT_CAME_MEANWHILE(
      "what is written while the state is made durable counts as durable too",
      new VariableReads(Names.ENGINE + "Durability", "flush", 0, "writtenIndex")),
  ID_FREE_TOO_EARLY(
      "an id is free as soon as one of its runs is removed",
      new CallAnswers(Names.STATE_WRITER, "deleteExpiredRuns", "isNewest", 1)),
  EXPIRY_DELETES_NEWER_ID(
      "an expired run deletes the ID record of a newer run",
      Profile.OPERATIONS,
      new Skips(Names.STATE_WRITER, "noteIdReused")),
  CHILD_EXPIRES_UNDER_OPEN_PARENT(
      "a child expires while its parent is open",
      Profile.OPERATIONS,
      new Returns("io.raftoral.workflow.internal.engine.state.store.ExpiryIndex", "isChild", 0)),
  DELETED_BEFORE_EXPORT(
      "a run is deleted before it is exported",
      Profile.OPERATIONS,
      new Returns(
          "io.raftoral.workflow.internal.engine.state.store.ExporterTable", "isPending", 0)),
  MANIFEST_OMITS_RECORDS(
      "an expired run leaves its signals and request IDs behind",
      Profile.OPERATIONS,
      new Skips(Names.STATE_WRITER, "noteAuxiliaryRecord")),
  RECORDS_LEFT_BEHIND(
      "a run is removed, and its journal stays",
      new CallAnswers(Names.STATE_WRITER, "deleteExpiredRuns", "deleteRange", 0)),
  EARLIER_SLEEPER_WOKEN_LATE(
      "a run that goes to sleep is not woken before the runs that already sleep",
      Profile.OPERATIONS,
      new Skips("io.raftoral.workflow.internal.engine.lifecycle.SleepingRuns", "cancelCheck")),
  REQUEST_IDS_NOT_CARRIED(
      "a new run forgets the requests of its predecessors",
      Profile.OPERATIONS,
      new Skips("io.raftoral.workflow.internal.engine.state.apply.Signals", "copyRecentRequests")),
  WAITERS_LOST_WITH_A_SNAPSHOT(
      "a wait misses an event that arrives in a snapshot",
      Profile.OPERATIONS,
      new Skips("io.raftoral.workflow.internal.engine.read.Waits", "onSnapshotRestored")),
  SNAPSHOT_WAKES_NO_READS(
      "a read barrier keeps waiting for an index that arrives in a snapshot",
      Profile.OPERATIONS,
      new CallAnswers(Names.ENGINE + "WorkflowEngine", "restore", "publishAppliedState", 0)),
  LOST_REQUEST_NOT_REPORTED(
      "a request whose entry was overwritten gets no response",
      Profile.OPERATIONS,
      new Returns(
          "io.raftoral.workflow.internal.engine.request.EngineRequests$Proposal", "isLost", 0)),
  QUEUE_ALARM_NOT_ARMED(
      "a new leader does not dispatch a queue that waits for its rate",
      Profile.OPERATIONS,
      new Skips("io.raftoral.workflow.internal.engine.schedule.DueAlarm", "activate")),
  INDEX_SURVIVES_A_SNAPSHOT(
      "the search index misses the runs that arrive in a snapshot",
      Profile.OPERATIONS,
      new Skips("io.raftoral.workflow.internal.engine.index.RunIndex", "onStateReplaced")),
  INDEX_MISSES_ASSIGNMENTS(
      "the search index keeps the old value of a search attribute",
      Profile.OPERATIONS,
      new Skips("io.raftoral.workflow.internal.engine.index.RunIndex", "enqueueChanges")),
  DIVERGENCE_NOT_REPORTED(
      "a replica's divergence is not sent to the leader",
      Profile.OPERATIONS,
      new Skips(Names.REPLICA + "Watchdog", "reportDivergence")),
  RUN_CACHE_SURVIVES_A_SNAPSHOT(
      "the applier keeps cached records when a snapshot replaces the state",
      Profile.OPERATIONS,
      new CallAnswers(Names.STATE_WRITER, "load", "clear", 0)),
  TASK_HEARTBEAT_IGNORED(
      "a node expires a lease that its worker has renewed",
      new CallAnswers(Names.TASK_LEASES, "onReport", "renew", 0)),
  TRANSFER_TO_A_LAGGING_VOTER(
      "leadership is transferred before the successor has the whole log",
      new Returns(Names.RAFT + "Replication", "isCaughtUp", 1)),
  COMMIT_WAITS_FOR_A_HEARTBEAT(
      "followers learn of a commit only from the next heartbeat",
      new CallAnswers(Names.RAFT + "Replication", "maybeCommit", "broadcastAppend", 0)),
  FAILED_READS_KEEP_THEIR_QUOTA(
      "a read that times out is counted forever",
      new CallAnswers(Names.DRIVER + "ReadBatches", "fail", "release", 0)),
  SLEEP_WITHOUT_A_LAST_LOOK(
      "a thread sleeps on though something was applied since it looked",
      new ComparesEqual(Names.REPLICA + "BranchJournal", "shouldPollAgain", 1)),
  REQUEST_TO_END_IGNORED(
      "a run does not learn that it is to end",
      new Returns(Names.REPLICA + "BranchCancellation", "pendingCancel", 0)),
  REQUEST_TO_END_LOST_WITH_A_SNAPSHOT(
      "a replica whose state is replaced by a snapshot does not learn from it that its run is to end",
      new CallAnswers(Names.REPLICA + "RunHost", "onSnapshotRestored", "setRequests", 0)),
  WAITING_OVERLOOKS_REQUESTS(
      "whoever waits for a time takes no signal or update",
      new CallAnswers(Names.OPERATION + "BranchWaits$SignalOrEvent", "poll", "nextSignal", 0),
      // Otherwise the scheduler makes the wait poll for the overlooked message forever.
      new CallAnswers(Names.REPLICA + "EventOrder", "predecessor", "oldestMessage", 0)),
  // The cooperative scheduler.

  EVENT_OVERTAKES_READY_BRANCH(
      "an event is appended although a branch can still run",
      new BranchForced(Names.REPLICA + "Turns", "contend", 0, false)),
  BACKPRESSURE_YIELDS_TURN(
      "a branch yields its turn while it waits for its outcomes to commit",
      SchedulerPatches.backpressureYields()),
  CONDITIONS_ONLY_AFTER_HANDLERS(
      "conditions are evaluated again only after handlers",
      SchedulerPatches.conditionsFollowOnlyHandlers()),
  KEY_FROM_OUTCOME_POSITION(
      "an effect's key depends on entries that follow its call",
      SchedulerPatches.keyUsesOutcomePosition()),
  INTENT_ENTRY_IGNORED(
      "a new owner runs an effect whose intent another author has recorded",
      new CallAnswers(Names.REPLICA + "BranchEffects", "appendIntent", "hasIntent", 0)),
  TIMER_INTERRUPTS_HANDLER(
      "an event resumes code while a handler is exclusive",
      new CallAnswers(Names.REPLICA + "BranchTurn", "resume", "mayResume", 1)),
  REPLAY_USES_DEPLOYED_LIMIT(
      "replay ignores the recorded concurrency limit of a fork",
      new CallAnswers(Names.OPERATION + "CooperativeFork", "run", "atOnce", 0)),

  // Cancellation, starts and idempotency keys.
  CANCELLED_CODE_CONTINUES(
      "code that catches its cancellation can start further steps",
      Profile.WAKEUPS,
      new Skips(Names.REPLICA + "BranchCancellation", "refuseIfCancelled")),
  EXECUTES_BEFORE_UPGRADE(
      "a cluster executes workflows before its format has been raised",
      new Returns(Names.CLUSTER + "ClusterCapabilities", "awaitsUpgrade", 0)),
  RETRIES_CHANGE_KEYS(
      "each retry of an at-least-once step gets a new idempotency key",
      new BranchForced(Names.OPERATION + "EffectCall", "keyScope", 0, true)),

  // The memory budget.
  EVICTED_RUN_MISSES_ITS_TIMER(
      "an evicted run is not loaded when its timer is due",
      new Skips(Names.REPLICA + "Residency", "setAlarm")),
  EVICTED_RUN_OUTLIVES_ITS_TIMEOUT(
      "an evicted run is not loaded at its deadline",
      Profile.WAKEUPS,
      new CallAnswers(Names.REPLICA + "Residency", "trySuspend", "deadlineMs", Long.MAX_VALUE)),
  EVICTED_RUN_MISSES_ITS_CHILD(
      "an evicted run is not loaded when its child ends",
      Profile.WAKEUPS,
      new CallAnswers(Names.REPLICA + "RunHost", "onChildEnded", "resume", 0)),
  FINISHED_RUN_KEEPS_MEMORY(
      "a run that has ended stays charged to the budget",
      new CallAnswers(Names.REPLICA + "RunHost", "markClosed", "close", 0)),
  // Quarantine.
  CRASHES_NEVER_QUARANTINE(
      "a run that kills its process is tried again however often it does",
      new Returns(Names.QUARANTINE + "Suspect", "isQuarantined", 0)),
  QUARANTINE_NEVER_ENDS(
      "an operator's release leaves the run quarantined",
      new Skips(Names.QUARANTINE + "CrashGuard", "release")),
  // Queues with sleeping, child and restarted runs, and with side effects that wait for permits
  // during a node failure.
  LONG_SLEEP_KEEPS_ITS_PLACE(
      "a run keeps its place through a long sleep",
      Profile.QUEUES,
      new Skips(Names.QUEUE_STATE, "releasePermitIfLongSleep")),
  SHORT_SLEEP_FREES_ITS_PLACE(
      "a run gives its place back however short its sleep is",
      Profile.QUEUES,
      new ComparesEqual(Names.QUEUE_STATE, "releasePermitIfLongSleep", 2)),
  PLACE_FREED_WHILE_AN_EFFECT_WAITS(
      "a run gives its place back while its side effect waits for one",
      Profile.QUEUES,
      new CallAnswers(Names.APPLIER, "putToSleep", "isEmpty", 1)),
  UNORDERED_SCAN(
      "a scan returns the keys of the open batch last",
      Profile.QUEUES,
      new CallAnswers(
          Names.ENGINE + "state.store.MergingVisitor", "visit", "visitWritesBefore", 0)),
  ANY_NUMBER_MAY_WAIT(
      "a queue does not look how many wait",
      Profile.QUEUES,
      new CallAnswers(Names.QUEUE_STATE, "rejectionReasonIn", "waiting", Long.MAX_VALUE)),
  FULL_TOO_EARLY(
      "a queue is full as soon as one waits",
      Profile.QUEUES,
      new CallAnswers(Names.QUEUE_STATE, "rejectionReasonIn", "waiting", 1)),
  CHILD_SKIPS_ITS_QUEUE(
      "a child begins without a place",
      Profile.QUEUES,
      new CallAnswers(Names.ENGINE + "state.apply.Starts", "startChild", "find", 0)),
  SCHEDULE_OVERFILLS_ITS_QUEUE(
      "a queue that is full or drains takes the run of a schedule",
      Profile.QUEUES,
      new CallAnswers(
          Names.ENGINE + "state.apply.ScheduleState", "startRun", "rejectionReason", 0)),
  RESTART_SKIPS_ITS_QUEUE(
      "a run that is restarted while it waits, or after its end, begins without a place",
      Profile.QUEUES,
      new CallAnswers(
          Names.ENGINE + "state.apply.Starts", "restart", "allocateTicketForRestart", 0)),
  RESTART_GIVES_UP_ITS_PLACE(
      "a run that has begun waits again when it is restarted",
      Profile.QUEUES,
      new CallAnswers(Names.ENGINE + "state.apply.Starts", "restart", "isQueued", 1)),
  NEW_RUN_HAS_NO_PLACE(
      "a run that continues as a new one gives its place to somebody else",
      Profile.QUEUES,
      new CallAnswers(Names.QUEUE_STATE, "releaseEndedRun", "continuedAsNew", 0)),
  NEW_RUN_LEAKS_ITS_PLACE(
      "the place that a run has handed on stays taken for ever",
      Profile.QUEUES,
      new CallAnswers(Names.QUEUE_STATE, "releaseEndedRun", "putNew", 0)),
  EFFECTS_OUTRUN_THE_RATE(
      "a side effect that finds room does not look at the rate",
      Profile.QUEUES,
      new CallAnswers(
          Names.ENGINE + "state.queue.LiveQueue", "hasCapacity", "nextAllowedStartMs", 0)),
  PLACES_LENT_UNDER_A_RATE(
      "places are passed on in a queue that has a rate",
      Profile.QUEUES,
      new CallAnswers(Names.ENGINE + "state.queue.LiveQueue", "lending", "rate", 0)),
  EFFECT_JUMPS_THE_LINE(
      "a side effect that finds room goes before those that wait",
      Profile.QUEUES,
      new CallAnswers(Names.QUEUE_LINES, "tryGrantImmediately", "hasEligibleWaiters", 0)),
  EFFECT_JUMPS_ITS_KEY(
      "a side effect that finds room does not look how many of its key run",
      Profile.QUEUES,
      new CallAnswers(Names.QUEUE_LINES, "tryGrantImmediately", "isBelowKeyLimit", 1)),
  KEY_OF_EFFECTS_STAYS_BLOCKED(
      "a key gets no turn when the place of its side effect is free",
      Profile.QUEUES,
      new CallAnswers(Names.QUEUE_LINES, "releaseEffectPermit", "updatePositions", 0)),
  PLACE_LENT_PAST_OTHER_LINES(
      "a place is passed on though other keys and priorities wait",
      Profile.QUEUES,
      new ComparesEqual(Names.PLACE_STATE, "grant", 1)),
  SLEEPER_GOES_TO_THE_END(
      "a side effect whose run has slept stands at the end of its line",
      Profile.QUEUES,
      new Returns(Names.ENGINE + "state.queue.ParkedWaiters", "find", 0)),
  SLEEPER_NOT_WOKEN(
      "a run sleeps on when its side effect has a place",
      Profile.QUEUES,
      new Skips(Names.ENGINE + "state.queue.ParkedWaiters", "wakeToClaim")),
  LATE_PLACES_KEPT(
      "a dead node keeps every place that comes for it",
      Profile.QUEUES,
      new Skips(Names.ENGINE + "state.queue.PermitHolders", "markUnconfirmed")),
  LATE_PLACE_USED_AT_ONCE(
      "a side effect begins in a late place before its process was heard again",
      Profile.QUEUES,
      new Returns(Names.ENGINE + "state.model.Applied$PermitDecision", "requiredHeartbeatMs", 0)),
  LATE_PLACE_FREED_AT_ONCE(
      "a process has no time to answer for a late place",
      Profile.QUEUES,
      new CallAnswers(Names.ENGINE + "state.queue.PermitHolders", "markUnconfirmed", "clockMs", 0)),
  PLACES_IN_USE_GO_WITH_LATE_ONES(
      "a process that does not answer for a late place loses all its places",
      Profile.QUEUES,
      new CallAnswers(Names.PLACE_STATE, "lambda$revokeExpired$0", "lastHeartbeatMs", 0)),
  // The substituted field is true for every permit request that is read from the store.
  DEAD_NODE_KEEPS_ITS_TURNS(
      "a process that does not answer for a late place stays in line",
      Profile.QUEUES,
      new ReadsOtherField(
          Names.PLACE_STATE, "lambda$revokeExpired$0", "granted", "isRequestWritten")),
  // More bugs for lost disks and snapshots.
  FOUNDING_LEARNED_WITH_THE_LOG(
      "a node that gets a snapshot does not know the group's founding before its log is written",
      new OneCallAnswers(Names.RAFT + "Follower", "receive", "learn", 1, 0)),
  MEMBERS_OF_SNAPSHOT_IGNORED(
      "a node that installs a snapshot keeps the members that it knew",
      new CallAnswers(Names.RAFT + "RaftCore", "restore", "switchTo", 0)),
  SNAPSHOT_PART_TAKEN_TWICE(
      "a part of a snapshot is taken wherever it belongs",
      new CallAnswers(Names.DRIVER + "SnapshotReceiver", "arrived", "equals", 1)),

  // Rollouts and rollbacks of workflow code.
  MARKER_TAKEN_BY_OLDER_RUNS(
      "an active marker is taken by runs that had passed it before",
      Profile.DEPLOY,
      new Returns(Names.ENGINE + "state.model.Rollouts$Since", "precedes", 1)),
  MARKER_SURVIVES_A_ROLLBACK(
      "a marker stays active when a member is rolled back",
      Profile.DEPLOY,
      new CallAnswers(Names.ENGINE + "state.model.Rollouts$TypeRollout", "update", "remove", 0)),
  CHILD_REFUSED_DURING_A_ROLLOUT(
      "a parent records the refusal of a child whose type is being rolled out",
      Profile.DEPLOY,
      new Returns(Names.CLUSTER + "Deployments", "isRollingOut", 0)),

  VOTE_WITHOUT_UP_TO_DATE_CHECK(
      "votes go to candidates whose log is behind", new Returns(Names.LOG, "isUpToDate", 1)),
  PROMISE_BEFORE_DURABLE(
      "votes and acknowledgements leave before the write they rest on",
      new Returns(Names.RAFT + "Outbox", "promises", 0)),
  COMMIT_OLD_TERM_BY_COUNTING(
      "entries of older terms are committed by counting (figure 8)",
      new CallAnswers(Names.LOG, "maybeCommit", "matches", 1)),
  APPEND_WITHOUT_PREVIOUS_CHECK(
      "a follower takes entries without holding the one before them",
      new CallAnswers(Names.LOG, "maybeAppend", "matches", 1)),
  JOINT_COMMIT_BY_NEW_HALF(
      "a joint configuration commits by the majority of its new half alone",
      new ReadsOtherField(Names.MEMBERSHIP, "committed", "outgoing", "incoming")),
  JOINT_VOTE_BY_NEW_HALF(
      "a joint configuration elects by the majority of its new half alone",
      new ReadsOtherField(Names.MEMBERSHIP, "agree", "outgoing", "incoming")),
  READ_WITHOUT_QUORUM(
      "reads are served without a round of heartbeats",
      new Returns(Names.RAFT + "Reads", "confirmedRound", Long.MAX_VALUE)),
  READ_BEFORE_COMMIT_IN_TERM(
      "a new leader serves reads before it has committed in its term",
      new Returns(Names.RAFT + "RaftCore", "hasCommittedInTerm", 1)),
  CAMPAIGN_WITH_UNAPPLIED_CHANGE(
      "a node campaigns by a configuration that is not in force any more",
      new Returns(Names.RAFT + "Elections", "hasUnappliedConfChange", 0)),
  CHANGES_OVERLAP(
      "a membership change is appended before the one before it is applied",
      new Returns(Names.RAFT + "Leader", "comesTooEarly", 0)),
  VOTE_DESPITE_LEASE(
      "a node that has confirmed a lease votes for another",
      new Returns(Names.RAFT + "Elections", "isBound", 0),
      new Returns(Names.RAFT + "Elections", "isBoundByLease", 0)),
  TRANSFER_KEEPS_LEASE(
      "a leader keeps its lease while it hands leadership over",
      new Returns(Names.RAFT + "Leader", "transferEndsLease", 0),
      new CallAnswers(Names.DRIVER + "GroupLoop", "transfer", "endLeaseForThisTerm", 0),
      new CallAnswers(Names.DRIVER + "GroupLoop", "send", "endLeaseForThisTerm", 0)),
  VOTE_FORGOTTEN_ON_RESTART(
      "a node that restarts does not know whom it voted for",
      new CallAnswers(Names.RAFT + "RaftCore", "<init>", "votedFor", 0)),
  VOTE_AFTER_DATA_LOSS(
      "a node that has lost its data votes before it has caught up",
      new Returns(Names.RAFT + "DataLossRecovery", "allowsVoteFor", 1)),
  ANSWERS_AFTER_DATA_LOSS(
      "a node that has lost its data counts before a leader has forgotten what it acknowledged",
      new Returns(Names.RAFT + "DataLossRecovery", "isTakenIn", 1)),
  AMNESIA_FORGOTTEN(
      "a node that has lost its data votes again after one more restart",
      new CallAnswers(Names.RAFT + "RaftCore", "<init>", "amnesic", 0)),
  OLD_PROMISES_KEPT(
      "a leader counts on what a node acknowledged before it lost its data",
      new CallAnswers(Names.RAFT + "Reads", "readmit", "forget", 0)),
  TAKEN_IN_BY_ANYBODY(
      "a leader takes in a node without data although no quorum follows it",
      new Returns(Names.RAFT + "Reads", "heldWithout", Long.MAX_VALUE)),
  ANOTHER_FOUNDING_FOLLOWED(
      "a node with data follows a group that was founded anew without them",
      new Returns(Names.RAFT + "BootstrapLineage", "isForeign", 0)),
  BOOTSTRAP_WITHOUT_WAITING(
      "an empty node campaigns before members can dial it",
      Profile.BOOTSTRAP,
      new CallAnswers(Names.NODE + "BootstrapGuard", "policy", "getCount", 0)),
  UNKNOWN_MEMBER_IGNORED(
      "an unknown member's Hello does not prevent a bootstrap",
      Profile.BOOTSTRAP,
      new CallAnswers(Names.NODE + "BootstrapGuard", "helloReceived", "noteEvidence", 0)),
  PEER_LOG_IGNORED(
      "a peer's log does not prevent a bootstrap",
      Profile.BOOTSTRAP,
      new CallAnswers(Names.NODE + "BootstrapGuard", "helloReceived", "hasLog", 0)),
  EMPTY_NODE_SILENCES_MEMBERS(
      "an empty node refuses members as unknown, so they miss its next start",
      Profile.BOOTSTRAP,
      new CallAnswers("io.raftoral.transport.Handshake", "receiveHello", "isEmpty", 0)),
  ONLY_PRE_VOTES_UNANIMOUS(
      "the policy ALL accepts a majority of the votes",
      Profile.BOOTSTRAP,
      new OneCallAnswers(Names.RAFT + "Candidate", "count", "satisfiesBootstrapPolicy", 1, 1)),
  UNCONFIRMED_ROSTER_STOPS_CLUSTER(
      "an unknown node without a quorum stops a healthy cluster",
      Profile.BOOTSTRAP,
      new CallAnswers(Names.NODE + "ClusterLocator$Lookup", "failed", "getAsBoolean", 1),
      new BranchForced(Names.NODE + "ClusterLocator$Lookup", "fetched", 1, false)),
  ORIGINAL_CLUSTER_STOPS(
      "a member of a grown cluster stops for a mistaken bootstrap",
      Profile.BOOTSTRAP,
      new Returns(Names.NODE + "BootstrapGuard", "membersChanged", 0)),
  SECOND_CLUSTER_CONTINUES(
      "a mistaken bootstrap ignores the original cluster",
      Profile.BOOTSTRAP,
      new Skips(Names.NODE + "ClusterLocator", "compare")),
  REMOVAL_HITS_SUCCESSOR(
      "a repeated removal removes the member that reused the name",
      Profile.BOOTSTRAP,
      new Returns(Names.NODE + "MemberChanges", "wasReplaced", 0)),
  RESTORE_KEEPS_ORIGIN(
      "a restored cluster admits members of the old one",
      Profile.BOOTSTRAP,
      new ReadsOtherField(Names.NODE + "BackupSource", "newClusterIdentity", "id", "origin")),
  STALE_LOG_BELIEVED(
      "a log that another history has left goes on after a snapshot that its state has installed",
      new ComparesEqual(Names.DRIVER + "Persistence", "<init>", 3)),
  SNAPSHOT_INSTALLED_TOO_EARLY(
      "a snapshot is installed while parts of it are being stored",
      new BranchForced(Names.DRIVER + "SnapshotReceiver", "stored", 2, false)),
  APPEND_TRUNCATES_MATCHING_ENTRIES(
      "an append that comes late takes away what a later one added",
      new OneCallAnswers(Names.LOG, "maybeAppend", "matches", 1, 0)),
  COMMIT_BEYOND_WHAT_WAS_VERIFIED(
      "a follower commits what the leader has committed, whatever it holds there itself",
      new CallGivesFirst(Names.LOG, "maybeAppend", "min", 0)),
  LEASE_OUTLIVES_ITS_PROMISE(
      "a lease is longer than followers refuse to vote",
      new Returns(Names.RAFT + "Reads", "leaseDurationTicks", 60)),
  LEASE_OUTLIVES_SUSPENSION(
      "a lease ends by the clock that stands still while the machine is suspended",
      new CallAnswers(Names.DRIVER + "GroupHandle", "leaseUntilNanos", "nowMs", 0)),
  OLD_SNAPSHOT_ACCEPTED(
      "a snapshot from the past replaces a newer log",
      new OneCallAnswers(Names.RAFT + "RaftCore", "restore", "committed", 0, -1),
      new CallAnswers(Names.RAFT + "RaftCore", "restore", "matches", 0)),
  WINDOW_NEVER_OPENS(
      "acknowledged appends still count as under way",
      new CallAnswers(Names.RAFT + "Replication", "accepted", "free", 0)),
  APPENDS_INTO_CONGESTION(
      "a leader goes on sending appends where the way is congested",
      new Returns(Names.RAFT + "RaftCore", "isCongested", 0)),
  CONGESTION_NEVER_ENDS(
      "a leader does not hear that a way is free again",
      new CallAnswers(Names.RAFT + "RaftCore", "setCongested", "remove", 0)),
  QUORUM_NOT_CHECKED(
      "a leader does not notice that nobody answers",
      new Returns(Names.RAFT + "Leader", "heardFromQuorum", 1)),
  REMOVED_LEADER_STAYS(
      "a leader that is no member any more goes on leading",
      new CallAnswers(Names.RAFT + "RaftCore", "switchTo", "stepDownOnRemoval", 0)),
  UNCOMMITTED_BYTES_LEAK(
      "what was applied still counts as uncommitted",
      new CallAnswers(Names.RAFT + "Leader", "applied", "freeUpTo", 0)),
  READ_AT_NO_INDEX(
      "a read waits for nothing that the leader has committed",
      new CallAnswers(Names.RAFT + "Reads", "ask", "committed", 0)),
  LEADER_COUNTS_UNSYNCED_COPY(
      "a leader counts its own copy of an entry before it is durable",
      EarlyApplyPatches.leaderAcknowledgesAtOnce()),
  ACKNOWLEDGED_WHEN_APPLIED(
      "a follower acknowledges the entries that it applies, even if they are not durable",
      EarlyApplyPatches.followerAcknowledgesAppliedEntries()),
  EARLY_APPLY_IN_ANY_TERM(
      "entries are applied early while the stored log may have a stale tail",
      new Returns(Names.LOG, "isOfCurrentTerm", 1)),
  EARLY_APPLY_OF_MEMBERSHIP(
      "a membership change is applied before it is in the stored log",
      Profile.MEMBERSHIP,
      new Returns(Names.LOG, "changesMembership", 0)),
  EARLY_APPLY_UNBOUNDED(
      "any number of entries is applied ahead of the disk",
      new Returns(Names.LOG, "exceedsEarlyLimits", 0)),
  READ_MISSES_FOLLOWER_COMMIT(
      "a read ignores the entries that a follower may have committed before the leader",
      new Returns(Names.RAFT + "Replication", "announcedIndex", 0)),
  FOLLOWER_COUNTS_UNSYNCED_COPY(
      "a follower commits an announced entry before its own copy is durable",
      new ReadsOtherField(
          Names.RAFT + "Follower",
          "commitIfStoredByBoth",
          "ownDurableIndex",
          "leaderDurableIndex")),
  FOLLOWER_ASSUMES_LEADERS_COPY(
      "a follower commits an entry that the leader has not announced",
      new ReadsOtherField(
          Names.RAFT + "Follower",
          "commitIfStoredByBoth",
          "leaderDurableIndex",
          "ownDurableIndex")),
  ANNOUNCED_WITHOUT_QUORUM(
      "a leader announces its sync to a follower with which it forms no quorum",
      new CallAnswers(Names.RAFT + "Replication", "formsQuorumWith", "agree", 1)),
  MEMBERSHIP_CHANGE_ANNOUNCED(
      "a follower commits a membership change before the leader does",
      Profile.MEMBERSHIP,
      new Returns(Names.RAFT + "Leader", "mayAnnounce", 1)),
  EARLY_APPLY_IGNORES_SIZE(
      "entries of any size are applied ahead of the disk",
      new CallAnswers(Names.LOG, "exceedsEarlyLimits", "bytes", 0)),
  COMPACTION_PAST_DURABLE_LOG(
      "entries are compacted before they are in the stored log",
      new CallGivesFirst(Names.DRIVER + "GroupLoop", "compact", "min", 0)),
  SHORT_LOG_KEPT(
      "recovery keeps a log that ends before the state",
      Profile.CRASH,
      new ComparesEqual(Names.DRIVER + "Persistence", "<init>", 3),
      new ComparesEqual(Names.DRIVER + "Persistence", "<init>", 2)),
  VOTES_REQUESTED_BEFORE_SYNC(
      "a candidate requests votes before its term and log are durable",
      Profile.ELECTION,
      ElectionPatches.requestsVotesAtOnce(),
      ElectionPatches.requestsAreNotChecked()),
  SNAPSHOT_RETRIES_FLOOD_LINK(
      "a follower repeats its request for a slow snapshot chunk without backing off",
      Profile.PARTITION,
      new CallGivesFirst(Names.DRIVER + "SnapshotReceiver", "doubled", "max", 0)),
  ELECTED_BEFORE_OWN_VOTE_IS_DURABLE(
      "a node leads a term that it has not stored",
      Profile.ELECTION,
      ElectionPatches.requestsVotesAtOnce(),
      ElectionPatches.requestsAreNotChecked(),
      new CallAnswers(Names.RAFT + "Candidate", "count", "containsKey", 1)),
  COMPACTION_PAST_DURABLE_STATE(
      "the log is compacted up to the snapshot, whatever of the state is durable",
      new CallGivesFirst(Names.DRIVER + "Compaction", "compactTo", "min", 0)),
  LOG_RELEASED_AT_INSTALLATION(
      "the log is released when a snapshot is installed, before the backlog is sent",
      Profile.DISK,
      new Returns(Names.DRIVER + "Compaction", "isWellWithinTail", 1)),
  DEAD_FOLLOWER_HOLDS_LOG(
      "a follower that dies during its snapshot transfer holds the log forever",
      Profile.DISK,
      new Returns(Names.DRIVER + "LogHolds", "isUnresponsive", 0)),
  INSTALLING_FOLLOWER_TIMES_OUT(
      "the log is released while a follower that answers heartbeats installs its snapshot",
      Profile.DISK,
      new Skips(Names.DRIVER + "SnapshotSender", "responded")),
  HELD_LOG_HAS_FIXED_BOUND(
      "a snapshot transfer is abandoned after a fixed amount of log, although the disk has space",
      Profile.DISK,
      new Returns(Names.DRIVER + "DriverContext", "maxHeldBytes", 16 * 8 * 1024)),
  HARD_STATE_NOT_MERGED(
      "of Readys that are merged into one write the hard state is lost",
      new OneCallAnswers(Names.DRIVER + "Persistence", "merge", "hardState", 0, 0)),
  COMMIT_INDEX_WRITTEN_LATE(
      "entries are durable before the commit index of those that they rest on",
      new ReadsOtherField(Names.DRIVER + "Persistence", "committedNow", "newest", "written")),
  SYNC_NOT_ASKED_FOR(
      "the driver does not ask for a sync",
      new CallAnswers(Names.DRIVER + "Persistence", "merge", "mustSync", 0)),
  GROUP_NOT_WRITTEN(
      "of several groups that wait for the disk one is forgotten",
      new OneCallAnswers(Names.DRIVER + "RaftDriver", "write", "add", 1, 0)),
  PROPOSALS_NEVER_RELEASED(
      "proposals keep their place in the inbox for ever",
      new CallAnswers(Names.DRIVER + "Proposals", "propose", "release", 0)),
  ACKNOWLEDGED_WITHOUT_SYNC(
      "the log store does not sync",
      new CallAnswers(Names.STORE + "GroupCommitLog", "encode", "sync", 0)),
  ACKNOWLEDGED_AFTER_FAILED_SYNC(
      "the log store goes on after a sync that failed",
      new Returns(Names.STORE + "GroupCommitLog", "failure", 0)),
  VOID_ENTRIES_STAY(
      "entries that a shorter write makes void stay on the disk",
      new CallGivesFirst(Names.STORE + "StoredGroupLog", "queue", "max", 0)),
  CHECKSUM_IGNORED(
      "records are read whatever their checksum says",
      new BranchForced(Names.STORE + "LogRecords", "open", 1, true),
      new BranchForced(Names.WAL + "Segment$Content", "isRecord", 3, false)),
  HARD_STATE_NOT_STORED(
      "the log store does not write the hard state",
      new CallAnswers(Names.STORE + "GroupCommitLog", "encode", "putHardState", 0)),
  TERMS_NOT_TRUNCATED(
      "the log's table of terms keeps what was overwritten",
      new CallAnswers(Names.STORE + "StoredGroupLog", "append", "clear", 0)),
  LOG_CACHE_NOT_TRUNCATED(
      "the cache of the log's end keeps what was overwritten",
      new OneCallAnswers(Names.STORE + "StoredGroupLog", "append", "forget", 0, 0)),
  DOUBTFUL_RECORDS_BELIEVED(
      "a log is opened without writing again what may never have reached the disk",
      new Skips(Names.WAL + "SegmentFiles", "writeAgain")),
  LOG_WRITTEN_OVER_TOO_EARLY(
      "files of the log are used again before what was moved out of them is durable",
      new OneCallAnswers(Names.SEGMENTS + "SegmentBackend", "free", "sync", 1, 0)),
  LOG_CUT_BEFORE_SNAPSHOT_IS_DURABLE(
      "the log is replaced before the snapshot's state is durable",
      new Returns(Names.DRIVER + "Persistence", "isHeldBack", 0)),
  SERVER_RESEND_APPLIED(
      "a server applies resent commands again",
      Profile.SERVER,
      new Returns(Names.SERVER + "Deduplication", "advance", 1)),
  SERVER_SNAPSHOT_WITHOUT_SESSIONS(
      "a server's snapshot omits the sessions",
      Profile.SERVER,
      new CallAnswers(Names.SERVER + "Deduplication", "encode", "forEach", 0)),
  SERVER_REQUEST_ID_EVICTED_EARLY(
      "a full table evicts request IDs that have not expired",
      Profile.SERVER,
      new Returns(Names.SERVER + "RequestIdTable", "isExpired", 1)),
  SERVER_REQUEST_ID_IGNORED(
      "a retry with a request ID is applied again",
      Profile.SERVER,
      new CallAnswers(Names.SERVER + "CommandApplier", "execute", "get", 0)),
  SERVER_UNKNOWN_REPORTED_AS_NOT_APPLIED(
      "a command that times out in the log is reported as not applied",
      Profile.SERVER,
      new Returns(Names.SERVER + "CommandQueue", "isPossiblyAppended", 0)),
  SERVER_TIME_GOES_BACK(
      "the time follows a leader's clock backwards",
      Profile.SERVER,
      new ReadsOtherField(Names.SERVER + "ClusterClock", "advance", "timeMs", "elapsedMs")),
  SERVER_ON_DISK_STATE_REPLAYED(
      "commands are applied again to an on-disk state that contains them",
      Profile.SERVER,
      new Returns(Names.SERVER + "CommandApplier", "isResuming", 0)),
  SERVER_LOCAL_READ_DOES_NOT_WAIT(
      "a local read ignores its minimum sequence number",
      Profile.SERVER,
      new Returns(Names.SERVER + "StateMachineAdapter", "appliedSequence", Long.MAX_VALUE)),
  SERVER_SNAPSHOT_WAKES_NO_READS(
      "a read keeps waiting for an index that arrives in a snapshot",
      Profile.SERVER,
      new CallAnswers(Names.SERVER + "StateMachineAdapter", "restore", "publish", 0)),
  SERVER_UNCONFIRMED_READ_NOT_RETRIED(
      "a read that no leader confirmed waits for its timeout",
      Profile.SERVER,
      new Skips(Names.SERVER + "ReadQueue$PendingRead", "failed")),
  SERVER_READS_NEVER_EXPIRE(
      "reads are neither retried nor expired",
      Profile.SERVER,
      new Skips(Names.SERVER + "ReadQueue", "sweep")),
  SERVER_REJECTED_COMMAND_NOT_RESENT(
      "a command that the leader did not append is never resent",
      Profile.SERVER,
      new Skips(Names.SERVER + "CommandQueue", "retryFrom"));

  private static final class Names {
    static final String NODE = "io.raftoral.node.";
    static final String RAFT = "io.raftoral.raft.";
    static final String LOG = RAFT + "log.RaftLog";
    static final String MEMBERSHIP = RAFT + "membership.Membership";
    static final String DRIVER = RAFT + "driver.";
    static final String STORE = "io.raftoral.storage.log.";
    static final String SERVER = "io.raftoral.server.";
    static final String WAL = "io.raftoral.storage.wal.";
    static final String SEGMENTS = "io.raftoral.storage.segments.";

    static final String ENGINE = "io.raftoral.workflow.internal.engine.";
    static final String CLUSTER = ENGINE + "cluster.";
    static final String QUARANTINE = ENGINE + "quarantine.";
    static final String LIMITER = ENGINE + "limiter.";
    static final String REPLICA = ENGINE + "replica.";
    static final String OPERATION = ENGINE + "operation.";
    static final String ATTEMPT = OPERATION + "AttemptRunner";
    static final String REMOTE_BODY = OPERATION + "RemoteBody";
    static final String TASK_BOARD = ENGINE + "task.TaskBoard";
    static final String TASK_LEASES = ENGINE + "task.TaskLeases";
    static final String ROUTING = "io.raftoral.workflow.internal.node.";
    static final String WORKER = "io.raftoral.workflow.internal.worker.";
    static final String LIFECYCLE = ENGINE + "lifecycle.";
    static final String HOLDER = "io.raftoral.workflow.internal.wire.Holder";
    static final String OWNERS = ENGINE + "owners.";
    static final String RUNTIME = ENGINE + "runtime.EngineRuntime";
    static final String APPLIER = ENGINE + "state.apply.Applier";
    static final String STATE_WRITER = ENGINE + "state.store.StateWriter";
    static final String QUEUE_STATE = ENGINE + "state.queue.QueueState";
    static final String QUEUE_LINES = ENGINE + "state.queue.QueueScheduler";
    static final String PLACE_STATE = ENGINE + "state.queue.PermitState";

    private Names() {}
  }

  private static final Duration SEARCH_TIMEOUT = Duration.ofHours(3);
  private static final long SEEDS_PER_REQUEST = 20;

  /** How long a request may exceed the time limit before its code is assumed to loop forever. */
  private static final Duration MAX_OVERRUN = Duration.ofMinutes(10);

  private final String what;

  /** An immutable list. */
  @SuppressWarnings("ImmutableEnumChecker")
  private final List<Patch> patches;

  private final Profile profile;

  /**
   * Derives the profile from the first patch: {@code workflow} for engine classes, otherwise {@code
   * swarm}.
   */
  PlantedBug(String what, Patch... patches) {
    this(
        what,
        patches[0].className().startsWith("io.raftoral.workflow.")
            ? Profile.WORKFLOW
            : Profile.SWARM,
        patches);
  }

  PlantedBug(String what, Profile profile, Patch... patches) {
    this.what = what;
    this.profile = profile;
    this.patches = List.of(patches);
  }

  /** Describes the bug. */
  public String what() {
    return what;
  }

  /**
   * The result of a successful search.
   *
   * @param seeds how many seeds it took
   * @param invariant which invariant was violated
   */
  public record Found(long seeds, String invariant) {}

  /**
   * Tries the seeds 1 to {@code maxSeeds} while the bug is in the production classes; null if none
   * finds it.
   */
  public @Nullable Found find(WorkerJvm worker, long maxSeeds) {
    return find(worker, maxSeeds, SEARCH_TIMEOUT);
  }

  /** Searches for the bug, and gives up after about {@code limit} of CPU time. */
  public @Nullable Found find(WorkerJvm worker, long maxSeeds, Duration limit) {
    Duration end = worker.cpuTime().plus(limit);
    Duration timeout =
        limit.compareTo(SEARCH_TIMEOUT) < 0 ? limit.plus(MAX_OVERRUN) : SEARCH_TIMEOUT;
    for (long first = 1;
        first <= maxSeeds && worker.cpuTime().compareTo(end) < 0;
        first += SEEDS_PER_REQUEST) {
      String response =
          worker.search(
              profile(),
              first,
              Math.min(maxSeeds, first + SEEDS_PER_REQUEST - 1),
              toString(),
              timeout);
      if (response == null || response.equals(SearchProcess.REFUSED)) {
        throw new IllegalStateException(
            "the search for bug "
                + this
                + " did not end; check that its patch still applies, and that the patched code does not loop forever");
      }
      int space = response.indexOf(' ');
      if (space > 0) {
        long seed = Long.parseLong(response.substring(0, space));
        if (!SearchProcess.UNNOTICED.equals(worker.search(profile, seed, seed, "", timeout))) {
          throw new IllegalStateException(
              "seed %d of profile %s also fails without bug %s; fix that failure first"
                  .formatted(seed, profile, this));
        }
        return new Found(seed, response.substring(space + 1));
      }
    }
    return null;
  }

  /** Returns the profile that is used to search for this bug. */
  public Profile profile() {
    return profile;
  }

  List<Patch> patches() {
    return patches;
  }

  /** Reads a bug's name as {@link #toString()} writes it. */
  public static PlantedBug parse(String text) {
    try {
      return valueOf(text.toUpperCase(Locale.ROOT).replace('-', '_'));
    } catch (IllegalArgumentException e) {
      throw new IllegalArgumentException(
          "no such planted bug: " + text + "; there are " + Arrays.toString(values()), e);
    }
  }

  @Override
  public String toString() {
    return name().toLowerCase(Locale.ROOT).replace('_', '-');
  }
}
