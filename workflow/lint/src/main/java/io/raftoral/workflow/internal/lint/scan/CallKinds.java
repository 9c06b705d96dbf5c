package io.raftoral.workflow.internal.lint.scan;

import java.util.Set;
import java.util.regex.Pattern;

/**
 * Classifies calls for the determinism lint: whether they run side effects, start branches, log, or
 * write to the journal.
 */
final class CallKinds {
  private static final Pattern LOG =
      Pattern.compile(
          "org/slf4j/(Logger|spi/.*|event/.*)|java/util/logging/.*|java/lang/System\\$Logger|org/apache/logging/.*"
              + "|org/apache/log4j/.*|org/apache/commons/logging/.*|org/jboss/logging/.*|com/google/common/flogger/.*"
              + "|io/micrometer/core/instrument/(Counter|Timer|Gauge|MeterRegistry|DistributionSummary|Metrics)");

  /** Matches the API calls that are deterministic and have no external effect. */
  private static final Pattern UNOBSERVABLE_METHODS =
      Pattern.compile(
          "now|find|logger|id|isRunning|version|changed|context|token|workflow.*|get|size|isEmpty|contains.*");

  private static final Pattern DURABLE_API_CLASSES =
      Pattern.compile(
          "io/raftoral/workflow/(Workflow|WorkflowContext|Completion|Effect|Replicated[A-Z]\\w*|ChildWorkflow|ExternalWorkflow|WorkflowHandle|Saga)");

  private static final Set<String> CONTEXTS =
      Set.of("io/raftoral/workflow/Workflow", "io/raftoral/workflow/WorkflowContext");
  private static final Set<String> PARALLEL = Set.of("all", "allSettled", "any", "race");
  private static final Set<String> PRINTS = Set.of("print", "println", "flush");

  private CallKinds() {}

  /**
   * Whether the call's lambdas are exempt from the lint, because their results are recorded or they
   * only name another workflow.
   */
  static boolean isBody(MethodCall call) {
    return switch (call.owner()) {
      case "io/raftoral/workflow/Workflow", "io/raftoral/workflow/WorkflowContext" ->
          call.name().equals("sideEffect")
              || call.name().equals("compute")
              || call.name().equals("startChild");
      case "io/raftoral/workflow/ExternalWorkflow" -> true;
      case "io/raftoral/workflow/Effect" -> call.name().startsWith("with");
      case "io/raftoral/agents/ModelCalls" -> call.name().matches("ask|askAloud");
      case "io/raftoral/agents/ToolCalls" -> call.name().equals("call");
      default -> false;
    };
  }

  /** Whether the call runs its arguments as parallel branches. */
  static boolean isParallel(MethodCall call) {
    return CONTEXTS.contains(call.owner()) && PARALLEL.contains(call.name());
  }

  /** Whether the call only logs. */
  static boolean isLog(MethodCall call) {
    return LOG.matcher(call.owner()).matches()
        || call.owner().equals("java/io/PrintStream") && PRINTS.contains(call.name())
        || call.isOf("java/lang/IO", "println");
  }

  /** Whether the call writes to the journal, so that its order matters. */
  static boolean isDurable(MethodCall call) {
    return call.owner().startsWith("io/raftoral/workflow/")
        && DURABLE_API_CLASSES.matcher(call.owner()).matches()
        && !UNOBSERVABLE_METHODS.matcher(call.name()).matches();
  }
}
