package io.raftoral.workflow.internal.engine.state.store;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.raftoral.workflow.internal.engine.state.codec.RecordCodec;
import io.raftoral.workflow.internal.engine.state.codec.RecordCodec.RequestRecord;
import io.raftoral.workflow.internal.engine.state.model.RunInfo;
import io.raftoral.workflow.internal.wire.Format;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Remembers the request IDs of a workflow's earlier runs, even if those runs are deleted. A run's
 * IDs are added when it gets a successor, so a workflow with one run pays nothing. They are
 * numbered in that order, which lets the oldest be evicted without a scan. The limits are part of
 * the state machine.
 */
public record EarlierRequests(StateWriter writer) {
  public static final long RETENTION_MS = Duration.ofDays(7).toMillis();

  /** How many IDs one run adds at most, which bounds the work of one command. */
  public static final int MAX_PER_RUN = 10_000;

  public static final int MAX_PER_WORKFLOW = 100_000;

  /** How many more IDs a command may evict than it has added. */
  private static final int MAX_EXTRA_EVICTIONS = 1_000;

  /** Returns a request that a predecessor of {@code run} has received in the last seven days. */
  public static @Nullable RequestRecord find(StateReader reader, RunInfo run, String requestId) {
    RequestRecord stored =
        run.lineage().isStart() && run.lineage().remembered().isEmpty()
            ? null
            : stored(reader, run.workflowId(), requestId);
    return stored == null || isExpired(stored.appliedMs(), reader.clockMs()) ? null : stored;
  }

  private static @Nullable RequestRecord stored(
      StateReader reader, String workflowId, String requestId) {
    byte[] stored = reader.get(reader.keys.earlierRequest(workflowId, requestId));
    return stored == null ? null : RecordCodec.request(stored);
  }

  private static boolean isExpired(long appliedMs, long nowMs) {
    return appliedMs < nowMs - RETENTION_MS;
  }

  public boolean isInFormat() {
    return writer.meta.format() >= Format.ELEVENTH;
  }

  /** Adds the requests of the predecessor of {@code run}, oldest first. */
  public void addAll(RunInfo run, List<Map.Entry<String, RequestRecord>> requests) {
    String workflowId = run.workflowId();
    byte[] key = writer.keys.earlierRequestNumbers(workflowId);
    byte[] stored = writer.get(key);
    if (stored == null && requests.isEmpty()) {
      return;
    }
    ByteBuffer numbers = ByteBuffer.wrap(stored == null ? new byte[2 * Long.BYTES] : stored);
    long first = numbers.getLong();
    long next = numbers.getLong();
    for (Map.Entry<String, RequestRecord> request : requests) {
      next += add(run, next, request.getKey(), request.getValue()) ? 1 : 0;
    }
    long end = Math.min(next, first + requests.size() + MAX_EXTRA_EVICTIONS);
    while (first < end && evict(workflowId, first, next - first > MAX_PER_WORKFLOW)) {
      first++;
    }
    writer.put(key, ByteBuffer.allocate(2 * Long.BYTES).putLong(first).putLong(next).array());
    // A manifest would not list these keys, which are deleted with the newest run.
    writer.requireLookup(run.slot(), run.run());
  }

  /** Returns false if the request has a number, because it was passed on while it was pending. */
  private boolean add(RunInfo run, long number, String requestId, RequestRecord request) {
    RequestRecord known = find(writer, run, requestId);
    long appliedMs = (known == null ? request : known).appliedMs();
    writer.put(
        writer.keys.earlierRequest(run.workflowId(), requestId),
        RecordCodec.request(
            new RequestRecord(appliedMs, request.run(), null, null, request.fingerprint())));
    if (known == null) {
      byte[] id = requestId.getBytes(UTF_8);
      writer.put(
          writer.keys.earlierRequest(run.workflowId(), number),
          ByteBuffer.allocate(Long.BYTES + id.length).putLong(appliedMs).put(id).array());
    }
    return known == null;
  }

  private boolean evict(String workflowId, long number, boolean isFull) {
    byte[] key = writer.keys.earlierRequest(workflowId, number);
    ByteBuffer entry = ByteBuffer.wrap(Objects.requireNonNull(writer.get(key)));
    long appliedMs = entry.getLong();
    if (!isFull && !isExpired(appliedMs, writer.clockMs())) {
      return false;
    }
    String requestId = UTF_8.decode(entry).toString();
    RequestRecord request = stored(writer, workflowId, requestId);
    // An expired ID may have been used again, and then has a later number too.
    if (request != null && request.appliedMs() == appliedMs) {
      remove(workflowId, requestId);
    }
    writer.delete(key);
    return true;
  }

  public void remove(String workflowId, String requestId) {
    if (isInFormat()) {
      writer.delete(writer.keys.earlierRequest(workflowId, requestId));
    }
  }

  /** Forgets all requests of a workflow ID. */
  public void clear(String workflowId) {
    if (isInFormat() && writer.get(writer.keys.earlierRequestNumbers(workflowId)) != null) {
      writer.deleteRange(writer.keys.earlierRequests(workflowId), false);
    }
  }
}
