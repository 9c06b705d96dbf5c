package io.raftoral.simulation.junit;

import io.raftoral.proto.log.QueuedLog;
import io.raftoral.simulation.cluster.ClusterControl;
import io.raftoral.workflow.RunActivity;
import io.raftoral.workflow.RunDescription;
import io.raftoral.workflow.RunFilter;
import io.raftoral.workflow.RunProblem;
import io.raftoral.workflow.RunSummary;
import io.raftoral.workflow.RunThread;
import io.raftoral.workflow.RunWarning;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.internal.annotated.Calls;
import io.raftoral.workflow.internal.engine.WorkflowEngine;
import io.raftoral.workflow.internal.wire.Answer;
import io.raftoral.workflow.internal.wire.Request;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.SequencedSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Explains errors in a user's workflow or test. Each message gives the problem, its location and
 * the fix, in that order.
 */
final class UserErrors {
  private static final Logger LOG = QueuedLog.of(UserErrors.class);

  private final ClusterControl control;
  private final SequencedSet<String> mutations = new LinkedHashSet<>();
  private boolean forbidsMutations;
  private List<WorkflowType<?, ?>> types;
  private boolean deployed;
  private final Set<String> allowedHandlerFailures = new HashSet<>();

  private record HandlerFailure(int node, String workflowId, String warning) {}

  private @Nullable HandlerFailure handlerFailure;
  private @Nullable String refusedStep;

  private final Set<String> allowedBugs = new HashSet<>();
  private @Nullable String bug;

  /** A replica that has diverged from the journal. */
  private record DivergedReplica(
      int node, String workflowId, RunProblem problem, boolean deployed) {}

  private @Nullable DivergedReplica firstDivergedReplica;
  private @Nullable DivergedReplica firstDeferredReplica;
  private @Nullable String divergence;

  UserErrors(ClusterControl control, List<WorkflowType<?, ?>> types) {
    this.control = control;
    this.types = List.copyOf(types);
  }

  void deployed(List<WorkflowType<?, ?>> deployedTypes) {
    types = deployedTypes;
    deployed = true;
  }

  /** Describes the first divergence, or returns null. */
  @Nullable String divergence() {
    if (divergence == null && firstDivergedReplica != null) {
      divergence = explain(firstDivergedReplica);
    }
    return divergence;
  }

  /**
   * Explains a divergence between workflow code and its journal. The findings of the determinism
   * lint come first, because they name the call to replace.
   */
  private String explain(DivergedReplica replica) {
    RunProblem problem = replica.problem;
    if (problem.expected().isEmpty() && problem.actual().isEmpty()
        || !replica.deployed && problem.message().startsWith("this node's code cannot read")) {
      return "workflow " + replica.workflowId + " is blocked: " + problem.message();
    }
    // If only a side effect's arguments differ, the expected and actual operations are equal.
    boolean isArgument = problem.message().contains(" of @SideEffect ");
    String mismatch =
        isArgument
            ? problem.message()
            : "at "
                + problem.line()
                + " its code produced \""
                + problem.actual()
                + "\" on n"
                + replica.node
                + ", but \""
                + problem.expected()
                + "\" was recorded";
    WorkflowEngine engine = control.engine(replica.node);
    RunDescription run = engine == null ? null : engine.views().describe(replica.workflowId);
    List<String> lintFindings =
        types.stream()
            .filter(each ->
                run != null
                    && each.name().equals(run.summary().type())
                    && each.version() == run.summary().version())
            .flatMap(each -> Calls.suspects(each).stream())
            // Findings on the line of the divergence come first.
            .sorted(Comparator.comparing(each -> !each.contains(location(problem.line()))))
            .toList();
    if (replica.deployed && lintFindings.isEmpty()) {
      return "workflow "
          + replica.workflowId
          + " was started with different code than is deployed: "
          + problem.message();
    }
    return "workflow "
        + replica.workflowId
        + " is not deterministic: "
        + (lintFindings.isEmpty()
            ? isArgument
                ? mismatch
                : mismatch
                    + "; values that vary between executions must come from the workflow's context, or from a side effect"
            : String.join("\n  ", lintFindings) + "\n" + mismatch);
  }

  /** Formats a file and line as in stack traces and lint findings. */
  private static String location(String line) {
    return line.substring(Math.max(0, line.lastIndexOf('(')));
  }

  /** Records a divergence. Only the first is kept. */
  void diverged(int node, String workflowId, RunProblem problem) {
    if (firstDivergedReplica == null) {
      firstDivergedReplica = new DivergedReplica(node, workflowId, problem, deployed);
    }
  }

  /** Records a divergence that need not block its replica, such as other side effect arguments. */
  void deferDivergence(int node, String workflowId, RunProblem problem) {
    if (firstDeferredReplica == null) {
      firstDeferredReplica = new DivergedReplica(node, workflowId, problem, deployed);
    }
  }

  void reportDeferredDivergence() {
    if (firstDivergedReplica == null) {
      firstDivergedReplica = firstDeferredReplica;
    }
  }

  /** Describes the code that is blocked on a thread outside the simulation. */
  String blocking() {
    for (int node = 1; node <= control.nodes(); node++) {
      WorkflowEngine engine = control.engine(node);
      String description = engine == null ? null : blocking(engine);
      if (description != null) {
        return description;
      }
    }
    return "the code under test blocked on another thread, Thread.sleep, I/O or a lock: in a simulation only side effects"
        + " may block, and only if the cluster is built with effectsMayBlock()";
  }

