package io.raftoral.workflow.internal.engine;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftoral.workflow.Delivery;
import io.raftoral.workflow.EffectContext;
import io.raftoral.workflow.HistoryEntry;
import io.raftoral.workflow.QueueEntry;
import io.raftoral.workflow.QueueLimits;
import io.raftoral.workflow.RetryPolicy;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.WorkflowCode;
import io.raftoral.workflow.WorkflowContext;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.internal.client.Deadline;
import io.raftoral.workflow.internal.client.ProtocolClient;
import io.raftoral.workflow.internal.client.Requester;
import io.raftoral.workflow.internal.client.RunTargets;
import io.raftoral.workflow.internal.engine.RacingCluster.Rules;
import io.raftoral.workflow.internal.wire.Answer;
import io.raftoral.workflow.internal.wire.Request;
import java.net.ConnectException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.SequencedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** An operator supplies the result of a step that waits for a retry. */
class CompleteStepTest {
  private static final Duration MINUTE = Duration.ofMinutes(1);
  private static final RetryPolicy HOURLY = RetryPolicy.exponential(3, Duration.ofHours(1));

  record Receipt(String id, long cents) {}

  private final OutageCluster cluster = new OutageCluster();

  private static WorkflowType<String, String> type(WorkflowCode<String, String> code) {
    return WorkflowType.of("w", 1, String.class, String.class, code);
  }

  private String step(WorkflowContext context, String name) {
    return cluster.step(context, name).withTimeout(MINUTE).thenWait().call();
  }

  private String order(WorkflowContext context, String input) {
    return context.saga(saga -> {
      String receipt = step(context, "charge");
      saga.compensateWith(() -> step(context, "refund"));
      var _ = step(context, "ship");
      return receipt;
    });
  }

  private List<HistoryEntry> history() {
    return cluster.client.history("w", "").entries();
  }

  private String latestAttempt() {
    HistoryEntry last =
        history().stream().filter(entry -> entry.kind().equals("effect")).toList().getLast();
    return last.branch() + last.position();
  }

  private CompletableFuture<Answer> propose() {
    long run = cluster.racing.run().summary().run();
    return cluster.racing.propose(
        new Request.CompleteStep(
            "w", "r", "charge", run, latestAttempt(), "\"by hand\"".getBytes(UTF_8), "ann"));
  }

  private Stream<String> calls() {
    return cluster.calls.stream().map(EffectContext::effect);
  }

  @ParameterizedTest
  @EnumSource(names = {"THREADS", "EDITION_3"})
  void aSleepingRunContinuesWithTheResultAlsoIfItIsAStoredThreadsRun(Rules rules) {
    cluster.run(rules.type(this::order));
    cluster.racing.nodes.advance(90_000);
    assertThat(cluster.racing.nodes.engine(1).status().asleepRuns()).isOne();

    String warning = cluster.client.actingFor("ann").completeStep("w", "charge", "by hand");

    cluster.racing.assertResult("by hand");
    cluster.assertBooked("charge", "ship");
    assertThat(calls()).containsExactly("charge", "charge", "ship");
    assertThat(cluster.warnings()).containsExactly(warning);
    assertThat(warning).startsWith("step charge").contains("may have taken effect");
    assertThat(history())
        .map(HistoryEntry::text)
        .anyMatch(line -> line.endsWith("(operator ann supplied the result of charge)"))
        .anyMatch(line -> line.endsWith("effect charge = \"by hand\""));
    assertThat(cluster.racing.run().actions())
        .map(action -> action.by() + " " + action.kind() + " " + action.about())
        .containsExactly("ann complete-step charge");
  }

  @ParameterizedTest
  @CsvSource({"THREADS, false", "THREADS, true", "EDITION_3, false", "EDITION_3, true"})
  void aSleepingRunChecksAPreviewAndSleepsAgain(Rules rules, boolean isHeld) {
    cluster.racing = new RacingCluster(rules.type(this::order));
    if (isHeld) {
      cluster.client.pauseType("w");
    }
    cluster.racing.start().finish();
    awaitSleep();
    List<HistoryEntry> before = history();
    long attempts = calls().count();

    assertThat(preview("\"previewed\"")).isEqualTo("java.lang.String");
    awaitSleep();
    assertThatThrownBy(() -> preview("null")).hasMessageContaining("needs a result of type");
    awaitSleep();

    assertThat(history()).isEqualTo(before);
    assertThat(calls().count()).isEqualTo(attempts);
    var _ = cluster.client.completeStep("w", "charge", "confirmed");
    if (isHeld) {
      cluster.client.resumeType("w");
    }
    cluster.racing.finish();
    cluster.racing.assertResult("confirmed");
  }

  private void awaitSleep() {
    cluster.racing.nodes.advance(90_000);
    assertThat(cluster.racing.nodes.engine(1).status().asleepRuns()).isOne();
  }

  private String preview(String json) {
    return RunTargets.previewResult(cluster.client, "w", "charge", "", json);
  }

