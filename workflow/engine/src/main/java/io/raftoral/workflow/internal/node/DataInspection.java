package io.raftoral.workflow.internal.node;

import io.raftoral.raft.message.SnapshotMetadata;
import io.raftoral.storage.Identity;
import io.raftoral.storage.log.LogReport;
import io.raftoral.storage.rocksdb.Inspector;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.internal.engine.state.apply.Applier;
import io.raftoral.workflow.internal.engine.state.codec.KeyLayout;
import io.raftoral.workflow.internal.engine.state.store.StateReader;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;

/**
 * A read-only report on the contents of a node's data directory. The node may be running; the
 * report then shows its last durable state.
 *
 * @param groups in ascending order of group ID
 */
public record DataInspection(Identity identity, List<GroupData> groups) {

  /**
   * The stored data of one Raft group.
   *
   * @param log a summary of the log
   * @param applied the last log entry that the durable state includes
   * @param runs the number of runs by status
   */
  public record GroupData(LogReport log, SnapshotMetadata applied, Map<RunStatus, Long> runs) {}

  /**
   * Inspects a data directory.
   *
   * @param verify whether to also read all data and verify its checksums
   * @param progress receives the progress of the verification, on the calling thread
   * @throws io.raftoral.storage.StorageException if the directory is not a data directory, is
   *     corrupt, or has a newer format
   */
  public static DataInspection of(Path directory, boolean verify, Inspector.Progress progress) {
    return Inspector.inspect(
        directory,
        inspector -> {
          if (verify) {
            inspector.verify(progress);
          }
          return of(inspector);
        });
  }

  private static DataInspection of(Inspector inspector) {
    List<GroupData> groups = new ArrayList<>();
    for (long group : inspector.groups()) {
      KeyLayout keys = new KeyLayout(group);
      groups.add(
          new GroupData(
              inspector.group(group),
              new Applier(keys, inspector.state()).applied(),
              runs(new StateReader(keys, inspector.state()))));
    }
    return new DataInspection(inspector.identity(), groups);
  }

  private static Map<RunStatus, Long> runs(StateReader reader) {
    Map<RunStatus, Long> counts = new EnumMap<>(RunStatus.class);
    reader.scanRuns(
        0,
        0,
        (info, head) -> {
          counts.merge(head.status(), 1L, Long::sum);
          return true;
        });
    return counts;
  }
}
