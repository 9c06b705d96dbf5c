package io.raftoral.simulation.workload;

import io.raftoral.simulation.check.Invariant;
import io.raftoral.simulation.check.Marks;
import io.raftoral.simulation.check.Marks.Mark;
import io.raftoral.simulation.world.World;
import io.raftoral.workflow.internal.engine.WorkflowEngine;
import io.raftoral.workflow.internal.engine.replica.RunMemory;

/**
 * Gives the nodes of some plans a memory budget for only a few runs, and checks that they stay
 * within it.
 */
final class MemoryPressure {
  /**
   * The budget in all other plans. It is never reached, and is independent of the simulator's own
   * heap.
   */
  private static final long AMPLE_BYTES = 1L << 30;

  /** A lower bound on the memory of one loaded run. */
  private static final long MIN_RUN_BYTES = 4 << 10;

  /**
   * The number of runs allowed beyond the budget. A node always loads one owned run per type, and
   * that run may become a shadow before it is evicted.
   */
  private static final int EXTRA_RUNS = 2;

  private final World world;
  private final Marks marks;
  private final Invariant.Report report;
  private final boolean scarce;
  private final Long[] smallBudgets;

  /** Creates the check. If {@code allowed}, a third of all seeds get a small budget. */
  MemoryPressure(World world, Marks marks, Invariant.Report report, boolean allowed) {
    this(world, marks, report, allowed ? 1.0 / 3 : 0, 20_000L, 30_000L, 60_000L);
  }

  /** Creates the check. With the given probability, each process gets one of the small budgets. */
  MemoryPressure(
      World world, Marks marks, Invariant.Report report, double chance, Long... smallBudgets) {
    this.smallBudgets = smallBudgets;
    this.world = world;
    this.marks = marks;
    this.report = report;
    scarce = world.random("memory").chance(chance);
  }

  /** Returns the budget of the process with this number. */
  long budgetBytes(long process) {
    return scarce ? world.random("memory." + process).pick(smallBudgets) : AMPLE_BYTES;
  }

  /** Checks an engine that has applied entries. */
  void check(int node, WorkflowEngine engine) {
    if (!scarce) {
      return;
    }
    RunMemory.Usage usage = engine.status().memory();
    long maxRuns = usage.budgetBytes() / MIN_RUN_BYTES + EXTRA_RUNS;
    if (usage.loadedRuns() > maxRuns) {
      report.violated(
          Invariant.I12_BOUNDS, node, "at most " + maxRuns + " loaded runs", usage.toString());
    }
    hitIf(usage.evictedShadows() > 0, Mark.SHADOW_EVICTED);
    hitIf(usage.suspendedRuns() > 0, Mark.RUN_SUSPENDED_FOR_MEMORY);
    hitIf(usage.queuedRuns() > 0, Mark.RUN_QUEUED_FOR_MEMORY);
  }

  private void hitIf(boolean taken, Mark mark) {
    if (taken) {
      marks.hit(mark);
    }
  }
}
