package io.raftoral.server;

import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * The replicated request IDs and their results, least recently used first. Only the apply thread
 * changes the table; any thread may call {@link #get} and {@link #heapBytes}.
 *
 * <p>An ID is never evicted within its retention time. Large results are dropped earlier. Which IDs
 * the table holds does not depend on the results, because a server that resumes from an on-disk
 * state cannot recompute them.
 *
 * <p>In the legacy format, the table evicts by count and size exactly as release 0.4.0 does.
 */
final class RequestIdTable {
  /**
   * The maximum number of IDs in release 0.4.0. In the newer format, while there is space, this
   * many IDs also outlive their retention time, because programs may rely on it.
   */
  static final int LEGACY_MAX_IDS = 100_000;

  static final long LEGACY_MAX_BYTES = 32L << 20;

  /** The approximate heap use of an entry with a small result, without the characters of its ID. */
  static final int ENTRY_BYTES = 192;

  /** Results up to this size last as long as their IDs. */
  private static final int SMALL_RESULT_BYTES = 32;

  private final LinkedHashMap<String, StoredRequest> requests = new LinkedHashMap<>();
  private final LinkedHashSet<String> withLargeResult = new LinkedHashSet<>();
  private long idBytes;
  private long resultBytes;
  private long largeResultBytes;

  /**
   * An applied command.
   *
   * @param commandCrc detects reuse of the ID for another command
   * @param result null if it was dropped
   * @param usedAtMs the {@linkplain ClusterClock#elapsedMs elapsed time} of the latest attempt
   */
  record StoredRequest(String id, int commandCrc, byte @Nullable [] result, long usedAtMs) {
    int resultBytes() {
      return result == null ? 0 : result.length;
    }

    /** Returns the outcome of a repeated command that has this ID and the given checksum. */
    CommandOutcome outcomeOfRetry(int crc) {
      if (crc != commandCrc) {
        return CommandOutcome.NoResult.ID_REUSED;
      }
      return result == null
          ? CommandOutcome.NoResult.RESULT_DROPPED
          : new CommandOutcome.Returned(result);
    }
  }

  RequestIdTable(List<StoredRequest> stored) {
    stored.forEach(this::add);
  }

  static int checksum(byte[] bytes, int offset, int length) {
    CRC32C crc = new CRC32C();
    crc.update(bytes, offset, length);
    return (int) crc.getValue();
  }

  synchronized @Nullable StoredRequest get(String id) {
    return requests.get(id);
  }

  List<StoredRequest> entries() {
    return List.copyOf(requests.values());
  }

  /** Returns the size that counts towards the limit on request IDs. */
  long sizeBytes() {
    return idBytes + (long) ENTRY_BYTES * requests.size();
  }

  /**
   * Restarts an ID's retention time, so that the ID does not expire while a caller keeps retrying.
   */
  synchronized void renew(StoredRequest request, long nowMs, ReplicatedSettings settings) {
    if (!settings.isLegacy()) {
      remove(request);
      add(new StoredRequest(request.id(), request.commandCrc(), request.result(), nowMs));
    }
  }

  /** Evicts expired IDs as needed, and returns whether a new ID fits. */
  synchronized boolean makeSpace(String id, long nowMs, ReplicatedSettings settings) {
    if (settings.isLegacy()) {
      return true;
    }
    long limit = settings.maxRequestIdBytes() - ENTRY_BYTES - id.length();
    while (!requests.isEmpty()
        && (sizeBytes() > limit || requests.size() >= LEGACY_MAX_IDS)
        && isExpired(oldest(), nowMs, settings)) {
      remove(oldest());
    }
    return sizeBytes() <= limit;
  }

  synchronized void evictExpired(long nowMs, ReplicatedSettings settings) {
    while (!requests.isEmpty() && isExpired(oldest(), nowMs, settings)) {
      remove(oldest());
    }
  }

  /** Estimates the heap use, including large results. */
  synchronized long heapBytes() {
    return sizeBytes() + largeResultBytes + (long) ENTRY_BYTES / 3 * withLargeResult.size();
  }

  private static boolean isExpired(StoredRequest request, long nowMs, ReplicatedSettings settings) {
    return nowMs - request.usedAtMs() > settings.requestIdRetentionMs();
  }

  /** Stores a new ID. The newest result is kept whatever its size. */
  synchronized void store(StoredRequest request, ReplicatedSettings settings) {
    add(request);
    if (settings.isLegacy()) {
      while (requests.size() > LEGACY_MAX_IDS
          || idBytes + resultBytes > LEGACY_MAX_BYTES && requests.size() > 1) {
        remove(oldest());
      }
      return;
    }
    while (largeResultBytes > settings.maxRequestIdBytes() / 4 && withLargeResult.size() > 1) {
      dropResult(Objects.requireNonNull(requests.get(withLargeResult.getFirst())));
    }
  }

  private StoredRequest oldest() {
    return requests.values().iterator().next();
  }

  private void add(StoredRequest request) {
    requests.put(request.id(), request);
    idBytes += request.id().length();
    resultBytes += request.resultBytes();
    if (request.resultBytes() > SMALL_RESULT_BYTES) {
      withLargeResult.add(request.id());
      largeResultBytes += request.resultBytes();
    }
  }

  private void remove(StoredRequest request) {
    releaseResult(request);
    requests.remove(request.id());
    idBytes -= request.id().length();
  }

  private void dropResult(StoredRequest request) {
    releaseResult(request);
    requests.put(
        request.id(),
        new StoredRequest(request.id(), request.commandCrc(), null, request.usedAtMs()));
  }

  private void releaseResult(StoredRequest request) {
    resultBytes -= request.resultBytes();
    if (withLargeResult.remove(request.id())) {
      largeResultBytes -= request.resultBytes();
    }
  }
}
