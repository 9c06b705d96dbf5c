package io.raftoral.simulation.laws;

import io.raftoral.simulation.laws.Bank.Endpoint;
import io.raftoral.simulation.laws.Bank.Fault;
import io.raftoral.simulation.laws.Bank.Incident;
import io.raftoral.simulation.laws.Program.Topology;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;

/** What happens to the bank and the cluster while a payment program runs. */
record OutageScenario(
    Topology topology,
    Set<Circumstance> circumstances,
    List<Incident> incidents,
    List<TimedEvent> events,
    Operator operator) {

  enum Circumstance {
    /** A waiting run releases its threads at once. */
    EAGER_SLEEP,

    /** The operator visits once a day instead of hourly, so keys expire. */
    SLOW_OPERATOR,
    FAILOVER_AFTER_DECISION,
    RESTORE_AFTER_DECISION
  }

  enum Event {
    CANCEL,
    /** The run's deadline. */
    TIMEOUT,
    MAIL,
    /** A signal whose handler sleeps first, so that it can outlast the main code. */
    DELAYED_MAIL,
    FAILOVER,
    WORKER_CRASH,
    /** The cluster is restored from a current backup. */
    RESTORE,
    /** All nodes are down for two hours. */
    BLACKOUT
  }

  /** An event, at a time since the start. */
  record TimedEvent(Event event, long atMs) {}

  /** What an operator does about a failed run. Every operator retries a step that waits. */
  enum Operator {
    /** Restarts it at the suggested point, unless that comes with a warning. */
    RESTARTS,
    /** Retries its step, and restarts it only if that is refused. Also cuts backoffs short. */
    RETRIES,
    /** Like {@link #RETRIES}, but fails the first step that is waiting or in a backoff. */
    GIVES_UP_ONCE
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
    Set<Circumstance> circumstances = EnumSet.allOf(Circumstance.class);
    circumstances.removeIf(each -> random.nextInt(each == Circumstance.EAGER_SLEEP ? 3 : 8) > 0);
    return new OutageScenario(
        topology, circumstances, incidents, List.of(), pick(random, Operator.values()));
  }

  /** Adds one or two events around the calls that an execution of this scenario has made. */
  OutageScenario withEvents(SplittableRandom random, List<Bank.Call> calls) {
    SplittableRandom timing = random.split();
    long atMs = calls.isEmpty() ? 1 : Math.max(1, timeAround(timing, calls));
    List<TimedEvent> all = new ArrayList<>(events);
    Event other = random.nextInt(6) == 0 ? Event.BLACKOUT : pick(random, Event.values());
    Event stop = pick(random, Event.CANCEL, Event.TIMEOUT);
    if (other == Event.CANCEL || other == Event.TIMEOUT || random.nextInt(5) == 0) {
      all.add(new TimedEvent(other, atMs));
    } else if (random.nextInt(3) == 0) {
      all.add(new TimedEvent(stop, atMs));
      all.add(new TimedEvent(other, atMs + 50));
    } else {
      all.add(new TimedEvent(other, atMs));
      all.add(new TimedEvent(stop, atMs + pick(random, 2, 30_000, 200_000, 400_000)));
    }
    all.sort(Comparator.comparingLong(TimedEvent::atMs));
    return new OutageScenario(topology, circumstances, incidents, all, operator);
  }

  static long timeAround(SplittableRandom random, List<Bank.Call> calls) {
    // Later calls are mostly retries.
    Bank.Call call = calls.get(random.ints(2, 0, calls.size()).min().orElseThrow());
    long middleMs = (call.sentMs + call.dueMs()) / 2;
    return pick(
        random,
        call.sentMs - 5_000,
        call.sentMs - 1,
        middleMs,
        middleMs,
        middleMs,
        call.dueMs(),
        call.dueMs() + 5_000);
  }

  boolean has(Circumstance circumstance) {
    return circumstances.contains(circumstance);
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
  static <T> T pick(SplittableRandom random, T... choices) {
    return choices[random.nextInt(choices.length)];
  }
}
