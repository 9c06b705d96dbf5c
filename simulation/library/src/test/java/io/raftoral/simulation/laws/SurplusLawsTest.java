package io.raftoral.simulation.laws;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.simulation.laws.Bank.Endpoint;
import io.raftoral.simulation.laws.Bank.Fault;
import io.raftoral.simulation.laws.Bank.Incident;
import io.raftoral.simulation.laws.OutageExecution.Run;
import io.raftoral.simulation.laws.Program.Topology;
import io.raftoral.simulation.laws.SurplusLaws.Law;
import io.raftoral.simulation.laws.SurplusProgram.Cover;
import io.raftoral.simulation.laws.SurplusProgram.Kind;
import io.raftoral.simulation.laws.SurplusProgram.Statement;
import io.raftoral.simulation.laws.SurplusScenario.Event;
import io.raftoral.simulation.laws.SurplusScenario.TimedEvent;
import io.raftoral.workflow.RunWarning;
import io.raftoral.workflow.WorkflowType;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SurplusLawsTest {
  private final Path directory;

  SurplusLawsTest(@TempDir Path directory) {
    this.directory = directory;
  }

  @Test
  @Tag("long")
  void sampledWarningsAreCompleteAndJustified() {
    long first = SurplusProgram.FIRST_PAIRING_SEED;
    assertThat(new SurplusSearch(directory).violations(LongStream.range(first, first + 10).boxed()))
        .isEmpty();
  }

  /**
   * Late work in code that then fails by itself (12, 42, 481, 5072), a loser that resumes late
   * (118), the child of a cancelled handler (245, 315, 20003) or of preempted code (1638), a
   * registration after an inner saga (345, 549) or a harmless child (39808), or before a shielded
   * step (554, 685), and an {@code any} that returns despite a cancellation (287, 5398, 7356,
   * 20007), an interrupt that meets an answer (20921), a child's own cleanup (31853), and a task
   * that no worker has received (32693).
   */
  @Test
  @Tag("long")
  void formerCounterexamplesObeyTheLaws() {
    Stream<Long> seeds =
        Stream.of(
            12L, 42L, 118L, 245L, 287L, 315L, 345L, 481L, 549L, 554L, 685L, 1638L, 5072L, 5398L,
            7356L, 20003L, 20007L, 20921L, 31853L, 32693L, 39808L);
    assertThat(new SurplusSearch(directory).violations(seeds)).isEmpty();
  }

  @Test
  void theLawsMatchWarningsByStep() {
    SurplusExecution execution = cancelDuringSecondOfThreePayments();

    assertThat(new SurplusLaws(execution).violations()).isEmpty();
    assertThat(brokenLaws(execution)).containsExactly(Law.COMPLETE);
    assertThat(brokenLaws(execution, "charge3")).isEmpty();
    assertThat(brokenLaws(execution, "charge2")).containsExactly(Law.COMPLETE, Law.JUSTIFIED);
    assertThat(brokenLaws(execution, "charge3", "charge4")).containsExactly(Law.JUSTIFIED);
  }

  /** Checks the laws as if the run had reported these steps. */
  private static Set<Law> brokenLaws(SurplusExecution execution, String... steps) {
    Run run = execution.runs.getFirst();
    List<RunWarning> warnings =
        Stream.of(steps)
            .map(step -> new RunWarning(RunWarning.OUTCOME_UNKNOWN, "step " + step + " stays", 1))
            .toList();
    execution.runs = List.of(new Run(run.summary(), run.journal(), warnings));
    return new SurplusLaws(execution).violations().keySet();
  }

  private SurplusExecution cancelDuringSecondOfThreePayments() {
    List<Statement> payments =
        Stream.of(2, 3, 4)
            .map(id -> new Statement(id, Kind.PAY, Cover.NONE, Set.of(), List.of()))
            .toList();
    SurplusProgram program =
        new SurplusProgram(
            List.of(
                root(1, Kind.MAIN, payments),
                root(5, Kind.UPDATE, List.of()),
                root(6, Kind.SIGNAL, List.of())));
    Bank bank = new Bank();
    Class<?> compiled =
        Builds.compile(List.of(SurplusSource.render(program)), directory).getFirst();
    SurplusScenario scenario =
        new SurplusScenario(
            Topology.ONE_NODE,
            false,
            false,
            List.of(new Incident(Endpoint.CHARGE, 0, Fault.SLOW, Duration.ofHours(1))),
            List.of(new TimedEvent(Event.CANCEL, 2_200)));
    SurplusExecution execution =
        new SurplusExecution(program, WorkflowType.of(compiled, bank), bank, scenario);
    execution.run();
    return execution;
  }

  private static Statement root(int id, Kind kind, List<Statement> block) {
    return new Statement(id, kind, Cover.NONE, Set.of(), List.of(block));
  }
}