  private static @Nullable String blocking(WorkflowEngine leaderEngine) {
    for (RunSummary run : listRuns(leaderEngine)) {
      for (RunThread thread : leaderEngine.views().replicaWithThreads(run.workflowId()).threads()) {
        String line =
            thread.stack().stream()
                .filter(each -> !each.startsWith("java."))
                .findFirst()
                .orElse("");
        if (!line.isEmpty()) {
          return thread.activity().kind().equals("effect")
              ? "side effect "
                  + thread.activity().name()
                  + " of workflow "
                  + run.workflowId()
                  + " waits for another thread, at "
                  + line
                  + ": build the cluster with effectsMayBlock(), or make the test double return immediately"
              : "the code of workflow "
                  + run.workflowId()
                  + " blocks, at "
                  + line
                  + ": wait with the context's sleep, await and"
                  + " receive, and move blocking calls into a side effect";
        }
      }
    }
    return null;
  }

  /** Explains why a run has not ended. */
  String unfinished(String workflowId) {
    WorkflowEngine leaderEngine = leaderEngine();
    RunDescription run = leaderEngine == null ? null : leaderEngine.views().describe(workflowId);
    if (run == null) {
      return leaderEngine == null
          ? ""
          : ": no run has this ID (it was deleted, or everyStepOf or open has replaced the cluster)";
    }
    if (run.problem() != null) {
      return ": it is blocked: " + run.problem();
    }
    String unreceivedSignals =
        run.signals().isEmpty()
            ? ""
            : ", and was sent " + String.join(", ", run.signals()) + ", which it does not receive";
    String unreadableSignal =
        run.journal().stream()
            .filter(each -> each.value().contains(" (ignored: "))
            .map(each -> ", and could not read signal " + each.name() + " " + each.value())
            .findFirst()
            .orElse("");
    Optional<RunActivity> currentActivity = RunActivity.foremost(run.activities());
    String endlessRunHint =
        currentActivity.filter(each -> each.until() != null || each.kind().equals("code")).isEmpty()
            ? ""
            : "; if it runs forever, end it from the test with cancel or a signal (in everyStepOf, use withRequestsAfter(…))";
    return currentActivity.map(each -> ": it " + each.text()).orElse("")
        + unreceivedSignals
        + unreadableSignal
        + endlessRunHint;
  }

  private @Nullable WorkflowEngine leaderEngine() {
    return control.active() == 0 ? null : control.engine(control.active());
  }

  private static List<RunSummary> listRuns(WorkflowEngine engine) {
    return engine.views().answer(new Request.ListRuns(RunFilter.ALL)) instanceof Answer.Listed runs
        ? runs.page().runs()
        : List.of();
  }

  /** Warns once for each variable that is changed in place. */
  void changedInPlace(String workflowType, String variable) {
    String message =
        "workflow type "
            + workflowType
            + " changed the value of replicated variable "
            + variable
            + " in place. Only assignments are recorded, so search and describe miss the change, and so do queries"
            + " unless the lint reports it; assign the changed value, or use ReplicatedList or ReplicatedMap";
    if (mutations.add(message)) {
      LOG.warn("{}", message);
    }
  }

  void allowBugs(String workflowId) {
    allowedBugs.add(workflowId);
  }

  void blockedOnBug(String workflowId, RunProblem problem) {
    if (bug == null && !allowedBugs.contains(workflowId)) {
      bug =
          "workflow "
              + workflowId
              + " is blocked: "
              + problem.message()
              + ". If the test expects this, call cluster.allowBugs(\""
              + workflowId
              + "\") first\n\tat "
              + String.join("\n\tat ", problem.stack());
    }
  }

  /** Describes the first bug that the test does not allow, or returns null. */
  @Nullable String bug() {
    return bug;
  }

  void allowHandlerFailures(String workflowId) {
    allowedHandlerFailures.add(workflowId);
  }

  /** Records a warning that fails the test. */
  void warned(int node, String workflowId, RunWarning warning) {
    if (warning.kind().equals(RunWarning.HANDLER_FAILED)
        && handlerFailure == null
        && !allowedHandlerFailures.contains(workflowId)) {
      handlerFailure = new HandlerFailure(node, workflowId, warning.message());
    } else if (warning.kind().equals(RunWarning.STEP_REFUSED) && refusedStep == null) {
      refusedStep = "workflow " + workflowId + ": " + warning.message();
    }
  }

  /** Describes the first step that cancelled code was not allowed to take, or returns null. */
  @Nullable String refusedStep() {
    return refusedStep;
  }

  /**
   * Describes the first failure of a signal handler that the test does not allow, or returns null.
   */
  @Nullable String handlerFailure() {
    HandlerFailure failure = handlerFailure;
    if (failure == null) {
      return null;
    }
    // A warning contains no values, so the exception's message and stack trace come from the
    // journal.
    WorkflowEngine engine = control.engine(failure.node);
    RunDescription run = engine == null ? null : engine.views().describe(failure.workflowId);
    String trace =
        run == null
            ? ""
            : run.journal().reversed().stream()
                .map(RunDescription.Checkpoint::value)
                .filter(value -> value.contains("\n\tat "))
                .findFirst()
                .orElse("");
    return "workflow "
        + failure.workflowId
        + ": "
        + failure.warning
        + ". If the test expects this, call cluster.allowHandlerFailures(\""
        + failure.workflowId
        + "\") first\n"
        + trace;
  }

  void forbidMutations() {
    forbidsMutations = true;
  }

  /** Describes the first in-place change if the test forbids them; otherwise null. */
  @Nullable String forbiddenMutation() {
    return forbidsMutations && !mutations.isEmpty() ? mutations.getFirst() : null;
  }
}
