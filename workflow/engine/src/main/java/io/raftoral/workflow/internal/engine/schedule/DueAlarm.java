package io.raftoral.workflow.internal.engine.schedule;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.raftoral.workflow.internal.engine.cluster.GroupClock;
import io.raftoral.workflow.internal.engine.cluster.Proposer;
import io.raftoral.workflow.internal.engine.runtime.EngineRuntime;
import io.raftoral.workflow.internal.engine.state.model.Command;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Proposes a command on the leader when deadlines pass, so that the state machine can act on them.
 * It is used for queues whose rate limit allows the next start, and for unresponsive processes. The
 * command may be duplicated, or late after an election, so the state machine checks the group's
 * clock itself.
 *
 * @param <K> the key that identifies a deadline
 */
public final class DueAlarm<K> {
  /** The delay before a key is proposed again if its deadline has not been updated. */
  static final long RETRY_MS = 200;

  /** The maximum number of keys in one command. */
  private static final int MAX_KEYS_PER_COMMAND = 1_000;

  /** Creates the command to propose. */
  @FunctionalInterface
  public interface CommandFactory<K> {
    /** Returns a command that reports the keys in {@code due} as due. */
    Command create(long nowMs, List<K> due);
  }

  private final EngineRuntime runtime;
  private final Proposer proposer;
  private final GroupClock clock;
  private final CommandFactory<K> commandFactory;

  @GuardedBy("this")
  private final Map<K, Long> due = new HashMap<>();

  @GuardedBy("this")
  private EngineRuntime.@Nullable Cancellable alarm;

  /** When the alarm fires. */
  @GuardedBy("this")
  private long alarmMs = Long.MAX_VALUE;

  /** Creates an alarm that stays idle until this node is the active leader. */
  public DueAlarm(
      EngineRuntime runtime,
      Proposer proposer,
      GroupClock clock,
      CommandFactory<K> commandFactory) {
    this.runtime = runtime;
    this.proposer = proposer;
    this.clock = clock;
    this.commandFactory = commandFactory;
  }

  /** Sets the deadline of a key; {@code Long.MAX_VALUE} removes it. Called by the apply thread. */
  public synchronized void setDeadline(K key, long dueMs) {
    if (dueMs == Long.MAX_VALUE) {
      due.remove(key);
    } else {
      due.put(key, dueMs);
      armNoLaterThan(dueMs);
    }
  }

  /** Replaces all deadlines, after the state was loaded at startup or restored from a snapshot. */
  public synchronized void restored(Map<K, Long> all) {
    due.clear();
    due.putAll(all);
    activate();
  }

  /** Arms the alarm when this node becomes the active leader. */
  public synchronized void activate() {
    due.values().forEach(this::armNoLaterThan);
  }

  @GuardedBy("this")
  private void armNoLaterThan(long atMs) {
    if (atMs < alarmMs && proposer.isLeader()) {
      if (alarm != null) {
        alarm.cancel();
      }
      alarmMs = atMs;
      alarm =
          runtime.schedule(
              Math.clamp(atMs - clock.nowMs(), 0, runtime.longestWaitMs()), this::fire);
    }
  }

  private synchronized void fire() {
    alarm = null;
    alarmMs = Long.MAX_VALUE;
    if (!proposer.isLeader()) {
      return;
    }
    long nowMs = clock.nowMs();
    List<K> dueNow = new ArrayList<>();
    for (Map.Entry<K, Long> each : due.entrySet()) {
      if (each.getValue() <= nowMs && dueNow.size() < MAX_KEYS_PER_COMMAND) {
        dueNow.add(each.getKey());
        // Retry unless the applied command sets a new deadline: the command may be lost.
        each.setValue(nowMs + RETRY_MS);
      }
    }
    if (!dueNow.isEmpty()) {
      proposer.propose(commandFactory.create(nowMs, dueNow));
    }
    due.values().forEach(this::armNoLaterThan);
  }
}
