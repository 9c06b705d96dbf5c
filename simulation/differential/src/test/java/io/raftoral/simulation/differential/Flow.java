package io.raftoral.simulation.differential;

import io.raftoral.workflow.ParentClosePolicy;
import java.time.Duration;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * A common workflow API, so that a {@link Scenario}'s code runs on both Temporal and Raftoral. Each
 * implementation uses its engine as that engine's users would. Every workflow has a string as its
 * state. A query reads it, and the signal {@code append} and the update {@code add} append to it.
 */
interface Flow {
  /** Workflow code. */
  interface Program {
    String run(Flow flow, String input);
  }

  /** A started child. */
  interface Child {
    String result();

    void signal(String name, String value);

    void cancel();
  }

  String id();

  String state();

  /** Appends to the state, and returns the new state. */
  String append(String text);

  /** Calls {@link ExternalService} as an activity or side effect, with an hour between attempts. */
  String call(String name, int attempts);

  default String call(String name) {
    return call(name, 1);
  }

  void sleep(Duration duration);

  default void sleep(int hours) {
    sleep(Duration.ofHours(hours));
  }

  default String after(int hours, String result) {
    sleep(hours);
    return result;
  }

  void await(BooleanSupplier condition);

  boolean await(BooleanSupplier condition, int hours);

  String receive(String signal);

  void onSignal(String name, Consumer<String> handler);

  /** Registers an update whose validator rejects the empty string. */
  void onUpdate(String name, UnaryOperator<String> handler);

  List<String> all(List<Supplier<String>> branches);

  /** Returns the outcome of the first branch to end, after the others have been cancelled. */
  String race(List<Supplier<String>> branches);

  /** Runs steps, and the compensation if they throw. */
  String saga(Runnable compensation, Supplier<String> steps);

  /** Runs code in a {@code catch} or {@code finally} block, possibly after a cancellation. */
  void cleanUp(Runnable code);

  /** Starts the scenario's program with this ID. A null policy is the default. */
  Child child(String id, @Nullable ParentClosePolicy policy);

  default Child child(String id) {
    return child(id, null);
  }

  void signal(String id, String name, String value);

  void cancel(String id);

  String continueAsNew(String input);

  /** Throws an exception that fails the workflow, or the current update. */
  String fail();

  /** Returns the code's result, or "cancelled", "terminated", "refused" or "failed". */
  String attempt(Supplier<String> code);
}
