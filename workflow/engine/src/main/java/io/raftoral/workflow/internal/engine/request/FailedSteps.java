package io.raftoral.workflow.internal.engine.request;

import io.raftoral.proto.v1.WorkflowProto;
import io.raftoral.proto.v1.WorkflowProto.Doubt;
import io.raftoral.proto.v1.WorkflowProto.FailedCall;
import io.raftoral.proto.v1.WorkflowProto.InheritedKey;
import io.raftoral.proto.v1.WorkflowProto.StepAction;
import io.raftoral.proto.v1.WorkflowProto.SuppliedResult;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.RunWarning;
import io.raftoral.workflow.internal.base.RecordedRule;
import io.raftoral.workflow.internal.engine.state.model.BranchPath;
import io.raftoral.workflow.internal.engine.state.model.Outcome;
import io.raftoral.workflow.internal.engine.state.model.Outcome.JournalEntry;
import io.raftoral.workflow.internal.engine.state.model.RunInfo;
import io.raftoral.workflow.internal.engine.state.store.StateReader;
import io.raftoral.workflow.internal.engine.state.store.WaitingStepTable;
import io.raftoral.workflow.internal.wire.Result;
import io.raftoral.workflow.internal.wire.WarningCodec;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Finds the side effect calls of a run whose latest attempt has failed. Reads the whole journal.
 */
final class FailedSteps {
  private static final int PAGE_SIZE = 1_000;

  /** How long common payment providers remember a key at least. */
  private static final long KEY_LIFETIME_MS = Duration.ofHours(24).toMillis();

  /** One call, with all its attempts. */
  static final class Call {
    /** The branch whose journal has the entries. */
    final BranchPath journal;

    final BranchPath branch;
    final JournalEntry first;
    JournalEntry last;

    /** The position of the timer of its current backoff; 0 if it is not in one. */
    long timer;

    /** The position of the entry that ended the call; the maximum if none has. */
    long end;

    /** The position of the branch's previous side effect; 0 if there is none. */
    long previous;

    /** Whether any attempt may have succeeded. */
    boolean mayHaveSucceeded;

    /** When its total timeout ends; 0 if none is recorded. */
    long deadlineMs;

    /** Whether its branch had received a message before. */
    boolean followsMessage;

    /** The position of the last value that the branch generated before; 0 if there is none. */
    long lastGenerated;

    private Call(BranchPath journal, BranchPath branch, JournalEntry first) {
      this.journal = journal;
      this.branch = branch;
      this.first = first;
      last = first;
    }

    String name() {
      return first.outcome().name();
    }

    /** The branch label and position of the latest attempt, as the history shows them. */
    String location() {
      return branch.label() + last.position();
    }

    Outcome.EffectDone lastAttempt() {
      return (Outcome.EffectDone) last.outcome();
    }

    /** Whether a restart from {@code restartPosition} drops this position of the call's journal. */
    boolean drops(long restartPosition, long position) {
      return (journal.path().isEmpty() ? position : journal.path().getFirst().position())
          > restartPosition;
    }

    /** The journal's next position when the first attempt started. */
    long firstPosition() {
      FailedCall recorded = recorded();
      if (recorded != null) {
        return recorded.getFirstPosition();
      }
      return first.tag().keyPosition() == 0 ? first.position() : first.tag().keyPosition();
    }

    /** What the latest attempt has recorded about requests without an answer. */
    Doubt doubt() {
      return last.tag().notes().getDoubt();
    }

    /** Null before format 7. */
    @Nullable FailedCall recorded() {
      Outcome.FailureHandling handling = lastAttempt().handling();
      return handling == null ? null : handling.call();
    }
  }

  private static final class BranchState {
    /** The call that may have further attempts. */
    @Nullable Call retrying;

    long lastEffect;

    /** Like {@link #lastEffect}, but includes attempts that a cancellation has ended. */
    long lastAttempt;

    boolean hasMessages;

    /** Whether the next time that the branch reads decides if {@link #retrying} has time left. */
    boolean checksDeadline;

    /** The positions of the last two times, UUIDs or computed values. */
    long generated;

    long generatedBefore;

    void setTimer(long position) {
      if (retrying != null) {
        retrying.timer = position;
      }
    }

    void onTimeRead(long position, long timeMs) {
      Outcome.FailureHandling handling =
          checksDeadline && retrying != null ? retrying.lastAttempt().handling() : null;
      checksDeadline = false;
      if (handling != null && timeMs + handling.backoffMs() >= handling.deadlineMs()) {
        endCall(position);
      }
    }

