package io.raftoral.simulation.server;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftoral.server.CommandContext;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.Combinators;
import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;
import net.jqwik.api.RandomDistribution;
import net.jqwik.api.ShrinkingMode;
import net.jqwik.api.Tag;
import net.jqwik.api.Tuple;
import net.jqwik.api.lifecycle.PerProperty;
import net.jqwik.api.lifecycle.PropertyExecutionResult;

/**
 * Tests the standalone Raft server under crashes and partitions, and that the simulator detects a
 * faulty state machine.
 */
class ServerSimulationProperties {
  private static final byte[] KEY = "a".getBytes(UTF_8);

  @Provide
  Arbitrary<List<ServerStep>> steps() {
    Arbitrary<Integer> server = Arbitraries.integers().between(1, 3);
    Arbitrary<byte[]> key = Arbitraries.of("a", "b").map(name -> name.getBytes(UTF_8));
    Arbitrary<Duration> time = Arbitraries.integers().between(0, 1_500).map(Duration::ofMillis);
    return Arbitraries.frequencyOf(
            Tuple.of(10, Combinators.combine(server, key).as(ServerStep::submit)),
            Tuple.of(4, Combinators.combine(server, key).as(ServerStep::read)),
            Tuple.of(1, Combinators.combine(server, time).as(ServerStep::crash)),
            Tuple.of(1, Combinators.combine(server, time).as(ServerStep::powerCut)),
            Tuple.of(
                1, Combinators.combine(server.set().ofMaxSize(2), time).as(ServerStep::partition)),
            Tuple.of(1, time.map(ServerStep::advance)))
        .list()
        .ofMaxSize(60)
        .withSizeDistribution(RandomDistribution.uniform());
  }

  @Property(tries = 100)
  @Tag("long")
  void correctStateMachineIsLinearizable(
      @ForAll("steps") List<ServerStep> steps, @ForAll long seed) {
    ServerSimulation.of(Counters::new).seed(seed).run(steps).assertLinearizable();
  }

  @Property(tries = 3)
  void sameSeedAndStepsGiveTheSameRun(@ForAll("steps") List<ServerStep> steps, @ForAll long seed) {
    ServerSimulation simulation = ServerSimulation.of(Counters::new).seed(seed);
    assertThat(simulation.run(steps).fingerprint())
        .isEqualTo(simulation.run(steps).fingerprint())
        .isNotEqualTo(simulation.seed(seed + 1).run(steps).fingerprint());
  }

  /** A faulty state machine whose snapshots leave out one counter. */
  private static final class LossyCounters extends Counters {
    @Override
    public void writeSnapshot(OutputStream out) throws IOException {
      Counters copy = new Counters();
      copy.values.putAll(values);
      copy.values.remove("b");
      copy.writeSnapshot(out);
    }
  }

  /**
   * A faulty state machine whose restore keeps counters that already exist, which is harmless on a
   * restart and wrong on a lagging follower.
   */
  private static final class MergingCounters extends Counters {
    @Override
    public void restore(InputStream in) throws IOException {
      Map<String, Long> before = Map.copyOf(values);
      super.restore(in);
      values.putAll(before);
    }
  }

  @Property(tries = 100, seed = "1", shrinking = ShrinkingMode.FULL)
  @PerProperty(ExpectShrunkCounterexample.class)
  @Tag("long")
  void faultyRestoreIsFoundAndShrunk(@ForAll("steps") List<ServerStep> steps) {
    ServerSimulation.of(MergingCounters::new).run(steps).assertLinearizable();
  }

  /** Passes only if the property is falsified, with a sample that shrinking has made short. */
  static final class ExpectShrunkCounterexample implements PerProperty.Lifecycle {
    @Override
    public void onSuccess() {
      throw new AssertionError("the faulty state machine was not detected");
    }

    @Override
    public PropertyExecutionResult onFailure(PropertyExecutionResult result) {
      assertThat(result.throwable().orElseThrow()).hasMessageContaining("not linearizable");
      assertThat((List<?>) result.falsifiedParameters().orElseThrow().getFirst())
          .hasSizeLessThan(10);
      return result.mapToSuccessful();
    }
  }

  private static List<ServerStep> increments(int server, String key, int count) {
    return Collections.nCopies(
            count,
            List.of(
                ServerStep.submit(server, key.getBytes(UTF_8)),
                ServerStep.advance(Duration.ofMillis(20))))
        .stream()
        .flatMap(List::stream)
        .toList();
  }

