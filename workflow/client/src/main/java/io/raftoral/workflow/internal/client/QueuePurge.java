package io.raftoral.workflow.internal.client;

import io.raftoral.workflow.QueueDescription;
import io.raftoral.workflow.QueueWait;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.RefusedException.Code;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Gatherers;

/**
 * Purges the runs that an operator has previewed, and none that arrived later. The cluster's own
 * purge ends whatever waits when it is applied, so these runs are terminated one by one.
 */
public final class QueuePurge {
  /** The most entries that are read for a preview. */
  private static final int MAX_ENTRIES = 10_000;

  private static final int CONCURRENCY = 16;

  /** Stands for all entries of a draining queue, which no run can enter. */
  private static final String ALL = "all";

  /** The queue's revision, and the cursor of its last entry. */
  private static final Pattern TOKEN = Pattern.compile("([^.]+)\\.(all|[0-9a-f]*)");

  private final RaftoralClient client;
  private final String name;

  /** Creates the purge of the queue {@code name}. */
  public QueuePurge(RaftoralClient client, String name) {
    this.client = client;
    this.name = name;
  }

  /** The number of runs that a purge would terminate, and the token that identifies them. */
  public record Preview(long total, String token) {}

  /** Counts the queued runs. */
  public Preview preview() {
    QueueDescription queue = client.queues().describe(name);
    boolean isFromOlderNode = queue.waits().stream().anyMatch(wait -> wait.cursor().isEmpty());
    if (queue.waiting() <= MAX_ENTRIES && !isFromOlderNode) {
      List<QueueWait> waits = waits(queue, ALL, MAX_ENTRIES);
      return new Preview(
          waits.stream().filter(wait -> wait.effect().isEmpty()).count(),
          queue.revision() + "." + (waits.isEmpty() ? "" : waits.getLast().cursor()));
    }
    if (!queue.draining()) {
      throw new RefusedException(
          Code.BAD_REQUEST,
          String.format(
              Locale.ROOT,
              "drain queue \"%s\" before you purge it, so that no run arrives after the count: %s",
              name,
              isFromOlderNode
                  ? "a node of an older release cannot list its entries"
                  : "it has more than " + MAX_ENTRIES + " entries"));
    }
    return new Preview(queue.waiting(), queue.revision() + "." + ALL);
  }

  /** Terminates the runs of a preview that are still queued. It can be repeated. */
  public void confirm(String token, String requestId) {
    Matcher parts = TOKEN.matcher(token);
    if (!parts.matches()) {
      throw new RefusedException(
          Code.BAD_REQUEST, "\"" + token + "\" is not a preview: use the one from a dry run");
    }
    if (parts.group(2).equals(ALL)) {
      client.queues().ifUnchanged(parts.group(1)).purge(name, requestId);
      return;
    }
    QueueDescription queue = client.queues().describe(name);
    List<QueueWait> waits = waits(queue, parts.group(2), MAX_ENTRIES);
    if (!waits.isEmpty() && !queue.revision().equals(parts.group(1))) {
      throw new RefusedException(
          Code.ID_IN_USE,
          "nothing was done to queue \""
              + name
              + "\": it was modified after the preview; preview it again");
    }
    // From the back, because the front may be dispatched at any time. Each part is read again just
    // before it is terminated, to spare the runs that have started meanwhile.
    for (int end = waits.size(); end > 0; end -= CONCURRENCY) {
      String after = end > CONCURRENCY ? waits.get(end - CONCURRENCY - 1).cursor() : "";
      waits(client.queues().describe(name, after), waits.get(end - 1).cursor(), CONCURRENCY)
          .stream()
          .filter(wait -> wait.effect().isEmpty())
          .gather(Gatherers.mapConcurrent(CONCURRENCY, this::terminate))
          .forEach(_ -> {});
    }
  }

  /** Returns up to {@code limit} entries from a page on, ending with the cursor {@code last}. */
  private List<QueueWait> waits(QueueDescription first, String last, int limit) {
    List<QueueWait> waits = new ArrayList<>();
    for (QueueDescription page = first; ; ) {
      for (QueueWait wait : page.waits()) {
        ProtocolQueues.requireCursor(wait.cursor());
        if (waits.size() == limit || (!last.equals(ALL) && wait.cursor().compareTo(last) > 0)) {
          return waits;
        }
        waits.add(wait);
      }
      if (page.waits().size() < QueueDescription.MAX_PLACES) {
        return waits;
      }
      page = client.queues().describe(name, waits.getLast().cursor());
    }
  }

  private QueueWait terminate(QueueWait wait) {
    try {
      client.forRun(wait.run()).terminate(wait.workflowId(), "queue " + name + " was purged");
    } catch (RefusedException refused) {
      if (refused.code() != Code.RUN_ENDED && refused.code() != Code.UNKNOWN_WORKFLOW) {
        throw refused;
      }
    }
    return wait;
  }
}
