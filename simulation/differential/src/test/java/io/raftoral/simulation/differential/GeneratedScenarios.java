package io.raftoral.simulation.differential;

import io.raftoral.simulation.laws.Construct;
import io.raftoral.simulation.laws.Program;
import io.raftoral.simulation.laws.Program.Statement;
import io.raftoral.simulation.laws.Programs;
import java.time.Duration;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Interprets generated programs through {@link Flow}, with a signal or a cancellation during their
 * first waits. The grammar leaves out what the engines do differently on purpose, which the other
 * scenarios cover: children, continue-as-new, and handlers that wait or fail.
 */
final class GeneratedScenarios {
  private static final Set<Construct> HANDLER =
      EnumSet.of(Construct.CALL, Construct.ASSIGN, Construct.LOOP, Construct.SAGA);

  private static final Set<Construct> MAIN =
      EnumSet.of(
          Construct.CALL,
          Construct.FAIL,
          Construct.THROW,
          Construct.ASSIGN,
          Construct.SLEEP,
          Construct.FLAKY,
          Construct.EXHAUST_RETRIES,
          Construct.LOOP,
          Construct.UNLESS_STOPPED,
          Construct.CATCH_ALL,
          Construct.FINALLY,
          Construct.SAGA,
          Construct.ALL,
          Construct.RACE);

  private final Flow flow;

  private GeneratedScenarios(Flow flow) {
    this.flow = flow;
  }

  static Stream<Scenario> of(long seed) {
    Program program = Programs.of(seed, MAIN, HANDLER);
    String name = "seed " + seed + " " + program.main() + " " + program.handler();
    Flow.Program code = (flow, _) -> new GeneratedScenarios(flow).run(program);
    Scenario later =
        Scenario.started(name + ", cancelled later", code).hours(1).cancel(Scenario.MAIN);
    if (seed == 16) {
      // The saga's second step is between its attempts, and compensateWith covers only the first.
      later.differs(
          "Cancelling a saga's step between its attempts",
          "[] [flaky run/0a/2, flaky run/0b/0, flaky run/0b/0, refund run/0b, run/0a/1] [main=cancelled]",
          "[] [flaky run/0a/2, flaky run/0a/2, run/0a/1] [main=cancelled]");
    }
    return Stream.of(
            Scenario.started(name + ", signalled", code)
                .hours(0)
                .signal("message", "first")
                .hours(1)
                .signal("message", "second")
                .hours(0)
                .query(),
            Scenario.started(name + ", cancelled", code).hours(0).cancel(Scenario.MAIN),
            later)
        .map(Scenario::generated);
  }

  private String run(Program program) {
    flow.onSignal(
        "message",
        id -> {
          block(program.handler(), id);
          flow.append("stop");
        });
    String outcome = flow.attempt(() -> block(program.main(), "run"));
    // Every cancellation arrives before this wait ends, so that both engines report it alike.
    flow.sleep(3);
    return outcome + " " + flow.state();
  }

  private String block(List<Statement> block, String tag) {
    for (int i = 0; i < block.size(); i++) {
      execute(block.get(i), tag + "/" + i);
    }
    return tag;
  }

  private void execute(Statement statement, String tag) {
    Supplier<String> first = () -> block(statement.blocks().getFirst(), tag + "a");
    Supplier<String> second = () -> block(statement.blocks().getLast(), tag + "b");
    switch (statement.construct()) {
      case CALL -> flow.call(tag);
      case FAIL -> flow.call("bad " + tag);
      case FLAKY -> flow.call("flaky " + tag, 2);
      case EXHAUST_RETRIES -> flow.call("bad " + tag, 2);
      case THROW -> flow.fail();
      case ASSIGN -> flow.append("+");
      case SLEEP -> flow.sleep(1);
      case LOOP -> List.of(first, second).forEach(Supplier::get);
      case UNLESS_STOPPED -> {
        if (!flow.state().contains("stop")) {
          first.get();
        }
      }
      case CATCH_ALL -> {
        if (!flow.attempt(first).startsWith(tag)) {
          second.get();
        }
      }
      case FINALLY -> {
        try {
          first.get();
        } finally {
          flow.cleanUp(second::get);
        }
      }
      case SAGA -> flow.saga(() -> flow.call("refund " + second.get()), first);
      case ALL -> flow.all(List.of(first, delayed(second, tag)));
      case RACE -> flow.append(flow.race(List.of(first, delayed(second, tag))));
      default -> throw new IllegalArgumentException("not in the grammar: " + statement);
    }
  }

  /** Delays a branch by a time that depends on its depth, so that no two branches tie. */
  private Supplier<String> delayed(Supplier<String> branch, String tag) {
    long depth = tag.chars().filter(c -> c == '/').count();
    return () -> {
      flow.sleep(Duration.ofSeconds(401 + 137 * depth));
      return branch.get();
    };
  }
}