  @Example
  void incompleteSnapshotIsFoundAfterARestart() {
    List<ServerStep> steps = new ArrayList<>(increments(1, "b", 6));
    steps.add(ServerStep.crash(2, Duration.ofMillis(10)));
    steps.add(ServerStep.read(1, "b".getBytes(UTF_8)));
    assertThatThrownBy(
            () -> ServerSimulation.of(LossyCounters::new).run(steps).assertLinearizable())
        .isInstanceOf(AssertionError.class)
        .hasMessageContaining("not linearizable");
  }

  @Example
  void throwingStateMachineFailsTheRun() {
    Supplier<Counters> throwing =
        () ->
            new Counters() {
              @Override
              public byte[] apply(byte[] command) {
                throw new IllegalStateException("boom");
              }
            };
    assertThatThrownBy(() -> ServerSimulation.of(throwing).run(List.of(ServerStep.submit(1, KEY))))
        .isInstanceOf(AssertionError.class)
        .hasMessageContainingAll("has stopped", "boom");
  }

  @Example
  void retriesAfterMessageLossApplyEveryCommandExactlyOnce() {
    List<ServerStep> steps =
        new ArrayList<>(
            IntStream.range(0, 2_000).mapToObj(i -> ServerStep.submit(1 + i % 3, KEY)).toList());
    steps.add(ServerStep.read(1, KEY));
    ServerHistory history = ServerSimulation.of(Counters::new).run(steps);
    assertThat(history.operations().getLast().output()).asString(UTF_8).isEqualTo("2000");
  }

  @Example
  void aSnapshotCaptureThatSharesMutableStateIsDetected() {
    Supplier<Counters> notCopying =
        () ->
            new Counters() {
              @Override
              public Optional<SnapshotWriter> captureSnapshot() {
                return Optional.of(this::writeSnapshot);
              }
            };
    List<ServerStep> steps = new ArrayList<>(Collections.nCopies(8, ServerStep.submit(1, KEY)));
    steps.add(ServerStep.crash(2, Duration.ofMillis(10)));
    IntStream.range(0, 40).forEach(i -> steps.add(ServerStep.submit(1 + i / 3 % 2, KEY)));
    steps.add(ServerStep.read(1, KEY));
    // Try several seeds: if a lost message leaves the servers idle while they write the snapshot,
    // the shared state does not change and the bug stays hidden.
    assertThatThrownBy(() ->
            IntStream.range(0, 10)
                .forEach(seed ->
                    ServerSimulation.of(notCopying).seed(seed).run(steps).assertLinearizable()))
        .hasMessageContaining("not linearizable");
  }

  @Property(tries = 10)
  void stateMachineThatUsesTheContextIsLinearizable(
      @ForAll("steps") List<ServerStep> steps, @ForAll long seed) {
    Supplier<Counters> timed =
        () ->
            new Counters() {
              @Override
              public byte[] apply(byte[] command, CommandContext context) {
                values.merge(
                    new String(command, UTF_8),
                    context.time().toEpochMilli() + context.sequence() + context.term(),
                    Long::sum);
                return query(command);
              }
            };
    ServerSimulation.of(timed).seed(seed).run(steps).assertLinearizable();
  }

  @Example
  void aQueryThatFailsOnlyAfterARestoreIsDetected() {
    Supplier<Counters> losingItsIndex =
        () ->
            new Counters() {
              private boolean hasIndex = true;

              @Override
              public void restore(InputStream in) throws IOException {
                super.restore(in);
                hasIndex = false;
              }

              @Override
              public byte[] query(byte[] query) {
                if (query.length == 0 && !hasIndex) {
                  throw new IllegalStateException("no index");
                }
                return super.query(query);
              }
            };
    List<ServerStep> steps = new ArrayList<>(increments(1, "b", 6));
    steps.add(ServerStep.crash(2, Duration.ofMillis(10)));
    steps.add(ServerStep.read(1, new byte[0]));
    assertThatThrownBy(() -> ServerSimulation.of(losingItsIndex).run(steps).assertLinearizable())
        .hasMessageContainingAll("not linearizable", "query threw");
  }

  @Property(tries = 10, seed = "1")
  void aQueryMayRejectAMissingKey(@ForAll("steps") List<ServerStep> steps) {
    Supplier<Counters> strict =
        () ->
            new Counters() {
              @Override
              public byte[] query(byte[] query) {
                assertThat(values).containsKey(new String(query, UTF_8));
                return super.query(query);
              }
            };
    ServerHistory history = ServerSimulation.of(strict).run(steps);
    history.assertLinearizable();
    assertThat(history.operations())
        .filteredOn(operation -> !operation.pending())
        .allSatisfy(
            operation -> assertThat(operation.output()).asString(UTF_8).containsOnlyDigits());
  }
}
