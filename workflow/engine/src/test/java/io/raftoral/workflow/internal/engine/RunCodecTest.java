package io.raftoral.workflow.internal.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.raft.driver.Group.ProposalListener;
import io.raftoral.workflow.OverlapPolicy;
import io.raftoral.workflow.RunDescription;
import io.raftoral.workflow.ScheduleTiming;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.internal.base.OldRules;
import io.raftoral.workflow.internal.engine.state.codec.CommandCodec;
import io.raftoral.workflow.internal.engine.state.model.Command;
import io.raftoral.workflow.internal.wire.Format;
import io.raftoral.workflow.internal.wire.Request;
import io.raftoral.workflow.internal.wire.Schedule;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** New runs read integers exactly and store unusual exceptions. Stored runs replay as they ran. */
@SuppressWarnings("serial")
class RunCodecTest {
  sealed interface Payment {}

  record Card(long cents) implements Payment {}

  private static final OldRules FORMAT_7 = OldRules.EDITION_2.inFormat(7);

  private static final WorkflowType<String, String> PAYING =
      RacingCluster.type((context, _) -> {
        Payment payment = context.receive("pay", Payment.class);
        RacingCluster.call(context, new ArrayList<>(), "charge");
        return payment + context.receive("go", String.class);
      });

  private static void pay(RacingCluster cluster, String cents) {
    cluster.propose(
        new Request.Signal(
            "w",
            cluster.deployed.nextRequestId(),
            "pay",
            DeployedCluster.json("{'cents':" + cents + ",'@type':'Card'}"),
            false));
    cluster.nodes.settle();
  }

  /** Appends a signal that release 0.7.0 has validated, and that a node now refuses. */
  private static void appendPaymentWithFraction(RacingCluster cluster) {
    Command signal =
        new Command.Signal(
            cluster.nodes.runtime.nowMs(),
            "w",
            "pay",
            "pay",
            DeployedCluster.json("{'cents':19.99,'@type':'Card'}"),
            false,
            0,
            false,
            "",
            true);
    cluster.nodes.append(
        cluster.nodes.leader(), CommandCodec.encode(signal), ProposalListener.IGNORE);
    cluster.nodes.settle();
  }

