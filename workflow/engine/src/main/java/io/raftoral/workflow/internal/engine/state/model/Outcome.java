package io.raftoral.workflow.internal.engine.state.model;

import io.raftoral.proto.v1.WorkflowProto.EntryNotes;
import io.raftoral.proto.v1.WorkflowProto.FailedCall;
import io.raftoral.proto.v1.WorkflowProto.StepAction;
import io.raftoral.proto.v1.WorkflowProto.SuppliedResult;
import io.raftoral.workflow.QueueEntry;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.internal.payload.ArgumentFingerprints;
import io.raftoral.workflow.internal.wire.Result;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** The content of one journal position: the kind of durable operation, its name and its result. */
public sealed interface Outcome {

  /**
   * Identifies the incarnation that computed an outcome.
   *
   * @param epoch the epoch under which the outcome was computed; never {@link Epoch#NONE}
   * @param incarnation the run's incarnation on that node, which changes when its threads are
   *     rebuilt. Only one process executes a run in each epoch, so the pair is unique within the
   *     run
   */
  record Author(Epoch epoch, long incarnation) {
    @Override
    public String toString() {
      return epoch + "." + incarnation;
    }
  }

  /**
   * A recorded position of a branch's journal.
   *
   * @param position starts at 1
   * @param author the incarnation that computed the outcome
   * @param timeMs the group's clock when the outcome was applied
   * @param sizeBytes the size of the encoded outcome
   */
  record JournalEntry(
      long position, Author author, long timeMs, Outcome outcome, int sizeBytes, EntryTag tag) {
    /** The operator's result that ends a backoff or a hold here; null if there is none. */
    public @Nullable SuppliedResult supplied() {
      if (outcome instanceof TimerFired fired) {
        return fired.supplied();
      }
      return tag.notes().hasSupplied() ? tag.notes().getSupplied() : null;
    }
  }

  /**
   * Relates an entry of a cooperative run to one of the branches that share its journal.
   *
   * @param keyPosition for the outcome of a side effect, the position in its operation key; 0 if
   *     that is the entry's own
   * @param outOfTurn whether the entry was recorded in the middle of another branch's turn
   * @param notes facts that take no position of their own; any run may have them
   */
  record EntryTag(BranchPath branch, long keyPosition, boolean outOfTurn, EntryNotes notes) {
    /** The tag of an ordinary entry of the journal's own branch, which is not stored. */
    public static final EntryTag NONE =
        new EntryTag(BranchPath.MAIN, 0, false, EntryNotes.getDefaultInstance());

    public EntryTag withNotes(EntryNotes changed) {
      return changed.equals(notes) ? this : new EntryTag(branch, keyPosition, outOfTurn, changed);
    }
  }

  /**
   * A signal or update that a run has not received yet.
   *
   * @param sequence its number in the run's inbox, starting at 1
   * @param requestId the ID of the client's request
   * @param value JSON; must not be modified
   * @param update whether a client waits for the run's response
   * @param strict whether the run ignores a value with a field that its type does not declare
   * @param validated whether the node that accepted the signal could decode it. If so, a build that
   *     cannot decode the signal must not ignore it
   * @param arrivedMs when it entered the inbox, on the group's clock; 0 if that is not stored
   */
  @SuppressWarnings("ArrayRecordComponent") // never compared
  record InboxEntry(
      long sequence,
      String requestId,
      String name,
      byte[] value,
      boolean update,
      boolean strict,
      boolean validated,
      long arrivedMs) {
    /** Creates an entry without a time. */
    public InboxEntry(
        long sequence,
        String requestId,
        String name,
        byte[] value,
        boolean update,
        boolean strict,
        boolean validated) {
      this(sequence, requestId, name, value, update, strict, validated, 0);
    }

    public InboxEntry withArrivedMs(long timeMs) {
      return new InboxEntry(sequence, requestId, name, value, update, strict, validated, timeMs);
    }

    /** Returns a copy with another encoding of the same value. */
    public InboxEntry withValue(byte[] changed) {
      return new InboxEntry(
          sequence, requestId, name, changed, update, strict, validated, arrivedMs);
    }
  }

