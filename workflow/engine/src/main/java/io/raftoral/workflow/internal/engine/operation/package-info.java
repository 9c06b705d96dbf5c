/**
 * The operations that workflow code calls through {@code RunContext}: variables, side effects,
 * timers, signals, child workflows and parallel branches. Each records its outcome through its
 * {@code Branch}.
 *
 * <p>Most tests run whole workflows, and are named by behaviour. Those marked (S) are in {@code
 * simulation/library}, where {@code LawsTest} also checks generated programs.
 *
 * <pre>
 *   Variables, values  ReplicatedCollectionsTest, PayloadStoreTest, UnreadableHistoryTest
 *   Attempts           AttemptFactsTest, EffectAttemptsTest, EffectOutcomeTest, RecordedInputTest
 *   Retries            StepDefaultsTest, WaitingStepTest, FailedStepRetryTest
 *   Tasks              SimulatedWorkersTest (S), TaskAdoptionTest (S)
 *   Timers, sagas      ProgrammingModelTest, DueEventsTest
 *   Branches           BranchesTest, CooperativeSchedulingTest (S)
 *   Signals, updates   SignalsTest, HandlersTest, HandlerFailuresTest, EndOfRunMessagesTest
 *   Children           ChildStartsTest, ChildCancellationTest (S), SagaChildrenTest (S)
 *   Sent messages      WorkflowMessagesTest (S)
 *   Interceptors       InterceptorsTest (S)
 * </pre>
 */
@ApiStatus.Internal
@NullMarked
package io.raftoral.workflow.internal.engine.operation;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
