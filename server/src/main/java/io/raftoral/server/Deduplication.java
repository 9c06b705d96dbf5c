package io.raftoral.server;

import com.google.protobuf.ByteString;
import io.raftoral.proto.v1.ServerProto;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * The replicated tables that make retries safe (Raft thesis, 6.3). Not thread-safe.
 *
 * <p><b>Sessions</b> cover the server's own retries. Each server process numbers its commands consecutively, and the table
 * records the last number that was applied. A lower number is a duplicate. A number after a gap is skipped as well, and its
 * sender resends from the gap; this keeps a process's commands in submission order. A sender closes the gap of commands that
 * timed out by reporting its oldest pending number.
 *
 * <p><b>Request IDs</b> cover the application's retries, on any server. The table keeps the most recent results.
 *
 * <p>The bounds determine the replicated state, so they must be equal on all servers and are not configurable.
 */
final class Deduplication {
  /** Only the newest session of a node is alive. The others are kept for their commands that are still in flight. */
  static final int MAX_SESSIONS_PER_NODE = 8;

  static final int MAX_REQUESTS = 100_000;
  static final long MAX_REQUEST_BYTES = 32L << 20;

  private final SortedMap<Long, Deque<SessionState>> sessions = new TreeMap<>();
  private final LinkedHashMap<String, StoredResult> requests = new LinkedHashMap<>();
  private long requestBytes;

  private static final class SessionState {
    final long id;
    long lastSequence;

    SessionState(long id) {
      this.id = id;
    }
  }

  /** The result of a command, and the checksum that detects reuse of its request ID for another command. */
  record StoredResult(int commandCrc, byte[] result) {}

  static int checksum(byte[] bytes, int offset, int length) {
    CRC32C crc = new CRC32C();
    crc.update(bytes, offset, length);
    return (int) crc.getValue();
  }

  /** Returns whether {@code command} is next in its session, and if so records it as applied. */
  boolean advance(LogCommand command) {
    SessionState session = session(command.node(), command.session());
    if (command.sequence() != Math.max(session.lastSequence + 1, command.oldestPending())) {
      return false;
    }
    session.lastSequence = command.sequence();
    return true;
  }

  /** Returns the last applied sequence number of a session; 0 if the session is unknown. */
  long lastSequence(long node, long id) {
    Deque<SessionState> ofNode = sessions.get(node);
    return ofNode == null ? 0 : ofNode.stream().filter(each -> each.id == id).mapToLong(each -> each.lastSequence).sum();
  }

  private SessionState session(long node, long id) {
    Deque<SessionState> ofNode = sessions.computeIfAbsent(node, key -> new ArrayDeque<>());
    for (SessionState session : ofNode) {
      if (session.id == id) {
        return session;
      }
    }
    if (ofNode.size() == MAX_SESSIONS_PER_NODE) {
      ofNode.removeFirst();
    }
    SessionState created = new SessionState(id);
    ofNode.addLast(created);
    return created;
  }

  @Nullable StoredResult result(String requestId) {
    return requests.get(requestId);
  }

  /** Stores the result of a new request ID and evicts the oldest ones. The newest is kept whatever its size. */
  void store(String requestId, StoredResult result) {
    requests.put(requestId, result);
    requestBytes += requestId.length() + result.result().length;
    while (requests.size() > MAX_REQUESTS || requestBytes > MAX_REQUEST_BYTES && requests.size() > 1) {
      Map.Entry<String, StoredResult> oldest = Objects.requireNonNull(requests.pollFirstEntry());
      requestBytes -= oldest.getKey().length() + oldest.getValue().result().length;
    }
  }

  /** Completes {@code header} and writes it, followed by the stored results. */
  void write(ServerProto.SnapshotHeader.Builder header, OutputStream out) throws IOException {
    sessions.forEach(
        (node, ofNode) ->
            ofNode.forEach(
                session ->
                    header.addSessions(
                        ServerProto.Session.newBuilder().setNode(node).setId(session.id).setLastSequence(session.lastSequence))));
    header.setRequestCount(requests.size()).build().writeDelimitedTo(out);
    for (Map.Entry<String, StoredResult> request : requests.entrySet()) {
      ServerProto.RequestResult.newBuilder()
          .setId(request.getKey())
          .setCommandCrc(request.getValue().commandCrc())
          .setResult(ByteString.copyFrom(request.getValue().result()))
          .build()
          .writeDelimitedTo(out);
    }
  }

  /** Reads the stored results that follow {@code header}. */
  static Deduplication read(ServerProto.SnapshotHeader header, InputStream in) throws IOException {
    Deduplication tables = new Deduplication();
    for (ServerProto.Session session : header.getSessionsList()) {
      tables.session(session.getNode(), session.getId()).lastSequence = session.getLastSequence();
    }
    for (int i = 0; i < header.getRequestCount(); i++) {
      ServerProto.RequestResult request = ServerProto.RequestResult.parseDelimitedFrom(in);
      tables.store(request.getId(), new StoredResult(request.getCommandCrc(), request.getResult().toByteArray()));
    }
    return tables;
  }
}
