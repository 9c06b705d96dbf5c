package io.raftoral.workflow.internal.engine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftoral.workflow.Delivery;
import io.raftoral.workflow.Effect;
import io.raftoral.workflow.OutcomeUnknownException;
import io.raftoral.workflow.ReplicatedList;
import io.raftoral.workflow.ReplicatedVar;
import io.raftoral.workflow.RunDescription;
import io.raftoral.workflow.RunLimits;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.WorkflowCancelledException;
import io.raftoral.workflow.WorkflowContext;
import io.raftoral.workflow.WorkflowFailedException;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.Replicated;
import io.raftoral.workflow.annotation.Update;
import io.raftoral.workflow.internal.annotated.Registration;
import io.raftoral.workflow.internal.wire.Request;
import io.raftoral.workflow.internal.wire.Result;
import io.raftoral.workflow.lint.LintPolicy;
import java.time.Duration;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Handlers of signals and updates run wherever the workflow waits, whatever it waits for.
 *
 * <p>{@link Scenarios#everywhere} repeats a scenario with each kind of fault at each step.
 */
class HandlersTest extends Scenarios {

  /** Declares a variable, and an update that appends to it and returns the new value. */
  static ReplicatedVar<String> notes(WorkflowContext context) {
    ReplicatedVar<String> notes = context.replicated("notes", String.class, "");
    context.<String, String>onUpdate(
        "note", String.class, String.class, more -> notes.update(before -> before + more));
    context.<String>onSignal(
        "fail",
        String.class,
        why -> {
          throw new IllegalStateException(why);
        });
    return notes;
  }

  /** Sends an update, which has to be answered before anything else happens. */
  static Consumer<TestCluster> note(String more, String answer) {
    return testCluster -> {
      send(testCluster, "note", "note " + more, more, true);
      CompletableFuture<Result> answered =
          testCluster.engine(testCluster.leader()).waits().awaitUpdate("w", "note " + more);
      assertThat(answered).as("the answer to \"%s\" while the workflow waits", more).isCompleted();
      assertThat(text(answered.join())).isEqualTo('"' + answer + '"');
    };
  }

  private Effect<String> blockingEffect(WorkflowContext context) {
    return context.sideEffect(
        "slow",
        String.class,
        effect -> {
          cluster.get().world.blockAtFirst();
          cluster.get().world.call(effect);
          return "done";
        });
  }

  static void unblock(TestCluster testCluster) {
    testCluster.world.unblock();
    testCluster.settle();
  }

  private static void signalChild(TestCluster testCluster) {
    assertThat(
            testCluster
                .engine(testCluster.leader())
                .requests()
                .execute(new Request.Signal("w-1", "r", "go", json("\"!\""), false)))
        .isNotNull();
    testCluster.settle();
  }

  @Test
  void handlersRunWhileTheWorkflowAwaitsAChild() {
    everywhere(
        (context, input) -> {
          ReplicatedVar<String> notes = notes(context);
          String child = context.startChild(CHILD, "w-1", "wait").result();
          return notes.get() + child;
        },
        "abwait!",
        note("a", "a"),
        note("b", "ab"),
        HandlersTest::signalChild);
  }

  @ParameterizedTest
  @ValueSource(strings = {"handler", "poll", "receive"})
  void aChildsEndDoesNotOvertakeASignalOfTheSameBatch(String form) {
    TestCluster testCluster =
        started((context, input) -> {
          ReplicatedVar<String> seen = context.replicated("seen", String.class, "");
          if (form.equals("handler")) {
            context.<String>onSignal("add", String.class, seen::set);
          }
          for (var child :
              List.of(
                  context.startChild(CHILD, "a", "wait"), context.startChild(CHILD, "b", "wait"))) {
            assertThatThrownBy(child::result).isInstanceOf(WorkflowFailedException.class);
          }
          return switch (form) {
            case "poll" -> context.poll("add", String.class).orElse("missed");
            case "receive" -> context.receive("add", String.class, Duration.ZERO).orElse("missed");
            default -> seen.get();
          };
        });
    for (Request.Command request :
        List.of(
            new Request.Cancel("a", "c", "enough", true),
            new Request.Start(CHILD.name(), 0, "between", json("\"wait\"")),
            new Request.Signal("w", "s", "add", json("\"in time\""), false),
            new Request.Cancel("b", "c", "enough", true))) {
      var _ = testCluster.engine(1).requests().execute(request);
    }
    testCluster.node(1).threadsInterfere = true;
    testCluster.settle();
    assertThat(testCluster.describe(2, "w").result()).isEqualTo("\"in time\"");
  }

  @Test
  void branchesSeeAssignmentsOfHandlers() {
    everywhere(
        (context, input) -> {
          ReplicatedVar<String> notes = notes(context);
          notes.set("0");
          List<String> seen =
              context.all(
                  List.of(
                      () -> context.receive("x", String.class) + notes.get(),
                      () ->
                          context.receive("y", String.class)
                              + context.replicated("notes", String.class, "").get()));
          return String.join("", seen) + notes.get();
        },
        "10a20ab0ab",
        note("a", "0a"),
        signal("x", "r1", "1"),
        note("b", "0ab"),
        signal("y", "r2", "2"));
  }

  @DistributedWorkflow(name = "w")
  static class Notebook {
    @Replicated private String notes = "";
    @Replicated private int count;
    private final ReplicatedList<String> pages = new ReplicatedList<>("pages");

    public String run(String input) {
      notes = "0";
      List<String> seen = Workflow.all(List.of("x", "y"), this::read);
      return String.join("", seen) + notes + count + pages.size();
    }

    private String read(String signal) {
      Iterator<String> page = pages.iterator();
      return Workflow.receive(signal, String.class) + notes + count + pages.size() + page.hasNext();
    }

    @Update
    String note(String more) {
      notes += more;
      count++;
      pages.add(more);
      return notes;
    }
  }

  @Test
  void branchesOfAnAnnotatedWorkflowSeeCurrentFields() {
    TestCluster testCluster = three(Registration.of(Notebook.class, true, LintPolicy.DEFAULT));
    testCluster.submit("w", "w", "\"in\"");
    note("a", "0a").accept(testCluster);
    signal("x", "r1", "1").accept(testCluster);
    note("b", "0ab").accept(testCluster);
    make(Trouble.ALL_RESTART, testCluster);
    signal("y", "r2", "2").accept(testCluster);
    for (int node = 1; node <= 3; node++) {
      assertThat(testCluster.describe(node, "w").result())
          .isEqualTo("\"10a11true" + "20ab22true" + "0ab22\"");
    }
  }

  @Test
  void anUpdateWaitsWhileTheLosersOfARaceFinish() {
    everywhere(
        (context, input) -> {
          ReplicatedVar<String> notes = notes(context);
          String first =
              context.race(
                  List.of(
                      () -> context.receive("x", String.class),
                      () -> {
                        try {
                          return context.receive("never", String.class);
                        } catch (WorkflowCancelledException lost) {
                          context.shielded(() -> context.sleep(Duration.ofSeconds(10)));
                          throw lost;
                        }
                      }));
          notes.update(before -> before + first);
          context.await(() -> notes.get().length() == 3);
          return notes.get();
        },
        "a1b",
        note("a", "a"),
        signal("x", "r1", "1"),
        testCluster -> send(testCluster, "note", "note b", "b", true),
        testCluster -> testCluster.advance(11_000));
  }

  @Test
  void handlersRunDuringAnEffect() {
    everywhere(
        (context, input) -> {
          ReplicatedVar<String> notes = notes(context);
          return blockingEffect(context).call() + notes.get();
        },
        "doneab",
        note("a", "a"),
        note("b", "ab"),
        HandlersTest::unblock);
  }

  @Test
  void anEffectKeepsItsKeyAcrossAFailoverEvenIfAHandlerRan() {
    TestCluster testCluster =
        started((context, input) -> {
          ReplicatedVar<String> notes = notes(context);
          return blockingEffect(context).call() + notes.get();
        });
    note("a", "a").accept(testCluster);
    make(Trouble.LEADER_CRASHES, testCluster);
    note("b", "ab").accept(testCluster);
    unblock(testCluster);
    assertThat(testCluster.describe(2, "w").result()).isEqualTo("\"doneab\"");
    assertThat(
            testCluster.world.calls("slow").stream()
                .map(call -> call.context().idempotencyKey())
                .distinct())
        .hasSize(1);
    assertThat(testCluster.world.calls("slow")).hasSize(2);
  }

  @Test
  void handlersRunDuringAnAtMostOnceEffectWithoutRepeatingIt() {
    TestCluster testCluster =
        started((context, input) -> {
          ReplicatedVar<String> notes = notes(context);
          try {
            return blockingEffect(context).withDelivery(Delivery.AT_MOST_ONCE).call() + notes.get();
          } catch (OutcomeUnknownException unknown) {
            return "unknown" + notes.get();
          }
        });
    note("a", "a").accept(testCluster);
    make(Trouble.LEADER_CRASHES, testCluster);
    assertThat(testCluster.describe(2, "w").result()).isEqualTo("\"unknowna\"");
    assertThat(testCluster.world.calls("slow")).hasSize(1);
  }

  @Test
  void progressReportedAfterAHandlerRanSurvivesAFailover() {
    TestCluster testCluster =
        started((context, input) -> {
          notes(context);
          return context
              .sideEffect(
                  "copy",
                  String.class,
                  effect -> {
                    int from = effect.progress().last(Integer.class).orElse(0);
                    if (from == 0) {
                      cluster.get().world.block();
                      cluster.get().world.call(effect);
                      effect.progress().report(7);
                      cluster.get().runtime.block();
                    }
                    return "from " + from;
                  })
              .call();
        });
    note("a", "a").accept(testCluster);
    unblock(testCluster);
    testCluster.advance(1_000);
    make(Trouble.LEADER_CRASHES, testCluster);
    assertThat(testCluster.describe(2, "w").result()).isEqualTo("\"from 7\"");
  }

  @Test
  void aHandlerThatFailsDuringAnEffectDoesNotFailTheRun() {
    TestCluster testCluster =
        started((context, input) -> {
          notes(context);
          return blockingEffect(context).call();
        });
    send(testCluster, "fail", "f", "broken", false);
    assertThat(testCluster.describe(1, "w").summary().status()).isEqualTo(RunStatus.RUNNING);
    unblock(testCluster);
    for (int node = 1; node <= 3; node++) {
      RunDescription run = testCluster.describe(node, "w");
      assertThat(run.failureMessage()).isNull();
      assertThat(run.journal().stream().map(RunDescription.Checkpoint::kind))
          .isEqualTo(List.of("signal", "branch-end", "effect", "completed"));
      assertThat(testCluster.node(node).blocked).isEmpty();
    }
  }

  @Test
  @Tag("long")
  void aHandlerThatFillsTheJournalLeavesRoomForTheOutcomeOfTheEffect() {
    TestCluster testCluster =
        TestCluster.of(
            3,
            config ->
                config.withLimits(
                    RunLimits.DEFAULT
                        .withMaxJournal(20)
                        .withMaxOpenRuns(1000)
                        .withMaxOutstandingStarts(1000)),
            type((context, input) -> {
              ReplicatedVar<Integer> count = context.replicated("count", Integer.class, 0);
              context.<String, Integer>onUpdate(
                  "note",
                  String.class,
                  Integer.class,
                  more -> {
                    for (int i = 0; i < 50; i++) {
                      count.update(before -> before + 1);
                    }
                    return count.get();
                  });
              return blockingEffect(context).withTimeout(Duration.ofHours(1)).call();
            }));
    cluster.set(testCluster);
    testCluster.elect(1);
    testCluster.settle();
    testCluster.submit("w", "w", "\"in\"");
    testCluster.settle();
    send(testCluster, "note", "n", "x", true);
    unblock(testCluster);
    assertThat(testCluster.engine(1).waits().awaitUpdate("w", "n").exceptionNow())
        .as("the journal has no capacity for an answer")
        .hasMessageContaining("has ended without answering the update");
    for (int node = 1; node <= 3; node++) {
      RunDescription run = testCluster.describe(node, "w");
      assertThat(run.result()).isEqualTo("\"done\"");
      assertThat(run.journal().stream().map(RunDescription.Checkpoint::kind)).contains("effect");
      assertThat(testCluster.node(node).blocked).isEmpty();
    }
  }

  @Test
  void aHandlerThatFailsDoesNotEndTheAwaitedBranches() {
    TestCluster testCluster =
        started((context, input) -> {
          notes(context);
          return context.all(List.of(waitsFor(context, "x"), waitsFor(context, "y"))).toString();
        });
    send(testCluster, "fail", "f", "broken", false);
    for (int node = 1; node <= 3; node++) {
      RunDescription run = testCluster.describe(node, "w");
      assertThat(run.summary().status()).isEqualTo(RunStatus.RUNNING);
      assertThat(run.failureMessage()).isNull();
      assertThat(testCluster.node(node).blocked).isEmpty();
    }
  }

  @Test
  void aSignalThatHasAHandlerCannotBeReceivedByABranchAsWell() {
    TestCluster testCluster =
        started((context, input) -> {
          notes(context);
          return context.all(List.of(() -> context.receive("fail", String.class))).toString();
        });
    assertThat(testCluster.describe(2, "w").failureMessage()).contains("has a handler");
  }

  @Test
  void anEffectInterruptedDuringAHandlerEndsWithTheRun() {
    TestCluster testCluster =
        started((context, input) -> {
          notes(context);
          return blockingEffect(context).call();
        });
    note("a", "a").accept(testCluster);
    var cancelled =
        testCluster.engine(1).requests().execute(new Request.Cancel("w", "c", "not wanted", false));
    testCluster.settle();
    assertThat(cancelled).isCompleted();
    assertThat(testCluster.world.interruptions()).isEqualTo(1);
    assertThat(testCluster.describe(2, "w").summary().status()).isEqualTo(RunStatus.CANCELLED);
  }

  @Test
  void anEffectSeesVariablesAsTheyWereWhenItBegan() {
    TestCluster testCluster =
        started((context, input) -> {
          ReplicatedVar<String> notes = notes(context);
          notes.set("0");
          return context
              .sideEffect(
                  "looks",
                  String.class,
                  effect -> {
                    cluster.get().world.blockAtFirst();
                    cluster.get().world.call(effect);
                    return notes.get();
                  })
              .call();
        });
    note("a", "0a").accept(testCluster);
    unblock(testCluster);
    assertThat(testCluster.describe(2, "w").result()).isEqualTo("\"0\"");
  }
}
