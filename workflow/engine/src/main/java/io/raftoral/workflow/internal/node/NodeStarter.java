package io.raftoral.workflow.internal.node;

import io.micrometer.core.instrument.binder.MeterBinder;
import io.raftoral.node.BackupSource;
import io.raftoral.proto.Roster;
import io.raftoral.raft.membership.ConfState;
import io.raftoral.raft.message.HardState;
import io.raftoral.raft.message.SnapshotMetadata;
import io.raftoral.storage.DataDirectory;
import io.raftoral.storage.Identity;
import io.raftoral.storage.LogLayout;
import io.raftoral.storage.StateStore;
import io.raftoral.storage.StorageException;
import io.raftoral.storage.rocksdb.RocksStateStore;
import io.raftoral.workflow.Backup;
import io.raftoral.workflow.ConfigurationException;
import io.raftoral.workflow.RaftoralNode;
import io.raftoral.workflow.ReplayReport;
import io.raftoral.workflow.internal.engine.state.apply.Restores;
import io.raftoral.workflow.internal.engine.state.codec.KeyLayout;
import io.raftoral.workflow.internal.engine.state.store.StateImage;
import io.raftoral.workflow.internal.engine.state.store.StateImage.NewCluster;
import io.raftoral.workflow.internal.metrics.NodeMeters;
import io.raftoral.workflow.internal.spi.ConsoleProvider;
import io.raftoral.workflow.internal.spi.NodeProvider;
import io.raftoral.workflow.internal.spi.NodeSettings;
import io.raftoral.workflow.internal.wire.BackupFile;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Starts nodes for {@link io.raftoral.workflow.NodeBuilder} and restores data directories from
 * backups. A restored directory contains the state and an empty log that continues from the state's
 * index.
 *
 * <p>Every node of a new cluster is restored from the same backup, so all start with the same log
 * prefix, as if they had received a snapshot. The configuration in the state is replaced by the
 * members of the new cluster.
 */
public final class NodeStarter implements NodeProvider {
  private static final KeyLayout KEYS = new KeyLayout(NodeComponents.GROUP);

  /** For the service loader. */
  public NodeStarter() {}

  @Override
  public RaftoralNode start(NodeSettings settings) {
    return RunningNode.start(settings);
  }

  @Override
  public RaftoralNode start(NodeSettings settings, ConsoleProvider.Console console) {
    return RunningNode.start(settings, NodeEnvironment.REAL, console);
  }

  @Override
  public void requireSoleMember(Path dataDir, String name) {
    try {
      Identity identity =
          DataDirectory.isOwned(dataDir) ? DataDirectory.readIdentity(dataDir) : null;
      List<String> members =
          RosterFile.read(dataDir).members().stream().map(Roster.Node::name).toList();
      if (members.isEmpty() && identity != null) {
        members = List.copyOf(identity.initialMembers().keySet());
      }
      if (identity != null && !members.equals(List.of(name))) {
        throw new ConfigurationException(
            "the data directory "
                + dataDir
                + " belongs to node "
                + identity.node()
                + " of a cluster with the members "
                + members
                + ": set the node's name, its listen address, and peers or join (with Spring Boot, raftoral.node and raftoral.peers)");
      }
    } catch (IOException e) {
      throw new ConfigurationException("the data directory cannot be read: " + e.getMessage(), e);
    }
  }

  @Override
  public boolean isLoopbackPortFree(int port) {
    try (ServerSocket _ = new ServerSocket(port, 1, InetAddress.ofLiteral("127.0.0.1"))) {
      return true;
    } catch (IOException inUse) {
      return false;
    }
  }

  @Override
  public MeterBinder meters(RaftoralNode node) {
    return NodeMeters.of(node);
  }

  /** The origin has the form that 0.10.0 gave to a restore with the hold, so that both connect. */
  @Override
  public Backup restore(Restored node, Path file, String restoreId, boolean keepsName) {
    return restore(node, file, id -> id + "-held/" + restoreId, keepsName);
  }

