package io.raftoral.workflow.engine.request;

import io.raftoral.proto.v1.WorkflowProto;
import io.raftoral.proto.v1.WorkflowProto.FailedCall;
import io.raftoral.proto.v1.WorkflowProto.StepAction;
import io.raftoral.workflow.RunWarning;
import io.raftoral.workflow.engine.state.model.BranchPath;
import io.raftoral.workflow.engine.state.model.Outcome;
import io.raftoral.workflow.engine.state.model.Outcome.JournalEntry;
import io.raftoral.workflow.engine.state.model.RunInfo;
import io.raftoral.workflow.engine.state.store.StateReader;
import io.raftoral.workflow.wire.Result;
import io.raftoral.workflow.wire.WarningCodec;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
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

    private Call(BranchPath journal, BranchPath branch, JournalEntry first) {
      this.journal = journal;
      this.branch = branch;
      this.first = first;
      last = first;
    }

    String name() {
      return first.outcome().name();
    }

    Outcome.EffectDone lastAttempt() {
      return (Outcome.EffectDone) last.outcome();
    }

    /** Null before format 7. */
    @Nullable FailedCall recorded() {
      Outcome.FailureHandling handling = lastAttempt().handling();
      return handling == null ? null : handling.call();
    }
  }

  private static final class BranchState {
    /**
     * The calls that may have further attempts. A handler's calls may nest in another's backoff.
     */
    final List<Call> retrying = new ArrayList<>();

    /** The call whose backoff the next timer is. */
    @Nullable Call justFailed;
  }

  /** In the order of their first attempts. */
  final Set<Call> calls = new LinkedHashSet<>();

  private final RunInfo run;
  private final Map<BranchPath, BranchState> branches = new HashMap<>();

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
    switch (entry.outcome()) {
      case Outcome.EffectDone attempt ->
          addAttempt(branch, new Call(journal, path, entry), attempt);
      case Outcome.TimerSet _ -> {
        if (branch.justFailed != null) {
          branch.justFailed.timer = entry.position();
          branch.justFailed = null;
        }
      }
      case Outcome.TimerFired fired when !branch.retrying.isEmpty() -> {
        branch.retrying.getLast().timer = 0;
        if (fired.action() == StepAction.STEP_ACTION_FAIL) {
          branch.retrying.removeLast();
        }
      }
      case Outcome.Cancelled _, Outcome.BranchEnded _, Outcome.LimitReached _ -> {
        branch.retrying.forEach(call -> call.timer = 0);
        branch.retrying.clear();
        branch.justFailed = null;
      }
      default -> {}
    }
  }

  private void addAttempt(BranchState branch, Call newCall, Outcome.EffectDone attempt) {
    Call call =
        branch.retrying.reversed().stream()
            .filter(
                each ->
                    each.name().equals(attempt.name())
                        && each.lastAttempt().attempt() == attempt.attempt() - 1)
            .findFirst()
            .orElse(newCall);
    call.last = newCall.first;
    call.timer = 0;
    branch.retrying.remove(call);
    branch.justFailed = null;
    if (attempt.result() instanceof Result.Value) {
      calls.remove(call);
      return;
    }
    calls.add(call);
    if (attempt.result() instanceof Result.Failure
        && (attempt.handling() == null || attempt.handling().allowsRetry())) {
      branch.retrying.add(call);
      branch.justFailed = call;
    }
  }

  /** When a call's operation key was first used. */
  long firstUsedMs(Call call) {
    return call.first.timeMs();
  }

  /** Returns the warning about retrying a call whose key the called service may have forgotten. */
  Optional<WorkflowProto.RunWarning> expiryWarning(Call call, long nowMs) {
    return nowMs - firstUsedMs(call) < KEY_LIFETIME_MS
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
