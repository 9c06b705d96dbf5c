package io.raftoral.workflow.internal.engine.state.model;

import io.raftoral.proto.v1.WorkflowProto.InheritedKey;
import io.raftoral.workflow.QueueEntry;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.internal.base.RecordedRule;
import io.raftoral.workflow.internal.payload.Envelopes;
import io.raftoral.workflow.internal.payload.Payloads;
import io.raftoral.workflow.internal.payload.ValueReference;
import io.raftoral.workflow.internal.wire.Format;
import java.lang.reflect.Type;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The immutable part of a run's record.
 *
 * @param run the run's number, unique in the group
 * @param slot the slot of its workflow ID
 * @param input JSON; must not be modified
 * @param origin how the run was started, and its deadline
 * @param format the group's {@link Format} when the run started, which determines how it encodes
 *     values
 * @param ownerSlot the {@link OwnerTable} slot whose owner executes the run; equals {@code slot}
 *     unless the type had dedicated slots
 * @param rules its scheduler and edition
 * @param hasStartMessage whether it is a cooperative run of edition 1 that started with a pending
 *     signal or update
 * @param omittedInputBytes the size of the input if this is a copy {@linkplain #withoutLargeInput
 *     without it}, otherwise {@link #COMPLETE}
 */
public record RunInfo(
    long run,
    int slot,
    String workflowId,
    String type,
    int version,
    byte[] input,
    long startedMs,
    Origin origin,
    int format,
    int ownerSlot,
    ExecutionRules rules,
    boolean hasStartMessage,
    int omittedInputBytes) {
  private static final int COMPLETE = -1;

  /**
   * Inputs up to this size stay in memory with their runs; reading them again would cost more than
   * the memory is worth.
   */
  private static final int MAX_RETAINED_INPUT_BYTES = 512;

  private static final byte[] OMITTED = new byte[0];

  /** The maximum length of a workflow ID in UTF-8 bytes. */
  public static final int MAX_ID_BYTES = 256;

  /**
   * How a run was started, and what it inherited from earlier runs.
   *
   * @param deadlineMs when the run times out, on the group's clock; {@link #NO_DEADLINE} if it
   *     never does
   * @param parent the number of the parent run; {@link #NO_RUN} if it has none
   * @param parentSlot the parent's slot
   * @param onParentClose what happens to the run when its parent ends
   * @param lineage its relation to the earlier runs of its workflow ID
   * @param schedule the ID of the schedule that started the run; empty if none did
   * @param startInput the input of the first run in the chain if this run continues another,
   *     otherwise null
   * @param headers propagated to everything that the run starts
   * @param delayMs the start delay, which is a timer that precedes the workflow code; 0 if there is
   *     none
   * @param queued the run's queue entry; null if it was not started in a queue
   * @param counts the {@linkplain io.raftoral.workflow.EffectCounts effect counters} of the runs
   *     that this one continues
   * @param timeoutMs the original timeout, for restarts; {@link #NO_DEADLINE} if there is none, and
   *     before format 4
   * @param inheritedKeys the operation keys of the failed steps that this run retries
   */
  public record Origin(
      long deadlineMs,
      long parent,
      int parentSlot,
      ChildPolicy onParentClose,
      Lineage lineage,
      String schedule,
      byte @Nullable [] startInput,
      Map<String, String> headers,
      long delayMs,
      @Nullable Queued queued,
      Map<String, Long> counts,
      long timeoutMs,
      List<InheritedKey> inheritedKeys) {
    /** The deadline or timeout of a run that never times out. */
    public static final long NO_DEADLINE = Long.MAX_VALUE;

    /** A run number that refers to no run. */
    public static final long NO_RUN = 0;

    /** The origin of a run that a client started without a timeout. */
    public static final Origin CLIENT =
        new Origin(
            NO_DEADLINE,
            NO_RUN,
            0,
            ChildPolicy.ABANDON,
            Lineage.NONE,
            "",
            null,
            Map.of(),
            0,
            null,
            Map.of(),
            NO_DEADLINE,
            List.of());

    /** Returns a copy with another deadline. */
    public Origin withDeadlineMs(long changed) {
      return copyWith(draft -> draft.deadlineMs = changed);
    }

    public Origin withTimeoutMs(long changed) {
      return copyWith(draft -> draft.timeoutMs = changed);
    }

    /** Returns the origin of the run that continues {@code run}, which has this origin. */
    public Origin forContinuationOf(RunInfo run, Lineage next, List<InheritedKey> keys) {
      return copyWith(draft -> {
        draft.lineage = next;
        draft.startInput = run.startInput();
        draft.delayMs = 0;
        draft.inheritedKeys = keys;
      });
    }

    /** Returns a copy for a run that this schedule started. */
    public Origin withSchedule(String changed) {
      return copyWith(draft -> draft.schedule = changed);
    }

    public Origin withLineage(Lineage changed) {
      return copyWith(draft -> draft.lineage = changed);
    }

    public long previous() {
      return lineage.previous();
    }

    public Origin withDelayMs(long changed) {
      return copyWith(draft -> draft.delayMs = changed);
    }

    public Origin withQueued(@Nullable Queued changed) {
      return copyWith(draft -> draft.queued = changed);
    }

    public Origin withCounts(Map<String, Long> changed) {
      return copyWith(draft -> draft.counts = changed);
    }

    /**
     * Returns a copy with a re-encrypted first input, unless that is {@link
     * Outcome.Reencrypted#UNCHANGED}.
     */
    public Origin withReencryptedStartInput(byte[] changed) {
      return changed.length == 0 ? this : copyWith(draft -> draft.startInput = changed);
    }

    private Origin withoutStartInput() {
      return startInput == null ? this : copyWith(draft -> draft.startInput = null);
    }

    public Origin withHeaders(Map<String, String> changed) {
      return copyWith(draft -> draft.headers = changed);
    }

    private Origin copyWith(Consumer<Draft> change) {
      Draft draft = new Draft();
      change.accept(draft);
      return new Origin(
          draft.deadlineMs,
          draft.parent,
          draft.parentSlot,
          draft.onParentClose,
          draft.lineage,
          draft.schedule,
          draft.startInput,
          draft.headers,
          draft.delayMs,
          draft.queued,
          draft.counts,
          draft.timeoutMs,
          draft.inheritedKeys);
    }

    /** A mutable copy of the components, so that a change names only those that differ. */
    private final class Draft {
      long deadlineMs = Origin.this.deadlineMs;
      long parent = Origin.this.parent;
      int parentSlot = Origin.this.parentSlot;
      ChildPolicy onParentClose = Origin.this.onParentClose;
      Lineage lineage = Origin.this.lineage;
      String schedule = Origin.this.schedule;
      byte @Nullable [] startInput = Origin.this.startInput;
      Map<String, String> headers = Origin.this.headers;
      long delayMs = Origin.this.delayMs;
      @Nullable Queued queued = Origin.this.queued;
      Map<String, Long> counts = Origin.this.counts;
      long timeoutMs = Origin.this.timeoutMs;
      List<InheritedKey> inheritedKeys = Origin.this.inheritedKeys;
    }
  }

  /**
   * The queue entry with which a run was started.
   *
   * @param ticket its sequence number in the queue, in start order
   * @param timeoutMs the run timeout, counted from dispatch; {@link Origin#NO_DEADLINE} if there is
   *     none
   */
  public record Queued(QueueEntry entry, long ticket, long timeoutMs) {}

  /** Creates a record that includes the input. */
  public RunInfo(
      long run,
      int slot,
      String workflowId,
      String type,
      int version,
      byte[] input,
      long startedMs,
      Origin origin,
      int format,
      int ownerSlot,
      ExecutionRules rules,
      boolean hasStartMessage) {
    this(
        run,
        slot,
        workflowId,
        type,
        version,
        input,
        startedMs,
        origin,
        format,
        ownerSlot,
        rules,
        hasStartMessage,
        COMPLETE);
  }

  /** Creates the record of a run that a client started in format 1. */
  public RunInfo(
      long run,
      int slot,
      String workflowId,
      String type,
      int version,
      byte[] input,
      long startedMs) {
    this(
        run,
        slot,
        workflowId,
        type,
        version,
        input,
        startedMs,
        Origin.CLIENT,
        Format.FIRST,
        slot,
        new ExecutionRules(false, ExecutionRules.BEFORE_EDITIONS, 0),
        false);
  }

  /** Whether its branches and handlers take turns and share the main journal. */
  public boolean cooperative() {
    return rules.cooperative();
  }

  /** Returns a copy with a deadline. The timeout of a queued run starts when it is dispatched. */
  public RunInfo withDeadlineMs(long deadlineMs) {
    return new RunInfo(
        run,
        slot,
        workflowId,
        type,
        version,
        input,
        startedMs,
        origin.withDeadlineMs(deadlineMs),
        format,
        ownerSlot,
        rules,
        hasStartMessage,
        omittedInputBytes);
  }

  /**
   * Returns a copy without {@link #input} and {@link #startInput} if they are large, otherwise
   * this. Everything that keeps many runs in memory keeps them in this form, and reads the store
   * when it needs an input.
   */
  public RunInfo withoutLargeInput() {
    if (retainedInputBytes() <= MAX_RETAINED_INPUT_BYTES) {
      return this;
    }
    return new RunInfo(
        run,
        slot,
        workflowId,
        type,
        version,
        OMITTED,
        startedMs,
        origin.withoutStartInput(),
        format,
        ownerSlot,
        rules,
        hasStartMessage,
        inputBytes());
  }

  /** Whether {@link #input} and {@link #startInput} may be called. */
  public boolean hasInput() {
    return omittedInputBytes == COMPLETE;
  }

  /**
   * The input as JSON; must not be changed. Throws if this copy {@linkplain #hasInput lacks it}.
   */
  @Override
  public byte[] input() {
    if (!hasInput()) {
      throw new IllegalStateException(
          "the input of " + this + " is not in memory, and has to be read from the store");
    }
    return input;
  }

  /** The size of the input, whether this copy has it or not. */
  public int inputBytes() {
    return hasInput() ? ValueReference.sizeOf(input) : omittedInputBytes;
  }

  /** The size of the inputs that this copy has. */
  public int retainedInputBytes() {
    byte[] first = origin.startInput();
    return input.length + (first == null ? 0 : first.length);
  }

  public Lineage lineage() {
    return origin.lineage;
  }

  /** Returns the run number under which this run's children are stored. */
  public long family() {
    return lineage().family() == Origin.NO_RUN ? run : lineage().family();
  }

  /**
   * Whether a run counts as a child of this one. A restarted run takes over its source's children.
   */
  public boolean isParentOf(RunInfo child) {
    long parent = child.origin.parent;
    // The source may have had another family, or have adopted the children of an earlier source.
    return parent == family()
        || (parent != Origin.NO_RUN
            && child.origin.parentSlot == slot
            && parent >= lineage().first()
            && parent <= Math.min(lineage().restartOf(), family()));
  }

  /** Whether {@code child} was started by the run from which this one was restarted. */
  public boolean isRestartOfParentOf(RunInfo child) {
    long restartSource = lineage().restartOf();
    long parent = child.origin.parent;
    if (restartSource == Origin.NO_RUN || parent == Origin.NO_RUN) {
      return false;
    }
    int childFormat = Math.max(format, child.format);
    // A family has the children of several runs. Run numbers increase, so they show which run
    // started a child.
    return lineage().family() == Origin.NO_RUN
        ? parent == restartSource
        : parent == lineage().family()
            && lineage().isRestart()
            && (isSinceRestartSource(child.run, childFormat)
                || (RecordedRule.EXACT_CHILDREN.isIn(childFormat)
                    && isSinceRestartSource(child.lineage().first(), childFormat)));
  }

  /**
   * Except in an edition 1 run, also counts the sources of earlier restarts, which may have been
   * deleted.
   */
  private boolean isSinceRestartSource(long other, int childFormat) {
    boolean spansRestarts =
        RecordedRule.CHILDREN_OF_DELETED_RESTARTS.isIn(childFormat)
            && has(RecordedRule.EXCLUSIVE_CHILD_IDS)
            && lineage().original() != Origin.NO_RUN;
    return other > (spansRestarts ? lineage().original() : lineage().restartOf()) && other < run;
  }

  /** Returns the input of the first run in this chain of continuations; must not be modified. */
  public byte[] startInput() {
    byte[] first = origin.startInput();
    return first == null ? input() : first;
  }

  /**
   * Returns the scheduled time, parsed from the workflow ID; empty if no schedule started the run.
   */
  public Optional<Instant> dueTime() {
    String idPrefix = scheduledWorkflowId(origin.schedule(), "");
    return origin.schedule().isEmpty() || !workflowId.startsWith(idPrefix)
        ? Optional.empty()
        : Optional.of(Instant.parse(workflowId.substring(idPrefix.length())));
  }

  /**
   * Returns the schedule that may be waiting for this run, or an empty string. A client's run
   * counts if it reuses a scheduled run's ID.
   */
  public String scheduleOfId() {
    return !origin.schedule().isEmpty() || !workflowId.endsWith("Z")
        ? origin.schedule()
        : workflowId.substring(0, Math.max(0, workflowId.lastIndexOf('@')));
  }

  /** Returns the workflow ID of the run that a schedule starts for a due time. */
  public static String scheduledWorkflowId(String schedule, Object time) {
    return schedule + "@" + time;
  }

  /**
   * Compares a start request's type and input with this run's, as far as is possible without
   * encryption keys.
   */
  public Envelopes.Comparison compareStart(String otherType, byte[] otherInput) {
    return type.equals(otherType)
        ? Envelopes.compare(startInput(), otherInput)
        : Envelopes.Comparison.DIFFERENT;
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof RunInfo that && run == that.run && workflowId.equals(that.workflowId);
  }

  @Override
  public int hashCode() {
    return Long.hashCode(run);
  }

  @Override
  public String toString() {
    return workflowId + " (run " + run + ", " + type + "/" + version + ")";
  }

  /**
   * Rejects a workflow ID that is empty, too long or not valid Unicode.
   *
   * @throws RefusedException with code {@code BAD_REQUEST}
   */
  public static void checkId(String id) {
    // The wording is fixed: workflow code that starts a child may store these messages, and replays
    // must reproduce them.
    int bytes = id.getBytes(StandardCharsets.UTF_8).length;
    if (bytes == 0 || bytes > MAX_ID_BYTES) {
      throw refused(
          "a workflow id has 1 to " + MAX_ID_BYTES + " bytes of UTF-8, but this one has " + bytes);
    }
    if (!StandardCharsets.UTF_8.newEncoder().canEncode(id)) {
      // UTF-8 encoding would replace the surrogate with a question mark, and so store a different
      // ID.
      throw refused("a workflow id is text, but \"" + id + "\" holds half of a surrogate pair");
    }
  }

  private static RefusedException refused(String message) {
    return new RefusedException(RefusedException.Code.BAD_REQUEST, message);
  }

  /** Whether the run has a rule that older stored runs lack. */
  public boolean has(RecordedRule rule) {
    return rules.has(rule, format);
  }

  /** Returns a codec that rejects a value that would lose state, unless the run predates that. */
  public Payloads checked(Payloads codec) {
    return has(RecordedRule.REJECTED_VALUE_LOSS) ? codec.rejectingLoss() : codec;
  }

  /** Returns the codec that reads this run's input, which may be older than the run. */
  public Payloads inputPayloads(Payloads usual, Type inputType, byte[] json) {
    return origin.schedule().isEmpty()
        ? usual
        : usual.forScheduleInput(origin.schedule(), inputType, json);
  }

  /** Returns the codec of this run's values. */
  public Payloads payloads() {
    return Payloads.of(format, rules.knownJournalFormat()).withNumbersOf(rules.edition());
  }
}
