package io.raftoral.workflow.engine.schedule;

import io.raftoral.workflow.engine.cluster.GroupClock;
import io.raftoral.workflow.engine.cluster.Proposer;
import io.raftoral.workflow.engine.runtime.EngineRuntime;
import io.raftoral.workflow.engine.state.model.Command;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Tells the state machine that time has passed for something, on the active node: for queues whose rate lets the next run begin, and
 * for processes that have said nothing for long. It may do so twice, or too late after an election; the state machine looks at the
 * group's clock.
 *
 * @param <K> what has a time
 */
public final class DueAlarm<K> {
  /** How soon something is told again that has not answered, in milliseconds. */
  static final long RETRY_MS = 200;

  /** How many one command tells. */
  private static final int MAX_KEYS_PER_COMMAND = 1_000;

  /** Makes the command. */
  @FunctionalInterface
  public interface CommandFactory<K> {
    /** Says that the time of all {@code due} has come. */
    Command create(long nowMs, List<K> due);
  }

  private final EngineRuntime runtime;
  private final Proposer proposer;
  private final GroupClock clock;
  private final CommandFactory<K> commandFactory;
  private final Map<K, Long> due = new HashMap<>();
  private EngineRuntime.@Nullable Cancellable alarm;

  /** When the alarm rings. */
  private long alarmMs = Long.MAX_VALUE;

  /** An alarm of a node that is not active. */
  public DueAlarm(EngineRuntime runtime, Proposer proposer, GroupClock clock, CommandFactory<K> commandFactory) {
    this.runtime = runtime;
    this.proposer = proposer;
    this.clock = clock;
    this.commandFactory = commandFactory;
  }

  /** The time of something has changed; {@code Long.MAX_VALUE} if it has none any more. The apply thread. */
  public synchronized void setDeadline(K key, long dueMs) {
    if (dueMs == Long.MAX_VALUE) {
      due.remove(key);
    } else {
      due.put(key, dueMs);
      armNoLaterThan(dueMs);
    }
  }

  /** The state was replaced, or read when the node started: these have times, and no others. */
  public synchronized void restored(Map<K, Long> all) {
    due.clear();
    due.putAll(all);
    activate();
  }

  /** This node became active. */
  public synchronized void activate() {
    due.values().forEach(this::armNoLaterThan);
  }

  private void armNoLaterThan(long atMs) {
    if (atMs < alarmMs && proposer.isLeader()) {
      if (alarm != null) {
        alarm.cancel();
      }
      alarmMs = atMs;
      alarm = runtime.schedule(Math.clamp(atMs - clock.nowMs(), 0, runtime.longestWaitMs()), this::fire);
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
        // Until it has answered, or if the command is lost.
        each.setValue(nowMs + RETRY_MS);
      }
    }
    if (!dueNow.isEmpty()) {
      proposer.propose(commandFactory.create(nowMs, dueNow));
    }
    due.values().forEach(this::armNoLaterThan);
  }
}
