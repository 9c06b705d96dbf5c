package io.raftoral.workflow.internal.engine.task;

import io.raftoral.workflow.TaskStatus;
import io.raftoral.workflow.internal.wire.Request;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/**
 * The workers that have recently contacted this node. A worker that would exceed {@link #MAX_NAMES}
 * still receives tasks, but is not listed. Guarded by the {@link TaskBoard}'s lock.
 */
final class WorkerRegistry {
  /** Three times the longest interval between a worker's requests. */
  private static final long EXPIRY_MS = 15_000;

  /**
   * The limit on task names, summed over all workers. It keeps a status response within the
   * transport's limit.
   */
  private static final int MAX_NAMES = 8_192;

  /** Least recently seen first. */
  private final LinkedHashMap<String, Contact> workers = new LinkedHashMap<>();

  private int taskNameCount;

  private record Contact(List<String> tasks, long seenMs, Abandoned abandoned) {}

  /**
   * A worker's latest report of abandoned handlers: task handlers that still run although they were
   * interrupted. The report expires separately from the worker's entry, because a restarted worker
   * may reuse the name.
   */
  private record Abandoned(int handlers, boolean hung, long reportedMs) {
    static final Abandoned NONE = new Abandoned(0, false, 0);

    boolean isActive(long nowMs) {
      return handlers > 0 && nowMs - reportedMs <= EXPIRY_MS;
    }
  }

  /** Records a request of a worker that handles the given tasks. */
  void seen(String worker, List<String> tasks, long nowMs) {
    Contact previousContact = workers.get(worker);
    put(
        worker,
        tasks,
        previousContact == null ? Abandoned.NONE : previousContact.abandoned(),
        nowMs);
  }

  void onAbandoned(Request.ReportAbandoned report, long nowMs) {
    put(
        report.worker(),
        report.names(),
        new Abandoned(report.handlers(), report.hung(), nowMs),
        nowMs);
  }

  /** Returns the number of abandoned handlers of each worker that has any. */
  Map<String, Integer> abandoned(long nowMs) {
    Map<String, Integer> counts = new TreeMap<>();
    workers.forEach((name, contact) -> {
      Abandoned report = contact.abandoned();
      if (report.isActive(nowMs)) {
        counts.put(name, report.handlers());
      }
    });
    return counts;
  }

  /** Returns whether abandoned handlers occupy all of a worker's capacity. */
  boolean isHung(String worker, long nowMs) {
    Contact contact = workers.get(worker);
    return contact != null && contact.abandoned().hung() && contact.abandoned().isActive(nowMs);
  }

  private void put(String worker, List<String> tasks, Abandoned abandoned, long nowMs) {
    forget(worker);
    expire(nowMs);
    if (!worker.isEmpty() && taskNameCount + tasks.size() <= MAX_NAMES) {
      workers.put(worker, new Contact(tasks, nowMs, abandoned));
      taskNameCount += tasks.size();
    }
  }

  /**
   * Records a request that does not list the worker's tasks. {@code tasks} is used only if the
   * worker is not registered.
   */
  void seenAgain(String worker, List<String> tasks, long nowMs) {
    Contact previousContact = workers.get(worker);
    seen(worker, previousContact == null ? tasks : previousContact.tasks(), nowMs);
  }

  /** Returns whether a worker other than the excluded ones handles a task. */
  boolean hasOther(String task, Set<String> excluded, long nowMs) {
    expire(nowMs);
    return workers.entrySet().stream()
        .anyMatch(worker ->
            !excluded.contains(worker.getKey()) && worker.getValue().tasks().contains(task));
  }

  private void forget(String worker) {
    Contact contact = workers.remove(worker);
    taskNameCount -= contact == null ? 0 : contact.tasks().size();
  }

  private void expire(long nowMs) {
    while (!workers.isEmpty() && nowMs - workers.firstEntry().getValue().seenMs() > EXPIRY_MS) {
      forget(workers.firstEntry().getKey());
    }
  }

  /**
   * Returns the workers, sorted by name, with the number of executions that {@code running} has for
   * each.
   */
  List<TaskStatus.ConnectedWorker> list(Map<String, Integer> running, long nowMs) {
    expire(nowMs);
    List<TaskStatus.ConnectedWorker> all = new ArrayList<>();
    workers.forEach((name, contact) ->
        all.add(
            new TaskStatus.ConnectedWorker(
                name,
                contact.tasks(),
                running.getOrDefault(name, 0),
                Duration.ofMillis(nowMs - contact.seenMs()))));
    all.sort(Comparator.comparing(TaskStatus.ConnectedWorker::name));
    return all;
  }
}
