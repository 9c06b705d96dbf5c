package io.raftoral.simulation.junit;

import static java.time.Duration.ofSeconds;

import io.raftoral.workflow.Effect;
import io.raftoral.workflow.WorkflowContext;
import java.io.UncheckedIOException;
import java.net.ConnectException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.function.Supplier;

/**
 * A service that stores its answer to each key for a day. It accepts a request that arrives after
 * its compensation.
 */
final class KeyedService {
  static final Duration TIMEOUT = ofSeconds(10);

  enum Fault {
    NONE,
    /** The request arrives after its caller has timed out. */
    LATE,
    LOST_REPLY,
    REFUSED,
    DECLINED,
    DECLINED_WITH_LOST_REPLY
  }

  static final class Declined extends RuntimeException {
    private static final long serialVersionUID = 1L;
  }

  private record Answer(boolean isAccepted, Instant at) {}

  /** What has taken effect, in order. */
  final List<String> ledger = new ArrayList<>();

  Supplier<Instant> clock = () -> Instant.EPOCH;
  int requests;
  private final Map<String, Queue<Fault>> faults = new HashMap<>();
  private final Map<String, Answer> answers = new HashMap<>();

  /** Disturbs the next requests with this name. */
  void inject(String name, Fault... next) {
    faults.put(name, new ArrayDeque<>(List.of(next)));
  }

  /** Returns a step that takes a second, sends its key, and returns its name. */
  Effect<String> step(WorkflowContext context, String name) {
    return context
        .sideEffect(name, String.class, effect -> send(name, effect.idempotencyKey()))
        .notOn(List.of(Declined.class))
        .withTimeout(TIMEOUT);
  }

  String send(String name, String key) {
    requests++;
    Fault fault = faults.getOrDefault(name, new ArrayDeque<>()).poll();
    if (fault == Fault.REFUSED) {
      throw new UncheckedIOException(new ConnectException("Connection refused"));
    }
    boolean declines = fault == Fault.DECLINED || fault == Fault.DECLINED_WITH_LOST_REPLY;
    SimulatedCall call = SimulatedCall.taking(ofSeconds(fault == Fault.LATE ? 40 : 1));
    if (fault == Fault.LOST_REPLY || fault == Fault.DECLINED_WITH_LOST_REPLY) {
      call = call.withLostReply();
    }
    if (!call.call(() -> receive(name, key, declines))) {
      throw new Declined();
    }
    return name;
  }

  private boolean receive(String name, String key, boolean declines) {
    Answer stored = answers.get(key);
    if (stored != null && stored.at.plus(Duration.ofDays(1)).isAfter(clock.get())) {
      return stored.isAccepted;
    }
    answers.put(key, new Answer(!declines, clock.get()));
    return !declines && ledger.add(name);
  }
}
