package io.raftoral.workflow.internal.engine;

import static io.raftoral.workflow.internal.engine.RacingCluster.type;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.annotation.JsonAlias;
import io.raftoral.workflow.Delivery;
import io.raftoral.workflow.EffectContext;
import io.raftoral.workflow.HistoryEntry;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.RetryPolicy;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.RunWarning;
import io.raftoral.workflow.StartOptions;
import io.raftoral.workflow.WorkflowContext;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.internal.base.OldRules;
import io.raftoral.workflow.internal.engine.RacingCluster.Rules;
import io.raftoral.workflow.internal.payload.ArgumentFingerprints;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Retrying a step of a failed run keeps its operation key, or is refused. */
class FailedStepRetryTest {
  private final OutageCluster cluster = new OutageCluster();

  private String call(WorkflowContext context, String name) {
    return cluster.step(context, name).call();
  }

  private String checkout(WorkflowContext context, String input) {
    return call(context, "reserve") + call(context, "charge") + call(context, "ship");
  }

  private void assertRetryBooks(String... names) {
    cluster.down.clear();
    cluster.client.retryStep("w", "");
    cluster.assertBooked(names);
    assertThat(cluster.racing.run().summary().status()).isEqualTo(RunStatus.COMPLETED);
  }

  private void assertRefused(String step, String reason) {
    long run = cluster.racing.finish().summary().run();
    assertThatThrownBy(() -> cluster.client.retryStep("w", step))
        .isInstanceOf(RefusedException.class)
        .hasMessageContaining(reason);
    assertThat(cluster.racing.finish().summary().run()).isEqualTo(run);
  }

  @ParameterizedTest
  @EnumSource(names = {"THREADS", "EDITION_2", "EDITION_3"})
  void theKeySurvivesSeveralRetriesAndFailoversAlsoInAStoredRun(Rules rules) {
    var type = rules.type(this::checkout);
    cluster.run(type);
    assertRefused("ship", "it ended with effect charge");
    for (int repeated = 0; repeated < 2; repeated++) {
      cluster.client.retryStep("w", "charge", "once");
      cluster.racing.deployed.deploy(type);
    }
    assertRetryBooks("reserve", "charge", "ship");

    List<EffectContext> charges =
        cluster.calls.stream().filter(call -> call.effect().equals("charge")).toList();
    assertThat(charges).hasSize(5);
    assertThat(charges.stream().map(EffectContext::idempotencyKey).distinct())
        .hasSize(rules == Rules.EDITION_3 ? 1 : 5);
    assertThat(charges.getLast().mayHaveBegun()).isTrue();
    assertThat(cluster.client.history("w").map(HistoryEntry::key))
        .contains(charges.getFirst().operationKey());
    assertThat(cluster.warnings()).isEmpty();
  }

  @Test
  void anOrdinaryRestartNeedsAPositionAndGivesANewKeyEvenAfterARetry() {
    cluster.run(type(this::checkout));
    cluster.client.retryStep("w", "charge");
    cluster.racing.finish();
    assertThatThrownBy(() -> cluster.client.restartPoint("w"))
        .hasMessageContainingAll("charge", "retryStep");
    cluster.down.clear();
    cluster.client.restart("w", cluster.client.restartPlan("w", 0).position());
    cluster.assertBooked("reserve", "charge", "charge", "ship");
    assertThat(cluster.warnings()).singleElement().asString().contains("charge", "retryStep");
  }

  @Test
  void aRestartWarnsAboutACancelledStepThatAnEarlierOwnerMayHaveBegun() {
    var type =
        type((context, _) ->
            context.saga(saga -> {
              saga.compensateWith(() -> call(context, "release"));
              return call(context, "reserve")
                  + cluster.step(context, "charge").withLimit("absent").call();
            }));
    cluster.run(type);
    cluster.racing.deployed.deploy(type);
    cluster.racing.cancel();
    cluster.racing.finish();

    assertThat(cluster.client.restartPlan("w", 0).warning()).contains("new operation key");
  }

  @Test
  void aRestartWarnsAboutACompensationWhoseCodeFailedBetweenItsSteps() {
    cluster.run(
        type((context, _) ->
            context.saga(saga -> {
              saga.compensateWith(() -> {
                call(context, "findReservation");
                throw new IllegalStateException("a bug before the release");
              });
              call(context, "reserve");
              return context.receive("never", String.class);
            })));
    cluster.racing.cancel();
    cluster.racing.finish();

    assertThat(cluster.client.restartPlan("w", 0).warning()).contains("compensation-incomplete");
  }