  @Test
  void aPreviewIsALookupForAnOlderNodeWhoseResponseNamesNoType() {
    Requester older =
        new Requester() {
          @Override
          public Answer ask(Request request, Deadline deadline) {
            assertThat(((Request.CompleteStep) request).run()).isEqualTo(Request.Command.ANY_RUN);
            return new Answer.Answered(
                "{\"completed\":false,\"run\":7,\"at\":\"1\",\"inDoubt\":false}".getBytes(UTF_8));
          }

          @Override
          public void close() {}
        };
    try (var client = new ProtocolClient(older, MINUTE, List.of(), null)) {
      assertThat(RunTargets.previewResult(client, "w", "charge", "1", "7")).isEmpty();
    }
  }

  @Test
  void aRepeatedRequestCompletesNoLaterCall() {
    cluster.run(type((context, _) -> step(context, "charge") + step(context, "charge")));
    String warning = cluster.client.completeStep("w", "charge", "", "a", "first");
    cluster.racing.finish();

    assertThat(cluster.client.completeStep("w", "charge", "", "a", "first")).isEqualTo(warning);
    assertThatThrownBy(() -> cluster.client.completeStep("w", "charge", "", "b", "first"))
        .hasMessageContaining("already used");
    assertThatThrownBy(
            () -> cluster.client.completeStep("w", "charge", latestAttempt(), "a", "first"))
        .hasMessageContaining("already used");
    assertThatThrownBy(() -> cluster.client.failStep("w", "charge", "first"))
        .hasMessageContaining("already used");

    var _ = cluster.client.completeStep("w", "charge", "", "b", "second");
    cluster.racing.assertResult("ab");
    assertThat(cluster.client.completeStep("w", "charge", "", "b", "second")).isEqualTo(warning);
  }

  @Test
  void aRepeatedRequestMayHaveItsPropertiesInAnotherOrder() {
    cluster.run(
        type((context, _) ->
            context
                .<Receipt>sideEffect(
                    "charge",
                    Receipt.class,
                    _ -> {
                      throw new IllegalStateException("unavailable");
                    })
                .withTimeout(MINUTE)
                .withRetry(HOURLY)
                .call()
                .id()));
    SequencedMap<String, Object> receipt = new TreeMap<>(Map.of("id", "r-1", "cents", 70));
    String warning = cluster.client.completeStep("w", "charge", "", receipt, "first");

    assertThat(cluster.client.completeStep("w", "charge", "", receipt.reversed(), "first"))
        .isEqualTo(warning);
    cluster.racing.assertResult("r-1");
  }

