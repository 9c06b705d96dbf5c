package io.raftoral.simulation.junit;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.ChildWorkflow;
import io.raftoral.workflow.ContinueOptions;
import io.raftoral.workflow.ParentClosePolicy;
import io.raftoral.workflow.QueueEntry;
import io.raftoral.workflow.QueueLimits;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.StartOptions;
import io.raftoral.workflow.WorkflowCancelledException;
import io.raftoral.workflow.WorkflowCode;
import io.raftoral.workflow.WorkflowContext;
import io.raftoral.workflow.WorkflowFailedException;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.internal.base.OldRules;
import io.raftoral.workflow.internal.wire.Format;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Tests how cancelling a parent workflow affects its children. The parent's workflow ID is {@code
 * p}, and a child's ID is usually its parent's ID followed by {@code c}.
 */
class ChildCancellationTest {
  private static final Duration MINUTE = Duration.ofMinutes(1);
  private static final Duration DAY = Duration.ofDays(1);

  /** External calls by operation key, as a service that deduplicates would see them. */
  private final Map<String, String> calls = new LinkedHashMap<>();

  private WorkflowCode<String, String> parentCode = (context, _) -> awaitChild(context, "saga");
  private final WorkflowType<String, String> parent =
      WorkflowType.of(
          "parent",
          1,
          String.class,
          String.class,
          (context, input) -> parentCode.run(context, input));
  private final WorkflowType<String, String> storedParent =
      WorkflowType.of("stored", 1, String.class, String.class, parent.code())
          .withOldRules(OldRules.NONE.inFormat(Format.TENTH));
  private final WorkflowType<String, String> child =
      WorkflowType.of("child", 1, String.class, String.class, this::runChild);

  @RegisterExtension
  final SimulatedCluster cluster =
      SimulatedCluster.of(3).register(parent, storedParent, child).reset(calls::clear).build();

  private String call(WorkflowContext context, String name) {
    return context
        .sideEffect(
            name,
            String.class,
            effect -> {
              calls.put(effect.operationKey(), name + " " + context.workflowId());
              return name;
            })
        .withTimeout(Duration.ofHours(1))
        .call();
  }

  private String runChild(WorkflowContext context, String kind) {
    return switch (kind) {
      case "nested" -> awaitChild(context, "saga");
      case "continued" -> context.continueAsNew("saga");
      case "cleanup" -> {
        context.sleep(MINUTE.multipliedBy(5));
        yield call(context, "clean");
      }
      case "ignoring" -> {
        try {
          context.sleep(DAY);
        } catch (WorkflowCancelledException _) {
          context.shielded(() -> context.sleep(DAY));
        }
        yield context.shielded(() -> call(context, "finish"));
      }
      default ->
          context.saga(saga -> {
            saga.compensateWith(() -> {
              context.sleep(MINUTE);
              call(context, "release");
            });
            call(context, "reserve");
            context.sleep(DAY);
            return "reserved";
          });
    };
  }

  private String awaitChild(WorkflowContext context, String kind) {
    return context.saga(saga -> {
      saga.compensateWith(() -> call(context, "refund"));
      return context.startChild(child, context.workflowId() + "c", kind).result();
    });
  }

  private RunStatus status(String id) {
    return cluster.describe(id).summary().status();
  }

  private void startAndCancel(WorkflowCode<String, String> code) {
    startAndCancel(parent, code);
  }

  private void startAndCancel(
      WorkflowType<String, String> type, WorkflowCode<String, String> code) {
    parentCode = code;
    SimulatedRun<String> run = cluster.start(type, "p", "");
    cluster.advance(MINUTE);
    run.cancel("changed my mind");
    cluster.advance(MINUTE.multipliedBy(10));
  }

  /** A leader crash, and the other faults with {@code -Dall}. */
  static Stream<Disaster> disasters() {
    return Stream.of(Disaster.values()).limit(Integer.getInteger("raftoral.disasters", 1));
  }

  @ParameterizedTest
  @MethodSource("disasters")
  void childCompensatesBeforeItsParentWithACrashAtEveryStep(Disaster disaster) {
    cluster
        .everyStepOf(parent, "p", "")
        .withRequestsAfter(MINUTE, client -> client.cancel("p", "stop"))
        .withCheck(_ -> {
          assertThat(calls.values()).containsExactly("reserve pc", "release pc", "refund p");
          assertThat(List.of(status("p"), status("pc"))).containsOnly(RunStatus.CANCELLED);
        })
        .survives(disaster);
  }

