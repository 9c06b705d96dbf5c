package io.raftoral.examples.service;

import io.raftoral.simulation.junit.VirtualCluster;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.WorkflowFailedException;
import java.time.Duration;
import java.util.function.Supplier;

/** Helpers for properties that cancel a run at a generated time. */
public final class Runs {
  /** The unit of generated times. A {@link RemoteService} request takes three of them. */
  public static final Duration TICK = Duration.ofMillis(700);

  private Runs() {}

  /** Sends a request after some ticks, and returns false if the run had already ended. */
  public static boolean sendAfter(VirtualCluster cluster, int ticks, Runnable request) {
    cluster.advance(TICK.multipliedBy(ticks));
    try {
      request.run();
      return true;
    } catch (RefusedException e) {
      if (e.code() != RefusedException.Code.RUN_ENDED) throw e;
      return false;
    }
  }

  /** Waits for a run's result, and returns how the run has ended. */
  public static RunStatus end(Supplier<?> result) {
    try {
      Object _ = result.get();
      return RunStatus.COMPLETED;
    } catch (WorkflowFailedException e) {
      return e.status();
    }
  }
}
