package io.raftoral.simulation.workload;

import io.raftoral.simulation.check.Marks;
import io.raftoral.simulation.check.Marks.Mark;
import io.raftoral.simulation.workflow.StateKey;
import io.raftoral.simulation.workload.ReferenceState.Step;
import io.raftoral.workflow.IdReuse;
import io.raftoral.workflow.RunDivergence;
import io.raftoral.workflow.RunStatistics;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.internal.base.RecordedRule;
import io.raftoral.workflow.internal.engine.state.model.Applied;
import io.raftoral.workflow.internal.engine.state.model.Applied.RequestStatus;
import io.raftoral.workflow.internal.engine.state.model.BranchPath;
import io.raftoral.workflow.internal.engine.state.model.Command;
import io.raftoral.workflow.internal.engine.state.model.Epoch;
import io.raftoral.workflow.internal.engine.state.model.GroupMetadata;
import io.raftoral.workflow.internal.engine.state.model.Outcome;
import io.raftoral.workflow.internal.engine.state.model.RunHead;
import io.raftoral.workflow.internal.engine.state.model.RunInfo;
import io.raftoral.workflow.internal.engine.state.store.StateReader;
import io.raftoral.workflow.internal.wire.CompletionToken;
import io.raftoral.workflow.internal.wire.Request;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Checks what each command does to runs: deduplication, ID reuse, inboxes, timeouts, children,
 * sleep and deletion. {@link ReferenceState} calls it after every command. A run's <i>head</i> is
 * the stored record of its status and journal position.
 */
final class RunRules {
  /** For how long request IDs must survive new runs of their workflow. */
  private static final long DEDUPLICATION_MS = 600_000;

  /** A stored run, and the state that it must have according to earlier commands. */
  static final class Run {
    RunInfo info;
    RunHead head;
    boolean queued;

    /** The first run of its continue-as-new chain. */
    long chainStart;

    /** When its head last changed. */
    long changedMs;

    /** The latest outcome of its main branch; null if it has recorded none itself. */
    @Nullable Outcome last;

    /** When each known request was accepted, by request ID. */
    final Map<String, Long> requests = new HashMap<>();

    /** The request IDs of the signals and updates that it has yet to receive, in order. */
    final List<String> inbox = new ArrayList<>();

    /** The latest divergence that each node has reported. */
    final Map<String, RunDivergence> divergences = new TreeMap<>();

    Run(RunInfo info, RunHead head) {
      this.info = info;
      this.head = head;
      chainStart = info.run();
    }

    boolean isOpen() {
      return !head.status().ended();
    }

    @Override
    public String toString() {
      return info + " with " + head + ", last outcome " + last + ", inbox " + inbox;
    }
  }

  private final ReferenceState.Rule rule;
  private final Marks marks;
  private final Map<Long, Run> stored = new TreeMap<>();
  private final Map<Long, Run> open = new TreeMap<>();
  private final Map<String, Run> newest = new HashMap<>();

  /** The workflow ID and request ID of every request that has succeeded. */
  private final Set<List<String>> succeeded = new HashSet<>();

  /** The runs that the current command may have changed. */
  private final Map<Long, Run> touched = new TreeMap<>();

  /** The runs whose threads have something new to process after the current command. */
  private final Set<Run> notified = new HashSet<>();

  /** The activity in each second of cluster time. */
  private final Map<Long, RunStatistics.Second> activity = new HashMap<>();

  private long finished;
  private Consumer<Request.ChangeExporter> exporterListener = _ -> {};
  private Consumer<Run> deletionListener = _ -> {};

  RunRules(ReferenceState.Rule rule, Marks marks) {
    this.rule = rule;
    this.marks = marks;
  }

  void onDeleted(Consumer<Run> listener) {
    deletionListener = listener;
  }

  void onExporterChanged(Consumer<Request.ChangeExporter> listener) {
    exporterListener = listener;
  }

  Collection<Run> open() {
    return open.values();
  }

  Collection<Run> stored() {
    return stored.values();
  }

  @Nullable Run newest(String workflowId) {
    return newest.get(workflowId);
  }

  boolean isNewest(Run run) {
    return run.equals(newest.get(run.info.workflowId()));
  }

