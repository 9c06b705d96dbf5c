package io.raftoral.simulation.laws;

import static io.raftoral.simulation.laws.PaymentProgram.Kind.PAY;
import static io.raftoral.simulation.laws.PaymentProgram.Kind.SAGA;
import static io.raftoral.simulation.laws.PaymentProgram.Kind.SLEEP;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.simulation.laws.Bank.Endpoint;
import io.raftoral.simulation.laws.Bank.Fault;
import io.raftoral.simulation.laws.Bank.Incident;
import io.raftoral.simulation.laws.OutageScenario.Circumstance;
import io.raftoral.simulation.laws.OutageScenario.Event;
import io.raftoral.simulation.laws.OutageScenario.Operator;
import io.raftoral.simulation.laws.OutageScenario.TimedEvent;
import io.raftoral.simulation.laws.PaymentProgram.Form;
import io.raftoral.simulation.laws.PaymentProgram.Step;
import io.raftoral.simulation.laws.Program.Topology;
import io.raftoral.workflow.WorkflowType;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class OutageLawsTest {
  private final Path directory;
  private Topology topology = Topology.ONE_NODE;
  private Set<Circumstance> circumstances = Set.of();

  OutageLawsTest(@TempDir Path directory) {
    this.directory = directory;
  }

  @Test
  @Tag("long")
  void sampledPaymentsAreRightOrReported() {
    assertThat(new OutageSearch(directory).violations(LongStream.rangeClosed(1, 10).boxed()))
        .isEmpty();
  }

  @Test
  void thePlantedBugsStillApply() throws ClassNotFoundException {
    assertThat(PlantedOutageBug.plantAll()).isNotNull();
  }

  @ParameterizedTest
  @EnumSource(Form.class)
  void aChargeLandsAfterItsRefundOnlyWithoutFinishOnCancel(Form form) {
    assertThat(
            execute(
                    form,
                    SAGA.of(PAY.of()),
                    Operator.RESTARTS,
                    new Incident(Endpoint.CHARGE, 0, Fault.SLOW, Duration.ZERO),
                    new TimedEvent(Event.CANCEL, 700))
                .getFirst()
                .overtaken)
        .isEqualTo(form == Form.PLAIN);
  }

  @ParameterizedTest
  @EnumSource(Operator.class)
  void aChargeWhoseRepliesWereLostIsRepeatedOnlyWithItsKey(Operator operator) {
    assertThat(
            execute(
                Form.PLAIN,
                PAY.of(),
                operator,
                new Incident(Endpoint.CHARGE, 0, Fault.LOST_REPLY, Duration.ofMinutes(2))))
        .hasSize(PaymentSource.CHARGE_ATTEMPTS + (operator == Operator.RESTARTS ? 0 : 1))
        .filteredOn(call -> call.result == Bank.Result.PROCESSED)
        .hasSize(1);
  }

  @Test
  void aTimedOutSagaRefundsAfterAnOutageOfEightyMinutes() {
    assertThat(
            execute(
                Form.PLAIN,
                SAGA.of(PAY.of(), SLEEP.of()),
                Operator.RESTARTS,
                new Incident(Endpoint.REFUND, 0, Fault.DOWN, Duration.ofMinutes(80)),
                new TimedEvent(Event.TIMEOUT, 5_000)))
        .anyMatch(call -> call.endpoint == Endpoint.REFUND && call.result == Bank.Result.PROCESSED);
  }

  @ParameterizedTest
  @EnumSource(Form.class)
  void aSagaRefundsItsUnrecordedFirstStepAfterABlackoutBeyondItsDeadline(Form form) {
    assertThat(
            execute(
                form,
                SAGA.of(PAY.of(), PAY.of()),
                Operator.RESTARTS,
                new Incident(Endpoint.CHARGE, 0, Fault.SLOW, Duration.ofHours(3)),
                new TimedEvent(Event.BLACKOUT, 700),
                new TimedEvent(Event.TIMEOUT, 5_000)))
        .anyMatch(call -> call.endpoint == Endpoint.REFUND);
  }

  @Test
  void aRestartWarnsIfItResumesABackoffDuringWhichAHandlerRan() {
    assertThat(
            execute(
                Form.PLAIN,
                PAY.of(),
                Operator.RESTARTS,
                new Incident(Endpoint.CHARGE, 0, Fault.LOST_REPLY, Duration.ZERO),
                new TimedEvent(Event.MAIL, 5),
                new TimedEvent(Event.TIMEOUT, 5_000)))
        .filteredOn(call -> call.endpoint == Endpoint.CHARGE)
        .hasSize(1);
  }

  /** A handler's step between the attempts makes the retry keep the first one. */
  @ParameterizedTest
  @EnumSource(names = {"ONE_NODE", "THREE_OWNERS"})
  void oneConfirmationRetriesAFailedRunWhoseKeyHasExpired(Topology nodes) {
    topology = nodes;
    circumstances = Set.of(Circumstance.SLOW_OPERATOR);
    assertThat(
            execute(
                Form.PLAIN,
                PAY.of(),
                Operator.RETRIES,
                new Incident(Endpoint.CHARGE, 0, Fault.LOST_REPLY, Duration.ofMinutes(2)),
                new TimedEvent(Event.MAIL, 5)))
        .filteredOn(call -> call.endpoint == Endpoint.CHARGE)
        .extracting(call -> Duration.ofMillis(call.sentMs).toDays())
        .containsExactly(0L, 0L, 0L, 1L);
  }

  @Test
  void threeOwnersFinishAPaymentAfterARestore() {
    topology = Topology.THREE_OWNERS;
    assertThat(
            execute(
                Form.PLAIN,
                PAY.of(),
                Operator.RETRIES,
                new Incident(Endpoint.CHARGE, 0, Fault.SLOW, Duration.ZERO),
                new TimedEvent(Event.RESTORE, 700)))
        .extracting(call -> call.result)
        .hasSize(2)
        .containsOnlyOnce(Bank.Result.PROCESSED);
  }

  /** Checks the laws on one execution, and returns its calls. */
  private List<Bank.Call> execute(
      Form form, Step main, Operator operator, Incident incident, TimedEvent... events) {
    PaymentProgram program = new PaymentProgram(form, List.of(main));
    Bank bank = new Bank();
    Class<?> compiled =
        Builds.compile(List.of(PaymentSource.render(program)), directory).getFirst();
    OutageScenario scenario =
        new OutageScenario(topology, circumstances, List.of(incident), List.of(events), operator);
    OutageExecution execution =
        new OutageExecution(program, WorkflowType.of(compiled, bank), bank, scenario).run();
    assertThat(execution.violations).as("%s", execution).isEmpty();
    return bank.calls;
  }
}
