package io.raftoral.workflow.internal.spi;

import io.raftoral.workflow.ConfigurationException;
import io.raftoral.workflow.RunClient;
import io.raftoral.workflow.TypedRun;
import io.raftoral.workflow.WorkflowRun;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.lint.LintPolicy;
import java.io.Serializable;
import java.lang.reflect.Type;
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
      RunClient client, Class<W> workflow, String id, @Nullable Object... input);

  /** Starts a run from a reference to its entry method. */
  <W, R extends @Nullable Object> TypedRun<W, R> start(
      RunClient client, Serializable entry, String id, @Nullable Object... input);

  /** Returns a handle to an existing run of a workflow class. */
  <W> WorkflowRun<W> find(RunClient client, Class<W> workflow, String id);

  /** Checks the arguments and starts a run of a workflow class asynchronously. */
  <W> CompletableFuture<WorkflowRun<W>> startAsync(
      RunClient client, Class<W> workflow, String id, @Nullable Object... input);

  /** Starts a run asynchronously from a reference to its entry method. */
  <W, R extends @Nullable Object> CompletableFuture<TypedRun<W, R>> startAsync(
      RunClient client, Serializable entry, String id, @Nullable Object... input);

  /** A handler method expressed in the plain API. */
  interface PlainHandler {
    /** Returns the name of the signal, update or query. */
    String name();

    /** Returns the type of the one value that holds all arguments. */
    Type inputType();

    /** Checks the arguments, and combines them into a value of {@link #inputType}. */
    @Nullable Object input(@Nullable Object... arguments);

    /** Returns the JSON for a call of this method on the workflow {@code id}. */
    String encodeArguments(String id, @Nullable Object... arguments);

    /** Decodes what this method returned in the workflow {@code id}. */
    @SuppressWarnings("TypeParameterUnusedInFormals") // the reference's type says what it returns
    <R extends @Nullable Object> R decodeResult(String id, String json);
  }

  /**
   * Resolves a method reference to its name and codecs.
   *
   * @param kind {@code SIGNAL}, {@code UPDATE} or {@code QUERY}
   * @throws ConfigurationException if the method is not a handler of that kind
   */
  PlainHandler handler(Serializable method, String kind);
}
