package io.raftoral.server;

import io.raftoral.proto.v1.ServerProto;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The replicated sessions that make a server's own retries safe (Raft thesis, 6.3). Not
 * thread-safe.
 *
 * <p>Each server process numbers its commands consecutively, and the table records the last number
 * that was applied. A lower number is a duplicate. A number after a gap is skipped as well, and its
 * sender resends from the gap; this keeps a process's commands in submission order. A sender closes
 * the gap of commands that timed out by reporting its oldest pending number.
 *
 * <p>{@link RequestIdTable} covers the application's retries.
 */
final class Deduplication {
  /**
   * A session is one lifetime of a server process. Only the newest session of a node is alive. The
   * others are kept for their commands that are still in flight.
   */
  static final int MAX_SESSIONS_PER_NODE = 8;

  private final SortedMap<Long, Deque<SessionState>> sessions = new TreeMap<>();

  private static final class SessionState {
    final long id;
    long lastSequence;

    SessionState(long id) {
      this.id = id;
    }
  }

  Deduplication(List<ServerProto.Session> stored) {
    for (ServerProto.Session session : stored) {
      session(session.getNode(), session.getId()).lastSequence = session.getLastSequence();
    }
  }

  boolean isEmpty() {
    return sessions.isEmpty();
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
    return ofNode == null
        ? 0
        : ofNode.stream().filter(each -> each.id == id).mapToLong(each -> each.lastSequence).sum();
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

  List<ServerProto.Session> encode() {
    List<ServerProto.Session> encoded = new ArrayList<>();
    sessions.forEach((node, ofNode) ->
        ofNode.forEach(session ->
            encoded.add(
                ServerProto.Session.newBuilder()
                    .setNode(node)
                    .setId(session.id)
                    .setLastSequence(session.lastSequence)
                    .build())));
    return encoded;
  }
}
