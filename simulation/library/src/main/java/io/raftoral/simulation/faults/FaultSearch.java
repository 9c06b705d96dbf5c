package io.raftoral.simulation.faults;

import io.raftoral.simulation.faults.PlannedFault.Action;
import io.raftoral.simulation.faults.PlannedFault.Kind;
import io.raftoral.simulation.faults.PlannedFault.Trigger;
import io.raftoral.simulation.world.SimRandom;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Generates and shrinks fault plans. Each plan omits some kinds of fault altogether, so that no
 * kind always masks another or uses up the failed calls (swarm testing; Groce et al., ISSTA 2012).
 */
public final class FaultSearch {
  private FaultSearch() {}

  /** Returns the plan of a seed. Releases may differ in it. */
  public static FaultList generate(long seed) {
    SimRandom random = SimRandom.named(seed, "faults");
    List<PlannedFault> faults = new ArrayList<>();
    for (Kind kind : Kind.values()) {
      for (long left = count(kind, random); left > 0; left--) {
        faults.add(fault(action(kind, random), random));
      }
    }
    int order = random.nextInt(1_000);
    if (faults.stream().noneMatch(each -> each.action().kind() == Kind.CALL)
        && random.chance(0.8)) {
      faults.addAll(outage(random));
    }
    return new FaultList(order, faults);
  }

  /** Fails a call three times in a row, which independent faults almost never do. */
  private static List<PlannedFault> outage(SimRandom random) {
    Action first = random.pick(Action.LOSE_REPLY, Action.LOSE_REPLY, Action.DELAY, Action.FAIL);
    Action later = random.pick(first, first, Action.FAIL);
    int site = 1 + random.nextInt(random.pick(2, 3, 4, 6));
    return IntStream.rangeClosed(1, 3)
        .mapToObj(
            occurrence -> {
              Action action = occurrence == 1 ? first : later;
              return new PlannedFault(
                  action, action == Action.DELAY ? 330_000 : 0, Trigger.AT_CALL, site, occurrence);
            })
        .toList();
  }

  private static long count(Kind kind, SimRandom random) {
    return switch (kind) {
      case CRASH -> random.chance(0.7) ? random.between(1, 5) : 0;
      case CALL -> random.chance(0.7) ? random.between(2, 6) : 0;
      case CLIENT -> random.chance(0.5) ? random.between(1, 4) : 0;
      case PARTITION, DISK -> random.chance(0.3) ? random.between(1, 3) : 0;
      case MESSAGE, PAUSE, SNAPSHOT -> random.chance(0.2) ? random.between(1, 2) : 0;
    };
  }

  private static Action action(Kind kind, SimRandom random) {
    return switch (kind) {
      case CRASH -> random.pick(Action.CRASH, Action.CRASH, Action.POWER_CUT, Action.CRASH_ALL);
      case PARTITION -> random.pick(Action.ISOLATE, Action.CUT_OUTGOING, Action.CUT_INCOMING);
      case MESSAGE -> Action.BAD_NETWORK;
      case PAUSE -> Action.PAUSE;
      case DISK -> random.pick(Action.SLOW_DISK, Action.LOSE_DISK);
      case SNAPSHOT -> Action.CATCH_UP;
      case CALL ->
          random.pick(
              Action.DELAY, Action.DELAY, Action.LOSE_REPLY, Action.LOSE_REPLY, Action.FAIL);
      case CLIENT ->
          random.pick(
              Action.LOSE_RESPONSE, Action.LOSE_RESPONSE, Action.LOSE_REQUEST, Action.REFUSE);
    };
  }

  private static PlannedFault fault(Action action, SimRandom random) {
    Trigger trigger =
        switch (action.kind()) {
          case CALL -> Trigger.AT_CALL;
          case CLIENT -> Trigger.AT_CLIENT;
          default ->
              random.chance(0.4)
                  ? Trigger.AFTER_STEP
                  : random.pick(
                      Trigger.BEFORE_STEP,
                      Trigger.BEFORE_STEP,
                      Trigger.AFTER_COMMIT,
                      Trigger.AT_CALL,
                      Trigger.DURING_REQUEST);
        };
    // Node faults are shorter and longer than an election, and delays than common step timeouts.
    long durationMs =
        action.isNodeFault()
            ? random.pick(100, 1_000, 1_000, 2_000)
            : action == Action.DELAY ? 1_000L * random.pick(2, 15, 40, 90, 330) : 0;
    // The size of the workload is unknown, so every size gets its share of the faults.
    int sites =
        trigger == Trigger.AT_CLIENT || trigger == Trigger.DURING_REQUEST
            ? random.pick(1, 2, 3, 6)
            : random.pick(2, 3, 4, 6, 10, 16);
    int occurrences = random.chance(0.6) ? 1 : random.pick(2, 3, 12);
    return new PlannedFault(
        action, durationMs, trigger, 1 + random.nextInt(sites), 1 + random.nextInt(occurrences));
  }

  /** Returns numbers that {@link #shrink} decreases, the most significant first. */
  public static long[] complexity(FaultList plan) {
    return new long[] {
      plan.faults().size(),
      plan.faults().stream().mapToLong(PlannedFault::occurrence).sum(),
      plan.faults().stream().filter(FaultSearch::isHarderThanACrash).count()
    };
  }

  /** Whether a reader would rather follow a plain crash. */
  private static boolean isHarderThanACrash(PlannedFault fault) {
    return fault.action().isNodeFault() && fault.action() != Action.CRASH;
  }

  /** Returns simpler plans, the most promising first. */
  public static Stream<FaultList> shrink(FaultList plan) {
    List<PlannedFault> faults = plan.faults();
    List<List<PlannedFault>> simpler = new ArrayList<>();
    for (int length = faults.size(); length > 0; length = length == 1 ? 0 : (length + 1) / 2) {
      for (int from = 0; from < faults.size(); from += length) {
        List<PlannedFault> rest = new ArrayList<>(faults);
        rest.subList(from, Math.min(from + length, faults.size())).clear();
        simpler.add(rest);
      }
    }
    // A fault may be needed only to repeat the site that another one strikes.
    for (int i = 0; i < faults.size(); i++) {
      PlannedFault fault = faults.get(i);
      if (fault.occurrence() > 1) {
        List<PlannedFault> earlier = new ArrayList<>(faults);
        earlier.set(
            i,
            new PlannedFault(fault.action(), fault.durationMs(), fault.trigger(), fault.site(), 1));
        simpler.add(earlier);
      }
    }
    // Several faults may only have combined to do what one crash does.
    faults.stream()
        .filter(each -> faults.size() > 1 && each.action().isNodeFault())
        .map(
            each ->
                new PlannedFault(
                    Action.CRASH_ALL, 1_000, Trigger.AFTER_STEP, each.site(), each.occurrence()))
        .distinct()
        .forEach(crash -> simpler.add(List.of(crash)));
    for (int i = 0; i < faults.size(); i++) {
      PlannedFault fault = faults.get(i);
      if (isHarderThanACrash(fault)) {
        List<PlannedFault> plainer = new ArrayList<>(faults);
        plainer.set(
            i,
            new PlannedFault(
                Action.CRASH, 1_000, fault.trigger(), fault.site(), fault.occurrence()));
        simpler.add(plainer);
      }
    }
    return simpler.stream().map(each -> new FaultList(plan.seed(), each));
  }
}
