package io.raftoral.workflow.internal.engine.deploy;

import io.raftoral.workflow.PayloadException;
import io.raftoral.workflow.RunProblem;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.internal.engine.cluster.ClusterCapabilities;
import io.raftoral.workflow.internal.engine.cluster.SchemaChanges;
import io.raftoral.workflow.internal.engine.replica.ReplayGuard;
import io.raftoral.workflow.internal.engine.replica.ReplayResult;
import io.raftoral.workflow.internal.engine.runtime.EngineRuntime;
import io.raftoral.workflow.internal.engine.state.store.StateReader;
import io.raftoral.workflow.internal.payload.Envelopes;
import io.raftoral.workflow.internal.payload.Payloads;
import io.raftoral.workflow.internal.wire.Request;
import io.raftoral.workflow.internal.wire.Schedule;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Checks that this node's build is compatible with the stored schedules, and with the parameter
 * order that deployed clients use for each workflow type. Each schedule or type is a
 * <em>subject</em>, which the {@link ReplayGate} tracks in the same way as a run. Thread-safe.
 */
public final class DefinitionCheck {
  private static final String SCHEDULE = "schedule ";
  private static final String TYPE = "type ";

  private final EngineRuntime runtime;
  private final StateReader reader;
  private final ClusterCapabilities capabilities;
  private final Envelopes envelopes;

  DefinitionCheck(
      EngineRuntime runtime,
      StateReader reader,
      ClusterCapabilities capabilities,
      Envelopes envelopes) {
    this.runtime = runtime;
    this.reader = reader;
    this.capabilities = capabilities;
    this.envelopes = envelopes;
  }

  /**
   * Lists all subjects. They get negative run numbers, so that they cannot collide with real runs.
   * Reads the store.
   */
  List<Request.ReplayRuns.Run> subjects() {
    List<String> names = new ArrayList<>();
    capabilities.types().names().forEach(type -> names.add(TYPE + type));
    reader.forEachSchedule(schedule -> names.add(SCHEDULE + schedule.id()));
    return IntStream.range(0, names.size())
        .mapToObj(i -> new Request.ReplayRuns.Run(0, -1L - i, names.get(i)))
        .toList();
  }

  /** Checks a subject on another thread, because decoding runs application code. */
  CompletableFuture<ReplayResult> check(String subject) {
    CompletableFuture<ReplayResult> result = new CompletableFuture<>();
    var _ =
        runtime.spawn(
            "replay",
            () -> {
              try {
                RunProblem problem = problemOf(subject);
                result.complete(
                    problem != null
                        ? new ReplayResult.Blocked(problem)
                        : new ReplayResult.Replayed(
                            new ReplayGuard.Frontier(ReplayGuard.Frontier.Kind.WAITS, 0, "")));
              } catch (RuntimeException | LinkageError e) {
                result.complete(
                    new ReplayResult.Inconclusive(subject + " could not be read: " + e));
              } catch (Error e) {
                result.complete(ReplayResult.failedWith(e));
                throw e;
              }
            });
    return result;
  }

  private @Nullable RunProblem problemOf(String subject) {
    if (subject.startsWith(SCHEDULE)) {
      Schedule schedule = reader.schedule(subject.substring(SCHEDULE.length()));
      return schedule == null ? null : checkSchedule(schedule);
    }
    String type = subject.substring(TYPE.length());
    return capabilities.types().versions(type).stream()
        .map(version ->
            capabilities.deployments().schemas().changes(type, version).checkParameters())
        .filter(Objects::nonNull)
        .findFirst()
        .map(problem ->
            RunProblem.of(RunProblem.Kind.DIVERGED, problem + ", or register a new version"))
        .orElse(null);
  }

  /**
   * Describes parameters that this build passes in another order than the deployed one, or returns
   * null.
   */
  public @Nullable String findReorderedParameters() {
    return capabilities.types().names().stream()
        .map(type -> problemOf(TYPE + type))
        .filter(Objects::nonNull)
        .findFirst()
        .map(RunProblem::message)
        .orElse(null);
  }

  /** Returns why the runs of a schedule would not work with this build, or null. */
  public @Nullable RunProblem checkSchedule(Schedule schedule) {
    WorkflowType<?, ?> type = capabilities.types().find(schedule.type(), 0);
    if (type == null) {
      return capabilities.isLimited(schedule.type(), 0)
          ? null
          : RunProblem.of(
              RunProblem.Kind.BLOCKED_ON_VERSION,
              "its workflow type "
                  + schedule.type()
                  + " is not registered; keep the type, or delete the schedule");
    }
    SchemaChanges changes =
        capabilities.deployments().schemas().changes(type.name(), type.version());
    String problem = changes.checkScheduleOrder(schedule);
    try {
      byte[] json = envelopes.open("its input", schedule.input());
      var _ =
          Payloads.ofRequests()
              .forScheduleInput(schedule.id(), type.inputType(), json)
              .decode("its input", type.inputType(), json);
      problem = problem != null ? problem : changes.checkJson(type.inputType(), json);
    } catch (PayloadException unreadable) {
      // The message may quote the input.
      problem =
          (envelopes.areSecret()
                  ? "its input cannot be decrypted or decoded"
                  : unreadable.getMessage())
              + "; keep old names readable with @JsonAlias, or change the schedule first";
    }
    return problem == null
        ? null
        : RunProblem.of(RunProblem.Kind.DIVERGED, "its runs would block: " + problem);
  }
}
