package com.example.keyvalue;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.raftoral.simulation.server.ServerSimulation;
import io.raftoral.simulation.server.ServerStep;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.Combinators;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;
import net.jqwik.api.RandomDistribution;
import net.jqwik.api.ShrinkingMode;
import net.jqwik.api.Tuple;
import net.jqwik.api.lifecycle.PerProperty;
import net.jqwik.api.lifecycle.PropertyExecutionResult;

/** Tests the key-value store on three simulated servers, under crashes and partitions. */
class KeyValueStoreTest {
  @Provide
  Arbitrary<List<ServerStep>> steps() {
    Arbitrary<Integer> server = Arbitraries.integers().between(1, 3);
    Arbitrary<byte[]> command = text("put a 1", "put a 2", "put b 1", "delete a", "delete b");
    Arbitrary<Duration> time = Arbitraries.integers().between(0, 1_500).map(Duration::ofMillis);
    return Arbitraries.frequencyOf(
            Tuple.of(10, Combinators.combine(server, command).as(ServerStep::submit)),
            Tuple.of(4, Combinators.combine(server, text("a", "b")).as(ServerStep::read)),
            Tuple.of(1, Combinators.combine(server, time).as(ServerStep::crash)),
            Tuple.of(
                1, Combinators.combine(server.set().ofMaxSize(2), time).as(ServerStep::partition)),
            Tuple.of(1, time.map(ServerStep::advance)))
        .list()
        .ofMaxSize(60)
        .withSizeDistribution(RandomDistribution.uniform());
  }

  private static Arbitrary<byte[]> text(String... choices) {
    return Arbitraries.of(choices).map(choice -> choice.getBytes(UTF_8));
  }

  @Property(tries = 100)
  void storeIsLinearizable(@ForAll("steps") List<ServerStep> steps, @ForAll long seed) {
    ServerSimulation.of(KeyValueStore::new).seed(seed).run(steps).assertLinearizable();
  }

  /**
   * A common bug: restore does not clear the map, so a follower that catches up from a snapshot
   * keeps deleted keys.
   */
  static final class FaultyStore extends KeyValueStore {
    @Override
    public void restore(InputStream in) throws IOException {
      Map<String, String> before = Map.copyOf(values);
      super.restore(in);
      before.forEach(values::putIfAbsent);
    }
  }

  /** Remove {@code PerProperty} to see jqwik's report. */
  @Property(seed = "1", shrinking = ShrinkingMode.FULL)
  @PerProperty(ExpectShrunkFailure.class)
  void faultyRestoreIsFoundAndShrunk(@ForAll("steps") List<ServerStep> steps) {
    ServerSimulation.of(FaultyStore::new).run(steps).assertLinearizable();
  }

  static final class ExpectShrunkFailure implements PerProperty.Lifecycle {
    @Override
    public void onSuccess() {
      throw new AssertionError("the bug was not found");
    }

    @Override
    public PropertyExecutionResult onFailure(PropertyExecutionResult result) {
      String message = result.throwable().orElseThrow().getMessage();
      List<?> shrunk = (List<?>) result.falsifiedParameters().orElseThrow().getFirst();
      System.out.println(shrunk + "\n" + message);
      assertTrue(message.contains("not linearizable"), message);
      assertTrue(shrunk.size() < 20, shrunk::toString);
      return result.mapToSuccessful();
    }
  }
}