  RunStatistics.Second activityIn(long second) {
    return activity.getOrDefault(second, new RunStatistics.Second(0, 0, 0, 0));
  }

  private void countActivity(Step step, int starts, int ends, int failures, int effects) {
    long second = step.meta().clockMs() / 1000;
    RunStatistics.Second before = activityIn(second);
    activity.put(
        second,
        new RunStatistics.Second(
            before.starts() + starts,
            before.ends() + ends,
            before.failures() + failures,
            before.effects() + effects));
  }

  long finished() {
    return finished;
  }

  boolean hasSucceeded(String workflowId, String requestId) {
    return succeeded.contains(List.of(workflowId, requestId));
  }

  void check(Step step) {
    touched.clear();
    notified.clear();
    checkDecision(step);
    // A permit request can reclaim a queue position without any event.
    open.values().stream()
        .filter(run -> !run.head.parkedWaiters().isEmpty())
        .forEach(run -> touch(step, run.info));
    step.events().forEach(event -> onEvent(step, event));
    recordRequest(step);
    touched.values().forEach(run -> refresh(step, run));
    for (Applied event : step.events()) {
      if (event instanceof Applied.Ended ended && ended.status() != RunStatus.CONTINUED_AS_NEW) {
        checkChildrenClosed(ended.info());
      }
    }
    GroupMetadata meta = step.meta();
    rule.require(
        meta.openRuns() == open.size()
            && meta.endedRuns() == stored.size() - open.size()
            && meta.asleepRuns()
                == open.values().stream().filter(run -> run.head.isAsleep()).count(),
        "the counters to match the stored runs",
        meta);
  }

  /** Checks whether the command was accepted, against the runs as they were before it. */
  private void checkDecision(Step step) {
    switch (step.command()) {
      case Command.Start start ->
          rule.require(
              hasCreated(step) != newest.containsKey(start.workflowId()),
              "a start to create a run if and only if its ID is free",
              step.events());
      case Command.StartWithOptions start -> checkStart(step, start);
      case Command.Signal signal ->
          checkRequest(step, signal.workflowId(), signal.requestId(), signal.run());
      case Command.Cancel cancel ->
          checkRequest(step, cancel.workflowId(), cancel.requestId(), cancel.run());
      case Command.Restart restart -> {
        Run run = newest.get(restart.workflowId());
        rule.require(
            step.status() != RequestStatus.ACCEPTED
                || run != null
                    && run.info.run() == restart.sourceRun()
                    && !mustDeduplicate(step, run, restart.requestId()),
            "a restart to be applied once, to the run for which it was prepared",
            run);
      }
      case Command.Delete delete -> {
        Run run = stored.get(delete.run());
        boolean exists = run != null && run.info.workflowId().equals(delete.workflowId());
        rule.require(
            (step.status() == RequestStatus.KNOWN) != exists
                && (step.status() == RequestStatus.ACCEPTED)
                    == (exists && step.state().info(delete.workflowId(), delete.run()) == null),
            "a deletion to succeed if and only if the run is gone",
            step.status());
      }
      case Command.Diverged report -> checkDivergence(step, report);
      case Command.Sleep sleep -> {
        checkFence(step, sleep.run(), sleep.epoch());
        Run run = open.get(sleep.run());
        rule.require(
            step.events().isEmpty() || run != null && run.head.revision() == sleep.revision(),
            "a run to go to sleep only if it has not changed since that was proposed",
            run);
      }
      case Command.Progress progress -> checkFence(step, progress.run(), progress.epoch());
      case Command.Intent intent -> checkFence(step, intent.run(), intent.author().epoch());
      case Command.Checkpoint checkpoint ->
          checkFence(step, checkpoint.run(), checkpoint.author().epoch());
      case Command.Expire expire when !expire.epoch().isNone() ->
          checkFence(step, expire.run(), expire.epoch());
      default -> {}
    }
  }

  private void checkDivergence(Step step, Command.Diverged report) {
    Run run = stored.get(report.run());
    rule.require(
        (step.status() == RequestStatus.ACCEPTED) == (run != null),
        "a divergence report to be accepted if and only if its run is stored",
        step.status());
    if (run != null) {
      run.divergences.put(report.divergence().node(), report.divergence());
      List<RunDivergence> found = step.state().divergences(run.info);
      rule.require(
          found.equals(List.copyOf(run.divergences.values())),
          "a run to keep the latest divergence of each node",
          found);
      marks.hit(Mark.DIVERGENCE_STORED);
    }
  }

