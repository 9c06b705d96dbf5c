package io.raftoral.simulation.generator;

import io.raftoral.simulation.plan.Fault;
import io.raftoral.simulation.plan.SimPlan;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;

/**
 * Shrinks a failing plan: fewer faults by delta debugging (Zeller and Hildebrandt, "Simplifying and
 * isolating failure-inducing input", 2002), then fewer operations, fewer nodes, less time, rounder
 * durations.
 *
 * <p>A smaller plan counts only if it fails in the same way, as the predicate decides. Otherwise,
 * shrinking could drift to a different bug.
 */
public final class PlanShrinker {
  /** The default maximum number of runs for shrinking one plan. */
  public static final int DEFAULT_BUDGET_RUNS = 400;

  private final Predicate<SimPlan> stillFails;
  private int runsLeft;

  /**
   * A shrinker that runs at most {@code budgetRuns} plans.
   *
   * @param stillFails runs a plan and says whether the same invariant fails
   */
  public PlanShrinker(Predicate<SimPlan> stillFails, int budgetRuns) {
    this.stillFails = stillFails;
    this.runsLeft = budgetRuns;
  }

  /**
   * Returns the smallest plan found that still fails.
   *
   * @param failedAtMs the time of the violation; later faults are irrelevant
   */
  public SimPlan shrink(SimPlan plan, long failedAtMs) {
    SimPlan best = accept(plan, truncateAtFailure(plan, failedAtMs));
    SimPlan before;
    do {
      before = best;
      best = fewerFaults(best);
      best = fewerOperations(best);
      best = fewerNodes(best);
      best = shorterFaults(best);
    } while (runsLeft > 0 && !best.equals(before));
    return best;
  }

  private static SimPlan truncateAtFailure(SimPlan plan, long failedAtMs) {
    if (failedAtMs >= plan.faultMs()) {
      return plan;
    }
    List<Fault> earlier =
        plan.faults().stream().filter(fault -> fault.atMs() <= failedAtMs).toList();
    return plan.withFaults(earlier).withTimes(failedAtMs + 1, 0);
  }

  private SimPlan accept(SimPlan best, SimPlan candidate) {
    return !candidate.equals(best) && fails(candidate) ? candidate : best;
  }

  private boolean fails(SimPlan candidate) {
    return runsLeft-- > 0 && stillFails.test(candidate);
  }

  /** Delta debugging: take out ever smaller chunks as long as the rest still fails. */
  private SimPlan fewerFaults(SimPlan plan) {
    List<Fault> faults = plan.faults();
    int chunk = Math.max(1, faults.size() / 2);
    while (!faults.isEmpty() && runsLeft > 0) {
      boolean smaller = false;
      for (int from = 0; from < faults.size() && runsLeft > 0; ) {
        List<Fault> rest = new ArrayList<>(faults.subList(0, from));
        rest.addAll(faults.subList(Math.min(faults.size(), from + chunk), faults.size()));
        if (fails(plan.withFaults(rest))) {
          faults = List.copyOf(rest);
          smaller = true;
        } else {
          from += chunk;
        }
      }
      if (chunk == 1 && !smaller) {
        break;
      }
      chunk = Math.max(1, chunk / 2);
    }
    return plan.withFaults(faults);
  }

  private SimPlan fewerOperations(SimPlan plan) {
    SimPlan best = plan;
    for (int clients = best.workload().clients() / 2; clients >= 1 && runsLeft > 0; clients /= 2) {
      SimPlan candidate =
          best.withWorkload(best.workload().limited(clients, best.workload().operations()));
      if (!fails(candidate)) {
        break;
      }
      best = candidate;
    }
    for (int operations = best.workload().operations() / 2;
        operations >= 1 && runsLeft > 0;
        operations /= 2) {
      SimPlan candidate =
          best.withWorkload(best.workload().limited(best.workload().clients(), operations));
      if (!fails(candidate)) {
        break;
      }
      best = candidate;
    }
    best = accept(best, best.withWorkload(best.workload().withSchedules(0)));
    best = accept(best, best.withWorkload(best.workload().withRetentionMs(0)));
    best = accept(best, best.withWorkload(best.workload().withQueued(0)));
    for (int workflows = best.workload().workflows() / 2;
        workflows >= 1 && runsLeft > 0;
        workflows /= 2) {
      SimPlan candidate = best.withWorkload(best.workload().withWorkflows(workflows));
      if (!fails(candidate)) {
        break;
      }
      best = candidate;
    }
    return best;
  }

  private SimPlan fewerNodes(SimPlan plan) {
    SimPlan best = plan;
    if (best.spares() > 0) {
      best = accept(best, best.withNodes(best.nodes(), 0));
    }
    while (best.nodes() > 3 && runsLeft > 0) {
      SimPlan candidate =
          best.withNodes(best.nodes() - (best.nodes() % 2 == 1 ? 2 : 1), best.spares());
      if (!fails(candidate)) {
        break;
      }
      best = candidate;
    }
    return best;
  }

  private SimPlan shorterFaults(SimPlan plan) {
    SimPlan best = plan;
    for (int i = 0; i < best.faults().size() && runsLeft > 0; i++) {
      Fault fault = best.faults().get(i);
      for (long shorter :
          new long[] {
            0, fault.durationMs() / 4, fault.durationMs() / 2, round(fault.durationMs())
          }) {
        if (shorter < fault.durationMs() && runsLeft > 0) {
          List<Fault> changed = new ArrayList<>(best.faults());
          changed.set(i, PlanJson.lasting(fault, shorter));
          SimPlan candidate = best.withFaults(changed);
          if (fails(candidate)) {
            best = candidate;
            break;
          }
        }
      }
    }
    return best;
  }

  private static long round(long ms) {
    return ms >= 1000 ? ms / 1000 * 1000 : ms >= 100 ? ms / 100 * 100 : ms;
  }
}
