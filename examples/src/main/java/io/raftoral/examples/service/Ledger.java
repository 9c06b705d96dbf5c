package io.raftoral.examples.service;

import java.io.IOException;

/** Records the executions of side effects. Thread-safe. */
public interface Ledger extends AutoCloseable {
  /**
   * Records a call before it is executed.
   *
   * @throws IOException if recording fails, which fails the side effect
   * @throws InterruptedException if the side effect is interrupted
   */
  void record(ServiceCall call) throws IOException, InterruptedException;

  @Override
  void close();
}
