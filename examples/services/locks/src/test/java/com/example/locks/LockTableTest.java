package com.example.locks;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertLinesMatch;

import io.raftoral.server.CommandContext;
import io.raftoral.simulation.junit.FaultPlan;
import io.raftoral.simulation.server.ServerHistory;
import io.raftoral.simulation.server.ServerSimulation;
import io.raftoral.simulation.server.ServerStep;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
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
import net.jqwik.api.Tuple;
import net.jqwik.api.statistics.Statistics;

/** Tests the lock table on its own, and on three simulated servers. */
class LockTableTest {
  private final LockTable table = new LockTable();
  private long sequence;

  private String apply(long timeMs, String command) {
    return new String(
        table.apply(
            command.getBytes(UTF_8),
            new CommandContext(++sequence, 1, Instant.ofEpochMilli(timeMs))),
        UTF_8);
  }

  private static ServerStep submit(int server, String command) {
    return ServerStep.submit(server, command.getBytes(UTF_8));
  }

  @Example
  void onlyTheCurrentTokenRenewsOrReleases() {
    assertEquals("granted 1", apply(0, "acquire db alice 100"));
    assertEquals("renewed", apply(99, "renew db 1 100"));
    assertEquals("held by alice", apply(198, "acquire db bob 100"));
    assertEquals("granted 4", apply(199, "acquire db bob 100"));
    assertEquals("lost", apply(200, "renew db 1 100"));
    assertEquals("lost", apply(200, "release db 1"));
    assertEquals("released", apply(200, "release db 4"));
  }

  @Example
  void leaseSurvivesARestartOfAllServersAndThenExpires() {
    Duration second = Duration.ofSeconds(1);
    ServerHistory history =
        ServerSimulation.of(LockTable::new)
            .run(
                List.of(
                    submit(1, "acquire db alice 10000"),
                    ServerStep.advance(second),
                    ServerStep.powerCut(1, second),
                    ServerStep.powerCut(2, second),
                    ServerStep.powerCut(3, second),
                    ServerStep.advance(Duration.ofSeconds(5)),
                    submit(2, "acquire db bob 10000"),
                    ServerStep.advance(Duration.ofSeconds(5)),
                    submit(2, "acquire db bob 10000")));
    assertLinesMatch(
        List.of("granted \\d+", "held by alice", "granted \\d+"),
        history.operations().stream()
            .map(operation -> new String(operation.output(), UTF_8))
            .toList());
  }

  /**
   * Steps cannot depend on responses, so they use the tokens that the first commands usually get.
   */
  private static List<String> earlyTokens() {
    List<ServerStep> steps =
        IntStream.range(0, 4).mapToObj(i -> submit(1, "acquire lock-" + i + " alice 1")).toList();
    return ServerSimulation.of(LockTable::new).run(steps).operations().stream()
        .map(operation -> new String(operation.output(), UTF_8).replace("granted ", ""))
        .toList();
  }

  @Provide
  Arbitrary<List<ServerStep>> steps() {
    Arbitrary<Integer> server = Arbitraries.integers().between(1, 3);
    Arbitrary<String> lock = Arbitraries.of("db", "log");
    Arbitrary<String> token = Arbitraries.of(earlyTokens());
    Arbitrary<Integer> millis = Arbitraries.of(100, 2_000, 60_000);
    Arbitrary<String> command =
        Arbitraries.frequencyOf(
            Tuple.of(
                6,
                Combinators.combine(lock, Arbitraries.of("alice", "bob"), millis)
                    .as("acquire %s %s %d"::formatted)),
            Tuple.of(8, Combinators.combine(lock, token, millis).as("renew %s %s %d"::formatted)),
            Tuple.of(3, Combinators.combine(lock, token).as("release %s %s"::formatted)),
            Tuple.of(1, Arbitraries.just("nonsense")));
    Arbitrary<Duration> time = Arbitraries.integers().between(0, 1_000).map(Duration::ofMillis);
    return Arbitraries.frequencyOf(
            Tuple.of(10, Combinators.combine(server, command).as(LockTableTest::submit)),
            Tuple.of(
                2,
                Combinators.combine(server, lock.map(name -> name.getBytes(UTF_8)))
                    .as(ServerStep::read)),
            Tuple.of(1, time.map(ServerStep::advance)))
        .list()
        .ofMaxSize(60)
        .withSizeDistribution(RandomDistribution.uniform());
  }

  @Property(tries = 100, seed = "1", shrinking = ShrinkingMode.FULL)
  void aLockHasOneHolderWhoseTokenSurvivesFaults(
      @ForAll("steps") List<ServerStep> steps, @ForAll FaultPlan faults) {
    ServerHistory history = ServerSimulation.of(LockTable::new).faults(faults).run(steps);
    history.assertLinearizable(new LockModel());

    // Fails if the generated tokens never match.
    history.operations().stream()
        .filter(operation -> !operation.pending())
        .forEach(
            operation -> Statistics.collect(new String(operation.output(), UTF_8).split(" ")[0]));
    Statistics.coverage(responses -> {
      responses.check("renewed").count(count -> count > 0);
      responses.check("released").count(count -> count > 0);
    });
  }
}