  private void checkFence(Step step, long number, Epoch epoch) {
    Run run = open.get(number);
    if (run == null
        || !epoch.equals(step.owners().requiredEpoch(run.info.ownerSlot(), step.term()))) {
      rule.require(
          step.events().stream().allMatch(Applied.Rejected.class::isInstance),
          "a command of a former owner to change nothing",
          step.events());
    }
  }

  private void checkStart(Step step, Command.StartWithOptions start) {
    Run run = newest.get(start.start().workflowId());
    if (run != null && run.isOpen()) {
      // A repeated start can count in the run's revision.
      touch(step, run.info);
    }
    boolean reusable =
        run == null
            || !run.isOpen()
                && !mustDeduplicate(step, run, start.requestId())
                && openParent(run) == null
                && switch (start.reuse()) {
                  case NEVER -> false;
                  case IF_FAILED -> run.head.status() != RunStatus.COMPLETED;
                  case IF_ENDED -> true;
                };
    if (hasCreated(step)) {
      rule.require(
          reusable,
          "a start to replace a run only once, and only if its reuse policy allows it",
          run);
    } else if (start.queue() == null
        && (run == null
            || run.info.origin().parent() == 0 && !run.requests.containsKey(start.requestId()))) {
      rule.require(!reusable, "a start to create a run if its reuse policy allows it", run);
    }
  }

  private static boolean hasCreated(Step step) {
    return step.events().stream()
        .anyMatch(event -> event instanceof Applied.Started started && started.created());
  }

  private void checkRequest(Step step, String workflowId, String requestId, long target) {
    Run run = newest.get(workflowId);
    RequestStatus status =
        step.status() == RequestStatus.REUSED ? RequestStatus.KNOWN : step.status();
    RequestStatus expected;
    if (run == null) {
      expected = RequestStatus.NO_RUN;
    } else if (mustDeduplicate(step, run, requestId)
        || status == RequestStatus.KNOWN && run.requests.containsKey(requestId)) {
      expected = RequestStatus.KNOWN;
      marks.hit(Mark.REQUEST_DEDUPLICATED);
    } else if (target != Command.ANY_RUN && (target < run.chainStart || target > run.info.run())) {
      expected = RequestStatus.REPLACED;
    } else {
      expected = run.isOpen() ? RequestStatus.ACCEPTED : RequestStatus.ENDED;
    }
    rule.require(status == expected, "the status " + expected + " instead of " + status, run);
  }

  private static boolean mustDeduplicate(Step step, Run run, String requestId) {
    Long acceptedMs = run.requests.get(requestId);
    return acceptedMs != null && step.meta().clockMs() - acceptedMs < DEDUPLICATION_MS;
  }

  private void recordRequest(Step step) {
    boolean accepted = step.status() == RequestStatus.ACCEPTED;
    switch (step.command()) {
      case Command.Signal signal when accepted ->
          deliver(
              recordAcceptedRequest(step, signal.workflowId(), signal.requestId()),
              signal.requestId());
      case Command.Restart restart when accepted ->
          recordAcceptedRequest(step, restart.workflowId(), restart.requestId());
      case Command.DecideStep(_, var request) when accepted ->
          notified.add(
              recordAcceptedRequest(step, request.getWorkflowId(), request.getRequestId()));
      case Command.ChangeExporter change when accepted -> {
        marks.hit(Mark.EXPORTER_CHANGED);
        exporterListener.accept(change.request());
      }
      case Command.Cancel cancel when accepted -> {
        Run run = recordAcceptedRequest(step, cancel.workflowId(), cancel.requestId());
        RunHead head = step.state().head(run.info);
        notified.add(run);
        rule.require(
            cancel.terminate()
                ? head.status() == RunStatus.TERMINATED
                : run.queued
                    ? head.status() == RunStatus.CANCELLED
                    : head.requests().cancelReason() != null,
            "an accepted cancellation or termination to take effect",
            head);
      }
      case Command.StartWithOptions start -> {
        String id = start.start().workflowId();
        Run run = newest.get(id);
        rule.require(
            accepted || start.signal().isEmpty() || !hasCreated(step),
            "a new run to get the signal of its start",
            step.status());
        if (accepted) {
          deliver(recordAcceptedRequest(step, id, start.requestId()), start.requestId());
        } else if (run != null
            && (hasCreated(step) && start.reuse() != IdReuse.NEVER
                || step.state().request(run.info, start.requestId()).known())) {
          run.requests.putIfAbsent(start.requestId(), step.meta().clockMs());
        }
      }
      default -> {}
    }
  }

