package io.raftoral.simulation.run;

import io.raftoral.simulation.check.Invariant;
import io.raftoral.simulation.check.Invariant.Violation;
import io.raftoral.simulation.generator.PlanJson;
import io.raftoral.simulation.generator.PlanShrinker;
import io.raftoral.simulation.plan.SimPlan;
import io.raftoral.simulation.plan.SimPlan.OwnerPolicy;
import io.raftoral.simulation.trace.Describe;
import io.raftoral.simulation.trace.Trace;
import io.raftoral.simulation.trace.Trace.TraceLine;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/** Shrinks a failing plan and writes a readable report. */
public final class FailureReport {
  private static final int SHOWN_LINES = 60;
  private static final int PAGE_LINES = 3_000;

  private FailureReport() {}

  /**
   * A failure after shrinking.
   *
   * @param small the run of the smallest plan that was found to fail in the same way
   * @param planFile where that plan was written
   * @param page where its timeline was written
   */
  public record Shrunk(RunResult original, RunResult small, Path planFile, Path page) {

    /** Returns the report, which ends with the replay command. */
    public String text() {
      SimPlan plan = small.plan();
      Violation violation = Objects.requireNonNull(small.violation());
      OwnerPolicy owners = plan.workload().owners();
      return "FAILED seed "
          + plan.seed()
          + " (profile "
          + plan.profile()
          + (owners == null ? "" : ", owners " + owners)
          + ", "
          + plan.nodes()
          + " nodes): "
          + violation
          + "\n\nshrunk from "
          + original.plan().faults().size()
          + " faults to "
          + plan.faults().size()
          + ":\n"
          + faults(plan)
          + "\nlast events, without heartbeats:\n"
          + Trace.columns(last(small, SHOWN_LINES), plan.allNodes())
          + "\nplan:     "
          + planFile
          + "\ntimeline: "
          + page
          + "\nreplay:   ./raftoral simulate --plan "
          + planFile
          + "\n";
    }

    private static String faults(SimPlan plan) {
      StringBuilder text = new StringBuilder();
      plan.faults()
          .forEach(fault ->
              text.append(
                  String.format(
                      Locale.ROOT, "  %6d ms  %s%n", fault.atMs(), Describe.fault(fault))));
      return text.toString();
    }
  }

  /**
   * Shrinks a failure and writes its plan and its timeline into a directory.
   *
   * @param budgetRuns how many runs shrinking may take; 0 not to shrink
   * @param isStopped ends the shrinking after the current run, with the smallest plan so far
   * @param progress receives the smallest failing plan so far, after each run
   */
  public static Shrunk of(
      RunResult failed,
      int budgetRuns,
      Path directory,
      BooleanSupplier isStopped,
      Consumer<SimPlan> progress) {
    Violation violation = Objects.requireNonNull(failed.violation());
    Invariant invariant = violation.invariant();
    SimPlan[] smallest = {failed.plan()};
    PlanShrinker shrinker =
        new PlanShrinker(
            plan -> {
              if (isStopped.getAsBoolean()) {
                return false;
              }
              Violation rerun = Simulation.run(plan).violation();
              boolean stillFails = rerun != null && rerun.invariant() == invariant;
              smallest[0] = stillFails ? plan : smallest[0];
              progress.accept(smallest[0]);
              return stillFails;
            },
            budgetRuns);
    // These failures are detected only at the end, so any earlier fault may matter.
    boolean detectedAtEnd =
        invariant.kind() == Invariant.Kind.LIVENESS || invariant == Invariant.I8_LINEARIZABLE;
    SimPlan small =
        shrinker.shrink(
            failed.plan(),
            detectedAtEnd ? failed.plan().faultMs() : violation.atNanos() / 1_000_000);
    RunResult rerun = Simulation.run(small, Trace.full());
    if (rerun.violation() == null) {
      throw new IllegalStateException(
          "plan of seed " + small.seed() + " failed once and passes now: not deterministic");
    }
    OwnerPolicy owners = small.workload().owners();
    String name =
        "seed-" + small.seed() + "-" + small.profile() + (owners == null ? "" : "-" + owners);
    Path planFile = directory.resolve(name + ".json");
    Path page = directory.resolve(name + ".html");
    PlanJson.write(planFile, small);
    try {
      Files.writeString(
          page,
          HtmlTimeline.render(
              "seed " + small.seed(),
              rerun.violation() + "\nreplay   ./raftoral simulate --plan " + planFile,
              last(rerun, PAGE_LINES),
              small.allNodes()));
    } catch (IOException e) {
      throw new UncheckedIOException("cannot write " + page + ": " + e.getMessage(), e);
    }
    return new Shrunk(failed, rerun, planFile, page);
  }

  private static List<TraceLine> last(RunResult run, int count) {
    List<TraceLine> lines =
        run.trace().stream().filter(line -> !Describe.isRoutine(line.subject())).toList();
    return lines.subList(Math.max(0, lines.size() - count), lines.size());
  }

  /** Runs a plan twice, and describes the first difference between the runs. */
  public static String firstDifference(SimPlan plan) {
    List<Long> first = new ArrayList<>();
    RunResult one = Simulation.run(plan, Trace.full(), world -> first.add(world.hash()));
    int[] event = {0};
    int[] firstDifferentEvent = {-1};
    RunResult two =
        Simulation.run(
            plan,
            Trace.full(),
            world -> {
              int i = event[0]++;
              if (firstDifferentEvent[0] < 0
                  && (i >= first.size() || first.get(i) != world.hash())) {
                firstDifferentEvent[0] = i;
              }
            });
    if (firstDifferentEvent[0] < 0) {
      return "the difference disappears when both runs are traced";
    }
    return "first different event is number "
        + firstDifferentEvent[0]
        + "; around it\n"
        + difference(one.trace(), two.trace());
  }

  private static String difference(List<TraceLine> one, List<TraceLine> two) {
    for (int i = 0; i < Math.min(one.size(), two.size()); i++) {
      String left = Trace.line(one.get(i));
      String right = Trace.line(two.get(i));
      if (!left.equals(right)) {
        return "  once:  " + left + "\n  again: " + right;
      }
    }
    return "  the traces are equal";
  }
}
