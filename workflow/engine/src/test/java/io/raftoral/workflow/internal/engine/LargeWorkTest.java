package io.raftoral.workflow.internal.engine;

import static io.raftoral.workflow.internal.engine.RacingCluster.type;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.proto.v1.WorkflowProto;
import io.raftoral.workflow.ContinueOptions;
import io.raftoral.workflow.ParentClosePolicy;
import io.raftoral.workflow.QueueEntry;
import io.raftoral.workflow.QueueLimits;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.RunWarning;
import io.raftoral.workflow.WorkflowCancelledException;
import io.raftoral.workflow.WorkflowCode;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.internal.engine.state.codec.KeyLayout;
import io.raftoral.workflow.internal.engine.state.codec.RecordCodec;
import io.raftoral.workflow.internal.engine.state.store.DeferredWork;
import io.raftoral.workflow.internal.engine.state.store.IdFilter;
import io.raftoral.workflow.internal.engine.state.store.StateReader;
import io.raftoral.workflow.internal.engine.state.store.StateWriter;
import io.raftoral.workflow.internal.wire.Answer;
import io.raftoral.workflow.internal.wire.Request;
import io.raftoral.workflow.internal.wire.Request.ChangeQueue.Kind;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import org.assertj.core.util.introspection.FieldSupport;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Workloads that exceed what the applier scans or changes at once. */
class LargeWorkTest {
  private static final QueueEntry QUEUE = QueueEntry.in("q");

  private final List<String> calls = new ArrayList<>();

  private static TestCluster withPausedQueue(int nodes, WorkflowType<?, ?>... types) {
    TestCluster cluster = TestCluster.of(nodes, types);
    cluster.elect(1);
    execute(cluster, new Request.PutQueue("q", QueueLimits.NONE, false, "put"));
    execute(cluster, new Request.ChangeQueue("q", Kind.PAUSE, "pause"));
    return cluster;
  }

  /** Applies a request on the leader, but nothing that is proposed in response. */
  private static CompletableFuture<Answer> applyOnly(TestCluster cluster, Request.Command request) {
    CompletableFuture<Answer> answer = cluster.engine(cluster.leader()).requests().execute(request);
    cluster.runLater();
    cluster.commit();
    cluster.deliver(cluster.leader());
    return answer;
  }

  private static void execute(TestCluster cluster, Request.Command request) {
    CompletableFuture<Answer> answer = applyOnly(cluster, request);
    cluster.advance(0);
    assertThat(answer).isCompleted();
  }

  private static Request.Command signal(String name, String requestId, String value) {
    return new Request.Signal("w", requestId, name, Scenarios.json('"' + value + '"'), false);
  }

  private static void assertMustBeRetried(CompletableFuture<Answer> answer) {
    assertThat(answer.exceptionNow())
        .isInstanceOfSatisfying(
            RefusedException.class, refused -> assertThat(refused.retryable()).isTrue());
  }

  private WorkflowType<String, String> caller() {
    return type(
        "caller",
        (context, key) ->
            context
                .sideEffect(
                    "call",
                    String.class,
                    _ -> {
                      calls.add(key);
                      return key;
                    })
                .withLimit(QUEUE.withKey(key))
                .call());
  }

  private static void startCallers(TestCluster cluster, int from, int to) {
    for (int i = from; i < to; i++) {
      cluster.submit("caller", "w" + i, "\"k" + i % 2 + '"');
    }
    cluster.settle();
  }

  @Test
  void aKeyedQueueResumesWhileOnlyItsOlderWaitersSleep() {
    TestCluster cluster = withPausedQueue(3, caller());
    startCallers(cluster, 0, 80);
    cluster.advance(6_000);
    startCallers(cluster, 80, 150);
    // Reading writes the open batches.
    assertThat(Set.copyOf(cluster.digests())).hasSize(1);
    cluster.node(3).hangs = true;
    cluster.advance(6_000);
    assertThat(cluster.engine(1).status().asleepRuns()).isEqualTo(80);

    execute(cluster, new Request.ChangeQueue("q", Kind.RESUME, "resume"));
    cluster.node(3).hangs = false;
    cluster.advance(1_000);

    assertThat(calls).hasSize(150);
    assertThat(Set.copyOf(cluster.digests())).hasSize(1);
  }