    void endCall(long position) {
      if (retrying != null) {
        retrying.timer = 0;
        retrying.end = position;
        retrying = null;
      }
    }
  }

  /** In the order of their first attempts. */
  final Set<Call> calls = new LinkedHashSet<>();

  /** The results that operators have supplied, by request ID. */
  final Map<String, SuppliedResult> supplied = new HashMap<>();

  private final RunInfo run;
  private final Map<BranchPath, BranchState> branches = new HashMap<>();
  private final Map<BranchPath, Long> journalEnds = new HashMap<>();

  /** The locations at which the compensations that have run were registered. */
  private final Set<String> compensations = new HashSet<>();

  FailedSteps(StateReader reader, RunInfo run) {
    this.run = run;
    byte[] cursor = {};
    do {
      StateReader.JournalPage page = reader.journalPage(run, cursor, PAGE_SIZE);
      page.entries().forEach(each -> add(each.branch(), each.entry()));
      cursor = page.next();
    } while (cursor.length > 0);
  }

  private void add(BranchPath journal, JournalEntry entry) {
    BranchPath path = run.cooperative() ? entry.tag().branch() : journal;
    BranchState branch = branches.computeIfAbsent(path, _ -> new BranchState());
    if (entry.tag().notes().hasCompensation()
        && (entry.outcome() instanceof Outcome.EffectDone effect
            ? effect.result() instanceof Result.Value
            : entry.outcome() instanceof Outcome.ChildStarted
                || entry.outcome() instanceof Outcome.MessageSent)) {
      compensations.add(entry.tag().notes().getCompensation().getRegistered());
    }
    journalEnds.put(journal, entry.position());
    if (entry.outcome() instanceof Outcome.EffectDone
        || entry.outcome() instanceof Outcome.Cancelled) {
      branch.lastAttempt = entry.position();
    }
    SuppliedResult result = entry.supplied();
    if (result != null) {
      supplied.put(result.getRequestId(), result);
    }
    switch (entry.outcome()) {
      case Outcome.EffectDone attempt ->
          addAttempt(branch, new Call(journal, path, entry), attempt);
      case Outcome.TimerSet _ -> branch.setTimer(entry.position());
      case Outcome.TimerFired fired when fired.action() != StepAction.STEP_ACTION_FAIL ->
          branch.setTimer(0);
      case Outcome.BranchEnded ended when WaitingStepTable.mayEndHandler(run, ended) -> {}
      case Outcome.TimerFired _,
          Outcome.Cancelled _,
          Outcome.BranchEnded _,
          Outcome.LimitReached _ ->
          branch.endCall(entry.position());
      case Outcome.Received _ -> branch.hasMessages = true;
      case Outcome.TimeRead _, Outcome.UuidDrawn _, Outcome.Computed _ -> {
        branch.generatedBefore = branch.generated;
        branch.generated = entry.position();
        if (entry.outcome() instanceof Outcome.TimeRead read) {
          branch.onTimeRead(entry.position(), read.timeMs());
        }
      }
      default -> {}
    }
  }

  private void addAttempt(BranchState branch, Call newCall, Outcome.EffectDone attempt) {
    Call call = attempt.attempt() > 1 && branch.retrying != null ? branch.retrying : newCall;
    branch.endCall(newCall.first.position() - 1);
    call.last = newCall.first;
    if (call == newCall) {
      FailedCall recorded = call.recorded();
      if (recorded != null) {
        call.deadlineMs = recorded.getDeadlineMs();
      } else if (attempt.handling() != null
          && attempt.handling().deadlineMs() != Outcome.FailureHandling.NO_DEADLINE) {
        call.deadlineMs = attempt.handling().deadlineMs();
      }
      // A total timeout reads the clock itself.
      call.lastGenerated = call.deadlineMs != 0 ? branch.generatedBefore : branch.generated;
      call.previous = branch.lastEffect;
      call.followsMessage = branch.hasMessages;
    }
    branch.lastEffect = call.last.position();

    if (attempt.result() instanceof Result.Value) {
      calls.remove(call);
      return;
    }
    calls.add(call);
    call.mayHaveSucceeded |=
        attempt.failureKind() != FailedCall.Kind.KIND_REJECTED || inheritedKey(call).isPresent();
    if (attempt.result() instanceof Result.Failure
        && (attempt.handling() == null || attempt.handling().allowsRetry())) {
      branch.retrying = call;
      branch.checksDeadline =
          attempt.handling() != null
              && attempt.handling().deadlineMs() != Outcome.FailureHandling.NO_DEADLINE;
      call.end = Long.MAX_VALUE;
    } else {
      call.end = call.last.position();
    }
  }

