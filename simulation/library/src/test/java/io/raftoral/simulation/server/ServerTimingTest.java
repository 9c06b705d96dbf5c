package io.raftoral.simulation.server;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.server.CommandContext;
import io.raftoral.server.NotAppliedException;
import io.raftoral.server.RaftMemberStatus;
import io.raftoral.server.ServerReplica;
import io.raftoral.server.internal.ReplicaOptions;
import io.raftoral.simulation.world.World;
import java.io.IOException;
import java.io.OutputStream;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests the time-dependent behaviour of a three-member standalone Raft server, on a virtual clock.
 */
class ServerTimingTest {
  private static final byte[] KEY = {'k'};

  private final World world = new World(1);
  private final ServerNetwork network = new ServerNetwork(world);
  private final List<SimulatedServer> servers = new ArrayList<>();
  private final Map<SimulatedServer, Duration> applyTime = new HashMap<>();
  private final Set<CommandContext> contexts = new LinkedHashSet<>();
  private Duration queryTime = Duration.ZERO;
  private int queries;

  /** The servers that have captured a snapshot, and when. */
  private final TreeMap<Long, SimulatedServer> snapshots = new TreeMap<>();

  private Duration snapshotTime = Duration.ZERO;

  private final class SlowCounters extends Counters {
    private final SimulatedServer server;

    SlowCounters(SimulatedServer server) {
      this.server = server;
    }

    @Override
    public byte[] apply(byte[] command, CommandContext context) {
      contexts.add(context);
      server.spend(applyTime.getOrDefault(server, Duration.ZERO));
      values.merge(new String(command, UTF_8), 1L, Long::sum);
      return super.query(command);
    }

    @Override
    public byte[] query(byte[] query) {
      queries++;
      server.spend(queryTime);
      return super.query(query);
    }

    @Override
    public void writeSnapshot(OutputStream out) throws IOException {
      snapshots.put(world.nowNanos(), server);
      server.spend(snapshotTime);
      super.writeSnapshot(out);
    }
  }

  @BeforeEach
  void createServers() {
    for (int id : List.of(1, 2, 3)) {
      SimulatedServer server =
          new SimulatedServer(
              world, network, servers, id, 3, () -> new SlowCounters(servers.get(id - 1)));
      // The deduplication table holds five request IDs.
      server.options =
          new ReplicaOptions(server.options.electionTimeout(), Duration.ofSeconds(30), 1024, true);
      server.requestTimeout = Duration.ofSeconds(10);
      server.keepEntries = 10_000;
      servers.add(server);
    }
  }

  private void start() {
    servers.forEach(SimulatedServer::start);
    advance(2_000);
  }

  private void advance(long ms) {
    long untilNanos = world.nowNanos() + ms * 1_000_000;
    while (world.step(untilNanos)) {
      servers.forEach(SimulatedServer::throwIfFailed);
    }
  }

  private SimulatedServer leader() {
    return servers.stream()
        .filter(server -> server.isUp() && server.replica().status().isLeader())
        .findFirst()
        .orElseThrow();
  }

  private SimulatedServer follower() {
    return servers.stream()
        .filter(server -> server.isUp() && !server.replica().status().isLeader())
        .findFirst()
        .orElseThrow();
  }

  /** Returns the result, or the kind of failure. */
  private static String outcome(CompletableFuture<byte[]> request) {
    if (!request.isCompletedExceptionally()) {
      return request.isDone() ? new String(request.join(), UTF_8) : "pending";
    }
    return request.exceptionNow() instanceof NotAppliedException failure
        ? failure.reason().name()
        : "unknown";
  }

  private String outcomeAfterOneSecond(CompletableFuture<byte[]> request) {
    advance(1_000);
    return outcome(request);
  }

  private String submit(String id) {
    return outcomeAfterOneSecond(follower().replica().submit(id.getBytes(UTF_8), KEY));
  }