  /** After ticket 73, the key has as many waiters as the queue has later tickets. */
  @ParameterizedTest
  @ValueSource(ints = {73, 79})
  void waitersThatAnOlderReleaseSkippedAreStillDispatched(int ticket) {
    TestCluster cluster = withPausedQueue(1, caller());
    startCallers(cluster, 0, 80);
    cluster.advance(20_000);
    cluster.engine(1).makeDurable();
    cluster.crash(1);
    StateWriter writer =
        new StateWriter(new KeyLayout(TestCluster.GROUP), cluster.node(1).store, new IdFilter());
    writer.load();
    byte[] key = writer.keys.queueKeys("q").key(1);
    WorkflowProto.QueueKey.Builder stored =
        RecordCodec.parse(WorkflowProto.QueueKey.parser(), Objects.requireNonNull(writer.get(key)))
            .toBuilder();
    // The unordered scan could list a later ticket ahead of earlier ones.
    stored.getLinesBuilder(0).addKnown(ticket);
    writer.put(key, stored.build().toByteArray());
    writer.write();
    cluster.restart(1);
    cluster.elect(1);
    cluster.settle();

    execute(cluster, new Request.ChangeQueue("q", Kind.RESUME, "resume"));
    cluster.advance(1_000);

    assertThat(calls).hasSize(80);
  }

  @Test
  @Tag("long")
  void aLargeInboxReachesTheNextRunInOrderThroughAFailover() {
    TestCluster cluster =
        withPausedQueue(
            2,
            type(
                "w",
                (context, input) -> {
                  if (input.equals("first")) {
                    context.receive("continue", String.class);
                    return context.continueAsNew("second");
                  }
                  return context.poll("item", String.class).orElse("none")
                      + ","
                      + context.poll("item", String.class).orElse("none");
                }));
    cluster.submit("w", "w", "\"first\"");
    cluster.settle();
    for (int i = 0; i < 27; i++) {
      execute(cluster, signal("ballast", "b" + i, "x".repeat(1_000_000)));
    }
    execute(cluster, signal("item", "old", "old"));
    long first = cluster.describe(1, "w").summary().run();
    assertThat(applyOnly(cluster, signal("continue", "continue", ""))).isCompleted();
    for (int round = 0; round < 10 && cluster.engine(1).status().endedRuns() == 0; round++) {
      cluster.runtime.runUntilIdle();
      cluster.runLater();
      cluster.commit();
      cluster.deliver(1);
    }

    assertThat(applyOnly(cluster, signal("item", "old", "old"))).isCompleted();
    assertThat(applyOnly(cluster, signal("item", "new", "new"))).isCompleted();
    assertMustBeRetried(applyOnly(cluster, new Request.Delete("w", first, "delete")));
    // A restart that copied the incomplete inbox could be applied after the last step.
    assertMustBeRetried(
        cluster.engine(1).requests().execute(new Request.Restart("w", 0, 0, "restart")));
    cluster.sendSnapshot(1, 2);
    cluster.crash(1);
    cluster.elect(2);
    cluster.advance(1_000);

    assertThat(cluster.describe(2, "w").result()).isEqualTo("\"old,new\"");
  }

  private static List<RunWarning> warnings(TestCluster cluster) {
    cluster.engine(1).makeDurable();
    StateReader reader = new StateReader(new KeyLayout(TestCluster.GROUP), cluster.node(1).store);
    return reader.warnings(Objects.requireNonNull(reader.info("w")));
  }