  private Run recordAcceptedRequest(Step step, String workflowId, String requestId) {
    Run run =
        Objects.requireNonNull(newest.get(workflowId), "a request was accepted without a run");
    rule.require(!mustDeduplicate(step, run, requestId), "a request to take effect once", run);
    run.requests.put(requestId, step.meta().clockMs());
    touched.put(run.info.run(), run);
    return run;
  }

  private void deliver(Run run, String requestId) {
    run.inbox.add(requestId);
    notified.add(run);
  }

  private void onEvent(Step step, Applied event) {
    switch (event) {
      case Applied.Started started when started.created() -> touch(step, started.info());
      case Applied.Woken woken -> {
        touch(step, woken.info());
        marks.hit(Mark.RUN_WOKEN);
      }
      case Applied.FellAsleep asleep -> touch(step, asleep.info());
      case Applied.IntentHeld intent -> notified.add(touch(step, intent.info()));
      case Applied.RequestsChanged changed -> notified.add(touch(step, changed.info()));
      case Applied.ChildEnded child -> notified.add(touch(step, child.parent()));
      case Applied.Advanced advanced -> {
        Run run = touch(step, advanced.info());
        notified.add(run);
        for (Outcome.JournalEntry entry : advanced.entries()) {
          run.last = advanced.branch().equals(BranchPath.MAIN) ? entry.outcome() : null;
          if (entry.outcome() instanceof Outcome.EffectDone) {
            countActivity(step, 0, 0, 0, 1);
          }
          if (entry.outcome() instanceof Outcome.Received received
              && isFromClient(received.entry().requestId())) {
            rule.require(
                run.inbox.remove(received.entry().requestId()),
                "a signal to be received once",
                run);
          }
        }
      }
      case Applied.Ended ended -> onEnded(step, touch(step, ended.info()), ended.status());
      case Applied.Removed removed -> removed.runs().forEach(number -> onRemoved(step, number));
      case Applied.RequestHandled handled
          when handled.status() == RequestStatus.ACCEPTED
              || handled.status() == RequestStatus.KNOWN ->
          succeeded.add(List.of(handled.workflowId(), handled.requestId()));

      default -> {}
    }
  }

  /**
   * Whether a client sent the signal. Signals between workflows have engine-generated request IDs.
   */
  private static boolean isFromClient(String requestId) {
    return !requestId.startsWith("#run-");
  }

  private Run touch(Step step, RunInfo info) {
    Run run = stored.get(info.run());
    if (run == null) {
      run = new Run(info, RunHead.NEW);
      stored.put(info.run(), run);
      open.put(info.run(), run);
      onCreated(step, run, newest.put(info.workflowId(), run));
    }
    touched.put(info.run(), run);
    return run;
  }

  private void onCreated(Step step, Run run, @Nullable Run before) {
    countActivity(step, 1, 0, 0, 0);
    rule.require(
        run.info.rules().edition() == RecordedRule.CURRENT_EDITION
            && run.info.cooperative()
            && run.info.format() >= RollingUpgrade.OLDER_FORMAT,
        "a new run not to get the rules of an older release",
        run.info);
    RunInfo.Origin origin = run.info.origin();
    run.changedMs = step.meta().clockMs();
    rule.require(
        before == null || !open.containsKey(before.info.run()),
        "a workflow ID to have one open run",
        before);
    if (before != null
        && (origin.previous() != 0 || step.command() instanceof Command.StartWithOptions)) {
      run.requests.putAll(before.requests);
    }
    if (before != null && origin.previous() != 0) {
      checkSuccessor(step, before, run);
      return;
    }
    run.queued = origin.queued() != null;
    Command command =
        step.command() instanceof Command.StartWithOptions options
            ? options.start()
            : step.command();
    if (command instanceof Command.Start start && !run.queued) {
      checkDeadline(step, run, start.timeoutMs(), start.delayMs());
    }
  }