  @Test
  void fullRequestIdTableRejectsNewIdsUntilOldOnesExpireDespiteClockJumps() {
    start();
    assertThat(Stream.of("a", "b", "c", "d", "e", "f").map(this::submit))
        .containsExactly("1", "2", "3", "4", "5", "OVERLOADED");
    leader().clockOffsetMs = Duration.ofDays(1).toMillis();
    advance(15_000);
    assertThat(submit("f")).isEqualTo("OVERLOADED");
    assertThat(submit("a")).isEqualTo("1");

    leader().clockOffsetMs = -Duration.ofDays(1).toMillis();
    advance(15_000);
    assertThat(Stream.of("f", "g", "h", "i", "j").map(this::submit))
        .containsExactly("6", "7", "8", "9", "OVERLOADED");
    assertThat(submit("a")).as("the retry renewed the request ID").isEqualTo("1");
  }

  @Test
  void timeKeepsAdvancingUnderALeaderWhoseClockIsBehind() {
    start();
    SimulatedServer first = leader();
    servers.forEach(server -> server.clockOffsetMs = Duration.ofHours(1).toMillis());
    advance(700);
    submit("a");
    servers.forEach(server -> server.clockOffsetMs = 0);
    first.crash(true);
    advance(2_000);
    first.start();
    submit("b");
    advance(4_000);
    submit("c");

    List<CommandContext> seen = List.copyOf(contexts);
    assertThat(seen).as("all servers agree").hasSize(3);
    assertThat(seen).extracting(CommandContext::sequence).isSorted().doesNotHaveDuplicates();
    assertThat(seen.get(0).time()).isBetween("2030-01-01T01:00:02Z", "2030-01-01T01:00:03Z");
    assertThat(seen.get(1).time()).isAfterOrEqualTo(seen.get(0).time());
    assertThat(seen.get(1).term()).isGreaterThan(seen.get(0).term());
    assertThat(Duration.between(seen.get(1).time(), seen.get(2).time()))
        .isBetween(Duration.ofSeconds(4), Duration.ofSeconds(6));
  }

  @Test
  void firstCommandHasATimeAlthoughAnInitialMemberNeverStarted() {
    servers.subList(0, 2).forEach(SimulatedServer::start);
    CompletableFuture<byte[]> first = follower().replica().submit(KEY);
    advance(3_000);
    assertThat(outcome(first)).isEqualTo("1");
    assertThat(contexts)
        .singleElement()
        .satisfies(context -> assertThat(context.time()).isAfter("2030-01-01T00:00:00Z"));
  }

  @ParameterizedTest
  @CsvSource({
    "1, 300, 4, false",
    "3, 300, 4, false",
    "1, 1, 5000, false",
    "3, 1, 2000, false",
    "1, 300, 4, true",
    "1, 1, 5000, true"
  })
  void overloadIsRejectedEarlyAndEndsPromptly(
      int loadedServers, int bursts, int perBurst, boolean reads) {
    start();
    servers.forEach(server -> applyTime.put(server, Duration.ofMillis(20)));
    queryTime = Duration.ofMillis(20);
    List<CompletableFuture<byte[]>> requests = new ArrayList<>();
    for (int burst = 0; burst < bursts; burst++) {
      for (int i = 0; i < perBurst * loadedServers; i++) {
        ServerReplica replica = servers.get(i % loadedServers).replica();
        requests.add(reads ? replica.read(KEY) : replica.submit(KEY));
      }
      advance(10);
    }
    advance(1_000);
    assertThat(requests)
        .filteredOn(request -> outcome(request).equals("OVERLOADED"))
        .hasSizeGreaterThan(requests.size() / 2);
    advance(3_000);
    assertThat(requests).allMatch(request -> outcome(request).matches("\\d+|OVERLOADED"));
    long succeeded =
        requests.stream().filter(request -> !request.isCompletedExceptionally()).count();
    assertThat(succeeded).isGreaterThan(100).isEqualTo(reads ? queries : contexts.size());
    assertThat(submit("after")).containsOnlyDigits();
  }

  @Test
  void burstIsNotRejectedBecauseOfOnePauseOrAnElection() {
    start();
    SimulatedServer server = follower();
    applyTime.put(server, Duration.ofSeconds(3));
    submit("slow");
    applyTime.put(server, Duration.ofNanos(50_000));
    leader().crash(true);
    List<CompletableFuture<byte[]>> burst =
        Stream.generate(() -> server.replica().submit(KEY)).limit(10_000).toList();
    advance(8_000);
    assertThat(burst.stream().map(ServerTimingTest::outcome).toList())
        .isEqualTo(IntStream.range(2, 10_002).mapToObj(String::valueOf).toList());
  }

