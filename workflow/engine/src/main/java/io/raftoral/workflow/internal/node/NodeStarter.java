package io.raftoral.workflow.internal.node;

import io.micrometer.core.instrument.binder.MeterBinder;
import io.raftoral.node.BackupSource;
import io.raftoral.proto.log.QueuedLog;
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
import io.raftoral.workflow.internal.engine.state.store.StateReader;
import io.raftoral.workflow.internal.metrics.NodeMeters;
import io.raftoral.workflow.internal.spi.ConsoleProvider;
import io.raftoral.workflow.internal.spi.NodeProvider;
import io.raftoral.workflow.internal.spi.NodeSettings;
import io.raftoral.workflow.internal.wire.BackupFile;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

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
  /** The warning for a restore without the hold. */
  public static final String WITHOUT_HOLD =
      "restored without the hold, so workflows continue at once. Side effects since the backup may run twice, and new ones may get used keys and be skipped. To review them first, restore with --hold or restoreAndHold";

  /**
   * Part of the origin: nodes that disagree about the hold have different states, and must not
   * connect.
   */
  private static final String HELD = "-held";

  private static final KeyLayout KEYS = new KeyLayout(NodeComponents.GROUP);
  private static final Logger LOG = QueuedLog.of(NodeStarter.class);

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
  public MeterBinder meters(RaftoralNode node) {
    return NodeMeters.of(node);
  }

  /**
   * Restores a backup into an empty directory to bootstrap a new cluster, whose origin is the
   * backup's ID. The whole backup is verified before anything is written.
   */
  @Override
  public Backup restore(Restored node, Path file) {
    return restore(node, file, id -> id, false);
  }

  @Override
  public Backup restoreAndHold(Restored node, Path file) {
    return restore(node, file, id -> id + HELD, true);
  }

  @Override
  public Backup restoreWithId(Restored node, Path file, String restoreId, boolean hold) {
    return restore(node, file, id -> id + (hold ? HELD : "") + "/" + restoreId, hold);
  }

  /**
   * Like {@link #restore(Restored, Path)}, but {@code origin} derives the new cluster's origin from
   * the backup's ID.
   */
  public static Backup restore(
      Restored node, Path file, UnaryOperator<String> origin, boolean hold) {
    Identity nodeIdentity = identity(node);
    Backup backup = BackupFile.read(file, part -> {});
    ConfState members = ConfState.ofVoters(List.copyOf(nodeIdentity.initialMembers().values()));
    BackupSource source = source(backup);
    String clusterId =
        backup.cluster().equals(nodeIdentity.cluster())
            ? null
            : clusterId(backup, nodeIdentity.cluster());
    NewCluster newCluster = new NewCluster(members, clusterId);
    restoreDirectory(
        node.dataDir(),
        nodeIdentity.withOrigin(origin.apply(backup.id())),
        file,
        backup,
        newCluster,
        source.newClusterState(),
        store -> {
          if (!Restores.record(KEYS, store, hold, clusterId(backup, node.cluster())).getAllHeld()) {
            LOG.warn("Node {}: {}", node.node(), WITHOUT_HOLD);
          }
        });
    return backup;
  }

  /** Whether the directory of a stopped node holds all workflows. */
  public static boolean holdsAll(Path dataDir) {
    try (RocksStateStore store = RocksStateStore.open(DataDirectory.statePath(dataDir))) {
      return new StateReader(KEYS, store).recovery().getAllHeld();
    }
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
    Identity nodeIdentity = identity(node);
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

  private static Identity identity(Restored node) {
    long id = node.members().getOrDefault(node.node(), 0L);
    return new Identity(node.cluster(), node.node(), id, node.members());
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