  @Test
  void otherIterationsAndContinuationsHaveTheirOwnKeys() {
    cluster.down.clear();
    cluster.run(
        type((context, input) -> {
          for (int month = 0; month < 3; month++) {
            call(context, "charge");
            context.sleep(Duration.ofSeconds(month == 0 && input.isEmpty() ? 15 : 1));
          }
          return input.isEmpty() ? context.continueAsNew("next") : "";
        }));
    cluster.down.add("charge");
    cluster.racing.finish();
    assertRetryBooks("charge", "charge", "charge", "charge", "charge", "charge");
  }

  @Test
  void aRefundedStepIsNotRetried() {
    cluster.run(
        type((context, _) ->
            context.saga(saga -> {
              saga.compensateWith(() -> call(context, "refund"));
              return call(context, "charge");
            })));
    assertRefused("charge", "may have undone it");
    assertThat(cluster.client.restartPlan("w", 0).warning()).doesNotContain("retryStep");
    cluster.client.restart("w", 0);
    assertThat(cluster.warnings()).noneMatch(warning -> warning.contains("retryStep"));
  }

  @Test
  void aRefundOutsideASagaCountsEvenIfItFailed() {
    for (String down : List.of("charge", "refund")) {
      cluster.down.add(down);
      cluster.run(
          type((context, _) -> {
            try {
              return call(context, "charge");
            } finally {
              call(context, "refund");
            }
          }));
      assertRefused("charge", "effect refund");
    }
  }

  @Test
  void theFailedRefundOfACancelledRunIsRetried() {
    cluster.down.add("refund");
    cluster.run(
        type((context, _) ->
            context.saga(saga -> {
              saga.compensateWith(() -> call(context, "refund"));
              return cluster.step(context, "charge").thenWait().call();
            })));
    cluster.racing.cancel();
    cluster.racing.finish();
    cluster.down.clear();
    cluster.client.retryStep("w", "refund");
    cluster.assertBooked("charge", "refund");
    assertThat(cluster.calls).hasSize(5);
    assertThat(cluster.racing.run().summary().status()).isEqualTo(RunStatus.CANCELLED);
  }

  @Test
  void aWaitIsResumedAfterFailStepOrATimeoutButNotAfterACancellation() {
    var type = type((context, _) -> cluster.step(context, "charge").thenWait().call());
    cluster.run(type);
    cluster.racing.cancel();
    assertRefused("", "it was cancelled");

    cluster.calls.clear();
    cluster.racing = new RacingCluster(type);
    cluster.client.start(type, "w", "", StartOptions.DEFAULT.withTimeout(Duration.ofSeconds(15)));
    cluster.racing.finish();
    cluster.client.failStep("w", "charge");
    cluster.client.retryStep("w", "charge");
    cluster.racing.nodes.advance(20_000);
    assertThat(cluster.racing.run().summary().status()).isEqualTo(RunStatus.TIMED_OUT);
    assertRetryBooks("charge");
  }

  @ParameterizedTest
  @EnumSource(names = {"THREADS", "EDITION_3"})
  void allFailingBranchesKeepTheirKeysAlsoInAStoredThreadsRun(Rules rules) {
    cluster.run(
        rules.type((context, _) ->
            context
                .all(
                    List.of(9, 2, 8),
                    attempts ->
                        cluster
                            .step(context, "charge")
                            .withRetry(
                                RetryPolicy.exponential(
                                    attempts, Duration.ofMillis(attempts * 100L)))
                            .call())
                .toString()));
    cluster.client.retryStep("w", "charge");
    cluster.racing.finish();
    assertRetryBooks("charge", "charge", "charge");
  }

  @ParameterizedTest
  @EnumSource(names = {"THREADS", "EDITION_3"})
  void aSuccessfulSiblingIsNeverRepeatedAlsoInAStoredThreadsRun(Rules rules) {
    cluster.run(
        rules.type((context, _) ->
            context
                .all(List.of("reserve", "charge", "mail"), name -> call(context, name))
                .toString()));
    if (rules == Rules.THREADS) {
      assertRefused("charge", "reserve (position 1) would run again");
    } else {
      assertRetryBooks("reserve", "charge", "mail");
    }
  }

