package io.raftoral.workflow;

import io.raftoral.workflow.lint.LintPolicy;
import java.io.Serializable;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Adapts annotated workflow classes to the plain API, on behalf of the overloads that take classes
 * and method references. This is a service provider interface, not intended for applications.
 */
public interface AnnotatedClasses {
  /**
   * Creates the workflow type of an annotated class.
   *
   * @param weave whether to weave the class (rewrite its bytecode) now if it was not woven at build
   *     time
   * @param lint the policy for nondeterministic code
   * @param dependencies the constructor arguments, shared by all instances unless wrapped in {@link
   *     io.raftoral.workflow.PerRun}
   * @throws ConfigurationException if the class is not a valid workflow; the message lists every
   *     problem
   */
  WorkflowType<?, ?> type(
      Class<?> workflow, boolean weave, LintPolicy lint, Object... dependencies);

  /**
   * Checks a plain workflow at registration for value types that would not survive serialization,
   * and logs them.
   *
   * @throws ConfigurationException instead of logging, if {@code lint} treats all findings as
   *     errors
   */
  void checkValues(WorkflowType<?, ?> type, LintPolicy lint);

  /**
   * A start request expressed in the plain API.
   *
   * @param type a workflow type that can be used to start a run, but not to execute one
   */
  record PlainStart(WorkflowType<Object, ?> type, Object input) {}

  /**
   * Converts an entry method reference and its arguments to a start request of the plain API.
   *
   * @throws ConfigurationException if the method is not an entry method, or the arguments do not
   *     match
   */
  PlainStart plain(Serializable entry, @Nullable Object... input);

  /** Checks the arguments and starts a run of a workflow class. */
  <W> WorkflowRun<W> start(
      RaftoralClient client, Class<W> workflow, String id, @Nullable Object... input);

  /** Starts a run from a reference to its entry method. */
  <W, R extends @Nullable Object> TypedRun<W, R> start(
      RaftoralClient client, Serializable entry, String id, @Nullable Object... input);

  /** Returns a handle to an existing run of a workflow class. */
  <W> WorkflowRun<W> find(RaftoralClient client, Class<W> workflow, String id);

  /** Checks the arguments and starts a run of a workflow class asynchronously. */
  default <W> CompletableFuture<WorkflowRun<W>> startAsync(
      RaftoralClient client, Class<W> workflow, String id, @Nullable Object... input) {
    throw new UnsupportedOperationException("this provider does not support asynchronous calls");
  }

  /** Starts a run asynchronously from a reference to its entry method. */
  default <W, R extends @Nullable Object> CompletableFuture<TypedRun<W, R>> startAsync(
      RaftoralClient client, Serializable entry, String id, @Nullable Object... input) {
    throw new UnsupportedOperationException("this provider does not support asynchronous calls");
  }

  /** Starts a run unless it exists, calls one of its update methods, and returns the result. */
  @SuppressWarnings("TypeParameterUnusedInFormals") // the reference's type says what it returns
  default <R extends @Nullable Object> R startAndUpdate(
      RaftoralClient client,
      PlainStart start,
      String id,
      Serializable update,
      @Nullable Object... arguments) {
    throw new UnsupportedOperationException("this provider does not support update-with-start");
  }

  /** Calls a signal method of another run from workflow code. */
  default void signal(
      WorkflowContext sender, String id, Serializable signal, @Nullable Object... arguments) {
    throw new UnsupportedOperationException(
        "this provider does not support signals between workflows");
  }
}