  /** Checks what a continuation or restart inherits. */
  private void checkSuccessor(Step step, Run before, Run run) {
    RunInfo.Origin origin = run.info.origin();
    RunInfo.Origin old = before.info.origin();
    rule.require(
        origin.headers().equals(old.headers())
            && origin.parent() == old.parent()
            && origin.onParentClose() == old.onParentClose()
            && origin.schedule().equals(old.schedule())
            && (old.timeoutMs() == RunInfo.Origin.NO_DEADLINE
                || origin.timeoutMs() == old.timeoutMs()),
        "a new run to keep its workflow's headers, parent, schedule and timeout",
        origin);
    run.inbox.addAll(storedInbox(step, run.info));
    if (step.command() instanceof Command.Restart) {
      run.queued = origin.queued() != null && (before.queued || !before.isOpen());
      rule.require(
          !before.isOpen() || run.inbox.containsAll(before.inbox),
          "a restart to keep pending signals",
          before);
      if (!run.queued && origin.delayMs() == 0) {
        checkDeadline(step, run, origin.timeoutMs(), 0);
      }
      return;
    }
    run.chainStart = before.chainStart;
    List<String> pending = new ArrayList<>(before.inbox);
    for (Outcome.InboxEntry entry : step.state().inbox(before.info)) {
      if (CompletionToken.isResponse(entry.name()) && !run.inbox.contains(entry.requestId())) {
        pending.remove(entry.requestId());
      }
    }
    rule.require(run.inbox.equals(pending), "a continuation to keep pending signals", before);
    rule.require(
        origin.deadlineMs() == old.deadlineMs(), "a continuation to keep the deadline", origin);
    rule.require(
        step.state().head(before.info).requests().unobservedCancelReason() == null
            || step.state().head(run.info).requests().cancelReason() != null,
        "a continuation to keep a pending cancellation",
        before);
  }

  private void checkDeadline(Step step, Run run, long timeoutMs, long delayMs) {
    long expectedMs =
        timeoutMs == RunInfo.Origin.NO_DEADLINE
            ? timeoutMs
            : step.meta().clockMs() + delayMs + timeoutMs;
    rule.require(
        run.info.origin().deadlineMs() == expectedMs,
        "a timeout to count from when the run can start",
        run.info.origin());
  }

  private void onEnded(Step step, Run run, RunStatus status) {
    rule.require(open.remove(run.info.run()) != null, "a run to end once", run);
    finished++;
    countActivity(
        step, 0, 1, status == RunStatus.FAILED || status == RunStatus.TIMED_OUT ? 1 : 0, 0);
    if (status == RunStatus.TIMED_OUT) {
      marks.hit(Mark.RUN_TIMED_OUT);
      rule.require(
          step.meta().clockMs() >= run.info.origin().deadlineMs(),
          "no timeout before the deadline",
          run);
    }
    Run parent = openParent(run);
    if (parent != null && status != RunStatus.CONTINUED_AS_NEW) {
      notified.add(touch(step, parent.info));
    }
  }

  private @Nullable Run openParent(Run child) {
    long family = child.info.origin().parent();
    return family == 0
        ? null
        : open.values().stream()
            .filter(run -> run.info.family() == family)
            .findFirst()
            .orElse(null);
  }

  private void checkChildrenClosed(RunInfo parent) {
    for (Run child : open.values()) {
      if (child.info.origin().parent() == parent.family()) {
        boolean closed =
            switch (child.info.origin().onParentClose()) {
              case TERMINATE -> false;
              case REQUEST_CANCEL -> child.head.requests().cancelReason() != null;
              default -> true;
            };
        rule.require(
            closed, "the end of a parent to apply its children's parent-close policies", child);
      }
    }
  }

