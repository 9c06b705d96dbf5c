package io.raftoral.workflow.internal.spi;

import io.micrometer.core.instrument.binder.MeterBinder;
import io.raftoral.workflow.Backup;
import io.raftoral.workflow.NodeBuilder;
import io.raftoral.workflow.PayloadStore;
import io.raftoral.workflow.RaftoralNode;
import io.raftoral.workflow.ReplayReport;
import io.raftoral.workflow.Replayer;
import io.raftoral.workflow.RunLimits;
import io.raftoral.workflow.ValueCodec;
import io.raftoral.workflow.WorkflowInterceptor;
import io.raftoral.workflow.WorkflowType;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import org.jspecify.annotations.Nullable;

/**
 * Starts and restores nodes on behalf of {@link NodeBuilder}. This is a service provider interface,
 * implemented by the {@code raftoral-workflow} artifact and not intended for applications.
 */
public interface NodeProvider {
  /** Starts a node; see {@link NodeBuilder#start()}. */
  RaftoralNode start(NodeSettings settings);

  /** Starts a node with a console, which is closed together with the node. */
  RaftoralNode start(NodeSettings settings, ConsoleProvider.Console console);

  /** Returns the implementation of {@code RaftoralMetrics}. */
  MeterBinder meters(RaftoralNode node);

  /**
   * Identifies the node whose data directory is restored from a backup.
   *
   * @param members the IDs of the cluster's nodes by name, including this node
   */
  record Restored(Path dataDir, String cluster, String node, SortedMap<String, Long> members) {}

  /**
   * Restores a backup for a node of a new cluster; see {@link NodeBuilder#restore}.
   *
   * @param keepsName whether the backup's cluster name replaces that of {@code node}
   */
  Backup restore(Restored node, Path backup, String restoreId, boolean keepsName);

  /** Restores a backup for a node that rejoins its cluster; see {@link NodeBuilder#rejoin}. */
  Backup rejoin(Restored node, Path backup);

  /**
   * The settings of a {@link Replayer}.
   *
   * @param export whether the file is an exported run instead of a backup
   * @param workflowId the only workflow to replay; null for all
   * @param timeout the limit for each run; null for the default
   */
  record Replay(
      Path file,
      boolean export,
      List<WorkflowType<?, ?>> types,
      List<WorkflowInterceptor> interceptors,
      @Nullable ValueCodec valueCodec,
      @Nullable PayloadStore payloadStore,
      RunLimits limits,
      @Nullable String workflowId,
      @Nullable Duration timeout) {}

  /**
   * Replays the runs in a file, except those with these workflow or schedule IDs; see {@link
   * Replayer#exclude}.
   */
  ReplayReport replay(Replay replay, Set<String> excluded);

  /** Refuses a data directory that belongs to another node, or to a cluster with more members. */
  void requireSoleMember(Path dataDir, String name);

  /** Whether a node could now listen on this port of 127.0.0.1. */
  boolean isLoopbackPortFree(int port);
}