  /** The position of the last entry in a branch's journal; 0 if it is empty. */
  long journalEnd(BranchPath branch) {
    return journalEnds.getOrDefault(run.cooperative() ? BranchPath.MAIN : branch, 0L);
  }

  /** The label of a branch, and the position of its latest attempt of any step or else 0. */
  String lastAttemptOf(BranchPath branch) {
    BranchState state = branches.get(branch);
    return branch.label() + (state == null ? 0 : state.lastAttempt);
  }

  /** Returns the branch for which {@link #lastAttemptOf} has this result. */
  Optional<BranchPath> branchAt(String location) {
    return Stream.concat(Stream.of(BranchPath.MAIN), branches.keySet().stream())
        .filter(branch -> lastAttemptOf(branch).equals(location))
        .findFirst();
  }

  /**
   * Returns whether a retry of the call may take effect twice.
   *
   * @throws RefusedException if so, unless the operator has confirmed the retry
   */
  boolean checkRetry(Call call, boolean isConfirmed, long nowMs) {
    boolean isUnsafe = isUnsafe(call, nowMs);
    if (isUnsafe && !isConfirmed) {
      throw RequestErrors.badRequest(
          "step "
              + call.name()
              + " of workflow \""
              + run.workflowId()
              + "\" may take effect twice, because "
              + (call.lastAttempt().failureKind() == FailedCall.Kind.KIND_UNCERTAIN
                  ? "it is at-most-once, and may have succeeded"
                  : "its unanswered request is over 24 hours old, and its service may have forgotten the key")
              + ". Check with the service. Then complete or fail the step, or confirm the retry:"
              + " --confirm, \"confirm\": true or the argument confirmed");
    }
    return isUnsafe;
  }

  private static boolean isUnsafe(Call call, long nowMs) {
    return call.doubt().getUnsafeFromMs() != 0 && nowMs >= call.doubt().getUnsafeFromMs();
  }

  /** From when the age of a call's operation key counts, if it is retried now. */
  long firstUsedMs(Call call, long nowMs) {
    if (run.has(RecordedRule.SAGAS_RESOLVE_DOUBT)) {
      long sinceMs = call.doubt().getSinceMs();
      return sinceMs == 0 || isUnsafe(call, nowMs) ? nowMs : sinceMs;
    }
    return inheritedKey(call).map(InheritedKey::getFirstUsedMs).orElse(call.first.timeMs());
  }

  private Optional<InheritedKey> inheritedKey(Call call) {
    FailedCall recorded = call.recorded();
    return run.origin().inheritedKeys().stream()
        .filter(key -> recorded != null && key.getKey().equals(recorded.getOperationKey()))
        .findAny();
  }

  /** Whether the run ended before it recorded an attempt with a key that it had inherited. */
  boolean isUnused(InheritedKey key) {
    BranchPath path =
        BranchPath.ofLabel(key.getBranch()).withoutPositionsAfter(key.getRestartPosition());
    return branches.entrySet().stream()
        .noneMatch(each ->
            each.getValue().lastEffect >= key.getFromPosition()
                && each.getKey().withoutPositionsAfter(key.getRestartPosition()).equals(path));
  }

  /** Whether a compensation has run that was registered just before the call, or its branch. */
  boolean isCompensated(Call call) {
    String branch = call.branch.label();
    return compensations.stream()
        .anyMatch(registered -> {
          String label = registered.substring(0, registered.lastIndexOf('.') + 1);
          long position = Long.parseLong(registered.substring(label.length()));
          return label.equals(branch)
              ? position >= call.previous && position < call.first.position()
              : branch.startsWith(label);
        });
  }

  /** Returns the warning about retrying a stored run's call whose key may have expired. */
  Optional<WorkflowProto.RunWarning> expiryWarning(Call call, long nowMs) {
    return nowMs - firstUsedMs(call, nowMs) < KEY_LIFETIME_MS
            || run.has(RecordedRule.SAGAS_RESOLVE_DOUBT)
        ? Optional.empty()
        : Optional.of(
            warning(
                "step "
                    + call.name()
                    + " was retried with an operation key older than 24 hours, which the called service may have forgotten; check that it did not take effect twice"));
  }

  static WorkflowProto.RunWarning warning(String message) {
    return WarningCodec.encode(new RunWarning(RunWarning.OPERATION_KEY, message, 1));
  }
}
