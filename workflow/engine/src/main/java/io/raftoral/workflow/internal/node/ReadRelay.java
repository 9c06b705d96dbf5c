package io.raftoral.workflow.internal.node;

import io.raftoral.raft.message.Message;
import io.raftoral.workflow.internal.support.Futures;
import io.raftoral.workflow.internal.wire.Answer;
import io.raftoral.workflow.internal.wire.Request;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Also sends the waits and reads of a node that is cut off or stalled to an up-to-date peer. The
 * node would otherwise report finished runs as still running. The first useful response wins.
 * Thread-safe.
 */
final class ReadRelay {
  /** Leaves most of the connection's capacity to commands. */
  private static final int MAX_IN_FLIGHT = 256;

  /** After this time, a relayed wait makes way for another one. */
  private static final long TIMEOUT_MS = 2_000;

  private final Replica replica;
  private final Members members;
  private final Set<RequestServer.PendingRequest> inFlight = ConcurrentHashMap.newKeySet();

  ReadRelay(Replica replica, Members members) {
    this.replica = replica;
    this.members = members;
  }

  /** Offers the requests in random order, so that long waits cannot keep the others out. */
  void offerAll(Collection<RequestServer.PendingRequest> pending) {
    if (replica.relay() != Message.NOBODY && inFlight.size() < MAX_IN_FLIGHT) {
      List<RequestServer.PendingRequest> shuffled = new ArrayList<>(pending);
      Collections.shuffle(shuffled);
      shuffled.forEach(this::offer);
    }
  }

  /** Relays a request if this node is out of date, unless it is already being relayed. */
  void offer(RequestServer.PendingRequest pending) {
    long peer = replica.relay();
    CompletableFuture<Answer> answer = pending.answer();
    if (peer == Message.NOBODY
        || pending.forwarded()
        || answer.isDone()
        || !isRelayed(pending.request().plain())
        || inFlight.size() >= MAX_IN_FLIGHT
        || !inFlight.add(pending)) {
      return;
    }
    Futures.whenDone(
        members.relayThrough(
            peer, pending.request(), Math.min(TIMEOUT_MS, pending.deadline().leftMs())),
        response -> {
          if (!(response instanceof Answer.StillRunning
              || response instanceof Answer.Refused refused && refused.refusal().retryable())) {
            answer.complete(response);
          }
          inFlight.remove(pending);
        },
        _ -> inFlight.remove(pending));
  }

  /** Reads need the switch: without a relay they fail, but report nothing wrong. */
  private boolean isRelayed(Request request) {
    return request instanceof Request.Wait
        || replica.avoidsSlowNodes()
            && (request instanceof Request.Query || request instanceof Request.Describe);
  }
}
