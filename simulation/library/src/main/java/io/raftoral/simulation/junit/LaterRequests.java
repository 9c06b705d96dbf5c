package io.raftoral.simulation.junit;

import io.raftoral.workflow.RaftoralClient;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.List;
import java.util.Queue;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * Client requests that are scheduled relative to the start of a workflow, by {@link
 * EveryStep#withRequestsAfter}.
 */
record LaterRequests(List<Event> events) {
  static final LaterRequests EMPTY = new LaterRequests(List.of());

  record Event(Duration after, Consumer<RaftoralClient> requests) {}

  /** Returns a copy with another event. Events are sorted by time, then by insertion order. */
  LaterRequests with(Duration after, Consumer<RaftoralClient> requests) {
    return new LaterRequests(
        Stream.concat(events.stream(), Stream.of(new Event(after, requests)))
            .sorted(Comparator.comparing(Event::after))
            .toList());
  }

  /** Starts the schedule at the current time. */
  Playback begin(Session session, Consumer<Consumer<RaftoralClient>> sender) {
    return new Playback(session, sender, session.nowMs(), new ArrayDeque<>(events));
  }

  /** One execution of the schedule. */
  record Playback(
      Session session,
      Consumer<Consumer<RaftoralClient>> sender,
      long startMs,
      Queue<Event> pendingEvents) {
    /** Advances time and sends due requests, until the condition holds or none are left. */
    void await(BooleanSupplier done) {
      while (!pendingEvents.isEmpty() && !done.getAsBoolean()) {
        if (!session.awaitUntil(startMs + pendingEvents.element().after().toMillis(), done)) {
          sender.accept(pendingEvents.remove().requests());
        }
      }
    }
  }
}