  private void onRemoved(Step step, long number) {
    Run run = Objects.requireNonNull(stored.remove(number), "a run was deleted twice");
    deletionListener.accept(run);
    String id = run.info.workflowId();
    rule.require(
        !run.isOpen()
            && (run.head.status() == RunStatus.CONTINUED_AS_NEW || openParent(run) == null),
        "a run to be kept while it or its parent is open",
        run);
    if (step.command() instanceof Command.ExpireFinished due) {
      rule.require(
          run.head.endedMs() < due.endedBeforeMs()
              && run.head.status() == due.partition().status()
              && run.info.type().equals(due.partition().type()),
          "a run to be kept for the retention period of its type and status",
          run);
    } else if (step.command() instanceof Command.RemoveFinished expired) {
      rule.require(
          run.head.endedMs() < expired.endedBeforeMs(),
          "a run to be kept for its retention period",
          run);
    } else {
      marks.hit(Mark.RUN_DELETED);
    }
    newest.remove(id, run);
    Run remaining = newest.get(id);
    if (remaining != null && step.state().info(id, remaining.info.run()) != null) {
      rule.require(
          remaining.info.equals(step.state().info(id)) && remaining.info.family() != number,
          "the latest run to keep its ID and its children when an earlier one is deleted",
          remaining);
    } else {
      rule.require(!step.state().hasWorkflow(id), "the ID of a deleted run to be free", id);
    }
    step.state()
        .forEach(
            step.state().keys.runs(run.info.slot(), number, number + 1),
            (key, _) ->
                rule.require(false, "a deleted run to leave no records", new StateKey(key)));
  }

  /** Reads a run again, and compares it with what the command should have made of it. */
  private void refresh(Step step, Run run) {
    RunHead before = run.head;
    RunHead head = step.state().head(run.info);
    run.head = head;
    if (head.revision() != before.revision() || head.wakeMs() != before.wakeMs()) {
      run.changedMs = step.meta().clockMs();
    }
    rule.require(
        run.isOpen() == open.containsKey(run.info.run()),
        "the stored status to match the reported one",
        run);
    if (!run.isOpen()) {
      return;
    }
    if (run.queued && !step.state().isQueued(run.info)) {
      run.queued = false;
      run.info = Objects.requireNonNull(step.state().info(run.info.slot(), run.info.run()));
      checkDeadline(step, run, Objects.requireNonNull(run.info.origin().queued()).timeoutMs(), 0);
    }
    rule.require(
        !run.queued || head.isAsleep(), "a queued run to sleep until it is dispatched", run);
    if (notified.contains(run) && !run.queued && !before.equals(RunHead.NEW)) {
      rule.require(
          !head.isAsleep() && head.revision() > before.revision(),
          "a change to wake its run and to invalidate proposals to sleep",
          run);
    }
    rule.require(
        before.requests().cancelReason() == null
            || before.requests().cancelReason().equals(head.requests().cancelReason()),
        "a cancellation to last",
        run);
    if (!run.inbox.isEmpty()
        || head.requests().pending() != 0
        || before.requests().pending() != 0) {
      rule.require(
          storedInbox(step, run.info).equals(run.inbox),
          "the inbox to hold the accepted signals that were not received, in order",
          run);
      rule.require(
          step.state().inbox(run.info).size() == head.requests().pending(),
          "a run to count its pending signals",
          run);
    }
  }

  private static List<String> storedInbox(Step step, RunInfo run) {
    return step.state().inbox(run).stream()
        .map(Outcome.InboxEntry::requestId)
        .filter(RunRules::isFromClient)
        .toList();
  }

  /** Checks the indexes from which a starting node and a new leader learn of open runs. */
  void checkIndexes(StateReader state) {
    List<String> expected = new ArrayList<>();
    List<String> found = new ArrayList<>();
    open.values().stream()
        .filter(run -> run.head.wakeMs() != RunHead.NEVER)
        .forEach(run -> expected.add(run.info.run() + " at " + run.head.wakeMs()));
    state.awakeRuns().keySet().forEach(run -> found.add(run.run() + " at " + RunHead.AWAKE));
    state
        .dueIndex()
        .runsToWake(RunHead.NEVER, Integer.MAX_VALUE)
        .forEach(run -> found.add(run.run() + " at " + run.wakeMs()));
    expected.sort(null);
    found.sort(null);
    rule.require(
        found.equals(expected),
        "the indexes of awake and sleeping runs to list " + expected,
        found);
  }
}