  /** Workflow "w" continues with its children, and then starts this many in the paused queue. */
  private TestCluster withQueuedChildren(int count) {
    WorkflowType<String, String> child = caller();
    TestCluster cluster =
        withPausedQueue(
            1,
            child,
            type(
                "w",
                (context, input) -> {
                  if (input.equals("first")) {
                    return context.continueAsNew("second", ContinueOptions.DEFAULT.withChildren());
                  }
                  for (int i = 0; i < count; i++) {
                    context.startChild(child, "c" + i, "", ParentClosePolicy.TERMINATE, QUEUE);
                  }
                  return context.receive("never", String.class);
                }));
    cluster.submit("w", "w", "\"first\"");
    cluster.advance(100);
    assertThat(cluster.engine(1).status().openRuns()).isEqualTo(count + 1L);
    return cluster;
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  @Tag("long")
  void aDescendantStartsNoSideEffectBeforeTheStepsReachIt(boolean terminate) {
    WorkflowType<String, String> leaf =
        type(
            "leaf",
            (context, name) ->
                context
                    .sideEffect(
                        "call",
                        String.class,
                        _ -> {
                          calls.add(name);
                          return name;
                        })
                    .call());
    WorkflowType<String, String> middle =
        type(
            "middle",
            (context, _) -> {
              context.startChild(leaf, "stopped", "stopped", QUEUE);
              context.startChild(leaf, "abandoned", "abandoned", ParentClosePolicy.ABANDON, QUEUE);
              return context.receive("never", String.class);
            });
    TestCluster cluster =
        withPausedQueue(
            1,
            leaf,
            middle,
            type(
                "w",
                (context, input) -> {
                  for (int i = 0; i < 1_100; i++) {
                    context.startChild(leaf, input + i, "", QueueEntry.in("idle"));
                  }
                  if (input.equals("w")) {
                    context.startChild(middle, "middle", "");
                  }
                  return context.receive("never", String.class);
                }));
    execute(cluster, new Request.PutQueue("idle", QueueLimits.NONE, false, "put"));
    execute(cluster, new Request.ChangeQueue("idle", Kind.PAUSE, "pause"));
    cluster.submit("w", "other", "\"other\"");
    cluster.submit("w", "w", "\"w\"");
    cluster.advance(100);

    assertThat(applyOnly(cluster, new Request.ChangeQueue("q", Kind.RESUME, "resume")))
        .isCompleted();
    // This leaves the next command with the smaller budget.
    assertThat(applyOnly(cluster, new Request.Cancel("other", "stop", "why", true))).isCompleted();
    assertThat(applyOnly(cluster, new Request.Cancel("w", "stop", "why", terminate))).isCompleted();
    cluster.runtime.runUntilIdle();

    assertThat(cluster.engine(1).status().openRuns()).as("left to the steps").isGreaterThan(1_100);
    assertThat(calls).containsExactly("abandoned");
    cluster.advance(1_000);
    assertThat(calls).containsExactly("abandoned");
    assertThat(cluster.engine(1).status().openRuns()).isZero();
  }

  /**
   * Of the 100 children of "w", five call a side effect that never returns. A step ends one run.
   */
  private TestCluster withBlockingChildren(boolean hasLease) {
    AtomicReference<TestCluster> opened = new AtomicReference<>();
    WorkflowType<String, String> child =
        type(
            "child",
            (context, input) ->
                context
                    .sideEffect(
                        "call",
                        String.class,
                        _ -> {
                          calls.add(input);
                          while (true) {
                            Objects.requireNonNull(opened.get()).runtime.block();
                          }
                        })
                    .call());
    TestCluster cluster =
        withPausedQueue(
            1,
            child,
            type(
                "w",
                (context, _) -> {
                  for (int i = 0; i < 95; i++) {
                    context.startChild(child, "queued" + i, "", QUEUE);
                  }
                  for (int i = 0; i < 5; i++) {
                    context.startChild(child, "c" + i, "");
                  }
                  return context.receive("never", String.class);
                }));
    opened.set(cluster);
    FieldSupport.extraction()
        .fieldValue("applier.writer.deferred", DeferredWork.class, cluster.engine(1))
        .setStepBytes(DeferredWork.RUN_BYTES);
    cluster.node(1).group.lease(hasLease ? null : Long.MIN_VALUE);
    cluster.submit("w", "w", "\"\"");
    cluster.advance(100);
    assertThat(calls).hasSize(hasLease ? 5 : 0);
    return cluster;
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aRunningSideEffectIsInterruptedBeforeTheStepsReachIt(boolean terminate) {
    TestCluster cluster = withBlockingChildren(true);

    assertThat(applyOnly(cluster, new Request.Cancel("w", "stop", "why", terminate))).isCompleted();
    cluster.runtime.runUntilIdle();
    cluster.runLater();
    cluster.commit();
    cluster.deliver(1);
    cluster.runtime.runUntilIdle();

    assertThat(cluster.engine(1).status().effectsInFlight()).isZero();
    assertThat(cluster.engine(1).status().openRuns()).as("left to the steps").isGreaterThan(90);
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aSideEffectThatWaitedForTheLeaseDoesNotStartBetweenSteps(boolean terminate) {
    TestCluster cluster = withBlockingChildren(false);

    assertThat(applyOnly(cluster, new Request.Cancel("w", "stop", "why", terminate))).isCompleted();
    cluster.node(1).group.lease(null);
    cluster.runtime.pass(50);
    cluster.runtime.runUntilIdle();

    assertThat(calls).isEmpty();
    cluster.advance(1_000);
    assertThat(cluster.engine(1).status().openRuns()).isZero();
  }

  /** The budgets defer the children of no parent, of the lower ones, and of all. */
  @ParameterizedTest
  @ValueSource(ints = {1_000, 2, 1})
  void aCancelledParentCleansUpAfterTheChildThatItAwaits(int runsPerStep) {
    WorkflowType<String, String> leaf =
        cleaningUp("leaf", 2, (context, _) -> context.receive("never", String.class));
    WorkflowType<String, String> middle =
        cleaningUp(
            "middle",
            1,
            (context, _) -> context.startChild(leaf, context.workflowId() + "-leaf", "").result());
    WorkflowType<String, String> root =
        cleaningUp(
            "root",
            0,
            (context, _) -> {
              for (int i = 1; i < 15; i++) {
                context.startChild(middle, "m" + i, "");
              }
              return context.startChild(middle, "m0", "").result();
            });
    TestCluster cluster = withPausedQueue(1, leaf, middle, root);
    FieldSupport.extraction()
        .fieldValue("applier.writer.deferred", DeferredWork.class, cluster.engine(1))
        .setStepBytes((long) runsPerStep * DeferredWork.RUN_BYTES);
    cluster.submit("root", "w", "\"\"");
    cluster.advance(100);

    assertThat(applyOnly(cluster, new Request.Cancel("w", "stop", "why", false))).isCompleted();
    cluster.advance(10_000);

    assertThat(calls).hasSize(31).containsSubsequence("m0", "w");
    for (int i = 0; i < 15; i++) {
      assertThat(calls).containsSubsequence("m" + i + "-leaf", "m" + i);
    }
    assertThat(cluster.engine(1).status().openRuns()).isZero();
  }

  private WorkflowType<String, String> cleaningUp(
      String name, int seconds, WorkflowCode<String, String> code) {
    return type(
        name,
        (context, input) -> {
          String id = context.workflowId();
          try {
            return code.run(context, input);
          } catch (WorkflowCancelledException cancelled) {
            context.shielded(() -> {
              context.sleep(Duration.ofSeconds(seconds));
              context.sideEffect("undo", Boolean.class, _ -> calls.add(id)).call();
            });
            throw cancelled;
          }
        });
  }

  @Test
  void aModerateFamilyHasEndedWhenTheTerminationReturns() {
    TestCluster cluster = withQueuedChildren(1_100);
    assertThat(warnings(cluster)).isEmpty();

    assertThat(applyOnly(cluster, new Request.Cancel("w", "stop", "why", true))).isCompleted();

    assertThat(cluster.engine(1).status().openRuns()).isZero();
  }

  @Test
  @Tag("long")
  void aLargeFamilyIsReportedAndEndsInStepsWithoutStartingAnyChild() {
    TestCluster cluster = withQueuedChildren(10_100);
    assertThat(warnings(cluster))
        .singleElement()
        .asString()
        .contains("withChildren() has accumulated at least 10000 children");

    assertThat(applyOnly(cluster, new Request.Cancel("w", "stop", "why", true))).isCompleted();
    assertThat(applyOnly(cluster, new Request.ChangeQueue("q", Kind.RESUME, "resume")))
        .isCompleted();
    assertThat(cluster.engine(1).status().openRuns()).as("left to the steps").isGreaterThan(10_000);
    assertMustBeRetried(applyOnly(cluster, new Request.Restart("w", 0, 0, "restart")));
    cluster.engine(1).makeDurable();
    cluster.crash(1);
    cluster.restart(1);
    cluster.elect(1);
    cluster.advance(1_000);

    assertThat(cluster.engine(1).status().openRuns()).isZero();
    assertThat(cluster.engine(1).views().queues().getFirst().begun()).isZero();
  }
}
