package io.raftoral.simulation.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.proto.v1.ServerProto;
import io.raftoral.server.NotAppliedException;
import io.raftoral.server.RaftServerStatus;
import io.raftoral.server.ServerReplica;
import io.raftoral.server.internal.ReplicaOptions;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Tag;
import net.jqwik.api.constraints.IntRange;

/**
 * Tests that one server's wrong clock, slow disk, backlog or small heap does not harm the cluster.
 */
class DegradedServerProperties {
  private static final Instant START = Instant.parse("2030-01-01T00:00:00Z");

  @Property(tries = 30, seed = "1")
  void oneClockThatIsAYearAheadDoesNotMoveTheTime(
      @ForAll long seed,
      @ForAll @IntRange(min = 2, max = 5) int size,
      @ForAll boolean fromTheStart) {
    VirtualServers cluster = new VirtualServers(seed, size);
    SimulatedServer wrong = cluster.all.getFirst();
    long yearMs = Duration.ofDays(365).toMillis();
    wrong.clockOffsetMs = fromTheStart ? yearMs : 0;
    cluster.start();
    cluster.until(
        wrong.replica().administer(ServerProto.Admin.Kind.KIND_TRANSFER_LEADERSHIP, "n1", "")
            ::isDone);
    assertThat(cluster.leader()).isSameAs(wrong);
    wrong.clockOffsetMs = yearMs;
    cluster.submit(wrong, "while it leads");
    cluster.all.forEach(server -> server.crash(false));
    cluster.all.forEach(SimulatedServer::start);
    cluster.submit(wrong, "after a restart");

    assertThat(cluster.times.values())
        .hasSize(2)
        .allSatisfy(time ->
            assertThat(time)
                .isBetween(
                    START.plusSeconds(1), START.plusNanos(cluster.world.nowNanos()).plusMillis(2)));
  }

  @Property(tries = 20, seed = "1")
  void leadershipGoesToTheServerThatIsNotReplaying(@ForAll long seed, @ForAll boolean graceful) {
    VirtualServers cluster = new VirtualServers(seed, 3);
    cluster.network.lossless = true;
    cluster.all.forEach(server -> server.snapshotEntries = 10_000);
    cluster.start();
    SimulatedServer leader = cluster.leader();
    List<SimulatedServer> followers =
        cluster.all.stream().filter(server -> !server.equals(leader)).toList();
    SimulatedServer replaying = followers.getFirst();
    replaying.crash(false);
    cluster.submit(leader, "slow");
    cluster.applyTime.put(replaying, Duration.ofSeconds(30));
    replaying.start();
    cluster.advance(500);
    cluster.submit(leader, "backlog");
    cluster.advance(300);
    long term = leader.replica().status().term();
    if (graceful) {
      leader.leave();
      cluster.advance(50);
    }
    leader.crash(false);
    cluster.advance(graceful ? 10 : 1_500);

    RaftServerStatus ready = followers.getLast().replica().status();
    assertThat(ready.isLeader()).isTrue();
    assertThat(ready.term()).isLessThanOrEqualTo(term + (graceful ? 1 : 3));
    assertThat(cluster.submit(followers.getLast(), "next")).isEqualTo("slow,backlog,next,");
  }

  @Example
  void fullHeapOfAnyMemberRefusesNewRequestIdsButServesRetriesUntilTheyExpire() {
    VirtualServers cluster = new VirtualServers(1, 3);
    cluster.all.forEach(server ->
        server.options =
            new ReplicaOptions(
                server.options.electionTimeout(), Duration.ofSeconds(10), 1 << 20, false));
    cluster.start();
    ServerReplica server = cluster.all.getFirst().replica();
    byte[] a = {'a'};
    cluster.await(server.submit(a, a));
    cluster.all.getLast().requestIdMemoryFull = true;
    cluster.advance(8_000);

    assertThat(server.submit(new byte[] {'b'}, a).exceptionNow())
        .isInstanceOf(NotAppliedException.class)
        .hasMessageContaining("heap");
    assertThat(cluster.await(server.submit(a, a))).isEqualTo("a,");
    assertThat(cluster.submit(cluster.leader(), "no ID")).isEqualTo("a,no ID,");
    cluster.advance(12_000);
    cluster.all.getLast().requestIdMemoryFull = false;
    cluster.advance(1_000);
    assertThat(cluster.await(server.submit(a, a))).as("the ID was evicted").isEqualTo("a,no ID,a,");
  }