  @ParameterizedTest
  @EnumSource(names = {"THREADS", "EDITION_3"})
  void anAmbiguousNameIsRefusedAndAPositionSelectsOneCallAlsoInAStoredThreadsRun(Rules rules) {
    cluster.run(
        rules.type((context, _) ->
            String.join(
                "",
                context.all(
                    List.of(() -> step(context, "charge"), () -> step(context, "charge"))))));
    String at = latestAttempt();
    assertThatThrownBy(() -> cluster.client.completeStep("w", "charge", "x"))
        .hasMessageContainingAll("2 calls", "charge at " + at);

    var _ = cluster.client.completeStep("w", "charge", at, "x", "r");
    var _ = cluster.client.completeStep("w", "charge", "y");

    cluster.racing.assertResult(at.startsWith("1.0.") ? "xy" : "yx");
    assertThat(calls()).hasSize(4);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          {"id": "a"}                         | missing properties: [cents]
          {"cents": 1}                        | missing properties: [id]
          {"id": "a", "cents": 1, "cent": 2}  | unknown properties: [cent]
          {"id": "a", "cents": "many"}        | cents
          {"id": "a", "cents": 1.5}           | cents
          "a"                                 | Receipt
          null                                | needs a result of type
          {"id": "a", "cents": 1} 2           | cannot be read
          """)
  void aValueThatDoesNotFitChangesNothing(String json, String reason) {
    cluster.run(
        type((context, _) ->
            context
                .sideEffect("charge", Receipt.class, call -> new Receipt(cluster.book(call), 0))
                .withTimeout(MINUTE)
                .withRetry(HOURLY)
                .call()
                .toString()));
    List<HistoryEntry> before = history();

    assertThatThrownBy(() -> cluster.client.completeStepJson("w", "charge", "", json, "r"))
        .hasMessageContainingAll("was not completed", reason);

    assertThat(history()).isEqualTo(before);
    var _ = cluster.client.completeStep("w", "charge", "", new Receipt("a", 5), "r");
    cluster.racing.assertResult("Receipt[id=a, cents=5]");
    assertThat(calls()).hasSize(1);
  }

  @Test
  void aCompensationWithoutAResultTakesNone() {
    cluster.down.add("refund");
    cluster.run(
        type((context, _) ->
            context.saga(saga -> {
              saga.compensateWith(() ->
                  context
                      .sideEffect(
                          "refund",
                          Void.class,
                          call -> {
                            var _ = cluster.book(call);
                            return null;
                          })
                      .withTimeout(MINUTE)
                      .call());
              return step(context, "charge");
            })));
    cluster.client.failStep("w", "charge");
    cluster.racing.finish();

    assertThatThrownBy(() -> cluster.client.completeStep("w", "refund", "done"))
        .hasMessageContaining("returns nothing");
    var _ = cluster.client.completeStep("w", "refund", null);

    assertThat(cluster.racing.finish().summary().status()).isEqualTo(RunStatus.FAILED);
    assertThat(cluster.racing.warningKinds()).doesNotContain("compensation-incomplete");
  }

  @Test
  void anAttemptThatHasStartedMeanwhileRefusesTheResult() {
    cluster.run(type(this::order));
    String seen = latestAttempt();
    cluster.racing.propose(
        new Request.DecideStep(
            "w", "d", "charge", false, 0, "", Request.DecideStep.OPEN_RUN, false));
    cluster.racing.commitOnce();
    cluster.racing.runAhead(0);

    // The end of the backoff is in flight, so the journal still shows the step as waiting.
    CompletableFuture<Answer> answer = propose();
    cluster.racing.finish();

    assertThat(answer).isCompletedExceptionally();
    assertThatThrownBy(() -> cluster.client.completeStep("w", "charge", seen, "by hand", "r"))
        .hasMessageContainingAll("another attempt", "charge at " + latestAttempt());
    assertThat(calls()).hasSize(4);
  }

  /** The owner fails after each number of commits, so every prefix of its entries survives once. */
  @ParameterizedTest
  @ValueSource(ints = {0, 1, 2, 3})
  void theBodyNeverRunsAfterAFailover(int commits) {
    cluster.run(type(this::order));
    cluster.down.clear();
    CompletableFuture<Answer> answer = propose();
    for (int i = 0; i < commits; i++) {
      cluster.racing.runAhead(0);
      cluster.racing.commitOnce();
    }
    boolean acknowledged = answer.state() == CompletableFuture.State.SUCCESS;
    assertThat(acknowledged).isEqualTo(commits > 0);
    cluster.racing.nodes.crash(1);
    cluster.racing.nodes.elect(2);
    cluster.racing.nodes.restart(1);

    assertThat(cluster.racing.finish().summary().status().ended()).isEqualTo(acknowledged);
    var _ = cluster.client.completeStep("w", "charge", "", "by hand", "r");
    cluster.racing.assertResult("by hand");
    assertThat(calls().filter("charge"::equals)).hasSize(2);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aCancelledRunOfFormat10RefusesTheResultOrCompensatesTheStep(boolean cancelsFirst) {
    cluster.run(RacingCluster.storedBy010(type(this::order)));
    cluster.racing.propose(new Request.Cancel("w", "c", "stop", false));
    if (cancelsFirst) {
      cluster.racing.commitOnce();
    }
    CompletableFuture<Answer> answer = propose();
    cluster.racing.runAhead(0);

    assertThat(cluster.racing.finish().summary().status()).isEqualTo(RunStatus.CANCELLED);
    assertThat(answer.isCompletedExceptionally()).isEqualTo(cancelsFirst);
    assertThat(calls().anyMatch("refund"::equals)).isEqualTo(!cancelsFirst);
  }

  @Test
  void aCancellationBetweenTheTwoEntriesDoesNotDropTheResult() {
    cluster.run(type(this::order));
    var _ = cluster.client.completeStep("w", "charge", "by hand");
    cluster.racing.finish();
    long position =
        history().stream()
            .filter(entry -> entry.value().contains("supplied"))
            .findAny()
            .orElseThrow()
            .position();

    // The new run's journal ends with the end of the backoff, as after a failover.
    cluster.racing.propose(new Request.Restart("w", position, 0, "restart", 0, "", false));
    cluster.racing.propose(new Request.Cancel("w", "c", "stop", false));
    cluster.racing.commitOnce();

    assertThat(cluster.racing.finish().summary().status()).isEqualTo(RunStatus.CANCELLED);
    assertThat(calls()).containsExactly("charge", "charge", "ship", "refund");
  }

  @Test
  void aStepInAPausedQueueNeedsNoPermit() {
    cluster.racing =
        new RacingCluster(
            type((context, _) ->
                context
                    .sideEffect("charge", String.class, cluster::book)
                    .withLimit(QueueEntry.in("bank"))
                    .withTimeout(MINUTE)
                    .withRetry(HOURLY)
                    .call()));
    cluster.client.queues().put("bank", QueueLimits.atMost(1));
    cluster.racing.start().finish();
    cluster.client.queues().pause("bank");

    var _ = cluster.client.completeStep("w", "charge", "by hand");

    cluster.racing.assertResult("by hand");
  }

  @ParameterizedTest
  @EnumSource
  void aRefusedConnectionRaisesNoWarning(Delivery delivery) {
    cluster.run(
        type((context, _) ->
            context
                .sideEffect(
                    "charge",
                    String.class,
                    _ -> {
                      throw new ConnectException("refused");
                    })
                .withDelivery(delivery)
                .withTimeout(MINUTE)
                .withRetry(HOURLY)
                .notExecutedOn(List.of(ConnectException.class))
                .call()));

    assertThat(cluster.client.completeStep("w", "charge", "by hand")).isEmpty();

    cluster.racing.assertResult("by hand");
    assertThat(cluster.warnings()).isEmpty();
  }
}
