package io.raftoral.cli.demo;

import io.raftoral.examples.orders.Order;
import io.raftoral.examples.service.MemoryLedger;
import io.raftoral.workflow.NodeStatus;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The observations of one demo run, which {@link Verdict} checks and {@link Report} prints.
 *
 * @param prefix the prefix of the orders' workflow IDs
 * @param ends each order's outcome, by order ID
 * @param calls the orders' calls to the fake services
 * @param failoverNanos the time from the kill to the first checkpoint by a new owner; empty if
 *     there was none
 * @param probed whether that checkpoint belongs to a probe run, which is started only to measure
 *     the failover time, instead of an order
 * @param takenOver the workflow IDs of orders that changed owners while the killed node was down
 * @param restart the killed node's recovery; empty if it did not catch up
 * @param checkpoints the number of committed checkpoints
 * @param lost one message per checkpoint that was committed before the kill and is now missing
 * @param statuses the nodes' final statuses
 * @param problems the problems that the nodes reported
 * @param startedAt when the demo started, by {@link System#nanoTime}
 * @param finishedAt when the demo finished, by {@link System#nanoTime}
 */
record Evidence(
    List<Order> orders,
    String prefix,
    Map<String, OrderOutcome> ends,
    List<MemoryLedger.Entry> calls,
    List<LeaderPeriod> periods,
    DemoObserver.Kill kill,
    Optional<Long> failoverNanos,
    boolean probed,
    List<String> takenOver,
    Optional<Restart> restart,
    long checkpoints,
    List<String> lost,
    List<NodeStatus> statuses,
    List<String> problems,
    long startedAt,
    long finishedAt) {

  /**
   * The recovery of the killed node.
   *
   * @param logIndex the last log index on its disk
   * @param stateIndex the applied index on its disk; later entries are replayed
   * @param caughtUpIndex its applied index when it had caught up
   * @param catchUpNanos the time from its restart until it had caught up
   */
  record Restart(long logIndex, long stateIndex, long caughtUpIndex, long catchUpNanos) {}
}
