package io.raftoral.simulation.differential;

import static io.raftoral.simulation.differential.Scenario.MAIN;
import static io.raftoral.simulation.differential.Scenario.started;

import io.raftoral.workflow.ParentClosePolicy;
import java.util.List;

/**
 * Scenarios for child workflows and for messages between workflows, which {@link
 * TemporalDifferentialTest} runs on both Temporal and Raftoral. Temporal's test server does not
 * implement parent close policies, so no child outlives its parent there.
 *
 * <p>In each workflow, {@code f} is its {@link Flow}, and times are in hours. Calls whose name
 * starts with "bad" always fail. {@link Scenario#differs} gives Temporal's and then Raftoral's
 * result, as {@code [client responses] [external calls] [workflow outcomes]}.
 */
final class ChildScenarios {
  private static final Flow.Program RESERVATION =
      (f, _) -> f.saga(() -> f.call("release"), () -> f.after(9, f.call("reserve")));
  private static final Flow.Program SLOW_RELEASE =
      (f, _) -> f.saga(() -> f.call(f.after(2, "release")), () -> f.receive("never"));
  private static final Flow.Program ORDER =
      (f, _) -> f.saga(() -> f.call("refund"), () -> f.child("c").result());

  private ChildScenarios() {}

  static List<Scenario> results() {
    return List.of(
        started("a child returns its result", ORDER).with("c", RESERVATION),
        started("a failed child compensates before its parent", ORDER)
            .with("c", (f, _) -> f.saga(() -> f.call("release"), f::fail)),
        started("a child continues as new", ORDER)
            .with("c", (f, input) -> input.isEmpty() ? f.continueAsNew("next") : f.call(input)),
        started(
                "children run concurrently",
                (f, _) -> {
                  Flow.Child slow = f.child("a");
                  Flow.Child fast = f.child("b");
                  return slow.result() + fast.result();
                })
            .with("a", (f, _) -> f.call(f.after(2, "a")))
            .with("b", (f, _) -> f.call(f.after(1, "b"))),
        started(
                "a child outlives a lost race",
                (f, _) -> {
                  Flow.Child child = f.child("c");
                  return f.race(List.of(child::result, () -> f.after(1, "slow "))) + child.result();
                })
            .with("c", RESERVATION),
        started(
                "a child is started in the branch that loses a race",
                (f, _) -> f.race(List.of(() -> f.child("c").result(), () -> f.after(1, "timeout"))))
            .with("c", RESERVATION),
        started(
                "a parent continues after the branch that started its child has lost",
                (f, _) ->
                    f.call(
                        f.race(List.of(() -> f.child("c").result(), () -> f.after(1, "timeout")))))
            .with("c", RESERVATION),
        started(
                "a child is started in the sibling of a failed branch",
                (f, _) ->
                    f.all(List.of(() -> f.child("c").result(), () -> f.call(f.after(1, "bad"))))
                        .toString())
            .with("c", RESERVATION));
  }

  static List<Scenario> cancellation() {
    return List.of(
        started("a cancelled parent lets its child compensate", ORDER)
            .with("c", RESERVATION)
            .hours(1)
            .cancel(MAIN),
        started("cancellation reaches a grandchild", ORDER)
            .with("c", (f, _) -> f.saga(() -> f.call("middle"), () -> f.child("g").result()))
            .with("g", RESERVATION)
            .hours(1)
            .cancel(MAIN),
        started(
                "cancellation reaches a child that is not awaited",
                (f, _) -> {
                  f.child("c");
                  return f.saga(() -> f.call(f.after(1, "refund")), () -> f.receive("never"));
                })
            .with("c", RESERVATION)
            .hours(1)
            .cancel(MAIN),
        started(
                "a parent cancels its child",
                (f, _) -> {
                  Flow.Child child = f.child("c");
                  f.sleep(1);
                  child.cancel();
                  return "child " + f.attempt(child::result);
                })
            .with("c", RESERVATION),
        started("a client cancels a child", (f, _) -> "child " + f.attempt(f.child("c")::result))
            .with("c", RESERVATION)
            .hours(1)
            .cancel("c"),
        started(
                "a compensation starts a child",
                (f, _) -> f.saga(() -> f.child("c").result(), () -> f.receive("never")))
            .with("c", RESERVATION)
            .hours(1)
            .cancel(MAIN),
        started("a child compensates for hours", ORDER)
            .with("c", SLOW_RELEASE)
            .hours(1)
            .cancel(MAIN),
        started(
                "the child of a race's loser compensates for hours",
                (f, _) -> {
                  String winner =
                      f.race(List.of(() -> f.child("c").result(), () -> f.after(1, "late")));
                  return f.after(5, f.call(winner));
                })
            .with("c", SLOW_RELEASE)
            .differs(
                "Waiting for a cancelled child",
                "[] [release, late] [main=late, c=cancelled]",
                "[] [late, release] [main=late, c=cancelled]"),
        started("a child completes despite its parent's cancellation", ORDER)
            .with("c", (f, _) -> "caught " + f.attempt(() -> f.receive("never")))
            .hours(1)
            .cancel(MAIN)
            .differs(
                "Status after a cancellation request",
                "[] [refund] [main=cancelled, c=cancelled]",
                "[] [refund] [main=cancelled, c=caught cancelled]"),
        started(
                "a cancelled parent awaits a child with an explicit policy",
                (f, _) ->
                    f.saga(
                        () -> f.call("refund"),
                        () -> f.child("c", ParentClosePolicy.REQUEST_CANCEL).result()))
            .with("c", RESERVATION)
            .hours(1)
            .cancel(MAIN)
            .differs(
                "Explicit parent close policy",
                "[] [reserve, release, refund] [main=cancelled, c=cancelled]",
                "[] [reserve, refund, release] [main=cancelled, c=cancelled]"));
  }

  static List<Scenario> messages() {
    return List.of(
        started(
                "a parent and its child exchange signals",
                (f, _) -> {
                  Flow.Child child = f.child("c");
                  child.signal("x", "a");
                  child.signal("x", "b");
                  return f.receive("y") + child.result();
                })
            .with(
                "c",
                (f, _) -> {
                  f.signal(MAIN, "y", f.receive("x") + f.receive("x"));
                  return "!";
                }),
        started("a workflow signals another", (f, _) -> f.receive("x"))
            .with(
                "o",
                (f, _) -> {
                  f.signal(MAIN, "x", "a");
                  return "sent";
                })
            .start("o"),
        started("a workflow cancels another", RESERVATION)
            .with(
                "o",
                (f, _) -> {
                  f.cancel(MAIN);
                  return "sent";
                })
            .hours(1)
            .start("o"),
        started(
            "a signal to an unknown workflow throws",
            (f, _) ->
                f.attempt(() -> {
                  f.signal("typo", "x", "a");
                  return "sent";
                })));
  }
}
