package io.raftoral.workflow.internal.engine.lifecycle;

import io.raftoral.proto.v1.WorkflowProto.RecoveryState;
import io.raftoral.workflow.internal.payload.LargeValues;
import java.util.List;
import java.util.stream.Stream;

/**
 * A cluster's folders in the payload store. A restored cluster shares its ID and its older objects
 * with the original, which may still be running, so it uploads to a folder of its own.
 */
public record PayloadFolders(String clusterId, boolean restored, RecoveryState recovery) {
  /** Returns the folder for new objects. */
  public String uploads() {
    if (restored && recovery.getRestoreId().isEmpty()) {
      throw new IllegalStateException("the restored cluster has no folder yet");
    }
    return folder(recovery.getRestoreId());
  }

  /** Returns {@link #uploads}, and then the folders of the clusters that this one descends from. */
  List<String> all() {
    return Stream.concat(
            Stream.of(recovery.getRestoreId(), ""), recovery.getEarlierRestoreIdsList().stream())
        .distinct()
        .map(this::folder)
        .toList();
  }

  boolean mayDeleteIn(String folder) {
    return recovery.getOriginalGone()
        || (recovery.getRestoreId().isEmpty() ? !restored : folder.equals(uploads()));
  }

  private String folder(String restoreId) {
    return LargeValues.folderOf(restoreId.isEmpty() ? clusterId : clusterId + "-" + restoreId);
  }
}
