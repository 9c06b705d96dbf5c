package io.raftoral.workflow;

import java.time.Duration;
import java.util.List;

/**
 * The open tasks and connected workers of a cluster; see {@link Tasks#status()}.
 *
 * @param tasks one entry per task name that has open tasks or a worker, sorted by name
 * @param workers the workers that have contacted a node in the last 15 seconds or hold a lease,
 *     sorted by name
 * @param unresponsiveNodes the nodes whose tasks are missing, because they did not respond
 */
public record TaskStatus(
    List<Demand> tasks, List<ConnectedWorker> workers, List<String> unresponsiveNodes) {
  /** Copies the lists. */
  public TaskStatus {
    tasks = List.copyOf(tasks);
    workers = List.copyOf(workers);
    unresponsiveNodes = List.copyOf(unresponsiveNodes);
  }

  /**
   * The open tasks with one name.
   *
   * @param waiting how many wait for a worker; tasks that still wait for a queue permit or a retry
   *     are not counted
   * @param running how many are leased to workers
   * @param workers how many connected workers handle this task, except those whose capacity is
   *     filled by handlers that hang after their executions have ended
   * @param oldestAge how long the oldest waiting task has waited; zero if none waits
   * @param oldestWorkflowId the workflow of that task; empty if none waits
   */
  public record Demand(
      String name,
      int waiting,
      int running,
      int workers,
      Duration oldestAge,
      String oldestWorkflowId) {}

  /**
   * A connected worker.
   *
   * @param tasks the names of the tasks that it handles, sorted
   * @param running how many executions are leased to it, plus its handlers that have not returned
   *     since their executions ended
   * @param lastSeen the time since its last request
   */
  public record ConnectedWorker(String name, List<String> tasks, int running, Duration lastSeen) {
    /** Copies the list. */
    public ConnectedWorker {
      tasks = List.copyOf(tasks);
    }
  }
}
