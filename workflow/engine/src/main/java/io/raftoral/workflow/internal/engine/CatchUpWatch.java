package io.raftoral.workflow.internal.engine;

import io.raftoral.raft.driver.Group;
import io.raftoral.raft.message.Message;
import io.raftoral.workflow.internal.engine.quarantine.CrashGuard;
import io.raftoral.workflow.internal.engine.read.Waits;
import io.raftoral.workflow.internal.engine.runtime.EngineRuntime;
import io.raftoral.workflow.internal.support.Futures;

/**
 * Finds out when a starting node has applied everything that was committed before it started. Its
 * own log is not enough for that: a run may have been terminated while the node was down. So it
 * requests a read index from the leader.
 *
 * @param onCaughtUp run once, on any thread; it must not block
 */
record CatchUpWatch(
    EngineRuntime runtime,
    Group group,
    Leadership leadership,
    Waits waits,
    CrashGuard guard,
    Runnable onCaughtUp)
    implements Group.ReadListener {
  private static final long RETRY_MS = 20;

  void start() {
    if (!guard.isRecovering()) {
      return;
    }
    if (leadership.role().leader() == Message.NOBODY) {
      failed();
    } else {
      group.read(this);
    }
  }

  @Override
  public void confirmed(long index) {
    Futures.whenDone(waits.awaitIndex(index), _ -> onCaughtUp.run(), _ -> failed());
  }

  @Override
  public void failed() {
    if (guard.isRecovering()) {
      runtime.schedulePoll(RETRY_MS, this::start);
    }
  }
}
