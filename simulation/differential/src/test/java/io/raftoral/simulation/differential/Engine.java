package io.raftoral.simulation.differential;

import java.time.Duration;

/**
 * The client operations that a {@link Scenario} performs on either Temporal or Raftoral, in virtual
 * time. Methods without an ID address the workflow {@link Scenario#MAIN}.
 */
interface Engine extends AutoCloseable {
  void start(String id);

  void signalWithStart(String name, String value);

  String updateWithStart(String name, String value);

  void signal(String name, String value);

  String update(String name, String value);

  String query();

  void cancel(String id);

  void terminate(String id);

  void advance(Duration duration);

  /** Returns the result of a workflow, or "running". Throws if it did not complete. */
  String result(String id);

  /** Returns the name of a client's exception, as in {@link Flow#attempt}. */
  String classify(RuntimeException thrown);

  @Override
  void close();
}
