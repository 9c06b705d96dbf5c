package io.raftoral.workflow.internal.client;

import io.raftoral.proto.v1.ClientProto;
import io.raftoral.workflow.BuildStatus;
import io.raftoral.workflow.internal.wire.Holder;
import io.raftoral.workflow.internal.wire.Request;

/**
 * Encodes and decodes the messages of the replay check, in which a node with a new build replays
 * the open runs before it takes work.
 */
final class BuildCodec {
  private BuildCodec() {}

  static ClientProto.BuildStatus encode(BuildStatus build) {
    ClientProto.BuildStatus.Builder out =
        ClientProto.BuildStatus.newBuilder()
            .setId(build.id())
            .setReplayCheck(build.replayCheck())
            .setGated(build.gated())
            .setCheckedRuns(build.checkedRuns())
            .setTotalRuns(build.totalRuns())
            .setInconclusiveRuns(build.inconclusiveRuns())
            .setBlockedRuns(build.blockedRuns())
            .setRegressions(build.regressions());
    for (BuildStatus.PendingMarker marker : build.pendingMarkers()) {
      out.addPendingMarkers(
          ClientProto.BuildStatus.PendingMarker.newBuilder()
              .setType(marker.type())
              .setVersion(marker.version())
              .setChangeId(marker.changeId())
              .addAllWaitingFor(marker.waitingFor()));
    }
    return out.build();
  }

  static BuildStatus decode(ClientProto.BuildStatus in) {
    return new BuildStatus(
        in.getId(),
        in.getReplayCheck(),
        in.getGated(),
        in.getCheckedRuns(),
        in.getTotalRuns(),
        in.getInconclusiveRuns(),
        in.getBlockedRuns(),
        in.getRegressions(),
        in.getPendingMarkersList().stream().map(BuildCodec::decode).toList());
  }

  private static BuildStatus.PendingMarker decode(ClientProto.BuildStatus.PendingMarker in) {
    return new BuildStatus.PendingMarker(
        in.getType(), in.getVersion(), in.getChangeId(), in.getWaitingForList());
  }

  static ClientProto.ReplayRuns encode(Request.ReplayRuns request) {
    ClientProto.ReplayRuns.Builder out =
        ClientProto.ReplayRuns.newBuilder().setHolder(request.holder().encode());
    for (Request.ReplayRuns.Run run : request.runs()) {
      out.addRuns(
          ClientProto.ReplayRuns.Run.newBuilder()
              .setSlot(run.slot())
              .setNumber(run.number())
              .setSubject(run.subject()));
    }
    return out.build();
  }

  static Request.ReplayRuns decode(ClientProto.ReplayRuns in) {
    return new Request.ReplayRuns(
        Holder.decode(in.getHolder()),
        in.getRunsList().stream()
            .map(
                run -> new Request.ReplayRuns.Run(run.getSlot(), run.getNumber(), run.getSubject()))
            .toList());
  }
}
