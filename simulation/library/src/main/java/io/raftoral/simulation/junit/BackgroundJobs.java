package io.raftoral.simulation.junit;

import io.raftoral.simulation.cluster.ClusterControl;
import io.raftoral.workflow.internal.client.SimulationHost;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.jspecify.annotations.Nullable;

/** The application's background work, such as the outbox's dispatcher, in one session. */
final class BackgroundJobs implements SimulationHost {
  private final String id;
  private final ClusterControl control;
  private final List<Job> jobs = new CopyOnWriteArrayList<>();
  private boolean isRunning;

  BackgroundJobs(String id, ClusterControl control) {
    this.id = id;
    this.control = control;
  }

  @Override
  public String id() {
    return id;
  }

  @Override
  public long nowMs() {
    return control.nowMs(1);
  }

  @Override
  public Runnable schedule(Job job) {
    jobs.add(job);
    return () -> jobs.remove(job);
  }

  void cancelAll() {
    jobs.clear();
  }

  boolean isRunning() {
    return isRunning;
  }

  boolean isIdle() {
    return !isRunning && nextDue() == null;
  }

  /** Runs the jobs that are due. Called between two events, also within a job's own requests. */
  void runDue() {
    for (Job job; !isRunning && (job = nextDue()) != null; ) {
      isRunning = true;
      try {
        job.run();
      } finally {
        isRunning = false;
      }
    }
  }

  /** Without a quorum, a job's request would wait for the test, which waits for the job. */
  private @Nullable Job nextDue() {
    for (Job job : jobs) {
      if (job.dueMs() <= nowMs() && control.active() != 0 && control.hasQuorum()) {
        return job;
      }
    }
    return null;
  }

  /** Returns the time that a skip must not pass. */
  long nextDueMs() {
    long first = Long.MAX_VALUE;
    for (Job job : jobs) {
      first = job.dueMs() > nowMs() ? Math.min(first, job.dueMs()) : first;
    }
    return first;
  }
}