  @Test
  void aNewRunNeverReceivesATruncatedAmount() {
    RacingCluster cluster = RacingCluster.running(PAYING);
    pay(cluster, "19.99");
    pay(cluster, "1999.0");
    cluster.signal("go", "");

    cluster.assertResult("Card[cents=1999]");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aStoredFormat7JournalKeepsItsTruncatedAmount(boolean isRestarted) {
    RacingCluster cluster = RacingCluster.running(PAYING.withOldRules(FORMAT_7));
    appendPaymentWithFraction(cluster);
    cluster.deployed.deploy(PAYING);
    if (isRestarted) {
      cluster.cancel();
      cluster.deployed.execute(new Request.Restart("w", 2, 0, "restart"));
    }
    cluster.signal("go", "");

    cluster.assertResult("Card[cents=19]");
  }

  /** Makes this build accept the input that release 0.7.0 accepted for {@link Payment}. */
  sealed interface LenientPayment {
    record Card(double cents) implements LenientPayment {}
  }

  /** An input with an unknown property is stored as it was sent. */
  @Test
  void aScheduleWithAStoredFractionKeepsRunning() {
    RacingCluster cluster =
        new RacingCluster(printing(LenientPayment.class).withOldRules(FORMAT_7));
    Schedule schedule =
        new Schedule(
            "s",
            "w",
            DeployedCluster.json("{'cents':19.99,'note':'','@type':'Card'}"),
            ScheduleTiming.every(Duration.ofMinutes(1)),
            OverlapPolicy.ALLOW,
            60_000,
            Map.of(),
            0,
            Schedule.Progress.NONE);
    cluster.deployed.execute(new Request.CreateSchedule(schedule, "create"));
    cluster.deployed.deploy(printing(Payment.class));
    cluster.nodes.advance(120_000);

    WorkflowEngine engine = cluster.nodes.engine(1);
    Schedule stored = engine.views().schedules().getFirst();
    assertThat(engine.views().format()).isEqualTo(Format.NEWEST);
    assertThat(engine.replayGate().definitions().checkSchedule(stored)).isNull();
    RunDescription run = cluster.deployed.describe(stored.progress().lastWorkflowId());
    assertThat(run.result()).as("%s", run).isEqualTo("\"Card[cents=19]\"");
    assertThat(
            cluster
                .deployed
                .send(new Request.CreateSchedule(schedule, "replace", true, ""))
                .exceptionNow())
        .hasMessageContaining("19.99 is not an integer");
  }

  @Test
  void aStoredSignalWithAFractionBlocksItsRunUntilABuildCanReadIt() {
    Function<Class<?>, WorkflowType<String, String>> build =
        payment ->
            RacingCluster.type((context, input) ->
                input.isEmpty()
                    ? context.continueAsNew(context.receive("go", String.class))
                    : "" + context.receive("pay", payment));
    RacingCluster cluster =
        RacingCluster.running(build.apply(Payment.class).withOldRules(FORMAT_7));
    appendPaymentWithFraction(cluster);
    cluster.deployed.deploy(build.apply(Payment.class));
    cluster.signal("go", "next");
    assertThat(cluster.run().problem()).contains("pending signal pay", "19.99 is not an integer");

    cluster.deployed.deploy(build.apply(LenientPayment.class));
    assertThat(cluster.run().result()).isEqualTo("\"Card[cents=19.99]\"");
  }

  @Test
  void aStoredInputWithAFractionBlocksARestartFromTheBeginning() {
    RacingCluster cluster =
        new RacingCluster(printing(LenientPayment.class).withOldRules(FORMAT_7));
    cluster.deployed.start("w", "{'cents':19.99,'note':'','@type':'Card'}");
    cluster.deployed.deploy(printing(Payment.class));
    cluster.deployed.execute(new Request.Restart("w", 0, 0, "restart"));
    assertThat(cluster.run().problem()).contains("the run's input", "19.99 is not an integer");
  }

  private static <I> WorkflowType<I, String> printing(Class<I> inputType) {
    return WorkflowType.of("w", 1, inputType, String.class, (_, input) -> String.valueOf(input));
  }

  static final class Invalid extends Exception {
    private final transient List<String> problems;

    Invalid(List<String> problems) {
      this.problems = problems;
    }

    @Override
    public String getMessage() {
      return String.join(", ", problems);
    }
  }

  record Err(Exception e) {}

  record Rejected(Invalid e) {}

  @Test
  void aMessageFromATransientFieldIsKept() {
    RacingCluster.running(
            RacingCluster.type((context, _) -> {
              Err result =
                  context
                      .sideEffect("check", Err.class, _ -> new Err(new Invalid(List.of("a", "b"))))
                      .call();
              return String.valueOf(result.e().getMessage());
            }))
        .assertResult("a, b");
  }

  @Test
  void anExceptionThatHasLostItsTransientFieldCanBeStoredAgain() {
    RacingCluster.running(
            RacingCluster.type((context, _) -> {
              Rejected result =
                  context
                      .sideEffect(
                          "check", Rejected.class, _ -> new Rejected(new Invalid(List.of("a"))))
                      .call();
              context.replicated("last", Rejected.class, result).set(result);
              return result.e().getClass().getSimpleName();
            }))
        .assertResult("Invalid");
  }

  static class Declined extends Exception {
    private final int code;
    final Object response;

    Declined(int code, Object response) {
      super("declined", new IOException("bank"));
      this.code = code;
      this.response = response;
    }
  }

  static final class Stolen extends Declined {
    final String code = String.valueOf("stolen");

    Stolen() {
      super(43, "");
    }
  }

  record Retry(@Nullable Declined last, @Nullable UncheckedIOException io) {}

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void anExceptionWithoutAUsualConstructorReachesTheNextRunExceptInAStoredFormat7Run(
      boolean isSubclass) {
    WorkflowType<Retry, String> type =
        WorkflowType.of(
            "w",
            1,
            Retry.class,
            String.class,
            (context, input) -> {
              Declined last = input.last();
              return last == null
                  ? context.continueAsNew(
                      new Retry(
                          isSubclass ? new Stolen() : new Declined(43, ""),
                          new UncheckedIOException(new IOException("disk"))))
                  : last.getMessage()
                      + " "
                      + last.code
                      + " "
                      + last.getCause()
                      + " "
                      + Objects.requireNonNull(input.io()).getCause();
            });
    RacingCluster cluster = new RacingCluster(type);
    cluster.deployed.start("w", "{}");
    cluster.assertResult("declined 43 java.lang.Throwable: bank java.io.IOException: disk");

    RacingCluster older = new RacingCluster(type.withOldRules(FORMAT_7));
    older.deployed.start("w", "{}");
    older.nodes.advance(1_000);
    assertThat(older.run().problem()).contains("the run's input");
  }
}
