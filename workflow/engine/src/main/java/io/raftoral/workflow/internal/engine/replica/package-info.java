/**
 * A run's replica on this node: its threads, their journals, and the rules by which a thread may
 * act. A {@code RunHost} has one {@code Incarnation} at a time, which has a {@code Branch} for each
 * sequential part of the run.
 *
 * <p>An assignment passes through these classes:
 *
 * <pre>
 *   Variable        encodes the value
 *   Branch          the thread: asks its journal for the outcome, and produces one if there is none
 *   BranchJournal   replays the next recorded outcome or, on the owner, adds one and keeps it until it is applied
 *   Proposer        proposes it to the group, whose Applier records it
 *   Runs            finds the RunHost of the applied outcome
 *   RunHost         confirms it to the thread that produced it, or publishes it to a shadow's thread
 * </pre>
 *
 * <p>A side effect also needs {@code EffectAdmission} to start. {@code LeaseMonitor} interrupts it
 * if the lease ends, and {@code HandoffBarrier} delays it while its slot is handed off.
 *
 * <p>Most tests run whole workflows, and are named by behaviour. Those marked (S) are in {@code
 * simulation/library}, where {@code LawsTest} also checks generated programs.
 *
 * <pre>
 *   Journals and replay    StepBatchingTest, DivergenceTest, ToleratedChangesTest, ChangedCodeTest
 *   Turns and event order  BlockedTurnTest, DueEventsTest, CooperativeSchedulingTest (S)
 *   Leases and admission   EffectRulesTest, LeaseRulesTest, LeaseExtensionTest, OwnersFaultsTest
 *   Cancellation, sagas    StopStateTest, CancellationTest, CompensationOrderTest, SagaCommitTest (S)
 *   Run timeouts           DeadlineFactsTest, OverdueRunTest, BlockedRunTimeoutTest
 *   The work ledger        WorkFactsTest, LeftoverWorkTest (S), SurplusLawsTest (S)
 *   Supplied results       CompleteStepTest, SuppliedResultTest (S)
 *   Sleep and memory       SleepingRunsTest, RunMemoryTest, LongHistoriesTest
 *   Markers and queries    MarkerRolloutTest (S), QueryFreshnessTest (S)
 *   Threads and locks      RunLockTest, WatchdogTest, AbandonedEffectsTest, ShadowCleanupTest
 * </pre>
 */
@ApiStatus.Internal
@NullMarked
package io.raftoral.workflow.internal.engine.replica;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
