package io.raftoral.workflow.internal.engine.limiter;

import io.raftoral.workflow.internal.engine.runtime.EngineRuntime;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Delays outcomes and permit releases briefly so that they can share a command with what follows
 * them.
 *
 * <p>After a side effect, most workflow code immediately performs another operation or finishes. If
 * it does not, the outcome and the release of the effect's queue permit are sent after {@link
 * #LINGER_MS}.
 *
 * <p>Thread-safe. No lock is held for long, and none is shared by all senders.
 */
public final class LingerBuffer {
  private static final long LINGER_MS = 5;

  private final EngineRuntime runtime;
  private final Queue<Sender> senders = new ConcurrentLinkedQueue<>();
  private final AtomicBoolean scheduled = new AtomicBoolean();

  public LingerBuffer(EngineRuntime runtime) {
    this.runtime = runtime;
  }

  /** A branch with a pending outcome, or {@link EffectPermits} with pending releases. */
  public interface Sender {
    void flushLingering();
  }

  /** Schedules a flush of the sender within {@link #LINGER_MS}. */
  public void add(Sender sender) {
    senders.add(sender);
    if (scheduled.compareAndSet(false, true)) {
      runtime.schedule(LINGER_MS, this::flush);
    }
  }

  private void flush() {
    scheduled.set(false);
    for (Sender sender = senders.poll(); sender != null; sender = senders.poll()) {
      sender.flushLingering();
    }
  }
}
