package io.raftoral.simulation.differential;

import static io.raftoral.simulation.differential.Scenario.MAIN;
import static io.raftoral.simulation.differential.Scenario.started;
import static io.raftoral.simulation.differential.Scenario.unstarted;

import java.util.List;

/**
 * Scenarios for signals, updates and queries, also across continue-as-new, which {@link
 * TemporalDifferentialTest} runs on both Temporal and Raftoral.
 *
 * <p>In each workflow, {@code f} is its {@link Flow}, and times are in hours. Calls whose name
 * starts with "bad" always fail. {@link Scenario#differs} gives Temporal's and then Raftoral's
 * result, as {@code [client responses] [external calls] [workflow outcomes]}.
 */
final class MessageScenarios {
  private static final Flow.Program IDLE =
      (f, _) -> {
        f.sleep(9);
        return f.state();
      };

  /** Continues as new after each message, until its state ends with a full stop. */
  private static final Flow.Program ROLLING =
      (f, input) -> {
        String before = f.append(input);
        f.await(() -> !f.state().equals(before));
        return f.state().endsWith(".") ? f.state() : f.continueAsNew(f.state());
      };

  private MessageScenarios() {}

  static List<Scenario> signals() {
    return List.of(
        started("signals are handled in order", IDLE)
            .signal("append", "a")
            .signal("append", "b")
            .signal("append", "c"),
        started(
                "signals are buffered until they are received",
                (f, _) -> f.after(2, "") + f.receive("y") + f.receive("x") + f.receive("x"))
            .signal("x", "1")
            .signal("x", "2")
            .signal("y", "3"),
        started("a signal ends a timed wait", (f, _) -> "" + f.await(() -> !f.state().isEmpty(), 5))
            .hours(1)
            .signal("append", "a"),
        started(
                "a timed wait expires, and a later signal is refused",
                (f, _) -> "" + f.await(() -> !f.state().isEmpty(), 1))
            .hours(2)
            .signal("append", "a"),
        started("a signal is handled between retries", (f, _) -> f.call("flaky", 2) + f.state())
            .hours(0)
            .signal("append", "a")
            .query(),
        unstarted("signal-with-start starts one run", IDLE)
            .signalWithStart("append", "a")
            .signalWithStart("append", "b")
            .query(),
        unstarted(
                "the first step reads what a start signal assigns",
                (f, _) -> f.call("ship " + f.state()))
            .signalWithStart("append", "a")
            .differs(
                "Messages sent with the start",
                "[] [ship a] [main=ship a]",
                "[] [ship ] [main=ship ]"),
        started(
                "a signal handler fails",
                (f, _) -> {
                  f.onSignal("x", _ -> f.fail());
                  return f.after(5, "done");
                })
            .hours(1)
            .signal("x", "")
            .differs("Failure of a signal handler", "[] [] [main=failed]", "[] [] [main=done]"));
  }

  static List<Scenario> waitingHandlers() {
    return List.of(
        started(
                "a signal handler calls a service",
                (f, _) -> {
                  f.onSignal("x", v -> f.append(f.call(v)));
                  return IDLE.run(f, "");
                })
            .signal("x", "a")
            .hours(1)
            .signal("x", "b"),
        started(
                "sleeping handlers interleave",
                (f, _) -> {
                  f.onSignal("x", v -> f.append(f.after(Integer.parseInt(v), v)));
                  return IDLE.run(f, "");
                })
            .signal("x", "3")
            .signal("x", "1")
            .hours(2)
            .query(),
        started(
                "a handler waits for another signal",
                (f, _) -> {
                  f.onSignal(
                      "x",
                      v -> {
                        f.await(() -> !f.state().isEmpty());
                        f.call(v + f.state());
                      });
                  return IDLE.run(f, "");
                })
            .signal("x", "a")
            .hours(1)
            .signal("append", "b"),
        started(
                "cancellation compensates a handler's saga",
                (f, _) -> {
                  f.onSignal(
                      "x",
                      v ->
                          f.attempt(
                              () -> f.saga(() -> f.call("undo"), () -> f.after(5, f.call(v)))));
                  return f.saga(() -> f.call(f.after(1, "outer")), () -> f.receive("never"));
                })
            .signal("x", "do")
            .hours(1)
            .cancel(MAIN)
            .differs(
                "Unfinished handlers",
                "[] [do, outer] [main=cancelled]",
                "[] [do, undo, outer] [main=cancelled]"),
        started(
                "a handler forks",
                (f, _) -> {
                  f.onUpdate("x", v -> f.all(List.of(() -> f.call(v), () -> f.call(v))).toString());
                  return IDLE.run(f, "");
                })
            .update("x", "a"),
        started(
                "handlers take a lock in arrival order",
                (f, _) -> {
                  boolean[] locked = {false};
                  f.onSignal(
                      "x",
                      v -> {
                        f.await(() -> !locked[0]);
                        locked[0] = true;
                        f.call(f.after(1, f.append(v)));
                        locked[0] = false;
                      });
                  return IDLE.run(f, "");
                })
            .signal("x", "a")
            .signal("x", "b")
            .signal("x", "c"),
        started(
                "a handler awaits a child",
                (f, _) -> {
                  f.onSignal("x", _ -> f.append(f.child("c").result()));
                  return IDLE.run(f, "");
                })
            .with("c", (f, _) -> f.after(1, "child"))
            .signal("x", ""),
        started(
                "a signal arrives while a handler retries a call",
                (f, _) -> {
                  f.onSignal("x", v -> f.append(f.call(v, 2)));
                  return IDLE.run(f, "");
                })
            .signal("x", "flaky")
            .hours(0)
            .signal("append", "!")
            .differs(
                "Side effects in handlers",
                "[] [flaky, flaky] [main=!flaky]",
                "[] [flaky, flaky] [main=flaky!]"),
        started(
                "the run ends while a handler is in a saga",
                (f, _) -> {
                  f.onSignal("x", v -> f.saga(() -> f.call("undo"), () -> f.after(5, f.call(v))));
                  return f.after(2, "done");
                })
            .signal("x", "do"));
  }

