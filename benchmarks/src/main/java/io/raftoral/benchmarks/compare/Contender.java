package io.raftoral.benchmarks.compare;

import io.raftoral.benchmarks.load.ClosedLoop;
import java.io.IOException;

/**
 * A system under load, with its client in this JVM. Started by a {@link Factory}; closing it may
 * leave files behind.
 */
public interface Contender extends AutoCloseable {
  /** The variant of those that put workflows into a queue, where they wait. */
  String INTO_QUEUE = "into-queue";

  /** The variant of those whose workflows come from a queue, and end. */
  String THROUGH_QUEUE = "through-queue";

  /**
   * The variant whose steps are dispatched to workers through the server, instead of running next
   * to the workflow.
   */
  String WORKERS = "workers";

  /** The number of steps that a worker may run concurrently, in every system. */
  int WORKER_CONCURRENCY = 256;

  /**
   * The system property with the path of the {@code temporal} executable, if it is not to be taken
   * from the path.
   */
  String TEMPORAL_PROPERTY = "raftoral.bench.temporal";

  /** How many workflows that queue lets run at a time. */
  int QUEUE_LETS_RUN = 100;

  /** The command bytes between snapshots of RaftServer, whose default this is, and of SOFAJRaft. */
  long SNAPSHOT_BYTES = 64L << 20;

  /** Runs load for {@code warmSeconds}, then measures for {@code seconds}. May be called again. */
  ClosedLoop.Outcome run(int outstanding, double warmSeconds, double seconds)
      throws InterruptedException;

  @Override
  void close() throws IOException;

  /** Starts a system, and returns when it takes load. */
  @FunctionalInterface
  interface Factory {
    /**
     * Starts it with what {@code plan} says.
     *
     * @throws UnavailableException if the machine lacks something that the system needs
     */
    Contender start(TrialPlan plan) throws Exception;
  }

  /** This machine lacks something; the message says what, and how to get it. */
  final class UnavailableException extends Exception {
    private static final long serialVersionUID = 1;

    /** {@code needed} is what is missing, and how to get it. */
    public UnavailableException(String needed) {
      super(needed);
    }
  }
}
