package io.raftoral.benchmarks.peers.aeron;

import io.aeron.cluster.client.AeronCluster;
import io.aeron.cluster.client.EgressListener;
import io.aeron.logbuffer.Header;
import io.raftoral.benchmarks.load.ClosedLoop;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.agrona.CloseHelper;
import org.agrona.DirectBuffer;
import org.agrona.concurrent.Agent;
import org.agrona.concurrent.OneToOneConcurrentArrayQueue;
import org.agrona.concurrent.UnsafeBuffer;
import org.jspecify.annotations.Nullable;

/** Sends queued commands and reports responses, because {@link AeronCluster} is single-threaded. */
final class ClientAgent implements Agent, EgressListener {
  /** Exceeds the maximum number of operations in flight. */
  private static final int QUEUE_CAPACITY = 1 << 16;

  private static final int MAX_SEND_BATCH = 64;
  private static final long KEEP_ALIVE_NANOS = TimeUnit.SECONDS.toNanos(1);

  private final Function<EgressListener, AeronCluster> connect;
  private final OneToOneConcurrentArrayQueue<byte[]> queue =
      new OneToOneConcurrentArrayQueue<>(QUEUE_CAPACITY);
  private final UnsafeBuffer buffer = new UnsafeBuffer();
  private volatile @Nullable Receiver receiver;
  private @Nullable AeronCluster cluster;
  private long keptAliveNanos;

  private record Receiver(ClosedLoop loop, long first) {}

  ClientAgent(Function<EgressListener, AeronCluster> connect) {
    this.connect = connect;
  }

  /** Reports further responses to {@code loop}, with their numbers reduced by {@code first}. */
  void report(@Nullable ClosedLoop loop, long first) {
    receiver = loop == null ? null : new Receiver(loop, first);
  }

  static void report(Throwable problem) {
    System.err.println("client: " + problem);
  }

  /** Queues a command. Called by one thread. */
  void send(byte[] command) {
    if (!queue.offer(command)) {
      throw new IllegalStateException(
          "more than " + QUEUE_CAPACITY + " operations are outstanding");
    }
  }

  @Override
  public void onStart() {
    cluster = connect.apply(this);
  }

  @Override
  public int doWork() {
    AeronCluster connected = cluster;
    if (connected == null) {
      return 0;
    }
    int work = 0;
    for (byte[] head = queue.peek(); head != null && work < MAX_SEND_BATCH; head = queue.peek()) {
      buffer.wrap(head);
      if (connected.offer(buffer, 0, head.length) < 0) {
        break;
      }
      queue.poll();
      work++;
    }
    work += connected.pollEgress();
    long now = System.nanoTime();
    if (now - keptAliveNanos > KEEP_ALIVE_NANOS) {
      keptAliveNanos = now;
      connected.sendKeepAlive();
    }
    return work;
  }

  @Override
  public void onMessage(
      long clusterSessionId,
      long timestamp,
      DirectBuffer response,
      int offset,
      int length,
      Header header) {
    Receiver currentReceiver = receiver;
    if (currentReceiver != null) {
      currentReceiver.loop().completed(response.getLong(offset) - currentReceiver.first());
    }
  }

  @Override
  public void onClose() {
    CloseHelper.quietClose(cluster);
  }

  @Override
  public String roleName() {
    return "client";
  }
}
