package io.raftoral.workflow.internal.engine.runtime;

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
  private static final int BASE_CARRIERS = 2;
  private static final long MS = 1_000_000;
  private static final long SLICE_MS = 4;
  private static final long FOREVER = Long.MAX_VALUE;

  private final CarrierDemand demand = new CarrierDemand();
  private final Deque<Body> queued = new ArrayDeque<>();
  private final List<Carrier> carriers = new ArrayList<>();
  private final Deque<Carrier> cpuQueue = new ArrayDeque<>();

  /** Application threads that are not mounted on a carrier. */
  private final List<CarrierDemand.SampledThread> unmountedThreads = new ArrayList<>();

  private double cores = BASE_CARRIERS;
  private double slices;
  private long nowMs;
  private int extraCarriers;

  enum Kind {
    COMPUTES,
    HANGS,
    WAITS_PINNED
  }

  /** The code of a side effect, which needs {@code ms} of CPU time to finish. */
  private record Body(Kind kind, long ms) {}

  private static final class Carrier {
    private long usedMs;
    private long remainingMs;
    private @Nullable Body body;
    private CarrierDemand.SampledThread mountedThread = new CarrierDemand.SampledThread(0);
  }

  private void queue(int count, Kind kind, long ms) {
    for (int i = 0; i < count; i++) {
      queued.addLast(new Body(kind, ms));
    }
  }

  /** Advances the model's clock. Finished bodies are queued again. */
  private void advanceTime(long ms) {
    for (long endMs = nowMs + ms; nowMs < endMs; ) {
      while (carriers.size() < BASE_CARRIERS + extraCarriers) {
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
        sampleDemand();
      }
    }
  }

  private void mount(Carrier carrier) {
    Body body = queued.removeFirst();
    carrier.body = body;
    carrier.remainingMs = body.ms;
    carrier.usedMs++;
    carrier.mountedThread = new CarrierDemand.SampledThread(nowMs * MS);
    carrier.mountedThread.isRunnable = body.kind != Kind.WAITS_PINNED;
    if (body.kind == Kind.COMPUTES) {
      cpuQueue.addLast(carrier);
    }
  }

  private void compute() {
    Carrier carrier = cpuQueue.pollFirst();
    if (carrier != null && carrier.body != null) {
      carrier.usedMs += SLICE_MS;
      carrier.remainingMs -= SLICE_MS;
      if (carrier.remainingMs > 0) {
        cpuQueue.addLast(carrier);
      } else {
        queued.addLast(carrier.body);
        carrier.body = null;
      }
    }
  }

  private void sampleDemand() {
    Map<Long, Long> cpuNanosByCarrier = new HashMap<>();
    List<CarrierDemand.SampledThread> sampledThreads = new ArrayList<>(unmountedThreads);
    for (Carrier carrier : carriers) {
      cpuNanosByCarrier.put((long) cpuNanosByCarrier.size(), carrier.usedMs * MS);
      if (carrier.body != null
          && nowMs * MS - carrier.mountedThread.sinceNanos >= CarrierDemand.HELD_NANOS) {
        sampledThreads.add(carrier.mountedThread);
      }
    }
    extraCarriers =
        demand.sample(
            sampledThreads, cpuNanosByCarrier, BASE_CARRIERS, queued.isEmpty(), nowMs * MS);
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
  void cpuBoundEffectsGetFewCarriersRegardlessOfTheBacklog(long ms, double share, int maxCarriers) {
    cores = share;
    queue(500, Kind.COMPUTES, ms);
    advanceTime(300_000);
    assertThat(carriers).hasSizeLessThanOrEqualTo(maxCarriers);
  }

  @Test
  void oneProcessPauseDoesNotCauseRunawayCarrierGrowth() {
    queue(500, Kind.COMPUTES, 10);
    advanceTime(1_000);
    nowMs += 500;
    sampleDemand();
    cores = 0.5;
    advanceTime(60_000);
    assertThat(carriers).hasSizeLessThanOrEqualTo(3 * BASE_CARRIERS);
  }

  @ParameterizedTest
  @CsvSource({"true", "false"})
  void waitingEffectsAddFewCarriersAlongsideCpuBoundOnes(boolean runnable) {
    queue(500, Kind.COMPUTES, 10);
    for (int i = 0; i < 200; i++) {
      unmountedThreads.add(new CarrierDemand.SampledThread(0));
      unmountedThreads.getLast().isRunnable = runnable;
    }
    advanceTime(600_000);
    assertThat(carriers).hasSizeLessThanOrEqualTo(8 * BASE_CARRIERS);
  }

  @ParameterizedTest
  @CsvSource({"HANGS", "WAITS_PINNED"})
  void stalledCarriersAreCompensatedQuicklyEvenOnABusyNode(Kind kind) {
    queue(10, Kind.COMPUTES, 1);
    advanceTime(1_000);
    queue(40, kind, FOREVER);
    advanceTime(10_000);
    assertThat(queued).allMatch(body -> body.kind == Kind.COMPUTES);
    assertThat(extraCarriers).isBetween(40, 40 + BASE_CARRIERS);
  }

  @Test
  void infiniteLoopsDelayOtherEffectsOnlyBriefly() {
    queue(6, Kind.COMPUTES, FOREVER);
    advanceTime(3_000);
    assertThat(extraCarriers).isEqualTo(6);
  }

  @Test
  void cpuBoundBodiesThatIgnoreInterruptsAreCompensatedAfterASecond() {
    queue(20, Kind.COMPUTES, FOREVER);
    for (int samples = 0; samples < 120; samples++) {
      carriers.forEach(carrier -> carrier.mountedThread.isInterrupted = true);
      advanceTime(100);
    }
    assertThat(extraCarriers).isEqualTo(20);
  }

  @Test
  void interruptedBodiesThatOnlyWaitForACarrierDoNotGetOneEach() {
    queue(2, Kind.COMPUTES, FOREVER);
    for (int i = 0; i < 500; i++) {
      CarrierDemand.SampledThread timedOut = new CarrierDemand.SampledThread(0);
      timedOut.isRunnable = true;
      timedOut.isInterrupted = true;
      timedOut.mayAwaitCarrier = true;
      unmountedThreads.add(timedOut);
    }
    queue(500, Kind.COMPUTES, 100);
    advanceTime(3_000);
    assertThat(extraCarriers).isLessThan(12);
  }

  @Test
  void theCarrierCountIsBounded() {
    queue(500, Kind.HANGS, FOREVER);
    advanceTime(60_000);
    assertThat(extraCarriers).isEqualTo(CarrierDemand.MAX_EXTRA_CARRIERS);
  }
}
