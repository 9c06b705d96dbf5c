package io.raftoral.workflow.annotation;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Marks a class as a workflow. For each run, every replica creates its own instance through the
 * constructor and calls its <em>entry method</em>. The entry method is the single public method
 * that is neither static nor annotated or, if the class has no public one, the only non-private
 * method. Its parameters are the run's input and its return value is the result. Both must survive
 * a JSON round trip.
 *
 * <p>Workflow code is plain, single-threaded Java and must be deterministic. Use {@link
 * io.raftoral.workflow.Workflow} for time, randomness and sleeping, {@link SideEffect} methods to
 * call external systems, and {@link Replicated} fields for durable state. The determinism lint
 * reports violations.
 */
@Documented
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.TYPE)
public @interface DistributedWorkflow {
  /**
   * The workflow type name, used to start and list runs. Defaults to the simple name of the class.
   */
  String name() default "";

  /**
   * The workflow version, which must be positive. Increase it when the order or the names of
   * durable operations change.
   */
  int version() default 1;

  /**
   * Concerns only the stored runs of editions 1 and 2, and must be omitted or 3. See {@link
   * io.raftoral.workflow.WorkflowType#withEdition}.
   */
  int edition() default 0;

  /**
   * Confirms, for one upgrade, that the steps without a retry policy are safe to repeat. See {@link
   * io.raftoral.workflow.WorkflowType#withDefaultRetriesAccepted}.
   */
  boolean defaultRetriesAccepted() default false;

  /**
   * Selects the nodes that must be able to run this workflow. The default is all members. {@code
   * "*"} selects the nodes on which it is registered, and any other string selects the nodes with
   * that {@linkplain io.raftoral.workflow.NodeBuilder#label label}. See {@link
   * io.raftoral.workflow.WorkflowType#withRunsOn}.
   */
  String runsOn() default "";

  /**
   * The search attributes by which runs can be found and listed, such as a customer or an amount.
   * Each is the name of a {@link Replicated} field, a header or a field of the input. See {@link
   * io.raftoral.workflow.WorkflowType#withSearchable}.
   */
  String[] searchable() default {};

  /**
   * Further exceptions that indicate a bug in the workflow code, as {@code NullPointerException}
   * does. They block the run until fixed code is deployed, instead of compensating and failing it.
   * See {@link io.raftoral.workflow.WorkflowType#withSuspendOn}.
   */
  Class<? extends Throwable>[] suspendOn() default {};
}
