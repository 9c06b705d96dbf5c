package io.raftoral.workflow.internal.wire;

import io.raftoral.proto.v1.WorkflowProto;
import io.raftoral.workflow.ScheduleOptions;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * The period in which a schedule has due times.
 *
 * @param start inclusive; null if there is none
 * @param end exclusive; null if there is none
 */
public record ScheduleWindow(@Nullable Instant start, @Nullable Instant end) {
  /** No start and no end. */
  public static final ScheduleWindow ALWAYS = new ScheduleWindow(null, null);

  public static ScheduleWindow of(ScheduleOptions options) {
    return new ScheduleWindow(options.start(), options.end());
  }

  /** Returns the options with this start and end. */
  public ScheduleOptions applyTo(ScheduleOptions options) {
    return options.withStart(start).withEnd(end);
  }

  public boolean isLimited() {
    return start != null || end != null;
  }

  /** Returns the words that follow a timing in a message, with a leading space, if any. */
  public String suffix() {
    return (start == null ? "" : " from " + start) + (end == null ? "" : " until " + end);
  }

  void encode(WorkflowProto.Schedule.Builder out) {
    if (start != null) {
      out.setStartMs(start.toEpochMilli());
    }
    if (end != null) {
      out.setEndMs(end.toEpochMilli());
    }
  }

  /** Decodes a window, and validates it as the options do. */
  static ScheduleWindow decode(WorkflowProto.Schedule in) {
    return of(
        ScheduleOptions.DEFAULT
            .withStart(in.hasStartMs() ? Instant.ofEpochMilli(in.getStartMs()) : null)
            .withEnd(in.hasEndMs() ? Instant.ofEpochMilli(in.getEndMs()) : null));
  }
}
