package io.raftoral.server;

import com.google.protobuf.ByteString;
import io.raftoral.proto.v1.ServerProto;
import io.raftoral.server.CommandOutcome.NoResult;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The replicated sessions of remote clients (Raft thesis, 6.3). Not thread-safe.
 *
 * <p>A client numbers its commands, and a session applies them in order by the rule of {@link
 * Deduplication}. It keeps the results that the client may still be waiting for. Only an explicit
 * command opens a session, under an ID that is never used again, so the commands of an evicted
 * session are rejected and cannot be applied twice. Which commands are applied does not depend on
 * the results, because a server that resumes from an on-disk state cannot recompute them.
 *
 * <pre>
 * open    random:8  0:8        maxSessions:8
 * submit  session:8 sequence:8 oldestPending:8 payload
 * close   session:8 -1:8       0:8
 * </pre>
 */
final class ClientSessions {
  static final int HEADER_BYTES = 3 * Long.BYTES;

  /**
   * The limit for all stored results. Those of the least recently used sessions are dropped first.
   */
  static final long MAX_RESULT_BYTES = 32L << 20;

  private static final int RESULT_OVERHEAD_BYTES = 64;
  private static final long OPEN = 0;
  private static final long CLOSE = -1;

  /** Both are in order of use, least recent first. */
  private final LinkedHashMap<Long, OpenSession> sessions = new LinkedHashMap<>();

  private final LinkedHashSet<OpenSession> withResults = new LinkedHashSet<>();
  private long resultBytes;

  private final class OpenSession {
    long lastSequence;

    /** The results of consecutive commands that end with {@code lastSequence}. */
    List<ByteString> results = new ArrayList<>();

    void add(ByteString result) {
      results.add(result);
      resultBytes += RESULT_OVERHEAD_BYTES + (long) result.size();
      withResults.addLast(this);
    }

    void keepLast(long count) {
      if (count < results.size()) {
        int dropped = results.size() - (int) count;
        results
            .subList(0, dropped)
            .forEach(each -> resultBytes -= RESULT_OVERHEAD_BYTES + (long) each.size());
        results = new ArrayList<>(results.subList(dropped, results.size()));
        if (count == 0) {
          withResults.remove(this);
        }
      }
    }
  }

  ClientSessions(List<ServerProto.StoredClientSession> stored) {
    for (ServerProto.StoredClientSession each : stored) {
      OpenSession session = new OpenSession();
      session.lastSequence = each.getLastSequence();
      each.getResultsList().forEach(session::add);
      sessions.put(each.getId(), session);
    }
  }

  static byte[] open(long random, int maxSessions) {
    return submit(random, OPEN, maxSessions, ByteString.EMPTY);
  }

  static byte[] close(long session) {
    return submit(session, CLOSE, 0, ByteString.EMPTY);
  }

  static byte[] submit(long session, long sequence, long oldestPending, ByteString payload) {
    ByteBuffer out =
        ByteBuffer.allocate(HEADER_BYTES + payload.size())
            .putLong(session)
            .putLong(sequence)
            .putLong(oldestPending);
    payload.copyTo(out);
    return out.array();
  }

  /**
   * Applies an encoded command.
   *
   * @param position a number that no other command in the log has
   * @param application applies a payload; returns null if the result is unavailable
   */
  CommandOutcome apply(
      ByteBuffer command, long position, Function<byte[], byte @Nullable []> application) {
    long id = command.getLong();
    long sequence = command.getLong();
    long oldestPending = command.getLong();
    if (sequence == OPEN) {
      // The random part distinguishes the sessions of clusters that were restored from one backup.
      return create(id ^ position, oldestPending);
    }
    OpenSession session = sessions.get(id);
    if (session == null) {
      return NoResult.SESSION_EXPIRED;
    }
    if (sequence < 0) {
      session.keepLast(0);
      sessions.remove(id);
      return new CommandOutcome.Returned(new byte[0]);
    }
    if (sequence <= session.lastSequence) {
      long stored = session.results.size() - 1 - (session.lastSequence - sequence);
      return stored < 0
          ? NoResult.RESULT_DROPPED
          : new CommandOutcome.Returned(session.results.get((int) stored).toByteArray());
    }
    if (oldestPending < 1 || sequence != Math.max(session.lastSequence + 1, oldestPending)) {
      return NoResult.OUT_OF_ORDER;
    }
    sessions.putLast(id, session);
    byte[] payload = new byte[command.remaining()];
    command.get(payload);
    byte[] result = application.apply(payload);
    session.keepLast(result == null ? 0 : sequence - oldestPending);
    session.lastSequence = sequence;
    if (result == null) {
      return NoResult.RESULT_DROPPED;
    }
    session.add(ByteString.copyFrom(result));
    while (resultBytes > MAX_RESULT_BYTES) {
      OpenSession oldest = withResults.getFirst();
      oldest.keepLast(oldest.results.size() - 1);
    }
    return new CommandOutcome.Returned(result);
  }

  private CommandOutcome create(long id, long maxSessions) {
    sessions.putIfAbsent(id, new OpenSession());
    while (sessions.size() > Math.max(1, maxSessions)) {
      sessions.pollFirstEntry().getValue().keepLast(0);
    }
    return new CommandOutcome.Returned(ByteBuffer.allocate(Long.BYTES).putLong(id).array());
  }

  int size() {
    return sessions.size();
  }

  List<ServerProto.StoredClientSession> encode() {
    return sessions.entrySet().stream()
        .map(each ->
            ServerProto.StoredClientSession.newBuilder()
                .setId(each.getKey())
                .setLastSequence(each.getValue().lastSequence)
                .addAllResults(each.getValue().results)
                .build())
        .toList();
  }
}
