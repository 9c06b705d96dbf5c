package io.raftoral.workflow.internal.engine.replica;

import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.RunActivity;
import io.raftoral.workflow.RunProblem;
import io.raftoral.workflow.RunReplica;
import io.raftoral.workflow.RunThread;
import io.raftoral.workflow.internal.base.Texts;
import io.raftoral.workflow.internal.engine.limiter.EffectPermits;
import io.raftoral.workflow.internal.engine.runtime.EngineRuntime;
import io.raftoral.workflow.internal.engine.runtime.ShortLock;
import io.raftoral.workflow.internal.engine.state.model.BranchPath;
import io.raftoral.workflow.internal.engine.state.model.RunHead;
import io.raftoral.workflow.internal.support.RestartWarnings;
import io.raftoral.workflow.internal.wire.PauseQueues;
import java.lang.reflect.Type;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A read-only view of the state of an open run that only its threads know and its journal does not
 * record. Any node with a shadow can report what the branches are doing, because the shadow's
 * threads wait at the operations that the owner is executing. Thread-safe.
 *
 * @param node the name of the run's owner; empty if it is unknown
 */
public record LiveRun(RunHost host, RunServices services, String node) {
  /** The maximum number of stack frames shown. */
  private static final int MAX_FRAMES = 100;

  private static final long NANOS_PER_MS = 1_000_000;

  /** Returns the problem that prevents this replica from continuing, or null. */
  public @Nullable RunProblem problem() {
    try (ShortLock _ = host.hold()) {
      return host.blockage().problem();
    }
  }

  /** Whether the run could continue here, and waits for memory. */
  public boolean isWaitingForMemory() {
    try (ShortLock _ = host.hold()) {
      return host.residency().isQueued();
    }
  }

  public RunReplica.State state() {
    try (ShortLock _ = host.hold()) {
      if (host.blockage().isReportedAsBlocked()) {
        return RunReplica.State.BLOCKED;
      }
      if (host.isActive()) {
        return RunReplica.State.ACTIVE;
      }
      return host.incarnation() == null ? RunReplica.State.COLD : RunReplica.State.SHADOW;
    }
  }

  /** Whether a run with these activities may be executing a side effect; true if none is known. */
  public static boolean mayBeInEffect(List<RunActivity> activities) {
    return activities.isEmpty()
        || activities.stream().map(RunActivity::kind).anyMatch(List.of("effect", "code")::contains);
  }

  /** Lets {@link #activities} name a message that is held back. May read the store. */
  public void findHeldMessage() {
    Incarnation incarnation;
    try (ShortLock _ = host.hold()) {
      incarnation = host.incarnation();
    }
    if (incarnation != null) {
      incarnation.handlerGate().findHeldMessage();
    }
  }

  /** A busy thread and its activity. */
  private record BusyThread(RunActivity activity, EngineRuntime.EngineThread thread) {}

  /**
   * Returns the activities of up to {@code limit} unfinished branches, in order; for an evicted
   * run, what it was waiting for.
   */
  public List<RunActivity> activities(int limit) {
    try (ShortLock _ = host.hold()) {
      RunProblem problem = host.blockage().problem();
      if (problem != null && host.blockage().isReportedAsBlocked()) {
        return List.of(blockedActivity(problem));
      }
      List<RunActivity> evictedActivities = host.residency().activities();
      return evictedActivities.isEmpty()
          ? liveActivities(limit)
          : evictedActivities.stream().limit(limit).toList();
    }
  }

  /** Returns up to {@code limit} threads that are not waiting, each with its activity and stack. */
  public List<RunThread> threads(int limit) {
    List<BusyThread> found = new ArrayList<>();
    try (ShortLock _ = host.hold()) {
      for (Branch branch : unfinishedBranches(Integer.MAX_VALUE)) {
        EngineRuntime.EngineThread thread = branch.workingThread();
        if (thread != null && found.size() < limit) {
          found.add(new BusyThread(activityOf(branch), thread));
        }
      }
    }
    return found.stream()
        .map(each ->
            new RunThread(each.activity, Watchdog.frames(each.thread.stackTrace(), MAX_FRAMES)))
        .toList();
  }

  private List<Branch> unfinishedBranches(int limit) {
    Incarnation incarnation = host.incarnation();
    return incarnation == null
        ? List.of()
        : incarnation.branches().stream()
            .filter(branch -> !branch.isFinished())
            .limit(limit)
            .toList();
  }

  private RunActivity blockedActivity(RunProblem problem) {
    return new RunActivity(
        "",
        "blocked",
        "",
        0,
        Instant.ofEpochMilli(host.blockage().sinceMs()),
        null,
        services.config().node(),
        null,
        Texts.cut(problem.message(), RunActivity.MAX_ERROR),
        null,
        null);
  }

  /** Steps that may have begun come last, and take the place of at most one branch. */
  private List<RunActivity> liveActivities(int limit) {
    List<Branch> branches = unfinishedBranches(Integer.MAX_VALUE);
    List<RunActivity> unrecorded =
        branches.stream().flatMap(this::unrecordedAttemptOf).limit(limit).toList();
    return Stream.concat(
            branches.stream().limit(unrecorded.isEmpty() ? limit : limit - 1).map(this::activityOf),
            unrecorded.stream())
        .limit(limit)
        .toList();
  }

