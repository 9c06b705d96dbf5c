package io.raftoral.benchmarks.features;

import java.time.Instant;

/**
 * Calls {@link FeatureWorkflow}s through one of the product's interfaces. Inputs are JSON. Methods
 * with a default are missing from some interface, and {@link Feature} does not call them there.
 */
interface FeatureClient extends AutoCloseable {
  /** The page size of listings. */
  int PAGE = 100;

  void start(String id, String input);

  long result(String id);

  void signal(String id, long value);

  long update(String id, long value);

  long query(String id, long value);

  void cancel(String id);

  default void enqueue(String id, String input) {
    throw new UnsupportedOperationException();
  }

  default void complete(String token, long value) {
    throw new UnsupportedOperationException();
  }

  /** Watches the variable {@code total} until the run ends, and returns the sum of its values. */
  default long watch(String id) {
    throw new UnsupportedOperationException();
  }

  /** Returns the number of side effects in a run's history. */
  default long countSteps(String id) {
    throw new UnsupportedOperationException();
  }

  /** Returns whether a run's description says that it has completed. */
  default boolean isCompleted(String id) {
    throw new UnsupportedOperationException();
  }

  /** Lists the runs with an ID prefix and a minimum label, or any if that is 0, and counts them. */
  default long countRuns(String idPrefix, long minLabel) {
    throw new UnsupportedOperationException();
  }

  /** Creates a daily schedule, and backfills a period. */
  default void backfill(String schedule, String input, Instant from, Instant before) {
    throw new UnsupportedOperationException();
  }

  /** Starts a worker that returns each task's input, until this client is closed. */
  default void serve(String task) {
    throw new UnsupportedOperationException();
  }

  @Override
  default void close() {}
}
