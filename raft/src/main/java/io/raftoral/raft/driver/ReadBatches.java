package io.raftoral.raft.driver;

import io.raftoral.raft.RawNode;
import io.raftoral.raft.ReadState;
import io.raftoral.raft.driver.Group.ReadListener;
import io.raftoral.raft.driver.Inbox.Quota;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;

/**
 * Batches, retries and times out the linearizable reads of one group.
 *
 * <p>All reads in one pump share a read index request. This is safe because the request is made
 * after they all arrived, so the confirmed index covers everything acknowledged before any of them
 * began. Using the response for reads that arrived after the request is a well-known bug
 * (tikv/tikv#7971). It cannot happen here, because a submitted batch accepts no more reads.
 */
final class ReadBatches {
  private final DriverContext driver;
  private final RawNode core;
  private final Quota quota;

  private List<ReadListener> arrived = new ArrayList<>();
  private final Queue<Batch> asked = new ArrayDeque<>();

  /** The context of the newest read index request. */
  private long context;

  /** Creates an empty queue. Each read releases its {@code quota} permit when it completes. */
  ReadBatches(DriverContext driver, RawNode core, Quota quota) {
    this.driver = driver;
    this.core = core;
    this.quota = quota;
  }

  void add(ReadListener listener) {
    arrived.add(listener);
  }

  /** Requests a read index for the reads that have arrived since the last call. */
  void ask() {
    if (arrived.isEmpty()) {
      return;
    }
    Batch batch = new Batch(arrived, driver.clock.now() + driver.config.readTimeoutTicks());
    arrived = new ArrayList<>();
    asked.add(batch);
    long requestContext = ++context;
    asked(batch, requestContext, core.readIndex(requestContext));
  }

  /**
   * Completes the confirmed batch and all earlier ones, whose reads also began before the request.
   */
  void confirmed(ReadState state) {
    asked.removeIf(batch -> {
      if (batch.context > state.context()) {
        return false;
      }
      quota.release(batch.listeners.size(), 0);
      for (ReadListener listener : batch.listeners) {
        driver.callListener(() -> listener.confirmed(state.index()));
      }
      return true;
    });
  }

  /** Fails the batches that have timed out, and retries those that are due. */
  void tick() {
    if (asked.isEmpty()) {
      return;
    }
    long tick = driver.clock.now();
    while (!asked.isEmpty() && asked.element().deadline <= tick) {
      fail(asked.remove());
    }
    boolean due = false;
    for (Batch batch : asked) {
      due |= batch.retryAt <= tick;
    }
    if (due) {
      // One request serves all batches, because they all arrived before it.
      long requestContext = ++context;
      boolean requestAccepted = core.readIndex(requestContext);
      for (Batch batch : asked) {
        if (batch.retryAt <= tick) {
          asked(batch, requestContext, requestAccepted);
        }
      }
    }
  }

  /** Fails all pending reads. */
  void failAll() {
    if (!arrived.isEmpty()) {
      asked.add(new Batch(arrived, 0));
      arrived = new ArrayList<>();
    }
    while (!asked.isEmpty()) {
      fail(asked.remove());
    }
  }

  private void asked(Batch batch, long requestContext, boolean requestAccepted) {
    batch.context = Math.min(batch.context, requestContext);
    // Without a leader there is no node to ask; then the next tick tries again.
    batch.retryAt = driver.clock.now() + (requestAccepted ? driver.config.readRetryTicks() : 1);
  }

  private void fail(Batch batch) {
    quota.release(batch.listeners.size(), 0);
    for (ReadListener listener : batch.listeners) {
      driver.callListener(listener::failed);
    }
  }

  /** Reads that share a read index request. */
  private static final class Batch {
    static final long NOT_ASKED = Long.MAX_VALUE;

    final List<ReadListener> listeners;
    final long deadline;
    long retryAt;

    /**
     * The context of this batch's first request. A response to any later request also confirms the
     * batch. Retries keep the first context: if latency exceeds the retry interval, every response
     * belongs to an older request.
     */
    long context = NOT_ASKED;

    Batch(List<ReadListener> listeners, long deadline) {
      this.listeners = listeners;
      this.deadline = deadline;
    }
  }
}