  /**
   * The parameters with which a child workflow is started.
   *
   * @param input JSON; must not be modified
   * @param timeoutMs the run timeout, or {@link RunInfo.Origin#NO_DEADLINE}
   * @param queue the queue in which the child waits; null if it starts immediately
   */
  @SuppressWarnings("ArrayRecordComponent") // never compared
  record ChildStart(
      String workflowId,
      String type,
      int version,
      byte[] input,
      long timeoutMs,
      ChildPolicy onParentClose,
      @Nullable QueueEntry queue) {}

  /**
   * A replicated variable was assigned. A failure means that the value was rejected.
   *
   * @param isChange whether the value is a change to the collection that the variable held before.
   *     Needs format 11
   */
  record Assigned(String variable, Result result, boolean isChange) implements Outcome {
    /** Creates the assignment of a whole value. */
    public Assigned(String variable, Result result) {
      this(variable, result, false);
    }
  }

  /**
   * One attempt of a side effect finished.
   *
   * @param arguments the {@linkplain ArgumentFingerprints#prints fingerprints} of its arguments;
   *     {@link ArgumentFingerprints#UNKNOWN} if they were not recorded
   * @param input the arguments as JSON, for display; {@link #NO_INPUT} unless the effect records
   *     them. Replicas do not compare it
   * @param counts the {@linkplain io.raftoral.workflow.EffectCounts counters} that it reported,
   *     sorted by name
   * @param handling null unless the attempt failed, and before format 4
   * @param worker the worker that executed a task; empty if none did, and before format 5
   */
  @SuppressWarnings("ArrayRecordComponent") // never compared
  record EffectDone(
      String name,
      int attempt,
      Result result,
      byte[] arguments,
      byte[] input,
      Map<String, Long> counts,
      @Nullable FailureHandling handling,
      String worker)
      implements Outcome {
    /** Marks an input that was not recorded. */
    public static final byte[] NO_INPUT = {};

    /** Whether the step waits for an operator after this attempt. */
    public boolean awaitsOperator() {
      return handling != null && handling.awaitsOperator();
    }

    /** Classifies a failed attempt. Failures from before format 7 count as repeatable. */
    public FailedCall.Kind failureKind() {
      if (result instanceof Result.Unknown) {
        return FailedCall.Kind.KIND_UNCERTAIN;
      }
      return handling == null || handling.call() == null
          ? FailedCall.Kind.KIND_REPEATABLE
          : handling.call().getKind();
    }

    /** Creates an attempt without recorded arguments. */
    public EffectDone(String name, int attempt, Result result) {
      this(name, attempt, result, ArgumentFingerprints.UNKNOWN, NO_INPUT, Map.of(), null, "");
    }
  }

  /**
   * The retry decision that was recorded with a failed attempt. Replay follows this decision, even
   * if the code has changed since.
   *
   * @param backoffMs the delay before the next attempt, or {@link #NO_RETRY}
   * @param deadlineMs the deadline for all attempts, on the group's clock, or {@link #NO_DEADLINE}
   * @param rebuildable whether the build that recorded the failure could recreate the exception for
   *     the workflow code
   * @param call null before format 7
   */
  record FailureHandling(
      long backoffMs, long deadlineMs, boolean rebuildable, @Nullable FailedCall call) {
    /** The backoff of a step that waits for an operator. */
    public static final long UNLIMITED = Long.MAX_VALUE;

    /** The retry policy allowed no further attempt. */
    public static final long NO_RETRY = -1;

    /** The effect has no total timeout. */
    public static final long NO_DEADLINE = Long.MAX_VALUE;

    /** Whether only an operator or a cancellation ends the backoff. */
    public boolean awaitsOperator() {
      return call != null && backoffMs == UNLIMITED;
    }

    /** Whether the retry policy allowed another attempt. */
    public boolean allowsRetry() {
      return backoffMs != NO_RETRY;
    }
  }

  /** A value was computed and recorded, so that replay does not compute it again. */
  record Computed(String name, Result result) implements Outcome {}

  /** A timer was set. */
  record TimerSet(long durationMs, long deadlineMs) implements Outcome {}

  /**
   * The timer that was set at the previous position fired.
   *
   * @param supplied null unless an operator has ended a backoff by completing the step
   */
  record TimerFired(long atMs, StepAction action, @Nullable SuppliedResult supplied)
      implements Outcome {
    public TimerFired(long atMs, StepAction action) {
      this(atMs, action, null);
    }

    /** Creates the outcome of a timer that no operator has ended. */
    public TimerFired(long atMs) {
      this(atMs, StepAction.STEP_ACTION_NONE);
    }
  }

