package io.raftoral.workflow.internal.engine.state.store;

import io.raftoral.proto.v1.WorkflowProto.StepAction;
import io.raftoral.proto.v1.WorkflowProto.WaitingStep;
import io.raftoral.workflow.RetryLaterException;
import io.raftoral.workflow.internal.base.RecordedRule;
import io.raftoral.workflow.internal.engine.state.codec.KeyLayout;
import io.raftoral.workflow.internal.engine.state.codec.RecordCodec;
import io.raftoral.workflow.internal.engine.state.model.Applied;
import io.raftoral.workflow.internal.engine.state.model.BranchPath;
import io.raftoral.workflow.internal.engine.state.model.OldLogRule;
import io.raftoral.workflow.internal.engine.state.model.Outcome;
import io.raftoral.workflow.internal.engine.state.model.Outcome.FailureHandling;
import io.raftoral.workflow.internal.engine.state.model.Outcome.JournalEntry;
import io.raftoral.workflow.internal.engine.state.model.RunHead;
import io.raftoral.workflow.internal.engine.state.model.RunInfo;
import io.raftoral.workflow.internal.wire.Result;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;

/**
 * Indexes the steps that wait for their next attempt or for an operator, so that meters and
 * searches find them in sleeping runs too. It is derived from the journals, holds no messages, and
 * has no influence on execution. A bug that blocks a run is listed as a step too, with its message.
 *
 * <p>Before format 10, a record exists only while its step waits for an operator, and has only the
 * names. Readers take the rest from the journal.
 */
public final class WaitingStepTable {
  /**
   * The steps that share a workflow type, a name and an exception class.
   *
   * @param oldest the step that failed first, which is in {@code branch} of {@code run}
   * @param errorSinceMs the earliest first failure, disregarding polls; {@link RunHead#NEVER} if
   *     there is none
   */
  public record Group(
      WaitingStep oldest,
      long run,
      BranchPath branch,
      long count,
      long waiting,
      long polling,
      long errorSinceMs) {
    /** Returns what the steps of the group share. */
    public List<String> key() {
      return List.of(oldest.getType(), oldest.getEffect(), oldest.getFailureType());
    }

    private static Group of(WaitingStep step, long run, BranchPath branch) {
      long errorSinceMs = step.getRetrying() ? step.getErrorSinceMs() : step.getSinceMs();
      return new Group(
          step,
          run,
          branch,
          1,
          step.getRetrying() ? 0 : 1,
          step.getRetrying() && errorSinceMs == 0 ? 1 : 0,
          errorSinceMs == 0 ? RunHead.NEVER : errorSinceMs);
    }

    private Group plus(Group other) {
      Group first = other.oldest.getSinceMs() < oldest.getSinceMs() ? other : this;
      return new Group(
          first.oldest,
          first.run,
          first.branch,
          count + other.count,
          waiting + other.waiting,
          polling + other.polling,
          Math.min(errorSinceMs, other.errorSinceMs));
    }
  }

  /** No branch is forked at position 0. */
  private static final BranchPath BUG = BranchPath.MAIN.child(0, 0);

  private WaitingStepTable() {}

  /** Lists the bug that blocks a run, or none. */
  public static void setBug(StateWriter writer, RunInfo run, @Nullable WaitingStep bug) {
    byte[] key = writer.keys.waitingStep(run.run(), BUG);
    byte[] stored = writer.get(key);
    if (bug == null) {
      writer.delete(key);
    } else {
      long sinceMs = stored == null ? writer.clockMs() : parse(stored).getSinceMs();
      writer.put(key, bug.toBuilder().setSinceMs(sinceMs).build().toByteArray());
    }
    writer.events.add(new Applied.FailingStepChanged(run, null, true, false));
  }

  /** Whether an attempt gives its step a record, which the run's head must then note. */
  public static boolean isRecorded(Outcome.EffectDone attempt, int format) {
    return attempt.awaitsOperator()
        || attempt.handling() != null
            && attempt.handling().allowsRetry()
            && OldLogRule.FAILING_STEPS.isIn(format);
  }

