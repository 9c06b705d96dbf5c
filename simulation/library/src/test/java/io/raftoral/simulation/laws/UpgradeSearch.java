package io.raftoral.simulation.laws;

import static io.raftoral.simulation.laws.OutageScenario.pick;

import io.raftoral.simulation.junit.ClusterStepper.Position;
import io.raftoral.simulation.laws.Execution.Event;
import io.raftoral.simulation.laws.Execution.Injection;
import io.raftoral.simulation.laws.UpgradeLaws.Law;
import io.raftoral.workflow.ConfigurationException;
import io.raftoral.workflow.WorkflowType;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.function.Consumer;
import java.util.stream.Gatherers;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Simulates upgrades. It starts a program under older rules, kills the run's owner at a random
 * instant, and deploys the same class without those rules. {@link UpgradeLaws} compares the result
 * with the same kill without an upgrade. Unlike a replay check, this sees what happens at the end
 * of a journal: a step in flight has no entry, and its key is the next position.
 *
 * <p>Today's engine plays the older release too. The search therefore finds a rule that follows the
 * deployed code instead of the run's record, but not a change that applies to all runs. The
 * released data in {@code tools} covers that.
 */
final class UpgradeSearch {
  private static final int BATCH_SIZE = 16;

  /** The executions of a program without a kill. Each adds an event to the previous one. */
  private static final int HISTORIES = 3;

  private static final int KILLS_PER_HISTORY = 2;

  record Violation(long seed, Law law, String detail) {
    @Override
    public String toString() {
      return "seed " + seed + " violates " + law + ": " + detail;
    }
  }

  int upgrades;
  int comparedUpgrades;
  int killsInFlight;
  int killsInBackoff;

  private final Path directory;
  private final Consumer<Boolean> setUpgraded;

  UpgradeSearch(Path directory) {
    this(directory, _ -> {});
  }

  /** {@code setUpgraded} is told when an execution has been upgraded, and when it has ended. */
  UpgradeSearch(Path directory, Consumer<Boolean> setUpgraded) {
    this.directory = directory;
    this.setUpgraded = setUpgraded;
  }

  /** Searches lazily, and returns each seed's first violation of each law. */
  Stream<Violation> violations(Stream<Long> seeds) {
    return seeds
        .map(UpgradeCase::of)
        .gather(Gatherers.windowFixed(BATCH_SIZE))
        .flatMap(batch -> {
          List<Class<?>> classes =
              Builds.compile(batch.stream().map(UpgradeCase::source).toList(), directory);
          return IntStream.range(0, batch.size())
              .boxed()
              .flatMap(i -> explore(batch.get(i), classes.get(i)).stream());
        });
  }

  private List<Violation> explore(UpgradeCase subject, Class<?> compiled) {
    Ledger ledger = new Ledger();
    WorkflowType<?, ?> type;
    try {
      type = WorkflowType.of(compiled, ledger, new Ledger.Service(ledger));
    } catch (ConfigurationException refused) {
      return List.of(
          new Violation(subject.seed(), Law.PROGRAM_IS_ACCEPTED, refused + "\n" + subject));
    }
    return new Exploration(subject, ledger, type).run();
  }

  @Override
  public String toString() {
    return "%d upgrades, %d compared in full, %d with a step in flight, %d with a step in backoff"
        .formatted(upgrades, comparedUpgrades, killsInFlight, killsInBackoff);
  }

  private final class Exploration {
    private final UpgradeCase subject;
    private final Ledger ledger;
    private final WorkflowType<?, ?> older;
    private final WorkflowType<?, ?> current;
    private final SplittableRandom random;
    private final Map<Law, Violation> found = new EnumMap<>(Law.class);

    Exploration(UpgradeCase subject, Ledger ledger, WorkflowType<?, ?> type) {
      this.subject = subject;
      this.ledger = ledger;
      older = type.withOldRules(subject.era().rules);
      current = type.withDefaultRetriesAccepted();
      random = new SplittableRandom(subject.seed());
    }

    List<Violation> run() {
      List<Injection> events = List.of();
      for (int i = 0; i < HISTORIES; i++) {
        Execution history = execution(older).run(events);
        if (history.error != null) {
          report(Law.NO_RUN_BLOCKS, "without a kill: " + history.error, history.toString());
        }
        if (history.positions.isEmpty()) {
          break;
        }
        for (int kill = 0; kill < KILLS_PER_HISTORY; kill++) {
          upgrade(events, pickPosition(history));
        }
        events = append(events, pickEvent(), pickPosition(history));
      }
      return List.copyOf(found.values());
    }

    private void upgrade(List<Injection> earlier, Position position) {
      List<Injection> events = append(earlier, Event.KILL_AND_DEPLOY, position);
      if (random.nextInt(3) == 0) {
        // The position has passed, so the event follows the deployment at once.
        events = append(events, pickEvent(), position);
      }
      Execution control = execution(older).run(events);
      Execution upgrade = execution(current);
      upgrade.onKill = () -> setUpgraded.accept(true);
      upgrade.run(events);
      setUpgraded.accept(false);

      UpgradeLaws laws = new UpgradeLaws(control, upgrade);
      laws.check().forEach((law, detail) -> report(law, detail, upgrade + "\ncontrol: " + control));
      upgrades++;
      comparedUpgrades += laws.isComparable() ? 1 : 0;
      killsInFlight += laws.hasKilledAStepInFlight() ? 1 : 0;
      killsInBackoff += laws.hasKilledAStepInBackoff() ? 1 : 0;
    }

    private Execution execution(WorkflowType<?, ?> nextBuild) {
      return new Execution(subject.program(), ledger, older, nextBuild, subject.seed());
    }

    private Event pickEvent() {

      return pick(
          random,
          Event.CANCEL,
          Event.CANCEL,
          Event.SIGNAL,
          subject.era().rules.cooperative() ? Event.UPDATE : Event.LETTER,
          Event.CALL_FAILURE);
    }

    /** Prefers the instants at which the run waits, since calls and backoffs are among them. */
    private Position pickPosition(Execution history) {
      List<Position> waits = history.positions.stream().filter(Position::isWaiting).toList();
      List<Position> choices = waits.isEmpty() || random.nextBoolean() ? history.positions : waits;
      return choices.get(random.nextInt(choices.size()));
    }

    private void report(Law law, String detail, String executions) {
      found.putIfAbsent(
          law, new Violation(subject.seed(), law, detail + "\n" + subject + "\n" + executions));
    }
  }

  private static List<Injection> append(List<Injection> earlier, Event event, Position position) {
    List<Injection> all = new ArrayList<>(earlier);
    all.add(new Injection(event, position));
    return all;
  }
}