  /** The clock was read. */
  record TimeRead(long timeMs) implements Outcome {}

  /** A random UUID was generated. */
  record UuidDrawn(UUID uuid) implements Outcome {}

  /**
   * The journal is full. This operation was rejected, as is every later one except the end of the
   * run.
   */
  record LimitReached(String message) implements Outcome {}

  /**
   * Replacements for stored values that a run hands to its continuation: the same values, encrypted
   * with the current key. Needs format 4.
   *
   * @param startInput replaces {@link RunInfo#startInput}, unless it is {@link #UNCHANGED}
   * @param signals values of pending signals by their inbox numbers, in ascending order
   */
  @SuppressWarnings("ArrayRecordComponent") // never compared
  record Reencrypted(byte[] startInput, Map<Long, byte[]> signals) {
    /** Stands for a value that keeps its bytes. No stored value is empty. */
    public static final byte[] UNCHANGED = {};

    /** Replaces nothing. */
    public static final Reencrypted NONE = new Reencrypted(UNCHANGED, Map.of());

    /** Returns these replacements, or {@link #NONE} if there are none. */
    public static Reencrypted of(byte[] startInput, Map<Long, byte[]> signals) {
      return startInput.length == 0 && signals.isEmpty()
          ? NONE
          : new Reencrypted(startInput, signals);
    }
  }

  /**
   * The run ended. This is always the last position of the main branch.
   *
   * @param nextVersion for continue-as-new, the type version of the next run
   * @param release the release of the service whose code ended the run; empty if no code did, or if
   *     it is unknown
   * @param transfersChildren for continue-as-new, whether the next run inherits the children
   * @param counts for continue-as-new, the effect counters of this run and its predecessors
   * @param reencrypted for continue-as-new, the inherited values that were encrypted with a new key
   */
  record Ended(
      RunStatus status,
      Result result,
      int nextVersion,
      String release,
      boolean transfersChildren,
      Map<String, Long> counts,
      Reencrypted reencrypted)
      implements Outcome {
    /** The {@code nextVersion} that keeps the run's current version. */
    public static final int SAME_VERSION = 0;

    /** The reason that is recorded when a run times out. */
    public static final String TIMEOUT_REASON = "the run took longer than it was allowed to";

    /** Creates an end without a release or continue-as-new options. */
    public Ended(RunStatus status, Result result) {
      this(status, result, SAME_VERSION, "", false, Map.of(), Reencrypted.NONE);
    }

    /** Returns the end of a run that continues as new with this input. */
    public static Ended continued(byte[] input, boolean handsOnChildren) {
      return new Ended(
          RunStatus.CONTINUED_AS_NEW,
          new Result.Value(input),
          SAME_VERSION,
          "",
          handsOnChildren,
          Map.of(),
          Reencrypted.NONE);
    }

    /** Returns the end of a run whose code returned or threw. */
    public static Ended of(Result result) {
      return new Ended(
          result instanceof Result.Value ? RunStatus.COMPLETED : RunStatus.FAILED, result);
    }
  }

  /**
   * A signal or update was taken from the inbox.
   *
   * @param decodeError why the run could not decode the signal and therefore ignored it; empty if
   *     it was decoded
   */
  record Received(InboxEntry entry, String decodeError) implements Outcome {
    /** Creates the outcome for a signal that was decoded. */
    public Received(InboxEntry entry) {
      this(entry, "");
    }
  }

  /** The workflow code checked for a signal and found none. */
  record NothingReceived(String signal) implements Outcome {}

  /** The run responded to an update. */
  record Answered(String requestId, Result result) implements Outcome {}

  /** The branch observed a cancellation request. */
  record Cancelled(String reason) implements Outcome {}

  /** The condition under which forked branches are joined. */
  enum Join {
    /** When all have ended, or one has failed. */
    ALL,
    /** When one has succeeded, or all have failed. */
    ANY,
    /** When one has ended. */
    RACE
  }

  /**
   * Branches were forked. {@code atOnce} is their concurrency limit in a cooperative run, otherwise
   * 0.
   */
  record Forked(Join join, int children, int atOnce) implements Outcome {
    /** Creates a fork whose branches have their own journals. */
    public Forked(Join join, int children) {
      this(join, children, 0);
    }
  }

