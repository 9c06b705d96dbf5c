package io.raftoral.workflow.internal.node;

import io.raftoral.workflow.ConfigurationException;
import io.raftoral.workflow.PayloadException;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.ScheduleOptions;
import io.raftoral.workflow.ScheduleTiming;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.annotation.WorkflowSchedule;
import io.raftoral.workflow.internal.base.Durations;
import io.raftoral.workflow.internal.bytecode.CodeFingerprint;
import io.raftoral.workflow.internal.bytecode.DeclaredNames;
import io.raftoral.workflow.internal.client.ProtocolSchedules;
import io.raftoral.workflow.internal.client.ScheduleDeclaration;
import io.raftoral.workflow.internal.payload.Payloads;
import java.nio.charset.StandardCharsets;
import java.time.DateTimeException;
import java.time.Instant;
import java.time.ZoneId;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;

/** The schedule that a workflow class declares with {@link WorkflowSchedule}. */
public record AnnotatedSchedule(
    String id, ScheduleTiming timing, String type, String inputJson, ScheduleOptions options) {

  /**
   * Reads the annotations of each type's newest version.
   *
   * @throws ConfigurationException if one is invalid
   */
  public static List<AnnotatedSchedule> of(Collection<WorkflowType<?, ?>> types) {
    Map<String, WorkflowType<?, ?>> newest = new TreeMap<>();
    types.forEach(
        type -> newest.merge(type.name(), type, (a, b) -> a.version() > b.version() ? a : b));
    Map<String, AnnotatedSchedule> byId = new TreeMap<>();
    for (WorkflowType<?, ?> type : newest.values()) {
      WorkflowSchedule found =
          type.code() instanceof CodeFingerprint.Written code
              ? code.type().getAnnotation(WorkflowSchedule.class)
              : null;
      if (found != null) {
        try {
          AnnotatedSchedule schedule = read(type, found);
          if (byId.put(schedule.id, schedule) != null) {
            throw new ConfigurationException("another workflow has the ID " + schedule.id);
          }
        } catch (ConfigurationException
            | IllegalArgumentException
            | DateTimeException
            | RefusedException
            | PayloadException invalid) {
          throw new ConfigurationException(
              "@WorkflowSchedule of " + type.name() + " is invalid: " + invalid.getMessage());
        }
      }
    }
    return List.copyOf(byId.values());
  }

  private static AnnotatedSchedule read(WorkflowType<?, ?> type, WorkflowSchedule declared) {
    if (declared.cron().isEmpty() == declared.every().isEmpty()) {
      throw new ConfigurationException("set either cron or every");
    }
    ScheduleTiming timing =
        declared.cron().isEmpty()
            ? ScheduleTiming.every(Durations.parse(declared.every()))
            : ScheduleTiming.cron(declared.cron(), ZoneId.of(declared.zone()));
    ScheduleOptions options =
        ScheduleOptions.DEFAULT
            .withOverlap(declared.overlap())
            .withRunTimeout(
                declared.runTimeout().isEmpty() ? null : Durations.parse(declared.runTimeout()));
    if (timing.next(Instant.EPOCH, options) == null) {
      throw new ConfigurationException("no time matches " + timing);
    }
    if (declared.input().isEmpty()
        && type.code() instanceof DeclaredNames names
        && Objects.requireNonNull(names.methods().get(DeclaredNames.ENTRY)).getParameterCount()
            > 0) {
      throw new ConfigurationException("the entry method has parameters, so set input");
    }
    String input = declared.input().isEmpty() ? "null" : declared.input();
    var _ =
        Payloads.ofRequests()
            .decode("its input", type.inputType(), input.getBytes(StandardCharsets.UTF_8));
    String id = declared.id().isEmpty() ? type.name() : declared.id();
    return new AnnotatedSchedule(id, timing, type.name(), input, options);
  }

  public ScheduleDeclaration declaration(RaftoralClient client) {
    return ((ProtocolSchedules) client.schedules())
        .declaration(id, timing, type, inputJson, options);
  }
}
