package io.raftoral.simulation.bootstrap;

import io.raftoral.node.BackupSource;
import io.raftoral.node.NodeIdentity;
import io.raftoral.proto.Roster;
import io.raftoral.raft.BootstrapPolicy;
import io.raftoral.raft.driver.LogStore;
import io.raftoral.simulation.check.Invariant;
import io.raftoral.simulation.disk.DiskObserver;
import io.raftoral.simulation.disk.LogImage;
import io.raftoral.simulation.disk.SimDisk;
import io.raftoral.storage.Identity;
import io.raftoral.storage.LogLayout;
import io.raftoral.transport.NetworkAddress;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** A simulated machine: its settings, its data directory, and the process that runs on it. */
final class BootstrapHost implements DiskObserver {
  final int number;
  final SimDisk disk;
  private final BootstrapCluster cluster;
  NetworkAddress address;
  Identity identity;
  BootstrapPolicy policy;
  Roster storedRoster;
  ValueLog.BaseState base = ValueLog.BaseState.EMPTY;

  /** Whether this host has learned that its cluster was bootstrapped by mistake. */
  boolean superseded;

  /**
   * Whether this host is outside the cluster under test, so that it may bootstrap, diverge and
   * stop.
   */
  boolean outsider;

  @Nullable BootstrapProcess process;

  BootstrapHost(
      BootstrapCluster cluster,
      int number,
      NetworkAddress address,
      NodeIdentity self,
      BootstrapPolicy policy) {
    this.cluster = cluster;
    this.number = number;
    this.address = address;
    this.policy = policy;
    identity = self.identity();
    storedRoster = self.roster().get();
    disk = new SimDisk(cluster.world, number, LogLayout.ROCKSDB, 20, 200, this);
  }

  String name() {
    return identity.node();
  }

  BootstrapProcess running() {
    return Objects.requireNonNull(process, name());
  }

  void start() {
    cluster.note(number, "starts");
    process = new BootstrapProcess(cluster, this);
  }

  void crash() {
    if (process != null) {
      cluster.note(number, "stops");
      process = null;
      disk.crash(false);
    }
  }

  /** Empties the directory of an initial member. */
  void wipe() {
    crash();
    cluster.note(number, "loses its disk");
    disk.replace();
    storedRoster = cluster.initialMember(name()).roster().get();
    superseded = false;
  }

  void restore(BackupSource backup, ValueLog.BaseState state) {
    wipe();
    identity = backup.newClusterIdentity(identity);
    base = state;
    CompletableFuture<?> written =
        BackupSource.writeLog(disk.open(), backup.newClusterState(), state.applied());
    cluster.await("the restored log", written::isDone);
    disk.crash(false);
  }

  @Override
  public void wronglyStored(int node, String expected, String actual) {
    cluster.violate(Invariant.I7_DURABLE_FIRST, node, expected, actual);
  }

  @Override
  public long committedHash(long group, long index) {
    return index;
  }

  // The other profiles check the log's invariants.

  @Override
  public void issued(
      int node, long group, LogStore.LogWrite write, LogImage issued, boolean overwritten) {}

  @Override
  public void durable(int node, long group, LogImage media) {}

  @Override
  public void compacted(int node, long group, long index) {}

  @Override
  public void outstanding(int node, int writes) {}
}