  /**
   * Restores a backup into an empty directory to bootstrap a new cluster, which holds all
   * workflows. The whole backup is verified before anything is written.
   *
   * @param origin derives the new cluster's origin from the backup's ID
   */
  public static Backup restore(
      Restored node, Path file, UnaryOperator<String> origin, boolean keepsName) {
    Backup backup = BackupFile.read(file, part -> {});
    String cluster = keepsName ? backup.cluster() : node.cluster();
    Identity nodeIdentity = identity(node, cluster);
    ConfState members = ConfState.ofVoters(List.copyOf(nodeIdentity.initialMembers().values()));
    BackupSource source = source(backup);
    String clusterId = clusterId(backup, cluster);
    NewCluster newCluster =
        new NewCluster(members, backup.cluster().equals(cluster) ? null : clusterId);
    restoreDirectory(
        node.dataDir(),
        nodeIdentity.withOrigin(origin.apply(backup.id())),
        file,
        backup,
        newCluster,
        source.newClusterState(),
        store -> Restores.record(KEYS, store, true, clusterId));
    return backup;
  }

  /**
   * Derives the ID of a cluster that is restored under a different {@code name}. Such a copy may
   * run alongside the original, so its side effects must be distinguishable. All its nodes derive
   * the same ID without communicating.
   */
  private static String clusterId(Backup backup, String name) {
    byte[] seed = (backup.id() + "/" + name).getBytes(StandardCharsets.UTF_8);
    return HexFormat.of().toHexDigits(UUID.nameUUIDFromBytes(seed).getMostSignificantBits());
  }

  /** Restores the directory of a node that rejoins the cluster from which the backup was taken. */
  @Override
  public Backup rejoin(Restored node, Path file) {
    Identity nodeIdentity = identity(node, node.cluster());
    Backup backup = BackupFile.read(file, part -> {});
    if (!backup.cluster().equals(nodeIdentity.cluster())) {
      throw new ConfigurationException(
          "backup "
              + file
              + " belongs to cluster '"
              + backup.cluster()
              + "', not to '"
              + nodeIdentity.cluster()
              + "': a node can only rejoin the cluster that it belonged to");
    }
    BackupSource source = source(backup);
    restoreDirectory(
        node.dataDir(),
        source.rejoiningIdentity(nodeIdentity),
        file,
        backup,
        null,
        source.rejoiningState(),
        _ -> {});
    return backup;
  }

  @Override
  public ReplayReport replay(Replay replay, Set<String> excluded) {
    return new FileReplay(replay, excluded).run();
  }

  private static Identity identity(Restored node, String cluster) {
    long id = node.members().getOrDefault(node.node(), 0L);
    return new Identity(cluster, node.node(), id, node.members());
  }

  private static void restoreDirectory(
      Path directory,
      Identity nodeIdentity,
      Path file,
      Backup backup,
      @Nullable NewCluster newCluster,
      HardState hardState,
      Consumer<StateStore> finish) {
    try {
      DataDirectory.fill(
          directory,
          nodeIdentity,
          data -> {
            SnapshotMetadata applied = restoreState(data, file, backup, newCluster, finish);
            BackupSource.createLog(data, LogLayout.ROCKSDB, hardState, applied);
          });
    } catch (StorageException e) {
      throw new ConfigurationException(
          "backup " + file + " was not restored: " + e.getMessage(), e);
    }
  }

  private static BackupSource source(Backup backup) {
    return new BackupSource(backup.id(), backup.origin(), backup.term(), backup.index());
  }

  private static SnapshotMetadata restoreState(
      DataDirectory data,
      Path file,
      Backup backup,
      @Nullable NewCluster newCluster,
      Consumer<StateStore> finish) {
    RocksStateStore store = RocksStateStore.open(data.statePath());
    try (StateImage.Staging staging = new StateImage.Staging(KEYS, store, newCluster)) {
      BackupFile.read(file, staging::add);
      SnapshotMetadata applied = staging.stagedMetadata();
      if (applied.index() != backup.index() || applied.term() != backup.indexTerm()) {
        throw new ConfigurationException(
            "backup "
                + file
                + " claims to be at index "
                + backup.index()
                + ", but its state is at "
                + applied);
      }
      staging.install();
      finish.accept(store);
      return applied;
    } finally {
      store.close();
    }
  }
}
