package io.raftoral.workflow.internal.engine;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.proto.log.QueuedLog;
import io.raftoral.workflow.Effect;
import io.raftoral.workflow.FailingStepGroup;
import io.raftoral.workflow.RetryLaterException;
import io.raftoral.workflow.RetryPolicy;
import io.raftoral.workflow.RunActivity;
import io.raftoral.workflow.RunFilter;
import io.raftoral.workflow.RunSearch;
import io.raftoral.workflow.SideEffectFailedException;
import io.raftoral.workflow.VariableCondition.Comparison;
import io.raftoral.workflow.WorkflowCode;
import io.raftoral.workflow.WorkflowContext;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.internal.engine.RacingCluster.Rules;
import io.raftoral.workflow.internal.engine.state.model.RunHead;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** The groups of failing steps, and the search attribute {@code #failing}. */
class FailingStepsTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(10);
  private static final RetryPolicy HOURLY =
      RetryPolicy.exponential(30, Duration.ofHours(1)).withMaxBackoff(Duration.ofHours(1));

  private final OutageCluster cluster = new OutageCluster();

  private static WorkflowType<String, String> type(WorkflowCode<String, String> code) {
    return WorkflowType.of("w", 1, String.class, String.class, code);
  }

  private Effect<String> step(WorkflowContext context, String name) {
    return cluster.step(context, name).withTimeout(TIMEOUT);
  }

  private String charge(WorkflowContext context, String input) {
    return step(context, "charge").withRetry(HOURLY).call();
  }

  private List<String> groups() {
    return cluster.client.failingSteps().stream()
        .map(group ->
            "%d %s %s, %d waiting"
                .formatted(
                    group.count(),
                    group.step(),
                    group.failureType().replaceAll(".*\\.", ""),
                    group.waiting()))
        .toList();
  }

  /** Returns the matches of a filter, on which the index and the state must agree. */
  private List<String> ids(RunFilter filter) {
    List<String> listed =
        cluster.client.list(filter).runs().stream().map(run -> run.workflowId()).toList();
    assertThat(cluster.client.search(RunSearch.ALL.withFilter(filter)).total())
        .isEqualTo(listed.size());
    return listed;
  }

  private List<String> idsWith(String attribute) {
    return ids(RunFilter.ALL.where(attribute, Comparison.NOT_EQUAL, "\"\""));
  }

  private void advance(Duration time) {
    cluster.racing.nodes.runtime.pass(time.toMillis());
    cluster.racing.finish();
  }

  @Test
  void aSleepingRunIsFailingFromItsFirstFailureUntilItSucceeds() {
    cluster.run(type((context, _) -> charge(context, "") + context.receive("go", String.class)));
    Instant since = cluster.client.failingSteps().getFirst().since();
    advance(Duration.ofMinutes(80));
    cluster.racing.nodes.advance(90_000);
    assertThat(cluster.racing.nodes.engine(1).status().asleepRuns()).isOne();

    assertThat(groups()).containsExactly("1 charge IllegalStateException, 0 waiting");
    FailingStepGroup group = cluster.client.failingSteps("w").getFirst();
    assertThat(group.since()).isEqualTo(since);
    assertThat(group.sampleWorkflowId()).isEqualTo("w");
    assertThat(group.sampleMessage()).isEqualTo("charge: 504");
    assertThat(group.sampleAttempt()).isEqualTo(2);
    assertThat(ids(group.filter())).containsExactly("w");
    assertThat(idsWith(RunSearch.WAITING)).isEmpty();

    cluster.down.clear();
    cluster.client.retryStep("w", "charge");
    assertThat(groups()).isEmpty();
    assertThat(idsWith(RunSearch.FAILING)).isEmpty();
  }

  @Test
  void everyGroupOfARunFindsIt() {
    cluster.down.add("mail");
    cluster.run(
        type((context, _) ->
            context
                .all(
                    List.of("mail", "charge", "charge"),
                    name ->
                        name.equals("mail")
                            ? step(context, name).withRetry(HOURLY).call()
                            : step(context, name).thenWait().call())
                .toString()));

    assertThat(groups())
        .containsExactly(
            "2 charge IllegalStateException, 2 waiting", "1 mail IllegalStateException, 0 waiting");
    for (FailingStepGroup group : cluster.client.failingSteps()) {
      assertThat(group.sampleMessage()).isEqualTo(group.step() + ": 504");
      assertThat(ids(group.filter())).containsExactly("w");
    }
    assertThat(ids(RunFilter.ALL.where(RunSearch.FAILING, Comparison.EQUAL, "\"mail\""))).isEmpty();
    assertThat(ids(RunFilter.ALL.where(RunSearch.WAITING, Comparison.EQUAL, "\"charge\"")))
        .containsExactly("w");
  }

  @Test
  void aPollCountsAsItsCauseAndHasNoErrorAgeUntilItWaits() {
    cluster.run(
        type((context, _) ->
            context
                .sideEffect(
                    "poll",
                    String.class,
                    call -> {
                      throw call.attempt() == 2
                          ? new IllegalStateException("500")
                          : new RetryLaterException(
                              Duration.ofHours(1), new IOException("not ready"));
                    })
                .withTimeout(TIMEOUT)
                .withRetry(
                    RetryPolicy.exponential(4, HOURLY.maxBackoff())
                        .withMaxBackoff(HOURLY.maxBackoff()))
                .thenWait()
                .call()));
    FailingStepGroup first = cluster.client.failingSteps().getFirst();
    assertThat(groups()).containsExactly("1 poll IOException, 0 waiting");
    assertThat(first.sampleMessage()).isEqualTo("not ready");
    assertThat(first.polling()).isOne();
    assertThat(errorSinceMs()).isEqualTo(RunHead.NEVER);

    advance(Duration.ofMinutes(80));
    assertThat(groups()).containsExactly("1 poll IllegalStateException, 0 waiting");
    assertThat(errorSinceMs()).isGreaterThan(first.since().plusSeconds(3600).toEpochMilli());
    advance(Duration.ofMinutes(80));
    assertThat(errorSinceMs()).isEqualTo(RunHead.NEVER);

    advance(Duration.ofMinutes(80));
    assertThat(groups()).containsExactly("1 poll IOException, 1 waiting");
    assertThat(errorSinceMs()).isEqualTo(first.since().toEpochMilli());
  }

  private long errorSinceMs() {
    return cluster.racing.nodes.engine(2).failingSteps().getFirst().errorSinceMs();
  }

  @Test
  void aRestartKeepsTheAgeAndATerminationEndsTheFailure() {
    cluster.run(type(this::charge));
    Instant since = cluster.client.failingSteps().getFirst().since();
    cluster.client.restart("w", cluster.racing.run().summary().checkpoints());
    assertThat(cluster.client.failingSteps()).map(FailingStepGroup::since).containsExactly(since);
    assertThat(idsWith(RunSearch.FAILING)).containsExactly("w");

    cluster.client.terminate("w", "stop");
    assertThat(groups()).isEmpty();
    assertThat(idsWith(RunSearch.FAILING)).isEmpty();
  }

  @Test
  void theClusterLogsOneLineEachTimeAStepBeginsToWait() {
    PrintStream err = System.err;
    ByteArrayOutputStream log = new ByteArrayOutputStream();
    System.setErr(new PrintStream(log, true, UTF_8));
    try {
      cluster.run(type((context, _) -> step(context, "charge").thenWait().call()));
      advance(Duration.ofHours(1));
      cluster.client.retryStep("w", "charge");
      cluster.racing.finish();
      // Copying both waits to a new run begins none.
      cluster.client.restart("w", cluster.racing.run().summary().checkpoints());
      cluster.racing.finish();
      QueuedLog.awaitWritten();
    } finally {
      System.setErr(err);
    }

    assertThat(log.toString(UTF_8).lines().filter(line -> line.contains("waits for an operator")))
        .map(line -> line.replaceAll(".*: step |; see .*", ""))
        .containsExactly(
            "charge waits for an operator, because attempt 2 failed with java.lang.IllegalStateException",
            "charge waits for an operator, because attempt 4 failed with java.lang.IllegalStateException");
  }

  @Test
  void theSearchFollowsAStepWhoseExceptionChangesAndThatThenWaits() {
    cluster.run(
        type((context, _) ->
            context
                .sideEffect(
                    "x".repeat(128),
                    String.class,
                    call -> {
                      throw call.attempt() == 1
                          ? new IllegalStateException()
                          : new IndexOutOfBoundsException();
                    })
                .withTimeout(TIMEOUT)
                .withRetry(
                    RetryPolicy.exponential(3, HOURLY.maxBackoff())
                        .withMaxBackoff(HOURLY.maxBackoff()))
                .thenWait()
                .call()));
    RunFilter first = cluster.client.failingSteps().getFirst().filter();
    assertThat(ids(first)).containsExactly("w");

    advance(Duration.ofMinutes(80));
    assertThat(ids(first)).isEmpty();
    assertThat(ids(cluster.client.failingSteps().getFirst().filter())).containsExactly("w");
    assertThat(idsWith(RunSearch.WAITING)).isEmpty();
    advance(Duration.ofMinutes(80));
    assertThat(idsWith(RunSearch.WAITING)).containsExactly("w");
  }

  static Stream<Arguments> handlers() {
    return Stream.of("main", "fork", "compensation")
        .flatMap(place ->
            Stream.of("returns", "commits", "throws", "steps", "sleeps")
                .map(handler -> Arguments.of(place, handler)));
  }

  /** Until a handler waits, its entries name the branch that registered it. */
  @ParameterizedTest
  @MethodSource("handlers")
  @Tag("long")
  void aWaitingStepCanBeFoundAndRepairedAfterAHandlerHasRun(String place, String handler) {
    WorkflowCode<String, String> code =
        (context, _) -> {
          context.onSignal(
              "note",
              String.class,
              _ -> {
                switch (handler) {
                  case "commits" -> context.commit();
                  case "throws" -> throw new IllegalStateException();
                  case "steps" -> {
                    var _ = step(context, "mail").call();
                  }
                  case "sleeps" -> context.sleep(Duration.ofSeconds(1));
                  default -> {}
                }
              });
          Runnable charge = () -> step(context, "charge").thenWait().call();
          return context.saga(saga -> {
            if (place.equals("compensation")) {
              saga.compensateWith(charge::run);
            } else {
              charge.run();
            }
            return context.receive("never", String.class);
          });
        };
    cluster.run(
        type(
            place.equals("fork")
                ? (context, input) ->
                    context.all(List.of(input), each -> code.run(context, each)).toString()
                : code));
    if (place.equals("compensation")) {
      cluster.racing.cancel();
      cluster.racing.finish();
    }
    cluster.racing.signal("note", "");
    cluster.racing.finish();

    assertThat(retrying()).hasSize(1);
    assertThat(groups()).containsExactly("1 charge IllegalStateException, 1 waiting");
    assertThat(idsWith(RunSearch.WAITING)).containsExactly("w");

    cluster.client.retryStep("w", "charge");
    cluster.racing.finish();
    assertThat(cluster.client.failingSteps()).map(FailingStepGroup::sampleAttempt).containsOnly(4);
    cluster.racing.signal("note", "");
    cluster.racing.finish();
    var _ = cluster.client.completeStep("w", "charge", "by hand");
    cluster.racing.finish();
    assertThat(retrying()).isEmpty();
    assertThat(groups()).isEmpty();
  }

  @Test
  void aHandlersFailureEndsTheRetriesOfAStoredEdition1Run() {
    cluster.run(
        Rules.EDITION_1.type((context, _) -> {
          context.onSignal(
              "note",
              String.class,
              _ -> {
                throw new ArithmeticException();
              });
          try {
            return charge(context, "");
          } catch (ArithmeticException fromHandler) {
            return context.receive("never", String.class);
          }
        }));
    assertThat(groups()).hasSize(1);
    cluster.racing.signal("note", "");

    assertThat(retrying()).isEmpty();
    assertThat(groups()).isEmpty();
  }

  static IntStream seeds() {
    return IntStream.range(0, 60);
  }

  /** The table is derived from the journal, and activities from the threads. They must agree. */
  @ParameterizedTest
  @MethodSource("seeds")
  @Tag("long")
  void theGroupsHaveExactlyTheStepsThatTheRunIsRetrying(int seed) {
    Random random = new Random(seed);
    List<Integer> kinds = random.ints(3, 0, 4).boxed().toList();
    boolean races = random.nextInt(3) == 0;
    WorkflowCode<String, String> code =
        (context, _) ->
            context.saga(saga -> {
              saga.compensateWith(() -> step(context, "refund").thenWait().call());
              if (races) {
                var _ =
                    context.race(
                        List.of(
                            () -> branch(context, "a", kinds.get(0)),
                            () -> {
                              context.sleep(Duration.ofSeconds(25));
                              return "";
                            }));
              } else {
                var _ =
                    context.all(
                        List.of(0, 1), i -> branch(context, i == 0 ? "a" : "b", kinds.get(i)));
              }
              return branch(context, "c", kinds.get(2));
            });
    cluster.down.addAll(List.of("a", "b", "c", "refund"));
    cluster.run(type(code));

    for (int round = 0; round < 12 && !cluster.racing.run().summary().status().ended(); round++) {
      List<String> retrying = retrying().map(RunActivity::name).toList();
      switch (retrying.isEmpty() ? -1 : random.nextInt(9)) {
        case 0 -> cluster.client.retryStep("w", retrying.getFirst());
        case 1 -> cluster.client.failStep("w", retrying.getLast());
        case 2, 3 -> cluster.down.remove(retrying.getFirst());
        case 4 -> {
          if (round > 3) {
            cluster.racing.cancel();
          }
        }
        default -> {}
      }
      cluster.racing.finish();

      assertThat(cluster.client.failingSteps())
          .map(group -> group.step() + group.count() + (group.waiting() > 0))
          .containsExactlyInAnyOrderElementsOf(
              retrying().map(each -> each.name() + 1 + (each.until() == null)).toList());
      assertThat(idsWith(RunSearch.FAILING)).hasSize(retrying().findAny().isPresent() ? 1 : 0);
    }
  }

  private Stream<RunActivity> retrying() {
    return cluster.racing.run().activities().stream().filter(each -> each.kind().equals("retry"));
  }

  /** Calls a step that ends its retries in one of four ways, and survives its failure. */
  private String branch(WorkflowContext context, String name, int kind) {
    var step = step(context, name);
    RetryPolicy slow = RetryPolicy.exponential(3, Duration.ofSeconds(7));
    try {
      return switch (kind) {
        case 0 -> step.thenWait().call();
        case 1 -> step.withRetry(slow).call();
        case 2 -> step.withRetry(slow).withTotalTimeout(Duration.ofSeconds(15)).call();
        default -> step.withRetry(HOURLY).call();
      };
    } catch (SideEffectFailedException failed) {
      context.sleep(Duration.ofSeconds(22));
      return "";
    }
  }
}
