package io.raftoral.simulation.faults;

import io.raftoral.simulation.faults.FaultTarget.Nth;
import io.raftoral.simulation.faults.FaultTarget.Numbered;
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
 *
 * <p>Most faults aim at the first few sites, because most tests have no more. The others number all
 * operations, and reach any step of a long test.
 */
public final class FaultSearch {
  private static final long MINUTE_MS = 60_000;

  /** The early faults strike the steps before this one often enough. */
  private static final int FIRST_LATE_STEP = 4;

  /** Part of the meaning of a plan's text, so it must not change. */
  private static final int MOMENTS = 3;

  private static final int MAX_MOMENTS_TRIED = 32;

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
    List<PlannedFault> burst = List.of();
    if (!has(faults, Kind.CALL)) {
      if (random.chance(0.8)) {
        burst = threeFailures(random, 0);
      }
    } else if (random.chance(0.3)) {
      // The early faults would use up the calls that may fail.
      faults.removeIf(each -> each.action().kind() == Kind.CALL);
      burst =
          random.chance(0.5)
              ? threeFailures(random, place(random))
              : List.of(sweep(fault(action(Kind.CALL, random), random), place(random), 1));
    }
    faults.addAll(burst);
    if (!has(faults, Kind.CLIENT) && random.chance(0.5)) {
      faults.add(sweep(fault(Action.LOSE_RESPONSE, random), 1 + place(random), random.pick(1, 3)));
    }
    if (random.chance(0.75)) {
      int stride = random.pick(3, 5, 7, 11, 29, 29 * scale(random));
      faults.add(
          new PlannedFault(
              Action.CRASH,
              100,
              Trigger.AFTER_STEP,
              new Nth(FIRST_LATE_STEP + random.nextInt(stride), 1, stride)));
    }
    optionalFaults(random).forEach(each -> faults.add(each.withOptional(true)));
    for (int wait = 1; wait <= MOMENTS; wait++) {
      faults.add(
          new PlannedFault(Action.STOP, 0, Trigger.AT_MOMENT, new Numbered(wait, place(random))));
    }
    if (burst.isEmpty()) {
      faults.addAll(lateLostReplies(random));
    }
    return new FaultList(order, faults);
  }

  /**
   * Spends the failed calls that the early faults leave on a long test's later calls. There are
   * only two, so that one remains for a step that follows a long loop.
   */
  private static List<PlannedFault> lateLostReplies(SimRandom random) {
    int stride = random.pick(7, 11, 17, 29, 29 * scale(random));
    int first = FIRST_LATE_STEP + random.nextInt(stride);
    return Stream.of(first, first + stride)
        .map(place -> new PlannedFault(Action.LOSE_REPLY, 0, Trigger.AT_CALL, new Nth(place, 1, 0)))
        .toList();
  }

  /** Returns the site whose moment a test's n-th wait uses. */
  public static int momentOf(int wait) {
    return 1 + (wait - 1) % MOMENTS;
  }

  private static boolean has(List<PlannedFault> faults, Kind kind) {
    return faults.stream().anyMatch(each -> each.action().kind() == kind);
  }

  /** Returns a place in a sequence of unknown length, from 1. */
  private static int place(SimRandom random) {
    return 1 + random.nextInt(random.pick(4, 8, 16, 32, 32 * scale(random)));
  }

  /** Returns a power of two from 2, each half as likely as the one before. */
  private static int scale(SimRandom random) {
    return 2 << Math.min(12, Long.numberOfTrailingZeros(random.nextLong()));
  }

  private static PlannedFault sweep(PlannedFault fault, int first, int stride) {
    return fault.at(new Nth(first, 1, stride));
  }

  /**
   * Fails a call three times in a row, which independent faults almost never do.
   *
   * @param place the call's place among all calls, or 0 for one of the first sites
   */
  private static List<PlannedFault> threeFailures(SimRandom random, int place) {
    Action first = random.pick(Action.LOSE_REPLY, Action.LOSE_REPLY, Action.DELAY, Action.FAIL);
    Action later = random.pick(first, first, Action.FAIL);
    int site = 1 + random.nextInt(random.pick(2, 3, 4, 6));
    return IntStream.rangeClosed(1, 3)
        .mapToObj(occurrence -> {
          Action action = occurrence == 1 ? first : later;
          return new PlannedFault(
              action,
              action == Action.DELAY ? 330_000 : 0,
              Trigger.AT_CALL,
              place == 0 ? new Numbered(site, occurrence) : new Nth(place, occurrence, 0));
        })
        .toList();
  }

  /** Returns at most one outage, one downtime and two crashes of the workers. */
  private static List<PlannedFault> optionalFaults(SimRandom random) {
    List<PlannedFault> faults = new ArrayList<>();
    if (random.chance(0.7)) {
      faults.add(
          new PlannedFault(
              random.pick(Action.OUTAGE, Action.OUTAGE_ALL),
              MINUTE_MS * random.pick(2, 5, 15, 120),
              Trigger.AT_CALL,
              anySite(random, random.pick(1, 1, 1, 2))));
    }
    if (random.chance(0.6)) {
      Trigger trigger =
          random.pick(
              Trigger.BEFORE_DUE, Trigger.BEFORE_DUE, Trigger.BEFORE_STEP, Trigger.AFTER_STEP);
      faults.add(
          new PlannedFault(
              Action.DOWNTIME,
              MINUTE_MS * random.pick(5, 20, 50, 120),
              trigger,
              anySite(random, 1)));
    }
    for (int left = random.pick(0, 1, 2, 2); left > 0; left--) {
      Trigger trigger = random.pick(Trigger.BEFORE_STEP, Trigger.AFTER_STEP, Trigger.AT_CALL);
      faults.add(new PlannedFault(Action.CRASH_WORKERS, 0, trigger, anySite(random, 1)));
    }
    return faults;
  }

  private static FaultTarget anySite(SimRandom random, int repetition) {
    return random.chance(0.6)
        ? new Numbered(1 + random.nextInt(random.pick(1, 2, 3, 6)), repetition)
        : new Nth(place(random), repetition, 0);
  }

  private static long count(Kind kind, SimRandom random) {
    return switch (kind) {
      case CRASH -> random.chance(0.7) ? random.between(1, 5) : 0;
      case CALL -> random.chance(0.7) ? random.between(2, 6) : 0;
      case CLIENT -> random.chance(0.5) ? random.between(1, 4) : 0;
      case PARTITION, DISK -> random.chance(0.3) ? random.between(1, 3) : 0;
      case MESSAGE, PAUSE, SNAPSHOT -> random.chance(0.2) ? random.between(1, 2) : 0;
      case OUTAGE, DOWNTIME, WORKER, MOMENT -> 0;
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
      case OUTAGE, DOWNTIME, WORKER, MOMENT -> throw new IllegalArgumentException(kind.name());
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
        action,
        durationMs,
        trigger,
        new Numbered(1 + random.nextInt(sites), 1 + random.nextInt(occurrences)));
  }

  /** Returns numbers that {@link #shrink} decreases, the most significant first. */
  public static long[] complexity(FaultList plan) {
    return new long[] {
      plan.faults().stream().mapToLong(each -> isSweep(each) ? Nth.MAX_STRIKES + 1 : 1).sum(),
      plan.faults().stream().mapToLong(each -> each.target().repetition()).sum(),
      plan.faults().stream().filter(FaultSearch::isHarderThanACrash).count()
    };
  }

  private static boolean isSweep(PlannedFault fault) {
    return fault.target() instanceof Nth target && target.stride() > 0;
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
    for (int i = 0; i < faults.size(); i++) {
      PlannedFault fault = faults.get(i);
      if (fault.target() instanceof Nth sweep
          && sweep.stride() > 0
          && faults.size() + Nth.MAX_STRIKES <= FaultList.MAX_FAULTS) {
        // Separate faults can be removed one by one.
        List<PlannedFault> separate = new ArrayList<>(faults);
        separate.remove(i);
        for (int strike = 0; strike < Nth.MAX_STRIKES; strike++) {
          int place = sweep.first() + strike * sweep.stride();
          separate.add(i + strike, fault.at(new Nth(place, sweep.repetition(), 0)));
        }
        simpler.add(separate);
      } else if (fault.target().repetition() > 1) {
        // A fault may be needed only to repeat the site that another one strikes.
        List<PlannedFault> earlier = new ArrayList<>(faults);
        earlier.set(i, fault.at(fault.target().unrepeated()));
        simpler.add(earlier);
      }
    }
    // A fault may only have added the events that move a moment to the right place.
    for (PlannedFault fault : faults) {
      if (faults.size() > 1
          && fault.trigger() == Trigger.AT_MOMENT
          && fault.target() instanceof Numbered moment) {
        for (int event = 1; event < Math.min(moment.occurrence(), MAX_MOMENTS_TRIED); event++) {
          simpler.add(List.of(fault.at(new Numbered(moment.site(), event))));
        }
      }
    }
    // Several faults may only have combined to do what one crash does.
    faults.stream()
        .filter(each -> faults.size() > 1 && each.action().isNodeFault() && !isSweep(each))
        .map(each -> new PlannedFault(Action.CRASH_ALL, 1_000, Trigger.AFTER_STEP, each.target()))
        .distinct()
        .forEach(crash -> simpler.add(List.of(crash)));
    for (int i = 0; i < faults.size(); i++) {
      PlannedFault fault = faults.get(i);
      if (isHarderThanACrash(fault)) {
        List<PlannedFault> plainer = new ArrayList<>(faults);
        plainer.set(i, new PlannedFault(Action.CRASH, 1_000, fault.trigger(), fault.target()));
        simpler.add(plainer);
      }
    }
    return simpler.stream().map(each -> new FaultList(plan.seed(), each));
  }
}
