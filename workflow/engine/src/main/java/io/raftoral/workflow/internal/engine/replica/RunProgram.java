package io.raftoral.workflow.internal.engine.replica;

import io.raftoral.workflow.Standby;
import io.raftoral.workflow.WorkflowContext;
import java.lang.reflect.Type;
import java.util.List;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The workflow code of a run, as its replica sees it. The {@code operation} package implements it.
 */
public interface RunProgram {
  /** Returns an error message if the type is not registered on this node, otherwise null. */
  @Nullable String missingCodeMessage();

  /** Whether the code runs for the replay check of a new build. */
  boolean isCheck();

  /** Whether the deployed code gives the runs of older editions today's step defaults. */
  boolean declaresEdition();

  /** A hash of the code, by which nodes detect whether they run the same release. */
  int fingerprint();

  /**
   * Whether this node may lack the code without being blocked: other nodes own the run, and it only
   * stores the journal.
   */
  boolean mayBeMissing();

  /** Releases the large input, which must not stay in memory if the run does not start now. */
  void dropInput();

  /** The type's standby mode, which determines whether passive nodes run a shadow. */
  Standby standby();

  /** The exceptions that the type declares to be bugs; see {@link Suspension}. */
  List<Class<? extends Throwable>> suspendOn();

  /**
   * The type used to encode the next run's input: the declared type if the value fits it, otherwise
   * the value's class.
   */
  Type nextInputType(@Nullable Object input);

  /** Prepares the code to run in a new incarnation. */
  Execution newExecution(Incarnation incarnation, RunHost host);

  /** One execution of the code, from its first line. */
  interface Execution {
    /** The context that the code sees, shared by all branches. */
    WorkflowContext context();

    /** Called on a branch's thread before it performs an operation. */
    void beforeOperation();

    /** Runs the code to its end, on the main branch's thread, and records the result. */
    void run(BooleanSupplier timedOut);
  }

  /** A replicated variable that the code has declared. */
  interface DeclaredVariable {
    /** The initial value as JSON. Any thread. */
    byte[] initialJson();
  }
}
