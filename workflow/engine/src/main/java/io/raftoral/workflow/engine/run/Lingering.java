package io.raftoral.workflow.engine.run;

import io.raftoral.workflow.engine.runtime.EngineRuntime;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Branches with an outcome that waits for the next one, to share a command with it. Most code that has the outcome of an effect asks for
 * something else at once, or ends. If it does not, the outcome leaves alone a moment later. So does a
 * place of a queue that the effect has had. Any thread; no lock is held for long, and
 * none that all share.
 */
final class Lingering {
  private static final long MOMENT_MS = 5;

  private final EngineRuntime runtime;
  private final Queue<Sender> senders = new ConcurrentLinkedQueue<>();
  private final AtomicBoolean scheduled = new AtomicBoolean();

  Lingering(EngineRuntime runtime) {
    this.runtime = runtime;
  }

  /** A branch, or the {@link Places} that its effect has given back. */
  interface Sender {
    void sendLingering();
  }

  /** Has it send what it has in a moment. */
  void add(Sender sender) {
    senders.add(sender);
    if (scheduled.compareAndSet(false, true)) {
      runtime.schedule(MOMENT_MS, this::send);
    }
  }

  private void send() {
    scheduled.set(false);
    for (Sender sender = senders.poll(); sender != null; sender = senders.poll()) {
      sender.sendLingering();
    }
  }
}