  /**
   * The entry's author may run an at-most-once effect. Cooperative runs, whose branches share one
   * journal, record this entry instead of setting {@link RunHead.BranchHead#intent}.
   */
  record EffectIntent(String name) implements Outcome {}

  /**
   * The branches forked at the previous position were joined. {@code decidedBy} is the index of the
   * branch that determined the result, or negative if all of them did.
   */
  record Joined(int decidedBy) implements Outcome {}

  /** A branch ended; this is its last outcome. Only its thread has the return value. */
  record BranchEnded(Result result) implements Outcome {}

  /** A child was started, unless its workflow ID was in use. */
  record ChildStarted(ChildStart start) implements Outcome {}

  /** A child ended. */
  record ChildEnded(String workflowId, Result result, RunStatus status) implements Outcome {
    /**
     * A child that completed or failed, as its result says. Formats before the fourth record
     * nothing else.
     */
    public ChildEnded(String workflowId, Result result) {
      this(
          workflowId,
          result,
          result instanceof Result.Value ? RunStatus.COMPLETED : RunStatus.FAILED);
    }
  }

  /**
   * A signal or a cancellation request was sent to another run. Needs format 5.
   *
   * @param signal the signal's name, or {@link #CANCEL}
   * @param value the signal's value as JSON, or the reason for cancellation as UTF-8
   * @param validated see {@link InboxEntry}
   * @param refusal why nothing is delivered; null if the applier delivers the message
   */
  @SuppressWarnings("ArrayRecordComponent") // never compared
  record MessageSent(
      String workflowId,
      String signal,
      byte[] value,
      boolean validated,
      Result.@Nullable Failure refusal)
      implements Outcome {
    /** The signal name of a cancellation request. */
    public static final String CANCEL = "";

    /**
     * Returns this message as refused. As for a refused child start, the error code is recorded in
     * place of the exception's supertypes.
     */
    public MessageSent refused(RefusedException.Code code, String reason) {
      String action = isCancel() ? "cancelled" : "sent signal " + signal;
      String text = "workflow \"" + workflowId + "\" was not " + action + ": " + reason;
      return new MessageSent(
          workflowId,
          signal,
          value,
          false,
          new Result.Failure(RefusedException.class.getName(), text, List.of(code.name())));
    }

    public boolean isCancel() {
      return signal.equals(CANCEL);
    }
  }

  /** A version marker: the version of a code change that the run uses from this position on. */
  record VersionMarked(String changeId, int version) implements Outcome {}

  /** Returns the display name of this kind of outcome. */
  default String kind() {
    return switch (this) {
      case Assigned a -> "assign";
      case EffectDone e -> "effect";
      case EffectIntent i -> "intent";
      case Computed c -> "compute";
      case TimerSet t -> "timer-set";
      case TimerFired t -> "timer-fired";
      case TimeRead t -> "now";
      case UuidDrawn u -> "uuid";
      case LimitReached l -> "limit";
      case Ended e -> e.status().name().toLowerCase(Locale.ROOT).replace('_', '-');
      case Received r -> r.entry().update() ? "update" : "signal";
      case NothingReceived n -> "no-signal";
      case Answered a -> "answer";
      case Cancelled c -> "cancel";
      case Forked f -> "fork-" + f.join().name().toLowerCase(Locale.ROOT);
      case Joined j -> "join";
      case BranchEnded b -> "branch-end";
      case ChildStarted c -> "child-start";
      case ChildEnded c -> "child-end";
      case MessageSent m -> m.isCancel() ? "cancel-sent" : "signal-sent";
      case VersionMarked v -> "version";
    };
  }

  /**
   * Returns the name of the variable, effect, computation, signal, child or change; empty for other
   * outcomes.
   */
  default String name() {
    return switch (this) {
      case Assigned a -> a.variable();
      case EffectDone e -> e.name();
      case EffectIntent i -> i.name();
      case Computed c -> c.name();
      case Received r -> r.entry().name();
      case NothingReceived n -> n.signal();
      case ChildStarted c -> c.start().workflowId();
      case ChildEnded c -> c.workflowId();
      case MessageSent m -> m.workflowId();
      case VersionMarked v -> v.changeId();
      case TimerSet _,
          TimerFired _,
          TimeRead _,
          UuidDrawn _,
          LimitReached _,
          Ended _,
          Answered _,
          Cancelled _,
          Forked _,
          Joined _,
          BranchEnded _ ->
          "";
    };
  }
}
