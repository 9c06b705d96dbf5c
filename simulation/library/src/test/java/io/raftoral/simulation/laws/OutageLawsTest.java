package io.raftoral.simulation.laws;

import static io.raftoral.simulation.laws.PaymentProgram.Kind.PAY;
import static io.raftoral.simulation.laws.PaymentProgram.Kind.SAGA;
import static io.raftoral.simulation.laws.PaymentProgram.Kind.SLEEP;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.simulation.laws.Bank.Endpoint;
import io.raftoral.simulation.laws.Bank.Fault;
import io.raftoral.simulation.laws.Bank.Incident;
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
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class OutageLawsTest {
  /** The rules that the engine is known to violate. */
  private static final Set<OutageRule> EXPECTED_FAILURES =
      Set.of(OutageRule.ITEM_IS_CHARGED_AT_MOST_ONCE);

  private final Path directory;

  OutageLawsTest(@TempDir Path directory) {
    this.directory = directory;
  }

  @Test
  void theSearchFindsTheExpectedFailures() {
    assertThat(
            OutageSearch.violations(LongStream.rangeClosed(1, 50).boxed().toList(), directory)
                .map(OutageSearch.Violation::rule)
                .filter(EXPECTED_FAILURES::contains)
                .distinct()
                .limit(EXPECTED_FAILURES.size()))
        .containsExactlyInAnyOrderElementsOf(EXPECTED_FAILURES);
  }

  @Test
  void aSagaIsCancelledDuringASlowCharge() {
    check(
        OutageRule.REFUND_FOLLOWS_ITS_CHARGE,
        SAGA.of(PAY.of()),
        new Incident(Endpoint.CHARGE, 0, Fault.SLOW, Duration.ZERO),
        new TimedEvent(Event.CANCEL, 700));
  }

  @Test
  void aRunIsRestartedAfterEveryReplyWasLost() {
    check(
        OutageRule.ITEM_IS_CHARGED_AT_MOST_ONCE,
        PAY.of(),
        new Incident(Endpoint.CHARGE, 0, Fault.LOST_REPLY, Duration.ofMinutes(2)));
  }

  @Test
  void aSagaTimesOutWhileRefundsAreDownForEightyMinutes() {
    check(
        OutageRule.RETRYING_REFUND_IS_NOT_ABANDONED,
        SAGA.of(PAY.of(), SLEEP.of()),
        new Incident(Endpoint.REFUND, 0, Fault.DOWN, Duration.ofMinutes(80)),
        new TimedEvent(Event.TIMEOUT, 5_000));
  }

  private void check(OutageRule rule, Step main, Incident incident, TimedEvent... events) {
    PaymentProgram program = new PaymentProgram(Form.PLAIN, List.of(main));
    Bank bank = new Bank();
    Class<?> compiled =
        Builds.compile(List.of(PaymentSource.render(program)), directory).getFirst();
    OutageScenario scenario =
        new OutageScenario(
            Topology.ONE_NODE, List.of(incident), List.of(events), Operator.RESTARTS);
    OutageExecution execution =
        new OutageExecution(program, WorkflowType.of(compiled, bank), bank, scenario).run();
    execution
        .violations
        .keySet()
        .removeIf(other -> other != rule && EXPECTED_FAILURES.contains(other));
    assertThat(execution.violations.keySet())
        .as("%s%n%s", execution.violations, execution)
        .isEqualTo(EXPECTED_FAILURES.contains(rule) ? Set.of(rule) : Set.of());
  }
}
