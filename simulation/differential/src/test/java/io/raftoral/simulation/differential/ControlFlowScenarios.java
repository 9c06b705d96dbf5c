package io.raftoral.simulation.differential;

import static io.raftoral.simulation.differential.Scenario.MAIN;
import static io.raftoral.simulation.differential.Scenario.started;

import java.util.List;

/**
 * Scenarios for timers, branches, sagas and cancellation within one workflow, which {@link
 * TemporalDifferentialTest} runs on both Temporal and Raftoral.
 *
 * <p>In each workflow, {@code f} is its {@link Flow}, and times are in hours. Calls whose name
 * starts with "bad" always fail. {@link Scenario#differs} gives Temporal's and then Raftoral's
 * result, as {@code [client responses] [external calls] [workflow outcomes]}.
 */
final class ControlFlowScenarios {

  private ControlFlowScenarios() {}

  static List<Scenario> branches() {
    return List.of(
        started(
            "parallel timers fire in time order",
            (f, _) ->
                f.all(
                        List.of(
                            () -> f.call(f.after(3, "c")),
                            () -> f.call(f.after(1, "a")),
                            () -> f.call(f.after(2, "b"))))
                    .toString()),
        started(
            "branches assign shared state",
            (f, _) ->
                f.all(List.of(() -> f.append(f.after(2, "b")), () -> f.append(f.after(1, "a"))))
                    + f.state()),
        started(
            "branches start in order",
            (f, _) ->
                f.all(List.of(() -> f.append("a"), () -> f.append("b"), () -> f.append("c")))
                    .toString()),
        started(
            "a branch awaits its sibling",
            (f, _) ->
                f.all(
                        List.of(
                            () -> {
                              f.await(() -> !f.state().isEmpty());
                              return f.call(f.state());
                            },
                            () -> f.append(f.after(1, "a"))))
                    .toString()),
        started(
                "a condition wins a race against a timer",
                (f, _) ->
                    f.call(
                        f.race(
                            List.of(
                                () -> {
                                  f.await(() -> !f.state().isEmpty());
                                  return "converted";
                                },
                                () -> f.after(14 * 24, "expired")))))
            .annotatedAs(AnnotatedWorkflows.Trial.class)
            .hours(48)
            .signal("append", "a"),
        started(
                "a lost race does not consume a signal",
                (f, _) ->
                    f.race(List.of(() -> f.receive("x"), () -> f.after(1, "late ")))
                        + f.receive("x"))
            .hours(2)
            .signal("x", "a"),
        started(
            "the loser of a race compensates first",
            (f, _) ->
                f.call(
                    f.race(
                        List.of(
                            () -> f.saga(() -> f.call("undo"), () -> f.after(5, f.call("do"))),
                            () -> f.after(1, "won"))))),
        started(
            "a failed branch cancels its sibling",
            (f, _) ->
                f.all(
                        List.of(
                            () -> f.saga(() -> f.call("undo"), () -> f.call(f.after(5, "never"))),
                            () -> f.call(f.after(1, "bad"))))
                    .toString()),
        started(
            "a failure wins a race",
            (f, _) ->
                f.attempt(() -> f.race(List.of(() -> f.call("bad"), () -> f.after(1, "slow"))))));
  }

  static List<Scenario> sagas() {
    return List.of(
        started("retries are exhausted", (f, _) -> f.attempt(() -> f.call("bad", 3))),
        started(
            "a successful saga does not compensate",
            (f, _) -> f.saga(() -> f.call("undo"), () -> f.call("flaky", 2)) + f.fail()),
        started(
            "compensations run in reverse order",
            (f, _) ->
                f.saga(
                    () -> f.call("undo a"),
                    () -> f.call("a") + f.saga(() -> f.call("undo b"), () -> f.call("bad")))),
        started(
            "a failed compensation does not stop the others",
            (f, _) ->
                f.saga(() -> f.call("undo"), () -> f.saga(() -> f.call("bad undo"), f::fail))));
  }

  static List<Scenario> cancellation() {
    return List.of(
        started(
                "cancellation compensates",
                (f, _) -> f.saga(() -> f.call("undo"), () -> f.after(5, f.call("do"))))
            .hours(1)
            .cancel(MAIN),
        started(
                "a cancelled saga resolves a step in doubt before it compensates",
                (f, _) ->
                    f.saga(() -> f.call("undo"), () -> f.after(5, f.call("flaky in doubt", 2))))
            .hours(0)
            .cancel(MAIN)
            .differs(
                "Cancelling a saga's step between its attempts",
                "[] [flaky in doubt, undo] [main=cancelled]",
                "[] [flaky in doubt, flaky in doubt, undo] [main=cancelled]"),
        started(
                "termination does not compensate",
                (f, _) -> f.saga(() -> f.call("undo"), () -> f.after(5, f.call("do"))))
            .hours(1)
            .terminate(MAIN),
        started(
                "a caught cancellation completes the run",
                (f, _) -> "caught " + f.attempt(() -> f.receive("never")))
            .hours(1)
            .cancel(MAIN)
            .differs(
                "Status after a cancellation request",
                "[] [] [main=cancelled]",
                "[] [] [main=caught cancelled]"),
        started(
                "cancellation does not interrupt a compensation",
                (f, _) -> f.saga(() -> f.call(f.after(3, "undo")), f::fail))
            .hours(1)
            .cancel(MAIN)
            .differs(
                "Status after a cancellation request",
                "[] [undo] [main=cancelled]",
                "[] [undo] [main=failed]"),
        started(
                "signals are handled during cleanup",
                (f, _) ->
                    f.saga(() -> f.call(f.after(3, "undo ") + f.state()), () -> f.receive("never")))
            .hours(1)
            .cancel(MAIN)
            .hours(1)
            .signal("append", "a")
            .query(),
        started(
                "cancellation reaches every branch",
                (f, _) ->
                    f.saga(
                        () -> f.call("outer"),
                        () ->
                            f.all(
                                    List.of(
                                        () ->
                                            f.saga(
                                                () -> f.call(f.after(2, "b")),
                                                () -> f.receive("x")),
                                        () ->
                                            f.saga(
                                                () -> f.call(f.after(1, "a")),
                                                () -> f.receive("y"))))
                                .toString()))
            .hours(1)
            .cancel(MAIN),
        started(
                "cancellation arrives after a race",
                (f, _) ->
                    f.race(List.of(() -> f.receive("x"), () -> f.after(1, "late")))
                        + f.after(5, "done"))
            .hours(2)
            .cancel(MAIN),
        started(
                "code waits again after a cancellation",
                (f, _) ->
                    f.attempt(() -> f.receive("never")) + " " + f.attempt(() -> f.receive("x")))
            .hours(1)
            .cancel(MAIN)
            .hours(1)
            .signal("x", "a")
            .differs(
                "Status after a cancellation request",
                "[refused] [] [main=cancelled]",
                "[refused] [] [main=cancelled cancelled]"));
  }
}