  /** Accounts for an entry that was added to a journal at {@code timeMs}. */
  public static void onOutcome(
      StateWriter writer, OpenRun run, BranchPath branch, Outcome outcome, long timeMs) {
    Outcome.EffectDone failed =
        outcome instanceof Outcome.EffectDone attempt && isRecorded(attempt, writer.meta.format())
            ? attempt
            : null;
    if (failed != null) {
      run.asks(run.asks().withSteps(run.asks().steps().toBuilder().setHasWaited(true).build()));
    } else if (!run.asks().steps().getHasWaited() || !mayChangeRecord(outcome)) {
      return;
    } else if (mayEndHandler(run.info, outcome)
        && OldLogRule.FAILING_STEPS.isIn(writer.meta.format())) {
      return;
    }
    byte[] key = writer.keys.waitingStep(run.info.run(), branch);
    byte[] stored = writer.get(key);
    WaitingStep before = stored == null ? null : parse(stored);
    WaitingStep after =
        failed != null
            ? afterFailure(writer, run.info, before, failed, timeMs)
            : before == null ? null : after(before, outcome);
    if (failed == null && Objects.equals(after, before)) {
      return;
    }
    if (after == null) {
      writer.delete(key);
    } else {
      writer.put(key, after.toByteArray());
    }
    boolean isCopy = timeMs < run.info.startedMs();
    writer.events.add(
        new Applied.FailingStepChanged(
            run.info,
            failed,
            !searchedFields(before).equals(searchedFields(after)),
            failed != null && failed.awaitsOperator() && !isCopy));
  }

  private static List<?> searchedFields(@Nullable WaitingStep step) {
    return step == null
        ? List.of()
        : List.of(step.getEffect(), step.getFailureType(), step.getRetrying());
  }

  /**
   * Whether an entry may be the end of a handler that leaves the step waiting. Until a handler
   * waits, its entries name the branch that registered it. If that branch itself ends, an earlier
   * entry has ended its step.
   */
  public static boolean mayEndHandler(RunInfo info, Outcome outcome) {
    return info.cooperative()
        && outcome instanceof Outcome.BranchEnded(Result result)
        && (result instanceof Result.Value || info.has(RecordedRule.ISOLATED_HANDLER_FAILURES));
  }

  private static boolean mayChangeRecord(Outcome outcome) {
    return outcome instanceof Outcome.TimerFired
        || outcome instanceof Outcome.TimeRead
        || outcome instanceof Outcome.EffectDone
        || outcome instanceof Outcome.Cancelled
        || outcome instanceof Outcome.BranchEnded
        || outcome instanceof Outcome.LimitReached;
  }

  private static WaitingStep afterFailure(
      StateWriter writer,
      RunInfo info,
      @Nullable WaitingStep before,
      Outcome.EffectDone failed,
      long timeMs) {
    WaitingStep.Builder step =
        WaitingStep.newBuilder().setType(info.type()).setEffect(failed.name());
    FailureHandling handling = failed.handling();
    if (handling == null
        || !(failed.result() instanceof Result.Failure failure)
        || !OldLogRule.FAILING_STEPS.isIn(writer.meta.format())) {
      return step.build();
    }
    WaitingStep earlier =
        before != null && failed.attempt() > 1 && before.getEffect().equals(failed.name())
            ? before
            : WaitingStep.getDefaultInstance();
    if (!failure.isA(RetryLaterException.class.getName())) {
      step.setErrorSinceMs(earlier.getErrorSinceMs() == 0 ? timeMs : earlier.getErrorSinceMs());
    }
    if (handling.deadlineMs() != FailureHandling.NO_DEADLINE) {
      step.setGiveUpMs(handling.deadlineMs() - handling.backoffMs());
    }
    return step.setFailureType(causeOf(failure).type())
        .setSlot(info.slot())
        .setSinceMs(earlier.getSinceMs() == 0 ? timeMs : earlier.getSinceMs())
        .setRetrying(!handling.awaitsOperator())
        .build();
  }

