package io.raftoral.workflow.internal.engine.state.store;

import io.raftoral.proto.v1.WorkflowProto;
import io.raftoral.workflow.QueueEntry;
import io.raftoral.workflow.QueueLimits;
import io.raftoral.workflow.internal.engine.state.codec.QueueKeys;
import io.raftoral.workflow.internal.engine.state.codec.RecordCodec;
import io.raftoral.workflow.internal.engine.state.model.Command;
import io.raftoral.workflow.internal.engine.state.model.RunHead;
import io.raftoral.workflow.internal.engine.state.model.RunInfo;
import io.raftoral.workflow.internal.wire.QueueCodec;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Reads which runs hold the permits of a queue, and which permits a run is waiting for. Safe for
 * use by any thread.
 */
public final class PermitReader {
  private final StateReader reader;

  /** A permit that a run holds under a concurrency key, which may be empty. */
  public record RunPermit(Command.RunRef run, String key) {}

  /** Reads from the applied state. */
  public PermitReader(StateReader reader) {
    this.reader = reader;
  }

  /** The limits of a queue, or null if it does not exist. */
  public @Nullable QueueLimits limits(String queue) {
    byte[] stored = reader.get(reader.keys.queue(queue));
    return stored == null
        ? null
        : QueueCodec.decode(RecordCodec.parse(WorkflowProto.Queue.parser(), stored).getLimits());
  }

  /**
   * The permits that runs hold, among the first {@code max} permits of a queue. Permits of side
   * effects are omitted.
   */
  public List<RunPermit> runPermits(String queue, int max) {
    List<RunPermit> permits = new ArrayList<>();
    int[] examined = {0};
    reader.scan(
        reader.keys.queueKeys(queue).permits(),
        (key, value) -> {
          WorkflowProto.QueuePlace permit =
              RecordCodec.parse(WorkflowProto.QueuePlace.parser(), value);
          if (permit.getEffect().isEmpty()) {
            permits.add(
                new RunPermit(
                    new Command.RunRef(permit.getRun().getRun(), permit.getRun().getSlot()),
                    permit.getKey()));
          }
          return ++examined[0] < max;
        });
    return permits;
  }

  /**
   * The queue entry of a run that is still queued, or null if the run is not waiting for its
   * permit.
   */
  public @Nullable QueueEntry queuedEntry(RunInfo run) {
    RunInfo.Queued queued = run.origin().queued();
    return queued != null && reader.isQueued(run) ? queued.entry() : null;
  }

  /** The queue entries of the side effects that a suspended run is waiting to start. */
  public List<QueueEntry> effectEntries(RunHead head) {
    List<QueueEntry> entries = new ArrayList<>();
    for (long waiterNumber : head.parkedWaiters()) {
      byte[] stored = reader.get(reader.keys.permitRequest(QueueKeys.PARKED_HOLDER, waiterNumber));
      if (stored != null) {
        entries.add(
            QueueCodec.decode(
                RecordCodec.parse(WorkflowProto.AskedPlace.parser(), stored).getEntry()));
      }
    }
    return entries;
  }
}