  @Test
  void expiredReadsDoNotRun() {
    start();
    queryTime = Duration.ofSeconds(15);
    outcomeAfterOneSecond(follower().replica().read(KEY));
    CompletableFuture<byte[]> queued = follower().replica().read(KEY);
    advance(20_000);
    assertThat(outcome(queued)).isEqualTo("UNAVAILABLE");
    assertThat(queries).isOne();
  }

  @Test
  void leaderWhoseApplyHangsIsReplaced() {
    start();
    SimulatedServer stuck = leader();
    SimulatedServer healthy = follower();
    applyTime.put(stuck, Duration.ofHours(1));
    submit("a");
    submit("b");
    assertThat(leader()).isSameAs(stuck);
    advance(6_000);
    assertThat(stuck.replica().status().isLeader()).isFalse();
    assertThat(healthy.replica().members())
        .filteredOn(RaftMemberStatus::stalled)
        .extracting(RaftMemberStatus::name)
        .containsExactly(stuck.replica().status().name());
    assertThat(outcome(stuck.replica().read(KEY))).isEqualTo("UNAVAILABLE");
    assertThat(outcomeAfterOneSecond(healthy.replica().submit(KEY))).isEqualTo("3");
  }

  @Test
  void leadershipStaysWhenEveryServerHangs() {
    start();
    long term = leader().replica().status().term();
    servers.forEach(server -> applyTime.put(server, Duration.ofHours(1)));
    submit("a");
    submit("b");
    advance(20_000);
    assertThat(leader().replica().members()).allMatch(RaftMemberStatus::stalled);
    assertThat(leader().replica().status().term()).isEqualTo(term);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void serversTakeTurnsToWriteSnapshots(boolean oneIsDown) {
    network.lossless = true;
    start();
    if (oneIsDown) {
      follower().crash(true);
    }
    snapshots.clear();
    snapshotTime = Duration.ofSeconds(2);
    for (int i = 0; i < 150; i++) {
      var _ = leader().replica().submit(KEY);
      advance(100);
    }
    List<Long> starts = List.copyOf(snapshots.keySet());
    for (int i = 1; i < starts.size(); i++) {
      assertThat(starts.get(i) - starts.get(i - 1)).isGreaterThanOrEqualTo(snapshotTime.toNanos());
    }
    assertThat(servers)
        .filteredOn(SimulatedServer::isUp)
        .allMatch(server -> Collections.frequency(snapshots.values(), server) >= 2);
  }

  @Test
  void everyServerReportsTheLagAndLastContactOfAMemberThatIsDown() {
    network.lossless = true;
    start();
    SimulatedServer down = follower();
    down.crash(true);
    List.of("a", "b", "c").forEach(this::submit);
    for (SimulatedServer observer : List.of(leader(), follower())) {
      RaftMemberStatus member = observer.replica().members().get(servers.indexOf(down));
      assertThat(member.responsive()).isFalse();
      assertThat(member.lag()).hasValue(3);
      assertThat(member.sinceLastContact()).isBetween(Duration.ofSeconds(3), Duration.ofSeconds(4));
    }
    down.start();
    advance(2_000);
    assertThat(leader().replica().members())
        .hasSize(3)
        .allMatch(member -> member.responsive() && member.lag().orElseThrow() == 0);
  }

  @Test
  void localReadNeedsNoLeaderAndCanWaitForASequenceNumber() {
    start();
    ServerReplica isolated = follower().replica();
    network.partition(List.of(servers.indexOf(follower()) + 1), Duration.ofSeconds(3).toNanos());
    assertThat(outcomeAfterOneSecond(leader().replica().submit(KEY))).isEqualTo("1");
    long sequence = leader().replica().appliedSequence();
    assertThat(contexts).extracting(CommandContext::sequence).containsExactly(sequence);

    CompletableFuture<byte[]> waiting = isolated.readLocal(KEY, sequence);
    CompletableFuture<byte[]> unreachable = isolated.readLocal(KEY, Long.MAX_VALUE);
    assertThat(outcomeAfterOneSecond(isolated.readLocal(KEY, 0))).isEqualTo("0");
    assertThat(outcome(waiting)).isEqualTo("pending");
    advance(10_000);
    assertThat(outcome(waiting)).isEqualTo("1");
    assertThat(outcome(unreachable)).isEqualTo("UNAVAILABLE");
  }
}
