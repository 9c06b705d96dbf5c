package com.example.locks;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertLinesMatch;

import io.raftoral.server.CommandContext;
import io.raftoral.simulation.server.ServerHistory;
import io.raftoral.simulation.server.ServerSimulation;
import io.raftoral.simulation.server.ServerStep;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.Combinators;
import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;
import net.jqwik.api.RandomDistribution;
import net.jqwik.api.Tuple;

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

  @Provide
  Arbitrary<List<ServerStep>> steps() {
    Arbitrary<Integer> server = Arbitraries.integers().between(1, 3);
    Arbitrary<String> command =
        Arbitraries.of(
            "acquire db alice 50", "acquire db bob 700", "acquire log bob 100", "nonsense");
    Arbitrary<Duration> time = Arbitraries.integers().between(0, 1_000).map(Duration::ofMillis);
    return Arbitraries.frequencyOf(
            Tuple.of(10, Combinators.combine(server, command).as(LockTableTest::submit)),
            Tuple.of(3, server.map(id -> ServerStep.read(id, "db".getBytes(UTF_8)))),
            Tuple.of(1, Combinators.combine(server, time).as(ServerStep::crash)),
            Tuple.of(
                1, Combinators.combine(server.set().ofMaxSize(2), time).as(ServerStep::partition)),
            Tuple.of(1, time.map(ServerStep::advance)))
        .list()
        .ofMaxSize(60)
        .withSizeDistribution(RandomDistribution.uniform());
  }

  @Property(tries = 50)
  void locksAreLinearizable(@ForAll("steps") List<ServerStep> steps, @ForAll long seed) {
    ServerSimulation.of(LockTable::new).seed(seed).run(steps).assertLinearizable();
  }
}