  @Property(tries = 6, seed = "1")
  void slowDiskDoesNotDelayTheCommandsOfItsServer(@ForAll long seed, @ForAll boolean leads) {
    VirtualServers cluster = new VirtualServers(seed, 3);
    cluster.network.lossless = true;
    cluster.all.forEach(server -> server.keepEntries = 10_000);
    cluster.start();
    SimulatedServer slow = leads ? cluster.leader() : follower(cluster);
    long healthyNanos = medianLatencyNanos(cluster, slow);
    slow.slowDisk(Duration.ofMillis(300));

    // A slow leader needs both followers instead of the faster one, and the jitter is high here.
    assertThat(medianLatencyNanos(cluster, slow)).isLessThan(2 * healthyNanos);
    String acknowledged = cluster.submit(slow, "last");
    cluster.all.forEach(server -> server.crash(true));
    cluster.start();
    assertThat(cluster.read(slow)).isEqualTo(acknowledged);
    assertThat(cluster.stopped).isEmpty();
  }

  @Property
  @Tag("long")
  void serverWhoseDiskHangsStopsServingAtTheLimitOfEarlyApply(
      @ForAll boolean leads, @ForAll boolean localReads) {
    VirtualServers cluster = new VirtualServers(1, 3);
    cluster.network.lossless = true;
    cluster.all.forEach(server -> server.snapshotEntries = 10_000);
    cluster.start();
    SimulatedServer leader = cluster.leader();
    SimulatedServer hung = leads ? leader : follower(cluster);
    hung.slowDisk(Duration.ofDays(1));
    for (int i = 0; i < 2_100; i++) {
      var _ = leader.replica().submit(new byte[0]);
      cluster.advance(5);
    }
    for (int second = 0; second < 7; second++) {
      if (localReads) {
        var _ = hung.replica().readLocal(new byte[0], 0);
      }
      cluster.advance(1_000);
    }
    assertThat(cluster.leader()).isNotSameAs(hung);

    assertThat(hung.replica().submit(new byte[0]).exceptionNow()).hasMessageContaining("stalled");
    assertThat(cluster.submit(cluster.leader(), "next")).endsWith("next,");
  }

  @Property(tries = 6, seed = "1")
  void oneClockThatIsAnHourBehindDoesNotMakeTheTimeJump(
      @ForAll long seed, @ForAll @IntRange(min = 3, max = 5) int size) {
    VirtualServers cluster = new VirtualServers(seed, size);
    cluster.all.getFirst().clockOffsetMs = -Duration.ofHours(1).toMillis();
    cluster.start();
    for (String leader : List.of("n2", "n1", "n3")) {
      cluster.until(
          cluster
                  .leader()
                  .replica()
                  .administer(ServerProto.Admin.Kind.KIND_TRANSFER_LEADERSHIP, leader, "")
              ::isDone);
      cluster.submit(cluster.leader(), leader);

      Instant now = START.plusNanos(cluster.world.nowNanos());
      assertThat(cluster.times.get(leader)).isBetween(now.minusSeconds(1), now.plusMillis(2));
      cluster.advance(leader.equals("n2") ? 15_000 : 0);
    }
  }

  @Property(tries = 6, seed = "1")
  void leaderThatCannotWriteASnapshotLetsAnotherServerRestoreAWipedFollower(@ForAll long seed) {
    VirtualServers cluster = new VirtualServers(seed, 3);
    cluster.network.lossless = true;
    List<Runnable> emptyDisks = cluster.all.stream().map(SimulatedServer::copyDisk).toList();
    cluster.start();
    SimulatedServer leader = cluster.leader();
    SimulatedServer wiped = follower(cluster);
    List.of("a", "b", "c").forEach(command -> cluster.submit(leader, command));
    cluster.advance(500);
    cluster.failingSnapshots.add(leader);
    wiped.crash(false);
    emptyDisks.get(cluster.all.indexOf(wiped)).run();
    wiped.start();

    assertThat(cluster.read(wiped)).isEqualTo("a,b,c,");
    assertThat(cluster.leader()).isNotSameAs(leader);
    assertThat(cluster.stopped).isEmpty();
  }

  private static SimulatedServer follower(VirtualServers cluster) {
    return cluster.all.get((cluster.all.indexOf(cluster.leader()) + 1) % cluster.all.size());
  }

  private static long medianLatencyNanos(VirtualServers cluster, SimulatedServer server) {
    long[] nanos = new long[101];
    for (int i = 0; i < nanos.length; i++) {
      long startNanos = cluster.world.nowNanos();
      CompletableFuture<Long> end =
          server.replica().submit(new byte[0]).thenApply(_ -> cluster.world.nowNanos());
      cluster.until(end::isDone);
      nanos[i] = end.join() - startNanos;
    }
    Arrays.sort(nanos);
    return nanos[nanos.length / 2];
  }
}
