package io.raftoral.workflow.internal.wire;

import com.google.protobuf.UnsafeByteOperations;
import io.raftoral.proto.v1.WorkflowProto;
import io.raftoral.workflow.OverlapPolicy;
import io.raftoral.workflow.QueueEntry;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.ScheduleOptions;
import io.raftoral.workflow.ScheduleTiming;
import io.raftoral.workflow.internal.payload.Envelopes;
import io.raftoral.workflow.internal.support.Sha256;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A stored schedule.
 *
 * @param input each run's input as JSON; must not be modified
 * @param catchUpMs the catch-up window: a time that was missed by more is skipped
 * @param headers each run's headers; empty in format 1
 * @param progress the schedule's mutable state
 * @param revision identifies this state for conditional changes; set only in responses
 * @param queue the queue for its runs; null if they start immediately, and before format 3
 * @param inputWrites the latest changes of the input, oldest first; empty in responses, and before
 *     format 6
 * @param runTimeoutMs the timeout of each run; 0 if there is none
 * @param window its start and end; unlimited before format 9
 */
public record Schedule(
    String id,
    String type,
    byte[] input,
    ScheduleTiming timing,
    OverlapPolicy overlap,
    long catchUpMs,
    Map<String, String> headers,
    long createdMs,
    Progress progress,
    String revision,
    @Nullable QueueEntry queue,
    List<InputWrite> inputWrites,
    long runTimeoutMs,
    ScheduleWindow window) {
  /** The placeholder for an absent time. */
  public static final long NEVER = -1;

  /** The {@link #catchUpMs} that skips no time. Format 11 stores it as a flag. */
  public static final long UNLIMITED_MS = ScheduleOptions.UNLIMITED.toMillis();

  /** What older releases see instead of an unlimited catch-up window. */
  public static final long FALLBACK_CATCH_UP_MS = Duration.ofHours(1).toMillis();

  /** The maximum number of due times that a schedule buffers while its previous run is open. */
  public static final int MAX_BUFFERED = 1_000;

  private static final String REVISION_SEPARATOR = "-";

  /** The maximum number of {@link #inputWrites}. */
  public static final int MAX_INPUT_WRITES = 16;

  /** When an input was written, and for which version of the workflow type. */
  public record InputWrite(long timeMs, int version) {}

  /** Creates a schedule without a revision. */
  public Schedule(
      String id,
      String type,
      byte[] input,
      ScheduleTiming timing,
      OverlapPolicy overlap,
      long catchUpMs,
      Map<String, String> headers,
      long createdMs,
      Progress progress) {
    this(
        id,
        type,
        input,
        timing,
        overlap,
        catchUpMs,
        headers,
        createdMs,
        progress,
        "",
        null,
        List.of(),
        0,
        ScheduleWindow.ALWAYS);
  }

  /** Returns a copy with another queue, or with none. */
  public Schedule withQueue(@Nullable QueueEntry newValue) {
    return copyWith(draft -> draft.queue = newValue);
  }

  /** Returns a copy with another run timeout; 0 means none. */
  public Schedule withRunTimeoutMs(long newValue) {
    return copyWith(draft -> draft.runTimeoutMs = newValue);
  }

  /** Returns a copy with another start and end. */
  public Schedule withWindow(ScheduleWindow newValue) {
    return copyWith(draft -> draft.window = newValue);
  }

  /** Returns a copy with the last {@link #MAX_INPUT_WRITES} of the given writes. */
  public Schedule withInputWrites(List<InputWrite> writes) {
    List<InputWrite> kept =
        writes.stream().skip(Math.max(0, writes.size() - MAX_INPUT_WRITES)).toList();
    return copyWith(draft -> draft.inputWrites = kept);
  }

  /**
   * A schedule's mutable state.
   *
   * @param nextMs the next due time; {@link #NEVER} if there is none or the schedule is paused
   * @param version the type version to start
   * @param lastMs the due time of the last run started, or {@link #NEVER}
   * @param lastWorkflowId that run's ID, or empty
   * @param started the number of runs started
   * @param skipped the number of due times skipped
   * @param waiting due times that are buffered until the previous run finishes, in order
   * @param passedMs all times up to this one have been processed; {@link #NEVER} in format 1
   * @param ends the outcomes of the latest runs, newest first; empty before format 3
   * @param skips the due times to warn about; not stored before format 7
   */
  public record Progress(
      boolean paused,
      long nextMs,
      int version,
      long lastMs,
      String lastWorkflowId,
      long started,
      long skipped,
      List<Long> waiting,
      long passedMs,
      List<End> ends,
      ScheduleSkips skips) {
    /** The initial state. */
    public static final Progress NONE =
        new Progress(
            false, NEVER, 0, NEVER, "", 0, 0, List.of(), NEVER, List.of(), ScheduleSkips.NONE);

    /** The maximum number of run outcomes that are kept. */
    static final int MAX_ENDS = 10;

    /** Copies the lists. */
    public Progress {
      waiting = List.copyOf(waiting);
      ends = List.copyOf(ends);
    }

    public Progress withSkips(ScheduleSkips newValue) {
      return copyWith(draft -> draft.skips = newValue);
    }

    /** Returns a copy that records a finished run. */
    public Progress ended(End end) {
      List<End> newest = Stream.concat(Stream.of(end), ends.stream()).limit(MAX_ENDS).toList();
      return copyWith(draft -> draft.ends = newest);
    }

    /** Whether the last two runs have failed. */
    public boolean isFailing() {
      return ends.size() > 1 && ends.stream().limit(2).allMatch(End::failed);
    }

    /** Returns a copy with another due time. */
    public Progress due(long newValue) {
      return copyWith(draft -> draft.nextMs = newValue);
    }

    /** Returns a copy in which all times up to {@code newValue} are processed. */
    public Progress passed(long newValue) {
      return copyWith(draft -> draft.passedMs = newValue);
    }

    /** Returns a copy with another type version; 0 keeps the current one. */
    public Progress versioned(int newValue) {
      return copyWith(draft -> draft.version = newValue == 0 ? version : newValue);
    }

    public Progress pause(boolean newValue) {
      return copyWith(draft -> draft.paused = newValue);
    }

    public Progress started(long atMs, String workflowId) {
      return copyWith(draft -> {
        draft.lastMs = atMs;
        draft.lastWorkflowId = workflowId;
        draft.started = started + 1;
        draft.skips = skips.afterStart(atMs);
      });
    }

    public Progress skipped(long more) {
      return copyWith(draft -> draft.skipped = skipped + more);
    }

    /** Returns a copy that buffers one more due time. */
    public Progress waits(long atMs) {
      List<Long> longer = new ArrayList<>(waiting);
      longer.add(atMs);
      return waiting(longer);
    }

    public Progress waiting(List<Long> newValue) {
      return copyWith(draft -> draft.waiting = newValue);
    }

    private Progress copyWith(Consumer<ProgressDraft> change) {
      ProgressDraft draft = new ProgressDraft();
      change.accept(draft);
      return new Progress(
          draft.paused,
          draft.nextMs,
          draft.version,
          draft.lastMs,
          draft.lastWorkflowId,
          draft.started,
          draft.skipped,
          draft.waiting,
          draft.passedMs,
          draft.ends,
          draft.skips);
    }

    /** A mutable copy of the components, so that a change names only those that differ. */
    private final class ProgressDraft {
      boolean paused = Progress.this.paused;
      long nextMs = Progress.this.nextMs;
      int version = Progress.this.version;
      long lastMs = Progress.this.lastMs;
      String lastWorkflowId = Progress.this.lastWorkflowId;
      long started = Progress.this.started;
      long skipped = Progress.this.skipped;
      List<Long> waiting = Progress.this.waiting;
      long passedMs = Progress.this.passedMs;
      List<End> ends = Progress.this.ends;
      ScheduleSkips skips = Progress.this.skips;
    }
  }

  /**
   * The outcome of a run that the schedule started.
   *
   * @param dueMs the scheduled time of the run
   */
  public record End(long dueMs, long endedMs, RunStatus status) {
    private static final String PREFIX = "STATUS_";

    boolean failed() {
      return status == RunStatus.FAILED || status == RunStatus.TIMED_OUT;
    }

    private WorkflowProto.Schedule.End encode() {
      return WorkflowProto.Schedule.End.newBuilder()
          .setDueMs(dueMs)
          .setEndedMs(endedMs)
          .setStatus(WorkflowProto.RunHead.Status.valueOf(PREFIX + status))
          .build();
    }

    private static End decode(WorkflowProto.Schedule.End end) {
      return new End(
          end.getDueMs(),
          end.getEndedMs(),
          RunStatus.valueOf(end.getStatus().name().substring(PREFIX.length())));
    }
  }

  /** Returns a copy with other progress. */
  public Schedule with(Progress newValue) {
    return copyWith(draft -> {
      draft.progress = newValue;
      draft.revision = "";
    });
  }

  /** Returns the schedule as format 10 can store it. */
  public Schedule withFallbackOptions() {
    return decode(encode().toBuilder().clearOverlapWaits().clearUnlimitedCatchUp().build());
  }

  /** Whether further due times stay behind {@code nextMs}, which is then the backlog's cursor. */
  public boolean hasFullBacklog() {
    return overlap == OverlapPolicy.WAIT && progress.waiting.size() >= MAX_BUFFERED;
  }

  /**
   * Whether a pause has stopped a backlog, which it then counts as blocked. Otherwise the times
   * that are triggered or backfilled during a pause still start.
   */
  public boolean holdsBacklog() {
    return progress.paused() && progress.skips().blocked() > 0;
  }

  /** Returns a copy without the input, which keeps listings small. */
  public Schedule withoutInput() {
    return withInput(new byte[0]);
  }

  /** Returns a copy with another input, and without input writes. */
  public Schedule withInput(byte[] newValue) {
    return copyWith(draft -> {
      draft.input = newValue;
      draft.inputWrites = List.of();
    });
  }

  /** Returns a copy with its revision, for responses. */
  public Schedule seen() {
    return withRevision(settingsFingerprint() + REVISION_SEPARATOR + startedOrBufferedRuns());
  }

  private Schedule withRevision(String newValue) {
    return copyWith(draft -> {
      draft.revision = newValue;
      draft.inputWrites = List.of();
    });
  }

  /**
   * Whether the schedule is unchanged since a revision.
   *
   * @param seen the expected revision; empty for any
   * @param runs whether starting a run counts as a change
   */
  public boolean isAs(String seen, boolean runs) {
    return seen.isEmpty()
        || seen.equals(settingsFingerprint() + REVISION_SEPARATOR + startedOrBufferedRuns())
        || !runs && seen.startsWith(settingsFingerprint() + REVISION_SEPARATOR);
  }

  /** Returns a fingerprint of the schedule's settings. */
  private String settingsFingerprint() {
    return HexFormat.of().toHexDigits(hash(createdMs, Progress.NONE.pause(progress.paused)));
  }

  /** Returns a hash of what {@link #sameAs} compares. */
  public long definitionHash() {
    return hash(0, Progress.NONE);
  }

  private long hash(long sinceMs, Progress pauseState) {
    Schedule settings =
        copyWith(draft -> {
          draft.createdMs = sinceMs;
          draft.progress = pauseState;
          draft.revision = "";
          draft.inputWrites = List.of();
        });
    return ByteBuffer.wrap(Sha256.newDigest().digest(settings.encode().toByteArray())).getLong();
  }

  /** Returns the number of runs that were started or are buffered. */
  private long startedOrBufferedRuns() {
    return progress.started + progress.waiting.size();
  }

  /** Whether both schedules have the same definition. */
  public boolean sameAs(Schedule other) {
    return id.equals(other.id)
        && type.equals(other.type)
        && Envelopes.compare(input, other.input) == Envelopes.Comparison.SAME
        && timing.equals(other.timing)
        && window.equals(other.window)
        && overlap == other.overlap
        && catchUpMs == other.catchUpMs
        && runTimeoutMs == other.runTimeoutMs
        && headers.equals(other.headers)
        && Objects.equals(queue, other.queue);
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof Schedule that
        && sameAs(that)
        && createdMs == that.createdMs
        && progress.equals(that.progress);
  }

  @Override
  public int hashCode() {
    return id.hashCode();
  }

  /** Converts this schedule to protobuf. */
  public WorkflowProto.Schedule encode() {
    WorkflowProto.Schedule.Builder builder =
        WorkflowProto.Schedule.newBuilder()
            .setId(id)
            .setType(type)
            .setInput(UnsafeByteOperations.unsafeWrap(input))
            .setOverlap(overlap(overlap))
            .setOverlapWaits(overlap == OverlapPolicy.WAIT)
            .setCatchUpMs(catchUpMs == UNLIMITED_MS ? FALLBACK_CATCH_UP_MS : catchUpMs)
            .setUnlimitedCatchUp(catchUpMs == UNLIMITED_MS)
            .setRunTimeoutMs(runTimeoutMs)
            .setCreatedMs(createdMs)
            .setPaused(progress.paused)
            .setTypeVersion(progress.version)
            .setLastWorkflowId(progress.lastWorkflowId)
            .setStarted(progress.started)
            .setSkipped(progress.skipped)
            .addAllWaitingMs(progress.waiting)
            .addAllHeaders(WireCodec.encode(headers))
            .addAllEnds(progress.ends.stream().map(End::encode).toList())
            .setRevision(revision);
    switch (timing) {
      case ScheduleTiming.Cron cron -> builder.setCron(cron.expression()).setZone(cron.zone());
      case ScheduleTiming.Every every -> builder.setEveryMs(every.period().toMillis());
    }
    window.encode(builder);
    inputWrites.forEach(write ->
        builder.addInputWrites(
            WorkflowProto.Schedule.InputWrite.newBuilder()
                .setTimeMs(write.timeMs)
                .setTypeVersion(write.version)));
    if (queue != null) {
      builder.setQueue(QueueCodec.encode(queue));
    }
    if (progress.nextMs != NEVER) {
      builder.setNextMs(progress.nextMs);
    }
    if (progress.lastMs != NEVER) {
      builder.setLastMs(progress.lastMs);
    }
    if (progress.passedMs != NEVER) {
      builder.setPassedMs(progress.passedMs);
    }
    if (!progress.skips.equals(ScheduleSkips.NONE)) {
      builder.setSkips(progress.skips.encode());
    }
    return builder.build();
  }

  /**
   * Converts a schedule from protobuf.
   *
   * @throws io.raftoral.workflow.ConfigurationException if it is invalid
   */
  public static Schedule decode(WorkflowProto.Schedule in) {
    return new Schedule(
        in.getId(),
        in.getType(),
        in.getInput().toByteArray(),
        timing(in),
        in.getOverlapWaits() ? OverlapPolicy.WAIT : overlap(in.getOverlap()),
        in.getUnlimitedCatchUp() ? UNLIMITED_MS : in.getCatchUpMs(),
        WireCodec.decode(in.getHeadersList()),
        in.getCreatedMs(),
        new Progress(
            in.getPaused(),
            in.hasNextMs() ? in.getNextMs() : NEVER,
            in.getTypeVersion(),
            in.hasLastMs() ? in.getLastMs() : NEVER,
            in.getLastWorkflowId(),
            in.getStarted(),
            in.getSkipped(),
            in.getWaitingMsList(),
            in.hasPassedMs() ? in.getPassedMs() : NEVER,
            in.getEndsList().stream().map(End::decode).toList(),
            ScheduleSkips.decode(in.getSkips())),
        in.getRevision(),
        in.hasQueue() ? QueueCodec.decode(in.getQueue()) : null,
        in.getInputWritesList().stream()
            .map(write -> new InputWrite(write.getTimeMs(), write.getTypeVersion()))
            .toList(),
        in.getRunTimeoutMs(),
        ScheduleWindow.decode(in));
  }

  private static ScheduleTiming timing(WorkflowProto.Schedule in) {
    return in.getCron().isEmpty()
        ? ScheduleTiming.every(Duration.ofMillis(in.getEveryMs()))
        : new ScheduleTiming.Cron(in.getCron(), in.getZone());
  }

  private static WorkflowProto.Overlap overlap(OverlapPolicy policy) {
    return switch (policy) {
      case SKIP, WAIT -> WorkflowProto.Overlap.OVERLAP_SKIP;
      case ALLOW -> WorkflowProto.Overlap.OVERLAP_ALLOW;
      case BUFFER_ONE -> WorkflowProto.Overlap.OVERLAP_BUFFER_ONE;
      case BUFFER_ALL -> WorkflowProto.Overlap.OVERLAP_BUFFER_ALL;
      case CANCEL_OTHER -> WorkflowProto.Overlap.OVERLAP_CANCEL_OTHER;
      case TERMINATE_OTHER -> WorkflowProto.Overlap.OVERLAP_TERMINATE_OTHER;
    };
  }

  private static OverlapPolicy overlap(WorkflowProto.Overlap policy) {
    return switch (policy) {
      case OVERLAP_SKIP -> OverlapPolicy.SKIP;
      case OVERLAP_ALLOW -> OverlapPolicy.ALLOW;
      case OVERLAP_BUFFER_ONE -> OverlapPolicy.BUFFER_ONE;
      case OVERLAP_BUFFER_ALL -> OverlapPolicy.BUFFER_ALL;
      case OVERLAP_CANCEL_OTHER -> OverlapPolicy.CANCEL_OTHER;
      case OVERLAP_TERMINATE_OTHER -> OverlapPolicy.TERMINATE_OTHER;
      case UNRECOGNIZED ->
          throw new UnknownCommandException("what a schedule does when runs overlap");
    };
  }

  private Schedule copyWith(Consumer<Draft> change) {
    Draft draft = new Draft();
    change.accept(draft);
    return new Schedule(
        draft.id,
        draft.type,
        draft.input,
        draft.timing,
        draft.overlap,
        draft.catchUpMs,
        draft.headers,
        draft.createdMs,
        draft.progress,
        draft.revision,
        draft.queue,
        draft.inputWrites,
        draft.runTimeoutMs,
        draft.window);
  }

  /** A mutable copy of the components, so that a change names only those that differ. */
  private final class Draft {
    String id = Schedule.this.id;
    String type = Schedule.this.type;
    byte[] input = Schedule.this.input;
    ScheduleTiming timing = Schedule.this.timing;
    OverlapPolicy overlap = Schedule.this.overlap;
    long catchUpMs = Schedule.this.catchUpMs;
    Map<String, String> headers = Schedule.this.headers;
    long createdMs = Schedule.this.createdMs;
    Progress progress = Schedule.this.progress;
    String revision = Schedule.this.revision;
    @Nullable QueueEntry queue = Schedule.this.queue;
    List<InputWrite> inputWrites = Schedule.this.inputWrites;
    long runTimeoutMs = Schedule.this.runTimeoutMs;
    ScheduleWindow window = Schedule.this.window;
  }
}