  static List<Scenario> updates() {
    return List.of(
        started("updates return results in order", IDLE)
            .update("add", "a")
            .signal("append", "b")
            .update("add", "c")
            .query(),
        started("a rejected update changes nothing", IDLE).update("add", "").update("add", "a"),
        started(
                "a failed update keeps its assignments",
                (f, _) -> {
                  f.onUpdate("x", v -> f.append(v) + f.fail());
                  return IDLE.run(f, "");
                })
            .update("x", "a")
            .query(),
        started(
                "an update charges and returns the receipt",
                (f, _) -> {
                  f.onUpdate("upgrade", v -> f.call(f.append(v)));
                  return IDLE.run(f, "");
                })
            .annotatedAs(AnnotatedWorkflows.Subscription.class)
            .update("upgrade", "gold")
            .query(),
        started(
                "an update compensates its failed saga",
                (f, _) -> {
                  f.onUpdate("x", v -> f.saga(() -> f.call("undo"), () -> f.call(v)));
                  return IDLE.run(f, "");
                })
            .update("x", "bad")
            .update("x", "good"),
        started(
                "an update that ends the run is answered",
                (f, _) -> {
                  f.await(() -> !f.state().isEmpty());
                  return f.state();
                })
            .update("add", "a")
            .hours(1)
            .update("add", "b"),
        unstarted("update-with-start starts one run", IDLE)
            .updateWithStart("add", "a")
            .updateWithStart("add", "b"),
        unstarted("update-with-start on a run that never waits", (_, _) -> "done")
            .updateWithStart("add", "a"),
        unstarted("update-with-start on a run with one step", (f, _) -> f.call("ship") + f.state())
            .updateWithStart("add", "a"),
        unstarted(
                "update-with-start returns early",
                (f, _) -> {
                  f.onUpdate(
                      "x",
                      _ -> {
                        f.await(() -> !f.state().isEmpty());
                        return f.state();
                      });
                  f.append(f.call("authorize"));
                  return f.call(f.after(1, "capture"));
                })
            .updateWithStart("x", "a"),
        unstarted("a rejected update-with-start leaves the run started", IDLE)
            .updateWithStart("add", "")
            .update("add", "a"));
  }

  static List<Scenario> queries() {
    return List.of(
        started("a query sees the start", (f, _) -> f.after(1, f.append("ready"))).query(),
        started("a query sees each signal", IDLE)
            .signal("append", "a")
            .query()
            .signal("append", "b")
            .query(),
        started(
                "a query sees what a received signal caused",
                (f, _) -> f.after(1, f.append(f.receive("x"))))
            .signal("x", "a")
            .query(),
        started("a query reads a plain field, also after the end", IDLE)
            .annotatedAs(AnnotatedWorkflows.Subscription.class)
            .signal("append", "a")
            .query()
            .hours(10)
            .query(),
        started("a query reads a cancelled run", IDLE)
            .signal("append", "a")
            .hours(1)
            .cancel(MAIN)
            .hours(1)
            .query());
  }

  static List<Scenario> continueAsNew() {
    return List.of(
        started(
            "a loop continues as new",
            (f, input) ->
                input.length() == 3 ? input : f.continueAsNew(f.after(1, f.call(input + "x")))),
        started("messages reach the next run", ROLLING)
            .update("add", "a")
            .query()
            .hours(0)
            .signal("append", "b")
            .hours(0)
            .query()
            .update("add", "."),
        started(
                "a signal is pending at continue-as-new",
                (f, input) ->
                    input.isEmpty() ? f.continueAsNew(f.after(1, "next")) : f.receive("x"))
            .signal("x", "early")
            .hours(2)
            .signal("x", "late")
            .differs(
                "Unread signals at continue-as-new",
                "[] [] [main=late]",
                "[refused] [] [main=early]"),
        started(
                "a continued run is cancelled",
                (f, input) ->
                    input.isEmpty()
                        ? f.continueAsNew("next")
                        : f.saga(() -> f.call("undo"), () -> f.receive("never")))
            .hours(1)
            .cancel(MAIN));
  }
}