  @Test
  void explicitlyCancelledChildCompensatesWithACrashAtEveryStep() {
    parentCode =
        (context, _) -> {
          ChildWorkflow<String> childRun = context.startChild(child, "pc", "saga");
          context.sleep(MINUTE);
          childRun.cancel("no longer needed");
          try {
            return childRun.result();
          } catch (WorkflowFailedException failed) {
            childRun.cancel("again");
            return failed.status().name();
          }
        };
    cluster
        .everyStepOf(parent, "p", "")
        .withCheck(run -> {
          assertThat(run.result()).isEqualTo("\"CANCELLED\"");
          assertThat(calls.values()).containsExactly("reserve pc", "release pc");
        })
        .survives(Disaster.LEADER_CRASH);
  }

  @Test
  void descendantsCompensateFromTheBottomUp() {
    startAndCancel((context, _) -> awaitChild(context, "nested"));
    assertThat(calls.values())
        .containsExactly("reserve pcc", "release pcc", "refund pc", "refund p");
  }

  @Test
  void childThatContinuedAsNewCompensates() {
    startAndCancel((context, _) -> awaitChild(context, "continued"));
    assertThat(calls.values()).containsExactly("reserve pc", "release pc", "refund p");
  }

  @Test
  void inheritedChildCompensates() {
    startAndCancel((context, input) -> {
      if (input.isEmpty()) {
        return context.continueAsNew(
            context.startChild(child, "pc", "saga").id(), ContinueOptions.DEFAULT.withChildren());
      }
      try {
        return context.child(input, String.class).result();
      } finally {
        context.shielded(() -> call(context, "refund"));
      }
    });
    assertThat(calls.values()).containsExactly("reserve pc", "release pc", "refund p");
  }

  @Test
  void childrenOfParallelBranchesCompensateBeforeTheParent() {
    startAndCancel((context, _) -> {
      try {
        return context
            .all(List.of("a", "b"), id -> context.startChild(child, id, "saga").result())
            .toString();
      } finally {
        context.shielded(() -> call(context, "refund"));
      }
    });
    assertThat(List.copyOf(calls.values())).contains("release a", "release b").endsWith("refund p");
    assertThat(status("p")).isEqualTo(RunStatus.CANCELLED);
  }

  @Test
  void childCompensatesIfTheParentCatchesTheCancellationElsewhereAndCompletes() {
    startAndCancel((context, _) -> {
      context.startChild(child, "pc", "saga");
      try {
        return context.receive("never", String.class);
      } catch (WorkflowCancelledException _) {
        return "caught";
      }
    });
    assertThat(status("p")).isEqualTo(RunStatus.COMPLETED);
    assertThat(calls.values()).containsExactly("reserve pc", "release pc");
  }

  @Test
  void parentThatCancelsItsChildAndReturnsDoesNotInterruptTheCompensation() {
    parentCode =
        (context, _) -> {
          ChildWorkflow<String> childRun = context.startChild(child, "pc", "saga");
          context.sleep(MINUTE);
          childRun.cancel("no longer needed");
          return "done";
        };
    assertThat(cluster.start(parent, "p", "").result()).isEqualTo("done");
    cluster.advance(MINUTE.multipliedBy(2));
    assertThat(calls.values()).containsExactly("reserve pc", "release pc");
  }

  /** A saga waits once for the result, and once more before it compensates. */
  @ParameterizedTest
  @CsvSource({"false, 30", "true, 60"})
  void storedParentWaitsThirtyMinutesForAChildThatIgnoresCancellationEvenAcrossARestart(
      boolean inSaga, int minutes) {
    startAndCancel(
        storedParent,
        (context, _) -> {
          if (inSaga) {
            return awaitChild(context, "ignoring");
          }
          try {
            return context.startChild(child, "pc", "ignoring").result();
          } finally {
            context.shielded(() -> call(context, "refund"));
          }
        });
    cluster.restartAll();
    cluster.advance(MINUTE.multipliedBy(minutes - 11L));
    assertThat(calls).isEmpty();
    cluster.advance(MINUTE.multipliedBy(2));
    assertThat(status("p")).isEqualTo(RunStatus.CANCELLED);
    cluster.advance(DAY);
    assertThat(calls.values()).containsExactly("refund p", "finish pc");
  }

