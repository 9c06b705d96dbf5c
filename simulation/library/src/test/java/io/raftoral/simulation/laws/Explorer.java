package io.raftoral.simulation.laws;

import io.raftoral.simulation.junit.ClusterStepper.Position;
import io.raftoral.simulation.laws.Execution.Event;
import io.raftoral.simulation.laws.Execution.Injection;
import io.raftoral.workflow.ConfigurationException;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.internal.base.OldRules;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * Executes a program with events at every position, and collects the violations.
 *
 * <p>A signal, a cancellation, a failover and a deployment are injected after every commit, and the
 * first two also just before every proposal. The other combinations of event and position are
 * sampled, and so are sequences of two and three events. Restarts are explored separately.
 */
final class Explorer {
  /** The first execution that violated a rule. */
  record Violation(Rule rule, String detail, List<Event> events, String execution) {
    @Override
    public String toString() {
      return rule + " (law " + rule.law + "): " + detail + "\n" + execution;
    }
  }

  private static final int MAX_EVENTS = 3;

  private static final List<Event> FIRST_EVENTS =
      List.copyOf(EnumSet.complementOf(EnumSet.of(Event.KILL_AND_DEPLOY, Event.RESTART)));

  private static final List<Event> EVENTS_BEFORE_RESTART =
      List.of(Event.SIGNAL, Event.UPDATE, Event.CANCEL, Event.TIMEOUT, Event.CALL_FAILURE);

  /** The events that follow another one, with repetitions as weights. */
  private static final List<Event> LATER_EVENTS =
      List.of(
          Event.SIGNAL,
          Event.SIGNAL,
          Event.UPDATE,
          Event.CANCEL,
          Event.CANCEL,
          Event.CALL_FAILURE,
          Event.FAILOVER,
          Event.FAILOVER,
          Event.DEPLOY,
          Event.DEPLOY,
          Event.SLEEP);

  final Map<Rule, Violation> violations = new EnumMap<>(Rule.class);
  int executions;
  int restarts;

  private final Builds builds;
  private final OldRules rules;
  private final Program program;
  private final long seed;
  private final Random random;

  Explorer(Builds builds) {
    this(builds, OldRules.NONE);
  }

  /** Explores stored runs, which violate some of the laws. */
  Explorer(Builds builds, OldRules rules) {
    this.builds = builds;
    this.rules = rules;
    program = builds.program();
    seed = program.toString().hashCode();
    random = new Random(seed);
  }

  /** Weaves and lints both builds, and returns a source of identical fresh clusters. */
  private Supplier<Execution> register() {
    Ledger ledger = new Ledger();
    Ledger.Service service = new Ledger.Service(ledger);
    WorkflowType<?, ?> first = WorkflowType.of(builds.first(), ledger, service).withOldRules(rules);
    WorkflowType<?, ?> next = WorkflowType.of(builds.next(), ledger, service).withOldRules(rules);
    return () -> new Execution(program, ledger, first, next, seed);
  }

  /** Executes a percentage of the injections that the class comment describes. */
  Explorer explore(int percent) {
    return search(search -> search.injectAllEvents(percent));
  }

  /**
   * Restarts the finished run: undisturbed, and after a termination or other event at each commit.
   */
  Explorer exploreRestarts(int percent) {
    return search(search -> search.injectRestarts(percent));
  }

  /** Injects one sequence of events, at all combinations of positions. */
  Explorer explore(List<Event> sequence) {
    return search(search -> search.injectEverywhere(search.baseline, sequence));
  }

  private Explorer search(Consumer<Search> strategy) {
    Supplier<Execution> clusters;
    try {
      clusters = register();
    } catch (ConfigurationException refused) {
      if (!program.has(Construct::isMistake)) {
        Rule rule = Rule.VALID_PROGRAM_IS_ACCEPTED;
        violations.put(rule, new Violation(rule, refused.toString(), List.of(), ""));
      }
      return this;
    }
    strategy.accept(new Search(clusters));
    return this;
  }

  private final class Search {
    private final Supplier<Execution> clusters;
    private final Execution baseline;

    Search(Supplier<Execution> clusters) {
      this.clusters = clusters;
      baseline = clusters.get().run(List.of());
      check(baseline);
    }

    void injectAllEvents(int percent) {
      for (Position position : baseline.positions) {
        Set<Event> events = EnumSet.of(pick(FIRST_EVENTS));
        if (position.isCommit()) {
          events.addAll(List.of(Event.SIGNAL, Event.CANCEL, Event.FAILOVER, Event.DEPLOY));
        } else if (position.isBeforeProposal()) {
          events.addAll(List.of(Event.SIGNAL, Event.CANCEL));
        }
        events.removeIf(_ -> random.nextInt(100) >= percent);
        for (Event event : events) {
          Execution execution = inject(baseline, event, position);
          // Only a further event can hit the handler that a message has started.
          int odds = execution.acknowledged.size() > baseline.acknowledged.size() ? 2 : 8;
          while (execution.events.size() < MAX_EVENTS
              && !execution.positions.isEmpty()
              && random.nextInt(odds) == 0) {
            execution = inject(execution, pick(LATER_EVENTS), pick(execution.positions));
          }
        }
      }
    }

    void injectRestarts(int percent) {
      restartAfter(List.of());
      for (Position position : baseline.positions) {
        if (position.isCommit() && random.nextInt(100) < percent) {
          restartAfter(List.of(new Injection(Event.TERMINATE, position)));
          Execution disturbed = inject(baseline, pick(EVENTS_BEFORE_RESTART), position);
          restartAfter(disturbed.injections);
          if (!disturbed.positions.isEmpty() && !disturbed.events.contains(Event.TIMEOUT)) {
            restartAfter(
                List.of(
                    disturbed.injections.getFirst(),
                    new Injection(Event.TERMINATE, pick(disturbed.positions))));
          }
        }
      }
    }

    private void restartAfter(List<Injection> earlier) {
      if (!baseline.positions.isEmpty()) {
        List<Injection> injections = new ArrayList<>(earlier);
        injections.add(new Injection(Event.RESTART, baseline.positions.getLast()));
        check(clusters.get().run(injections));
      }
    }

    void injectEverywhere(Execution prefix, List<Event> events) {
      if (events.equals(List.of(Event.RESTART))) {
        restartAfter(prefix.injections);
        return;
      }
      for (Position position : events.isEmpty() ? List.<Position>of() : prefix.positions) {
        injectEverywhere(
            inject(prefix, events.getFirst(), position), events.subList(1, events.size()));
      }
    }

    private Execution inject(Execution prefix, Event event, Position position) {
      List<Injection> injections = new ArrayList<>(prefix.injections);
      injections.add(new Injection(event, position));
      Execution execution = clusters.get().run(injections);
      check(execution);
      return execution;
    }

    private void check(Execution execution) {
      executions++;
      restarts += execution.restartedRun == 0 ? 0 : 1;
      Laws.check(program, execution, baseline)
          .forEach((rule, detail) -> {
            Violation known = violations.get(rule);
            if (known == null || known.events.size() > execution.events.size()) {
              violations.put(
                  rule, new Violation(rule, detail, execution.events, execution.toString()));
            }
          });
    }
  }

  private <T> T pick(List<T> choices) {
    return choices.get(random.nextInt(choices.size()));
  }
}
