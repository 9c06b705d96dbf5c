package io.raftoral.workflow.internal.engine.replica;

import io.raftoral.workflow.LimitExceededException;
import io.raftoral.workflow.PayloadException;
import io.raftoral.workflow.ReplicatedVar;
import io.raftoral.workflow.RunProblem;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.internal.engine.runtime.ShortLock;
import io.raftoral.workflow.internal.engine.state.model.BranchPath;
import io.raftoral.workflow.internal.engine.state.model.Epoch;
import io.raftoral.workflow.internal.engine.state.model.Outcome;
import io.raftoral.workflow.internal.engine.state.model.RunHead;
import io.raftoral.workflow.internal.engine.state.model.RunInfo;
import io.raftoral.workflow.internal.engine.state.store.StateReader;
import io.raftoral.workflow.internal.weave.RunOfFormat;
import io.raftoral.workflow.internal.wire.Result;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A private replica that replays a run up to a given position and parks there, so that a query can
 * read its objects. It never becomes active. Thread-safe.
 */
public final class QueryReplica {
  private final RunHost host;
  private long position;
  private final StateReader reader;

  /** Starts replaying up to {@code position}, which must be applied. */
  public QueryReplica(
      RunServices services,
      RunInfo info,
      RunProgram code,
      SleepScheduler sleepScheduler,
      Watchdog watchdog,
      long position) {
    this.position = position;
    reader = services.reader();
    host =
        new RunHost(
            services, info, RunHead.openAt(position), code, Epoch.NONE, sleepScheduler, watchdog);
    host.startForQueries();
  }

  public RunInfo info() {
    return host.info();
  }

  /**
   * Continues the replay up to a {@linkplain Settlement settled} position. A replica that is
   * already past it stays at its current position, which is settled too.
   */
  public void advanceTo(long settledPosition) {
    try (ShortLock _ = host.hold()) {
      Incarnation current = host.incarnation();
      // Forked branches may have their own journals, which advance independently.
      if (settledPosition > position
          || !info().cooperative() && current != null && current.branches().size() > 1) {
        position = Math.max(position, settledPosition);
        host.onSnapshotRestored(RunHead.openAt(position));
      }
    }
  }

  /** Whether a thread is still executing workflow code. */
  public boolean isReplaying() {
    try (ShortLock _ = host.hold()) {
      Incarnation current = host.incarnation();
      return current != null && !current.isCaughtUp();
    }
  }

  /** Returns why the replica has stopped short of its position, or null if it has reached it. */
  public @Nullable String failure() {
    RunHead head = reader.headOrNull(info().slot(), info().run());
    RunStatus expected = head == null ? null : expectedEnd(head);
    try (ShortLock _ = host.hold()) {
      Branch main = main();
      RunProblem problem = host.blockage().problem();
      if (main != null) {
        if (main.journal().reader().isAtEnd()) {
          return null;
        }

        Outcome.Ended end = main.incarnation().guard().codeEnd();
        if (end == null
            || main.journal().position() != position - 1
            || head != null && !head.status().ended()) {
          return "the code waits before the end of the journal";
        }
        return expected == null || expected == end.status() || concernsValue(end.result())
            ? null
            : "the code now ends the run as " + end.status() + " instead of " + expected;
      }
      return problem == null
          ? "the node is in safe mode or suspects the run of crashing it, or the run was deleted"
          : problem.message();
    }
  }

  /**
   * Returns the status that the code must compute to have reached the run's final state. Returns
   * null unless the code alone has decided the run's end.
   */
  private @Nullable RunStatus expectedEnd(RunHead head) {
    boolean decidedByCode =
        switch (head.status()) {
          case COMPLETED, CANCELLED, CONTINUED_AS_NEW -> true;
          case FAILED ->
              // The run may have been deleted meanwhile.
              reader.newestEntries(info(), head.main().next(), 1).stream()
                  .anyMatch(last ->
                      last.outcome() instanceof Outcome.Ended end && !concernsValue(end.result()));
          default -> false;
        };
    return decidedByCode ? head.status() : null;
  }

  /** Whether a result can be stored depends on the node's configuration, which may have changed. */
  private static boolean concernsValue(Result result) {
    return result instanceof Result.Failure failure
        && (failure.isA(LimitExceededException.class.getName())
            || failure.isA(PayloadException.class.getName()));
  }

  /** The object of an annotated workflow; null for the plain API and before a delayed start. */
  public @Nullable Object workflowObject() {
    Incarnation current = host.incarnation();
    return current != null && current.context() instanceof RunOfFormat run
        ? run.workflowObject()
        : null;
  }

  /** The variables that the main branch has declared. */
  public List<ReplicatedVar<?>> variables() {
    try (ShortLock _ = host.hold()) {
      Branch main = main();
      return main == null ? List.of() : List.copyOf(main.scope().declaredVariables());
    }
  }

  private @Nullable Branch main() {
    Incarnation current = host.incarnation();
    return current == null ? null : current.branch(BranchPath.MAIN);
  }

  /** The estimated size of its threads and values. */
  public long sizeBytes() {
    try (ShortLock _ = host.hold()) {
      return host.residency().probeBytes();
    }
  }

  /** Ends the threads; see {@link RunHost#stop}. */
  public void stop(boolean abandon) {
    if (abandon) {
      host.stop(true);
    } else {
      host.closeAndDiscard();
    }
  }
}
