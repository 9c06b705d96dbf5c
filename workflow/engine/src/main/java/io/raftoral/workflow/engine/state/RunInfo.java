package io.raftoral.workflow.engine.state;

import io.raftoral.workflow.ParentClosePolicy;
import io.raftoral.workflow.QueueEntry;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.payload.Envelopes;
import io.raftoral.workflow.wire.Format;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * What never changes about a run.
 *
 * @param run its number, unique in the group
 * @param slot of its workflow id
 * @param input JSON; must not be changed
 * @param origin where it comes from, and how long it may take
 * @param format the {@link Format} that the group had when it began: how it writes values
 * @param ownerSlot of the {@link OwnerTable}: whoever has that acts for the run. The id's, unless the type had slots of its own
 * @param omittedInputBytes the size of the input if this is a copy {@linkplain #withoutLargeInput without it}, otherwise {@link #COMPLETE}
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
    int omittedInputBytes) {
  private static final int COMPLETE = -1;

  /** Inputs up to this size stay in memory with their runs; reading them again would cost more than they take. */
  private static final int MAX_RETAINED_INPUT_BYTES = 512;

  private static final byte[] OMITTED = new byte[0];

  /** How long a workflow id may be, in bytes of UTF-8. */
  public static final int MAX_ID_BYTES = 256;

  /**
   * Where a run comes from.
   *
   * @param deadlineMs when its time is over, on the group's clock; {@link #NO_DEADLINE} if it has none
   * @param parent number of the run that has started it, {@link #NOBODY} if a client did
   * @param parentSlot that run's slot
   * @param onParentClose what happens to it when the parent ends
   * @param previous the run that continues as this one, {@link #NOBODY} if none does
   * @param schedule id of the schedule that has started it, empty if none has
   * @param restartOf the run from a position of which it goes on, {@link #NOBODY} if there is none
   * @param startInput if it continues another run: the input that the first of them was started with; null otherwise
   * @param headers what goes with it, and with all that it starts
   * @param delayMs how long the timer is that comes before its code; 0 if there is none
   * @param family the run for whose children its own pass, since it has taken them over; {@link #NOBODY} if it has none but its own
   * @param queued how it came through a queue; null if it was not started into one
   * @param counts what the effects of the runs have {@linkplain io.raftoral.workflow.EffectCounts counted} that it continues
   * @param timeoutMs the timeout of its start, for restarts; {@link #NO_DEADLINE} if it has none, and in formats before the fourth
   */
  public record Origin(
      long deadlineMs,
      long parent,
      int parentSlot,
      ParentClosePolicy onParentClose,
      long previous,
      String schedule,
      long restartOf,
      byte @Nullable [] startInput,
      Map<String, String> headers,
      long delayMs,
      long family,
      @Nullable Queued queued,
      Map<String, Long> counts,
      long timeoutMs) {
    /** Of a run that may take as long as it does. */
    public static final long NO_DEADLINE = Long.MAX_VALUE;

    /** No run has this number. */
    public static final long NOBODY = 0;

    /** A client has started it, and its time is not limited. */
    public static final Origin CLIENT = new Origin(NO_DEADLINE, NOBODY, 0, ParentClosePolicy.ABANDON, NOBODY, "", NOBODY, null, Map.of(), 0, NOBODY, null, Map.of(), NO_DEADLINE);

    /** The same with another deadline. */
    public Origin withDeadlineMs(long changed) {
      return new Origin(changed, parent, parentSlot, onParentClose, previous, schedule, restartOf, startInput, headers, delayMs, family, queued, counts, timeoutMs);
    }

    /** The same with another timeout. */
    Origin withTimeoutMs(long changed) {
      return new Origin(deadlineMs, parent, parentSlot, onParentClose, previous, schedule, restartOf, startInput, headers, delayMs, family, queued, counts, changed);
    }

    /** Of the run that {@code run}, which has this origin, goes on as. */
    Origin continuing(RunInfo run) {
      return new Origin(
          deadlineMs, parent, parentSlot, onParentClose, run.run(), schedule, restartOf, run.startInput(), headers, 0, NOBODY, queued, counts, timeoutMs);
    }

    /** The same, started by a schedule. */
    public Origin withSchedule(String changed) {
      return new Origin(deadlineMs, parent, parentSlot, onParentClose, previous, changed, restartOf, startInput, headers, delayMs, family, queued, counts, timeoutMs);
    }

    /** The same, going on from a position of an earlier run of the id. */
    public Origin withRestartOf(long changed) {
      return new Origin(deadlineMs, parent, parentSlot, onParentClose, previous, schedule, changed, startInput, headers, delayMs, family, queued, counts, timeoutMs);
    }

    /** The same, with the children of another run. */
    Origin withFamily(long changed) {
      return new Origin(deadlineMs, parent, parentSlot, onParentClose, previous, schedule, restartOf, startInput, headers, delayMs, changed, queued, counts, timeoutMs);
    }

    /** The same with another delay. */
    Origin withDelayMs(long changed) {
      return new Origin(deadlineMs, parent, parentSlot, onParentClose, previous, schedule, restartOf, startInput, headers, changed, family, queued, counts, timeoutMs);
    }

    /** The same, started into a queue; null for none. */
    Origin withQueued(@Nullable Queued changed) {
      return new Origin(deadlineMs, parent, parentSlot, onParentClose, previous, schedule, restartOf, startInput, headers, delayMs, family, changed, counts, timeoutMs);
    }

    /** The same with other counts. */
    Origin withCounts(Map<String, Long> changed) {
      return new Origin(deadlineMs, parent, parentSlot, onParentClose, previous, schedule, restartOf, startInput, headers, delayMs, family, queued, changed, timeoutMs);
    }

    /** The same with a re-encrypted first input, unless that is {@link Outcome.Reencrypted#UNCHANGED}. */
    Origin withReencryptedStartInput(byte[] changed) {
      return changed.length == 0
          ? this
          : new Origin(deadlineMs, parent, parentSlot, onParentClose, previous, schedule, restartOf, changed, headers, delayMs, family, queued, counts, timeoutMs);
    }

    private Origin withoutStartInput() {
      return startInput == null
          ? this
          : new Origin(deadlineMs, parent, parentSlot, onParentClose, previous, schedule, restartOf, null, headers, delayMs, family, queued, counts, timeoutMs);
    }

    /** The same with other headers. */
    Origin withHeaders(Map<String, String> changed) {
      return new Origin(deadlineMs, parent, parentSlot, onParentClose, previous, schedule, restartOf, startInput, changed, delayMs, family, queued, counts, timeoutMs);
    }
  }

  /**
   * How a run came through a queue.
   *
   * @param ticket its number there, in the order of starts
   * @param timeoutMs how long it may take once it begins, {@link Origin#NO_DEADLINE} if that is not limited
   */
  public record Queued(QueueEntry entry, long ticket, long timeoutMs) {}

  /** A run with its input. */
  public RunInfo(
      long run, int slot, String workflowId, String type, int version, byte[] input, long startedMs, Origin origin, int format, int ownerSlot) {
    this(run, slot, workflowId, type, version, input, startedMs, origin, format, ownerSlot, COMPLETE);
  }

  /** A run that a client has started in a group of the first format. */
  public RunInfo(long run, int slot, String workflowId, String type, int version, byte[] input, long startedMs) {
    this(run, slot, workflowId, type, version, input, startedMs, Origin.CLIENT, Format.FIRST, slot);
  }

  /** The same run with a deadline: the time of one that waits in a queue counts from when it begins. */
  RunInfo withDeadlineMs(long deadlineMs) {
    return new RunInfo(run, slot, workflowId, type, version, input, startedMs, origin.withDeadlineMs(deadlineMs), format, ownerSlot, omittedInputBytes);
  }

  /**
   * Returns a copy without {@link #input} and {@link #startInput} if they are large, otherwise this. Everything that keeps many runs in
   * memory keeps them in this form, and reads the store when it needs an input.
   */
  public RunInfo withoutLargeInput() {
    if (retainedInputBytes() <= MAX_RETAINED_INPUT_BYTES) {
      return this;
    }
    return new RunInfo(run, slot, workflowId, type, version, OMITTED, startedMs, origin.withoutStartInput(), format, ownerSlot, input.length);
  }

  /** Whether {@link #input} and {@link #startInput} may be called. */
  public boolean hasInput() {
    return omittedInputBytes == COMPLETE;
  }

  /** The input as JSON; must not be changed. Throws if this copy {@linkplain #hasInput lacks it}. */
  @Override
  public byte[] input() {
    if (!hasInput()) {
      throw new IllegalStateException("the input of " + this + " is not in memory, and has to be read from the store");
    }
    return input;
  }

  /** The size of the input, whether this copy has it or not. */
  public int inputBytes() {
    return hasInput() ? input.length : omittedInputBytes;
  }

  /** The size of the inputs that this copy has. */
  public int retainedInputBytes() {
    byte[] first = origin.startInput();
    return input.length + (first == null ? 0 : first.length);
  }

  /** The number under which its children stand. */
  public long family() {
    return origin.family == Origin.NOBODY ? run : origin.family;
  }

  /** Whether the run that this one repeats from a position has begun {@code child}. */
  public boolean repeats(RunInfo child) {
    long before = origin.restartOf;
    long parent = child.origin.parent;
    if (before == Origin.NOBODY || parent == Origin.NOBODY) {
      return false;
    }
    // Under a family stand the children of several runs: their numbers tell who was there when they began.
    return origin.family == Origin.NOBODY
        ? parent == before
        : parent == origin.family && origin.previous == before && child.run > before && child.run < run;
  }

  /** What the id was started with: the input of the first of the runs that continue one another. Not to be changed. */
  public byte[] startInput() {
    byte[] first = origin.startInput();
    return first == null ? input() : first;
  }

  /** For which time a schedule has started it, which the id tells; empty if none has. */
  public Optional<Instant> dueTime() {
    String before = idOf(origin.schedule(), "");
    return origin.schedule().isEmpty() || !workflowId.startsWith(before)
        ? Optional.empty()
        : Optional.of(Instant.parse(workflowId.substring(before.length())));
  }

  /** The id of the run that a schedule starts for a time. */
  static String idOf(String schedule, Object time) {
    return schedule + "@" + time;
  }

  /** Whether a start with this type and input means this run, as far as that can be told without keys. */
  public Envelopes.Comparison compareStart(String otherType, byte[] otherInput) {
    return type.equals(otherType) ? Envelopes.compare(startInput(), otherInput) : Envelopes.Comparison.DIFFERENT;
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
   * Refuses a workflow id that is empty, too long, or no text.
   *
   * @throws RefusedException with code {@code BAD_REQUEST}
   */
  public static void checkId(String id) {
    int bytes = id.getBytes(StandardCharsets.UTF_8).length;
    if (bytes == 0 || bytes > MAX_ID_BYTES) {
      throw refused("a workflow id has 1 to " + MAX_ID_BYTES + " bytes of UTF-8, but this one has " + bytes);
    }
    if (!StandardCharsets.UTF_8.newEncoder().canEncode(id)) {
      // It would be stored as another id, the one with a question mark in its place.
      throw refused("a workflow id is text, but \"" + id + "\" holds half of a surrogate pair");
    }
  }

  private static RefusedException refused(String message) {
    return new RefusedException(RefusedException.Code.BAD_REQUEST, message);
  }
}
