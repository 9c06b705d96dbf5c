package io.raftoral.benchmarks.load;

import java.io.IOException;

/** A running system together with the client that puts it under load. */
public interface Workload extends AutoCloseable {
  /** Keeps {@code outstanding} operations in flight, and measures after a warm-up. Repeatable. */
  ClosedLoop.Outcome run(int outstanding, double warmSeconds, double seconds)
      throws InterruptedException;

  @Override
  void close() throws IOException;
}
