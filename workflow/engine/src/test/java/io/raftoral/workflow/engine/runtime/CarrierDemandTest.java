package io.raftoral.workflow.engine.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests carrier pool sizing against a model of the JDK scheduler that starts with two carriers.
 * Carriers share the CPUs fairly, and none exits while work is queued.
 */
class CarrierDemandTest {
  private static final int USUAL = 2;
  private static final long MS = 1_000_000;
  private static final long SLICE_MS = 4;
  private static final long FOREVER = Long.MAX_VALUE;

  private final CarrierDemand need = new CarrierDemand();
  private final Deque<Body> queued = new ArrayDeque<>();
  private final List<Carrier> carriers = new ArrayList<>();
  private final Deque<Carrier> turns = new ArrayDeque<>();

  /** Application threads that are not mounted on a carrier. */
  private final List<CarrierDemand.SampledThread> aside = new ArrayList<>();

  private double cores = USUAL;
  private double slices;
  private long nowMs;
  private int more;

  enum Kind {
    COMPUTES,
    HANGS,
    WAITS_PINNED
  }

  private record Body(Kind kind, long ms) {}

  private static final class Carrier {
    private long usedMs;
    private long leftMs;
    private @Nullable Body body;
    private CarrierDemand.SampledThread guest = new CarrierDemand.SampledThread(0);
  }

  private void queue(int count, Kind kind, long ms) {
    for (int i = 0; i < count; i++) {
      queued.addLast(new Body(kind, ms));
    }
  }

  /** Advances the model's clock. Finished bodies are queued again. */
  private void pass(long ms) {
    for (long endMs = nowMs + ms; nowMs < endMs; ) {
      while (carriers.size() < USUAL + more) {
        carriers.add(new Carrier());
      }
      carriers.stream()
          .filter(carrier -> carrier.body == null && !queued.isEmpty())
          .forEach(this::mount);
      for (slices += cores; slices >= 1; slices--) {
        compute();
      }
      nowMs += SLICE_MS;
      if (nowMs * MS % CarrierDemand.HELD_NANOS == 0) {
        look();
      }
    }
  }

  private void mount(Carrier carrier) {
    Body body = queued.removeFirst();
    carrier.body = body;
    carrier.leftMs = body.ms;
    carrier.usedMs++;
    carrier.guest = new CarrierDemand.SampledThread(nowMs * MS);
    carrier.guest.isRunnable = body.kind != Kind.WAITS_PINNED;
    if (body.kind == Kind.COMPUTES) {
      turns.addLast(carrier);
    }
  }

  private void compute() {
    Carrier carrier = turns.pollFirst();
    if (carrier != null && carrier.body != null) {
      carrier.usedMs += SLICE_MS;
      carrier.leftMs -= SLICE_MS;
      if (carrier.leftMs > 0) {
        turns.addLast(carrier);
      } else {
        queued.addLast(carrier.body);
        carrier.body = null;
      }
    }
  }

  private void look() {
    Map<Long, Long> used = new HashMap<>();
    List<CarrierDemand.SampledThread> guests = new ArrayList<>(aside);
    for (Carrier carrier : carriers) {
      used.put((long) used.size(), carrier.usedMs * MS);
      if (carrier.body != null
          && nowMs * MS - carrier.guest.sinceNanos >= CarrierDemand.HELD_NANOS) {
        guests.add(carrier.guest);
      }
    }
    more = need.sample(guests, used, USUAL, queued.isEmpty(), nowMs * MS);
  }

  @ParameterizedTest
  @CsvSource({
    "10, 2, 2",
    "10, 0.5, 2",
    "300, 2, 8",
    "300, 0.5, 10",
    "5000, 2, 12",
    "5000, 0.5, 14"
  })
  void cpuBoundEffectsGetFewCarriersRegardlessOfTheBacklog(long ms, double share, int most) {
    cores = share;
    queue(500, Kind.COMPUTES, ms);
    pass(300_000);
    assertThat(carriers).hasSizeLessThanOrEqualTo(most);
  }

  @Test
  void oneProcessPauseDoesNotCauseRunawayCarrierGrowth() {
    queue(500, Kind.COMPUTES, 10);
    pass(1_000);
    nowMs += 500;
    look();
    cores = 0.5;
    pass(60_000);
    assertThat(carriers).hasSizeLessThanOrEqualTo(3 * USUAL);
  }

  @ParameterizedTest
  @CsvSource({"true", "false"})
  void waitingEffectsAddFewCarriersAlongsideCpuBoundOnes(boolean answered) {
    queue(500, Kind.COMPUTES, 10);
    for (int i = 0; i < 200; i++) {
      aside.add(new CarrierDemand.SampledThread(0));
      aside.getLast().isRunnable = answered;
    }
    pass(600_000);
    assertThat(carriers).hasSizeLessThanOrEqualTo(8 * USUAL);
  }

  @ParameterizedTest
  @CsvSource({"HANGS", "WAITS_PINNED"})
  void stalledCarriersAreCompensatedQuicklyEvenOnABusyNode(Kind kind) {
    queue(10, Kind.COMPUTES, 1);
    pass(1_000);
    queue(40, kind, FOREVER);
    pass(10_000);
    assertThat(queued).allMatch(body -> body.kind == Kind.COMPUTES);
    assertThat(more).isBetween(40, 40 + USUAL);
  }

  @Test
  void infiniteLoopsDelayOtherEffectsOnlyBriefly() {
    queue(6, Kind.COMPUTES, FOREVER);
    pass(3_000);
    assertThat(more).isEqualTo(6);
  }

  @Test
  void cpuBoundBodiesThatIgnoreInterruptsAreCompensatedAfterASecond() {
    queue(20, Kind.COMPUTES, FOREVER);
    for (int looks = 0; looks < 120; looks++) {
      carriers.forEach(carrier -> carrier.guest.isInterrupted = true);
      pass(100);
    }
    assertThat(more).isEqualTo(20);
  }

  @Test
  void theCarrierCountIsBounded() {
    queue(500, Kind.HANGS, FOREVER);
    pass(60_000);
    assertThat(more).isEqualTo(CarrierDemand.MAX_EXTRA_CARRIERS);
  }
}