  /** Returns a step that may have begun, unless the branch is shown as executing it anyway. */
  private Stream<RunActivity> unrecordedAttemptOf(Branch branch) {
    return branch.effects().mayRepeatAttempt()
            && branch.currentOperation() instanceof Operation.Effect effect
            && !activityOf(branch).kind().equals("effect")
        ? Stream.of(
            activityOf(
                branch,
                RestartWarnings.UNRECORDED,
                effect.name(),
                effect.attempt(),
                new Operation.Span(effect.span().sinceMs(), RunHead.NEVER),
                null))
        : Stream.empty();
  }

  private RunActivity activityOf(Branch branch) {
    return switch (branch.currentOperation()) {
      case Operation.Effect effect -> {
        EffectPermits.PermitRequest awaited = branch.effects().awaitedPermit();
        if (awaited != null) {
          boolean paused = PauseQueues.isPauseQueue(awaited.queue());
          yield activityOf(
              branch,
              paused ? "paused" : "queue",
              paused ? effect.name() : awaited.queue(),
              paused ? effect.attempt() : 0,
              new Operation.Span(effect.span().sinceMs(), RunHead.NEVER),
              effect.failing());
        }
        if (branch.effects().isWaitingToStart()) {
          yield activityOf(
              branch,
              branch.effects().awaitedWorker() != null ? "worker" : "throttled",
              effect.name(),
              effect.attempt(),
              new Operation.Span(effect.span().sinceMs(), RunHead.NEVER),
              effect.failing());
        }
        Operation.Span running = branch.effects().span();
        Operation.Span span = running == null ? effect.span() : running;
        yield activityOf(branch, "effect", effect.name(), effect.attempt(), span, effect.failing());
      }
      case Operation.Wait wait -> {
        Operation.FailedAttempts failedAttempts = wait.failing();
        String kind = wait.purpose().name().toLowerCase(Locale.ROOT);
        yield activityOf(
            branch,
            kind,
            wait.name(),
            failedAttempts == null ? 0 : failedAttempts.attempts() + 1,
            wait.span(),
            failedAttempts);
      }
      case Operation.AwaitJoin joining ->
          activityOf(
              branch,
              "branches",
              "",
              0,
              new Operation.Span(joining.sinceMs(), RunHead.NEVER),
              null);
      case Operation.Compute compute ->
          activityOf(branch, "compute", compute.name(), 0, spanSinceLastProgress(branch), null);
      case null, default -> activityOf(branch, "code", "", 0, spanSinceLastProgress(branch), null);
    };
  }

  private Operation.Span spanSinceLastProgress(Branch branch) {
    long agoMs = (services.runtime().nanoTime() - branch.lastProgressNanos()) / NANOS_PER_MS;
    return new Operation.Span(services.clock().nowMs() - agoMs, RunHead.NEVER);
  }

  private RunActivity activityOf(
      Branch branch,
      String kind,
      String name,
      int attempt,
      Operation.Span span,
      Operation.@Nullable FailedAttempts failedAttempts) {
    long reportedMs = branch.progressReportedMs();
    return new RunActivity(
        branch.path().label(),
        kind,
        name,
        attempt,
        Instant.ofEpochMilli(span.sinceMs()),
        span.untilMs() == RunHead.NEVER ? null : Instant.ofEpochMilli(span.untilMs()),
        node,
        failedAttempts == null ? null : Instant.ofEpochMilli(failedAttempts.sinceMs()),
        failedAttempts != null
            ? failedAttempts.error()
            : kind.equals("child") ? branch.incarnation().handlerGate().describeHeldMessage() : "",
        kind.equals("effect") && reportedMs >= span.sinceMs()
            ? Instant.ofEpochMilli(reportedMs)
            : null,
        null);
  }

  /**
   * Returns the initial value of a variable as JSON, or null if it is unknown on this node.
   *
   * @throws RefusedException with code {@code UNAVAILABLE} if the run has not declared its
   *     variables yet
   */
  public byte @Nullable [] initialValue(String variable) {
    Branch main;
    boolean isStarting;
    try (ShortLock _ = host.hold()) {
      Incarnation incarnation = host.incarnation();
      main = incarnation == null ? null : incarnation.branch(BranchPath.MAIN);
      // The code is running but has not reached its first operation.
      isStarting =
          main != null
              && main.incarnation().positionCount() == 0
              && !main.isFinished()
              && main.isRunning()
              && !main.effects().occupiesBranchThread();
    }
    RunProgram.DeclaredVariable declaredVariable =
        main == null ? null : (RunProgram.DeclaredVariable) main.scope().variable(variable);
    if (declaredVariable == null && isStarting) {
      throw unavailable("is still starting");
    }
    return declaredVariable == null ? null : declaredVariable.initialJson();
  }

  /**
   * Returns the type as which a signal sent now would be decoded, or null if it is unknown on this
   * node.
   *
   * @param first whether the inbox holds no other signal that might be received first
   */
  public @Nullable Type signalType(String signal, boolean first) {
    Branch main;
    try (ShortLock _ = host.hold()) {
      Incarnation incarnation = host.incarnation();
      main = incarnation == null ? null : incarnation.branch(BranchPath.MAIN);
    }
    if (main == null) {
      return null;
    }
    Type awaited = first ? main.journal().awaitedSignalType(signal) : null;
    BranchScope.Handler handler = main.scope().handler(signal);
    return awaited != null || handler == null || handler.update() ? awaited : handler.argument();
  }

  private RefusedException unavailable(String reason) {
    return new RefusedException(
        RefusedException.Code.UNAVAILABLE,
        "workflow \"" + host.info().workflowId() + "\" " + reason + "; try again");
  }
}
