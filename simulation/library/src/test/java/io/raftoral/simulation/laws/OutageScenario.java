package io.raftoral.simulation.laws;

import io.raftoral.simulation.laws.Bank.Endpoint;
import io.raftoral.simulation.laws.Bank.Fault;
import io.raftoral.simulation.laws.Bank.Incident;
import io.raftoral.simulation.laws.Program.Topology;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.SplittableRandom;

/** What happens to the bank and the cluster while a payment program runs. */
record OutageScenario(
    Topology topology, List<Incident> incidents, List<TimedEvent> events, Operator operator) {

  enum Event {
    CANCEL,
    /** The run's deadline. */
    TIMEOUT,
    MAIL,
    /** A signal whose handler sleeps first, so that it can outlast the main code. */
    DELAYED_MAIL,
    FAILOVER,
    WORKER_CRASH,
    /** All nodes are down for two hours. */
    BLACKOUT
  }

  /** An event, at a time since the start. */
  record TimedEvent(Event event, long atMs) {}

  /** What an operator does about a run that has not completed. */
  enum Operator {
    /** Restarts it at the suggested point, unless that comes with a warning. */
    RESTARTS,
    LEAVES_IT
  }

  /** Returns a scenario without events. */
  static OutageScenario of(SplittableRandom random) {
    List<Incident> incidents = new ArrayList<>();
    for (int i = random.nextInt(3); i > 0; i--) {
      Fault fault =
          pick(random, Fault.LOST_REPLY, Fault.LOST_REPLY, Fault.LATE, Fault.DOWN, Fault.DECLINE);
      Duration length = Duration.ofMinutes(fault == Fault.DECLINE ? 0 : pick(random, 0, 2, 2, 80));
      incidents.add(new Incident(Endpoint.CHARGE, pick(random, 0, 0, 1, 2), fault, length));
    }
    if (random.nextInt(3) > 0) {
      incidents.add(new Incident(Endpoint.CHARGE, 0, Fault.SLOW, Duration.ofDays(9)));
    }
    if (random.nextBoolean()) {
      Fault fault = pick(random, Fault.DOWN, Fault.DOWN, Fault.DOWN, Fault.LOST_REPLY, Fault.LATE);
      incidents.add(
          new Incident(
              Endpoint.REFUND,
              pick(random, 0, 0, 1),
              fault,
              Duration.ofMinutes(pick(random, 0, 80, 80, 240))));
    }
    if (random.nextBoolean()) {
      incidents.add(new Incident(Endpoint.MAIL, 0, Fault.DOWN, Duration.ofMinutes(15)));
    }
    Topology topology =
        random.nextInt(12) > 0
            ? Topology.ONE_NODE
            : pick(random, Topology.THREE_NODES, Topology.THREE_NODES, Topology.THREE_OWNERS);
    return new OutageScenario(topology, incidents, List.of(), pick(random, Operator.values()));
  }

  /** Adds one or two events around the calls that an execution of this scenario has made. */
  OutageScenario withEvents(SplittableRandom random, List<Bank.Call> calls) {
    long atMs = 0;
    if (!calls.isEmpty()) {
      // Later calls are mostly retries.
      Bank.Call call = calls.get(random.ints(2, 0, calls.size()).min().orElseThrow());
      long middleMs = (call.sentMs + call.dueMs()) / 2;
      atMs =
          pick(
              random,
              call.sentMs - 5_000,
              call.sentMs - 1,
              middleMs,
              middleMs,
              middleMs,
              call.dueMs(),
              call.dueMs() + 5_000);
    }
    List<TimedEvent> all = new ArrayList<>(events);
    Event first = pick(random, Event.values());
    Event stop = pick(random, Event.CANCEL, Event.TIMEOUT, Event.TIMEOUT);
    atMs = Math.max(1, atMs);
    if (first != Event.CANCEL && first != Event.TIMEOUT) {
      all.add(new TimedEvent(first, atMs));
      atMs += pick(random, 2, 2, 30_000, 400_000);
    }
    if (all.size() == events.size() || random.nextInt(4) > 0) {
      all.add(new TimedEvent(stop, atMs));
    }
    all.sort(Comparator.comparingLong(TimedEvent::atMs));
    return new OutageScenario(topology, incidents, all, operator);
  }

  /** Returns the time of the first such event, or {@code Long.MAX_VALUE}. */
  long timeOf(Event event) {
    return events.stream()
        .filter(each -> each.event == event)
        .mapToLong(TimedEvent::atMs)
        .min()
        .orElse(Long.MAX_VALUE);
  }

  @SafeVarargs
  private static <T> T pick(SplittableRandom random, T... choices) {
    return choices[random.nextInt(choices.length)];
  }
}
