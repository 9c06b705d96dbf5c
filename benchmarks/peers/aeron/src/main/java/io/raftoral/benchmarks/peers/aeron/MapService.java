package io.raftoral.benchmarks.peers.aeron;

import io.aeron.ExclusivePublication;
import io.aeron.Image;
import io.aeron.cluster.codecs.CloseReason;
import io.aeron.cluster.service.ClientSession;
import io.aeron.cluster.service.Cluster;
import io.aeron.cluster.service.ClusteredService;
import io.aeron.logbuffer.Header;
import io.raftoral.benchmarks.load.Assignments;
import io.raftoral.benchmarks.load.HeapValues;
import java.nio.ByteOrder;
import org.agrona.DirectBuffer;
import org.agrona.concurrent.IdleStrategy;
import org.agrona.concurrent.NoOpIdleStrategy;
import org.agrona.concurrent.UnsafeBuffer;
import org.jspecify.annotations.Nullable;

/**
 * The benchmark's replicated map as an Aeron service. It stores each command of {@link
 * Assignments}, and responds with the command's sequence number.
 */
final class MapService implements ClusteredService {
  private final HeapValues values = new HeapValues();
  private final UnsafeBuffer response = new UnsafeBuffer(new byte[Long.BYTES]);
  private IdleStrategy idle = NoOpIdleStrategy.INSTANCE;

  @Override
  public void onStart(Cluster cluster, @Nullable Image snapshot) {
    idle = cluster.idleStrategy();
  }

  @Override
  public void onSessionMessage(
      @Nullable ClientSession session,
      long timestamp,
      DirectBuffer buffer,
      int offset,
      int length,
      Header header) {
    byte[] command = values.bufferFor(buffer.getInt(offset, ByteOrder.BIG_ENDIAN), length);
    buffer.getBytes(offset, command);
    response.putLong(0, Assignments.number(command));
    while (session != null && session.offer(response, 0, Long.BYTES) < 0) {
      idle.idle();
    }
  }

  @Override
  public void onSessionOpen(ClientSession session, long timestamp) {}

  @Override
  public void onSessionClose(ClientSession session, long timestamp, CloseReason reason) {}

  @Override
  public void onTimerEvent(long correlationId, long timestamp) {}

  /** The benchmark never requests a snapshot. */
  @Override
  public void onTakeSnapshot(ExclusivePublication publication) {}

  @Override
  public void onRoleChange(Cluster.Role role) {}

  @Override
  public void onTerminate(Cluster cluster) {}
}