  /** Returns the record after an outcome that is not a retryable failure; null to delete it. */
  private static @Nullable WaitingStep after(WaitingStep step, Outcome outcome) {
    return switch (outcome) {
      case Outcome.TimeRead _ when !step.hasGiveUpMs() -> step;
      // A step with a total timeout reads the clock to decide whether another attempt fits.
      case Outcome.TimeRead read when read.timeMs() < step.getGiveUpMs() ->
          step.toBuilder().clearGiveUpMs().build();
      case Outcome.TimerFired fired
          when fired.action() != StepAction.STEP_ACTION_FAIL && !isFromOlderFormat(step) ->
          step.toBuilder().setRetrying(true).build();
      default -> null;
    };
  }

  private static boolean isFromOlderFormat(WaitingStep step) {
    return step.getFailureType().isEmpty();
  }

  /** Returns the exception by which a failure is grouped. */
  public static Result.Failure causeOf(Result.Failure failure) {
    Result.Failure cause = failure.origin().cause();
    return cause != null && failure.type().equals(RetryLaterException.class.getName())
        ? causeOf(cause)
        : failure;
  }

  static void onRunEnded(StateWriter writer, OpenRun run) {
    if (run.asks().steps().getHasWaited()) {
      List<byte[]> keys = new ArrayList<>();
      writer.forEach(writer.keys.waitingSteps(run.info.run()), (key, _) -> keys.add(key));
      keys.forEach(writer::delete);
    }
  }

  /** Returns the name of a run's first step that waits for an operator; empty if it has none. */
  public static String first(StateReader reader, long run) {
    String[] name = {""};
    reader.scan(
        reader.keys.waitingSteps(run),
        (_, value) -> {
          WaitingStep step = parse(value);
          name[0] = step.getRetrying() ? "" : step.getEffect();
          return step.getRetrying();
        });
    return name[0];
  }

  /** Groups the failing steps of one run. */
  public static List<Group> groups(StateReader reader, RunInfo info) {
    return groups(reader, reader.keys.waitingSteps(info.run()), _ -> info);
  }

  /**
   * Groups the failing steps of all runs.
   *
   * @param runs finds a run by its number, for records of older formats. If it returns null, the
   *     step has no exception class and no age
   */
  public static List<Group> groups(StateReader reader, LongFunction<@Nullable RunInfo> runs) {
    return groups(reader, reader.keys.waitingSteps(), runs);
  }

  private static List<Group> groups(
      StateReader reader, KeyLayout.Range range, LongFunction<@Nullable RunInfo> runs) {
    Map<List<String>, Group> groups = new LinkedHashMap<>();
    forEachStep(reader, range, runs, step -> groups.merge(step.key(), step, Group::plus));
    return List.copyOf(groups.values());
  }

  /** Visits each failing step of a run as a group of one. */
  public static void forEachStep(StateReader reader, RunInfo info, Consumer<Group> action) {
    forEachStep(reader, reader.keys.waitingSteps(info.run()), _ -> info, action);
  }

  /** Visits each failing step of all runs as a group of one. */
  public static void forEachStep(
      StateReader reader, LongFunction<@Nullable RunInfo> runs, Consumer<Group> action) {
    forEachStep(reader, reader.keys.waitingSteps(), runs, action);
  }

  private static void forEachStep(
      StateReader reader,
      KeyLayout.Range range,
      LongFunction<@Nullable RunInfo> runs,
      Consumer<Group> action) {
    reader.forEach(
        range,
        (key, value) -> {
          long run = KeyLayout.waitingStepRun(key);
          BranchPath branch = KeyLayout.waitingStepBranch(key);
          WaitingStep step = parse(value);
          if (isFromOlderFormat(step)) {
            step = fromJournal(reader, runs.apply(run), branch, step);
          }
          action.accept(Group.of(step, run, branch));
        });
  }

  private static WaitingStep fromJournal(
      StateReader reader, @Nullable RunInfo info, BranchPath branch, WaitingStep step) {
    JournalEntry last = info == null ? null : reader.lastAttempt(info, branch, step.getEffect());
    if (info == null
        || last == null
        || !(last.outcome() instanceof Outcome.EffectDone attempt
            && attempt.result() instanceof Result.Failure failure)) {
      return step;
    }
    return step.toBuilder()
        .setFailureType(causeOf(failure).type())
        .setSlot(info.slot())
        .setSinceMs(last.timeMs())
        .build();
  }

  private static WaitingStep parse(byte[] value) {
    return RecordCodec.parse(WaitingStep.parser(), value);
  }
}
