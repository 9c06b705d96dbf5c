package io.raftoral.simulation.workload;

import io.raftoral.workflow.EffectBody;
import io.raftoral.workflow.EffectContext;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.WorkflowCode;
import io.raftoral.workflow.WorkflowContext;
import io.raftoral.workflow.WorkflowType;
import java.net.ConnectException;
import java.util.List;

/**
 * The two builds that {@link DeploymentWorkload} switches between. The new build adds a fee step
 * behind a version marker (the <i>marked step</i>) to the order workflow, a second version of that
 * workflow, and the child type that the parent workflow starts.
 */
final class DeployedPrograms {
  static final String ORDER = "order";
  static final String PARENT = "parent";
  static final String PAID = "paid";
  static final String FEE = "fee";
  static final String NO_FEE = "no fee";
  static final String REFUSED = "refused";

  private static final WorkflowType<String, String> CHILD =
      type("report", 1, (context, input) -> "reported");

  /** Observes the programs, and performs their side effects. */
  interface Observer {
    /** Runs a side effect, which takes some time. */
    void call(EffectContext effect) throws InterruptedException, ConnectException;

    /** A replica whose earlier steps are committed has continued without the marked step. */
    void skippedFee(String workflowId);
  }

  private DeployedPrograms() {}

  static List<WorkflowType<?, ?>> build(boolean isNew, Observer observer) {
    WorkflowType<String, String> parent = type(PARENT, 1, DeployedPrograms::parent);
    return isNew
        ? List.of(
            parent,
            CHILD,
            type(ORDER, 1, new MarkedOrder(observer)),
            type(ORDER, 2, new MarkedOrder(observer)))
        : List.of(parent, type(ORDER, 1, new UnmarkedOrder(observer)));
  }

  private static WorkflowType<String, String> type(
      String name, int version, WorkflowCode<String, String> code) {
    return WorkflowType.of(name, version, String.class, String.class, code);
  }

  private record UnmarkedOrder(Observer observer) implements WorkflowCode<String, String> {
    @Override
    public String run(WorkflowContext context, String steps) {
      begin(context, steps, observer);
      return finish(context, steps, observer, false);
    }
  }

  private record MarkedOrder(Observer observer) implements WorkflowCode<String, String> {
    @Override
    public String run(WorkflowContext context, String steps) {
      begin(context, steps, observer);
      return finish(context, steps, observer, context.changed("fee"));
    }
  }

  /** Runs the part before the marker: a side effect, if {@code steps} contains {@code c}. */
  private static void begin(WorkflowContext context, String steps, Observer observer) {
    if (steps.contains("c")) {
      call(context, "charge", observer);
    }
  }

  /**
   * Runs the part after the marker: the fee if enabled, a side effect if {@code steps} contains
   * {@code s}, and a wait that records nothing until it ends.
   */
  private static String finish(
      WorkflowContext context, String steps, Observer observer, boolean fee) {
    if (fee) {
      call(context, FEE, observer);
    } else {
      context.commit();
      observer.skippedFee(context.workflowId());
    }
    if (steps.contains("s")) {
      call(context, "ship", observer);
    }
    context.receive(PAID, String.class);
    return fee ? FEE : NO_FEE;
  }

  private static void call(WorkflowContext context, String effect, Observer observer) {
    EffectBody<Boolean> body =
        call -> {
          observer.call(call);
          return true;
        };
    context.sideEffect(effect, Boolean.class, body).withTimeout(Program.LONG_TIMEOUT).call();
  }

  private static String parent(WorkflowContext context, String input) {
    try {
      return context.startChild(CHILD, context.workflowId() + "/child", input).result();
    } catch (RefusedException missing) {
      return REFUSED;
    }
  }
}
