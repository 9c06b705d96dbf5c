package io.raftoral.examples.service;

import io.raftoral.workflow.Workflow;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.io.UncheckedIOException;
import java.time.Duration;

/** Records the executions of side effects. Thread-safe. */
public interface Ledger extends AutoCloseable {
  /**
   * Records a call before it is executed.
   *
   * @throws IOException if recording fails, which fails the side effect
   * @throws InterruptedException if the side effect is interrupted
   */
  void record(ServiceCall call) throws IOException, InterruptedException;

  /** Records the side effect that is executing on this thread, and then waits like a service. */
  default void recordCurrentCall(Duration latency) {
    try {
      record(ServiceCall.of(Workflow.effect()));
      if (latency.isPositive()) Thread.sleep(latency);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new UncheckedIOException(new InterruptedIOException("the call was interrupted"));
    }
  }

  @Override
  void close();
}
