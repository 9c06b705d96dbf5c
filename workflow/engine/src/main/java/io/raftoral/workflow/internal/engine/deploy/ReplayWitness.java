package io.raftoral.workflow.internal.engine.deploy;

import io.raftoral.proto.v1.ClientProto;
import io.raftoral.workflow.internal.engine.replica.ReplayGuard;
import io.raftoral.workflow.internal.engine.replica.ReplayResult;
import io.raftoral.workflow.internal.engine.runtime.EngineRuntime;
import io.raftoral.workflow.internal.support.Futures;
import io.raftoral.workflow.internal.wire.Answer;
import io.raftoral.workflow.internal.wire.Request;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;

/**
 * Replays runs for a peer that cannot replay them, so that the peer's {@link ReplayGate} can tell
 * whether its own build is at fault. Responds at once with the results that are ready, and the peer
 * asks again for the rest, so a long replay never looks like an unresponsive node. Thread-safe.
 */
final class ReplayWitness {
  /**
   * The limit on replays that are queued, running or waiting to be collected, for all peers
   * together.
   */
  private static final int MAX_REPLAYS = 512;

  private static final long RESULT_RETENTION_MS = 10_000;

  private record Key(long peer, Request.ReplayRuns.Run run) {}

  private final EngineRuntime runtime;
  private final Function<Request.ReplayRuns.Run, CompletableFuture<ReplayResult>> replays;
  private final Map<Key, CompletableFuture<ReplayResult>> results = new ConcurrentHashMap<>();

  ReplayWitness(
      EngineRuntime runtime,
      Function<Request.ReplayRuns.Run, CompletableFuture<ReplayResult>> replays) {
    this.runtime = runtime;
    this.replays = replays;
  }

  Answer.Replayed serve(Request.ReplayRuns request, boolean accepted, boolean storeHangs) {
    ClientProto.Replayed.Builder report = ClientProto.Replayed.newBuilder().setAccepted(accepted);
    for (Request.ReplayRuns.Run run : request.runs()) {
      Key key = new Key(request.holder().node(), run);
      CompletableFuture<ReplayResult> result = results.get(key);
      ReplayResult completedResult = result == null ? null : result.getNow(null);
      if (result == null && results.size() < MAX_REPLAYS) {
        start(key);
      } else if (completedResult == null
          ? storeHangs
          : completedResult instanceof ReplayResult.Postponed) {
        // A frontier without a result tells the peer that this node waits for the payload store.
        // A postponed replay is repeated when its result expires.
        report.addFrontiersBuilder().setRun(run.number());
      } else if (completedResult != null) {
        results.remove(key);
        if (completedResult instanceof ReplayResult.Replayed(ReplayGuard.Frontier frontier)
            && frontier.kind() != ReplayGuard.Frontier.Kind.SUSPENDS) {
          report.addReplayed(run.number());
          report
              .addFrontiersBuilder()
              .setRun(run.number())
              .setPositions(frontier.positions())
              .setRank(frontier.kind().rank())
              .addAllCalls(frontier.calls().stream().map(ReplayGuard.NextCall::call).toList());
        } else {
          report.addFailed(run.number());
        }
      }
    }
    return new Answer.Replayed(report.build());
  }

  private void start(Key key) {
    CompletableFuture<ReplayResult> result = replays.apply(key.run());
    results.put(key, result);
    Futures.whenEnded(
        result, () -> runtime.schedulePoll(RESULT_RETENTION_MS, () -> results.remove(key, result)));
  }
}
