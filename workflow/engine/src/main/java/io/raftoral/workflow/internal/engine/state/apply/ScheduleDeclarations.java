package io.raftoral.workflow.internal.engine.state.apply;

import io.raftoral.workflow.internal.engine.state.model.RunHead;
import io.raftoral.workflow.internal.engine.state.store.StateWriter;
import io.raftoral.workflow.internal.wire.Schedule;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/**
 * Remembers each schedule's last declarations, newest first. A declaration that another has
 * replaced comes from an old instance during a rollout, or from a rollback. Only the end of the
 * rollout tells them apart, so its sender repeats it until then. The limits are part of the state
 * machine.
 */
record ScheduleDeclarations(StateWriter writer, DeploymentState deployments) {
  private static final int MAX_REMEMBERED = 8;

  /** How long a rollout may take that does not change the workflow's code, and so is not seen. */
  private static final long UNSEEN_ROLLOUT_MS = 3_600_000;

  private record Stored(long changedMs, List<Long> hashes) {}

  /** Whether this is the latest declaration, which an operator may have overridden since. */
  boolean isLatest(Schedule definition) {
    return read(definition.id()).hashes.indexOf(definition.definitionHash()) == 0;
  }

  boolean mayUndoRollout(Schedule definition) {
    Stored stored = read(definition.id());
    long deployedMs = deployments.deployedSinceMs(definition.type());
    return stored.hashes.indexOf(definition.definitionHash()) > 0
        && (deployedMs == RunHead.NEVER
            || (deployedMs <= stored.changedMs
                && writer.clockMs() < stored.changedMs + UNSEEN_ROLLOUT_MS));
  }

  void add(Schedule definition) {
    List<Long> hashes = new ArrayList<>(read(definition.id()).hashes);
    hashes.addFirst(definition.definitionHash());
    List<Long> kept = hashes.stream().distinct().limit(MAX_REMEMBERED).toList();
    ByteBuffer out = ByteBuffer.allocate(Long.BYTES * (1 + kept.size())).putLong(writer.clockMs());
    kept.forEach(out::putLong);
    writer.put(writer.keys.scheduleDeclarations(definition.id()), out.array());
  }

  void clear(String id) {
    if (!read(id).hashes.isEmpty()) {
      writer.delete(writer.keys.scheduleDeclarations(id));
    }
  }

  private Stored read(String id) {
    byte[] stored = writer.get(writer.keys.scheduleDeclarations(id));
    ByteBuffer in = ByteBuffer.wrap(stored == null ? new byte[Long.BYTES] : stored);
    Stored found = new Stored(in.getLong(), new ArrayList<>());
    while (in.hasRemaining()) {
      found.hashes.add(in.getLong());
    }
    return found;
  }
}