  @Test
  void timedOutStoredParentStillCompensatesIfItsChildIgnoresCancellation() {
    parentCode = (context, _) -> awaitChild(context, "ignoring");
    var _ = cluster.client().start(storedParent, "p", "", StartOptions.DEFAULT.withTimeout(MINUTE));
    cluster.advance(Duration.ofHours(2));
    assertThat(status("p")).isEqualTo(RunStatus.TIMED_OUT);
    assertThat(calls.values()).containsExactly("refund p");
  }

  @Test
  void childStartedAfterTheCancellationIsNotCancelled() {
    startAndCancel((context, _) -> {
      try {
        return context.receive("never", String.class);
      } finally {
        context.shielded(() -> context.startChild(child, "pc", "cleanup").result());
      }
    });
    assertThat(calls.values()).containsExactly("clean pc");
  }

  @Test
  void childStartedByACompensationIsNotCancelled() {
    startAndCancel((context, _) ->
        context.saga(saga -> {
          saga.compensateWith(() -> context.startChild(child, "pc", "cleanup").result());
          throw new IllegalStateException("declined");
        }));
    assertThat(calls.values()).containsExactly("clean pc");
  }

  @Test
  void queuedChildIsCancelledAndTheParentSeesItsOwnCancellation() {
    cluster.client().queues().put("q", QueueLimits.NONE);
    cluster.client().queues().pause("q");
    startAndCancel(
        (context, _) -> context.startChild(child, "pc", "saga", QueueEntry.in("q")).result());
    assertThat(List.of(status("p"), status("pc"))).containsOnly(RunStatus.CANCELLED);
    assertThat(calls).isEmpty();
  }

  @Test
  void explicitPoliciesApplyOnlyWhenTheParentEnds() {
    startAndCancel((context, _) -> {
      context.startChild(child, "a", "saga", ParentClosePolicy.ABANDON);
      return context.startChild(child, "t", "saga", ParentClosePolicy.TERMINATE).result();
    });
    assertThat(status("a")).isEqualTo(RunStatus.RUNNING);
    assertThat(status("t")).isEqualTo(RunStatus.TERMINATED);
  }

  @Test
  void terminatingACancelledParentTerminatesItsChild() {
    startAndCancel((context, _) -> awaitChild(context, "ignoring"));
    cluster.client().terminate("p", "now");
    assertThat(status("pc")).isEqualTo(RunStatus.TERMINATED);
  }

  @Test
  void losingARaceDoesNotCancelTheChild() {
    parentCode =
        (context, _) -> {
          ChildWorkflow<String> childRun = context.startChild(child, "pc", "saga");
          String first =
              context.race(
                  List.of(
                      childRun::result,
                      () -> {
                        context.sleep(MINUTE);
                        return "slow";
                      }));
          return first + ", " + childRun.result();
        };
    assertThat(cluster.start(parent, "p", "").result()).isEqualTo("slow, reserved");
  }

  @Test
  void failedParentCancelsItsOwnChildrenAndThoseOfItsBranches() {
    parentCode =
        (context, _) -> {
          context.startChild(child, "own", "saga");
          return context
              .<String>all(
                  List.of(
                      () -> context.startChild(child, "pc", "saga").result(),
                      () -> {
                        context.sleep(MINUTE);
                        throw new IllegalStateException("declined");
                      }))
              .toString();
        };
    var _ = cluster.start(parent, "p", "");
    cluster.advance(MINUTE.multipliedBy(3));
    assertThat(calls.values())
        .containsExactlyInAnyOrder("reserve own", "reserve pc", "release own", "release pc");
    assertThat(status("own")).isEqualTo(RunStatus.CANCELLED);
  }

  @Test
  void timedOutParentWithoutASagaCancelsItsChild() {
    parentCode = (context, _) -> context.startChild(child, "pc", "saga").result();
    var _ = cluster.client().start(parent, "p", "", StartOptions.DEFAULT.withTimeout(MINUTE));
    cluster.advance(MINUTE.multipliedBy(3));
    assertThat(status("p")).isEqualTo(RunStatus.TIMED_OUT);
    assertThat(calls.values()).containsExactly("reserve pc", "release pc");
  }

  @Test
  void childOfAHandlerCompensatesBeforeTheHandler() {

    parentCode =
        (context, _) -> {
          context.onSignal("order", String.class, (String kind) -> awaitChild(context, kind));
          return context.receive("never", String.class);
        };

    SimulatedRun<String> run = cluster.start(parent, "p", "");
    run.signal("order", "saga");
    cluster.advance(MINUTE);
    run.cancel("stop");
    cluster.advance(MINUTE.multipliedBy(2));
    assertThat(calls.values()).containsExactly("reserve pc", "release pc", "refund p");
  }
}
