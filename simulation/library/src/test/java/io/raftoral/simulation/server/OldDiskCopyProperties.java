package io.raftoral.simulation.server;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.stream.IntStream;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Tag;
import net.jqwik.api.constraints.IntRange;

/** Tests clusters in which a disk returns from an old copy, such as a volume snapshot. */
class OldDiskCopyProperties {
  /**
   * The numbers of elections give the returning server a lower, equal or higher term, and the
   * numbers of commands a shorter, equal or longer log.
   */
  @Property(tries = 60, seed = "1")
  @Tag("long")
  void serverWithLostWritesServesNothingStopsAndKeepsItsData(
      @ForAll long seed,
      @ForAll @IntRange(min = 1, max = 3) int minority,
      @ForAll @IntRange(max = 2) int lostElections,
      @ForAll @IntRange(min = 1, max = 8) int lostCommands,
      @ForAll @IntRange(min = 1, max = 12) int laterCommands,
      @ForAll boolean compacts,
      @ForAll boolean restarts) {
    VirtualServers cluster = new VirtualServers(seed, 2 * minority + 1);
    cluster.all.forEach(server -> server.snapshotEntries = compacts ? 2 : 10_000);
    cluster.start();
    List<SimulatedServer> witnesses = cluster.all.subList(0, minority);
    SimulatedServer restored = cluster.all.get(minority);
    List<SimulatedServer> lagging = cluster.all.subList(minority + 1, cluster.all.size());
    cluster.submit(restored, "shared");
    cluster.advance(500);
    Runnable restoreOldCopy = restored.copyDisk();
    lagging.forEach(server -> server.crash(false));
    for (int i = 0; i < lostElections; i++) {
      SimulatedServer leader = cluster.leader();
      leader.crash(false);
      leader.start();
      cluster.read(leader);
    }
    for (int i = 0; i < lostCommands; i++) {
      cluster.submit(restored, "lost");
    }
    // A crash may lose the commit index of the last entry, which is not synced.
    cluster.submit(restored, "last");
    cluster.advance(500);
    if (restarts) {
      witnesses.forEach(server -> server.crash(false));
    }
    long returnNanos = cluster.world.nowNanos() + 6_000_000_000L;
    cluster.network.partition(IntStream.rangeClosed(1, minority).boxed().toList(), 6_000_000_000L);
    restored.crash(false);
    restoreOldCopy.run();
    cluster.advance(100);
    restored.start();
    lagging.forEach(SimulatedServer::start);
    for (int i = 0; i < laterCommands; i++) {
      cluster.submit(restored, "later");
    }
    cluster.until(() -> cluster.world.nowNanos() > returnNanos);

    List<CompletableFuture<byte[]>> requests = new ArrayList<>();
    for (SimulatedServer witness : witnesses) {
      if (restarts) {
        witness.start();
      }
      requests.add(witness.replica().read(new byte[0]));
      requests.add(witness.replica().submit("diverged".getBytes(UTF_8)));
    }
    cluster.until(() -> cluster.stopped.size() >= minority);

    assertThat(requests).noneMatch(request -> request.state() == Future.State.SUCCESS);
    assertThat(cluster.stopped).containsOnlyKeys(witnesses);
    assertThat(cluster.stopped.values()).allMatch(reason -> reason.contains("has diverged"));
    assertThat(cluster.all.subList(minority, cluster.all.size()))
        .extracting(cluster::read)
        .containsOnly("shared," + "later,".repeat(laterCommands));
    cluster.all.stream().filter(SimulatedServer::isUp).forEach(server -> server.crash(false));
    cluster.advance(100);
    SimulatedServer isolated = witnesses.getFirst();
    isolated.start();
    cluster.advance(100);
    assertThat(cluster.await(isolated.replica().readLocal(new byte[0], 0)))
        .startsWith("shared," + "lost,".repeat(lostCommands));
  }

  @Property(tries = 20, seed = "1")
  void oldCopyInAMinorityCatchesUpAfterAnElection(
      @ForAll long seed, @ForAll @IntRange(max = 9) int commands) {
    VirtualServers cluster = new VirtualServers(seed, 3);
    cluster.start();
    SimulatedServer restored = cluster.leader();
    Runnable restoreOldCopy = restored.copyDisk();
    for (int i = 0; i < commands; i++) {
      cluster.submit(restored, "a");
    }
    restored.crash(true);
    restoreOldCopy.run();
    cluster.submit(cluster.leader(), "b");
    restored.start();
    cluster.advance(2_000);
    assertThat(cluster.stopped).isEmpty();
    assertThat(cluster.all).extracting(cluster::read).containsOnly("a,".repeat(commands) + "b,");
  }
}