  @Test
  void aTotalTimeoutStartsAgain() {
    cluster.run(
        type((context, _) ->
            cluster.step(context, "charge").withTotalTimeout(Duration.ofSeconds(5)).call()));
    cluster.client.retryStep("w", "charge");
    cluster.racing.finish();
    assertThat(cluster.calls).hasSize(4);
    assertRetryBooks("charge");
  }

  @Test
  void anUncertainAtMostOnceStepNeverRunsAgain() {
    var type =
        type((context, _) ->
            cluster.step(context, "charge").withDelivery(Delivery.AT_MOST_ONCE).call());
    cluster.run(type);
    assertRefused("charge", "at-most-once");

    assertThat(cluster.calls).hasSize(1);
  }

  @Test
  void aRejectedStepNeedsARestartWhichDoesNotWarn() {
    cluster.run(
        type((context, _) ->
            cluster
                .step(context, "charge")
                .withRetry(RetryPolicy.NONE.notOn(List.of(IllegalStateException.class)))
                .call()));
    assertRefused("charge", "every attempt was rejected");
    assertThat(cluster.client.restartPlan("w", 0).warning()).isEmpty();
    cluster.client.restart("w", 0);
    assertThat(cluster.warnings()).isEmpty();
  }

  @Test
  void theFailedStepOfAStoredFormat6RunKeepsItsKey() {
    var type = type(this::checkout);
    cluster.run(type.withOldRules(OldRules.EDITION_2.inFormat(6)));
    cluster.upgrade(type);
    assertRetryBooks("reserve", "charge", "ship");
  }

  private WorkflowType<?, ?> calling(String name, Object argument) {
    return type((context, _) ->
        ((ArgumentFingerprints.Recorder<String>) cluster.step(context, name))
            .withArguments(code -> ArgumentFingerprints.ofValue(code, argument))
            .call());
  }

  @Test
  void anotherNameOrArgumentGetsANewKeyAndAWarning() {
    for (String name : List.of("charge", "debit")) {
      cluster.calls.clear();
      cluster.down.add("charge");
      cluster.run(calling("charge", 1));
      cluster.racing.deployed.deploy(calling(name, name.equals("charge") ? 2 : 1));
      assertRetryBooks("charge", name);
      assertThat(cluster.warnings())
          .singleElement()
          .asString()
          .contains(cluster.calls.getFirst().operationKey());
    }
  }

  record Charge(long amount) {}

  record EditedCharge(@JsonAlias("amount") long cents, String currency) {}

  @Test
  void aRenamedOrAddedPropertyKeepsTheKey() {
    cluster.run(calling("charge", new Charge(5)));
    cluster.racing.deployed.deploy(calling("charge", new EditedCharge(5, "EUR")));
    assertRetryBooks("charge");
    assertThat(cluster.warnings()).singleElement().asString().contains("keeps key");
  }

  @Test
  void aKeysAgeCountsFromItsFirstRunInFormat10() {
    cluster.run(RacingCluster.storedBy010(type(this::checkout)));
    cluster.racing.nodes.runtime.pass(Duration.ofHours(23).toMillis());
    cluster.client.retryStep("w", "charge");
    cluster.racing.finish();
    assertThat(cluster.warnings())
        .singleElement()
        .asString()
        .startsWith("step charge failed without a definite response");
    cluster.racing.nodes.runtime.pass(Duration.ofHours(2).toMillis());
    assertRetryBooks("reserve", "charge", "ship");
    assertThat(cluster.warnings()).hasSize(2).allMatch(warning -> warning.contains("24 hours"));
    assertThat(cluster.racing.warningKinds())
        .containsExactly(RunWarning.OPERATION_KEY, RunWarning.OUTCOME_UNKNOWN);
  }

  @Test
  void aStepThatHasMovedIntoAForkGetsAWarning() {
    cluster.run(calling("charge", 1));
    cluster.racing.deployed.deploy(
        type((context, _) ->
            context.all(List.of("charge"), name -> call(context, name)).toString()));
    assertRetryBooks("charge", "charge");
    assertThat(cluster.warnings()).singleElement().asString().contains("in another branch");
  }
}
