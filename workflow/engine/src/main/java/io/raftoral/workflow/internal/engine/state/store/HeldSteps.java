package io.raftoral.workflow.internal.engine.state.store;

import io.raftoral.proto.v1.WorkflowProto;
import io.raftoral.workflow.internal.engine.state.codec.QueueKeys;
import io.raftoral.workflow.internal.engine.state.codec.RecordCodec;
import io.raftoral.workflow.internal.engine.state.model.Applied;
import io.raftoral.workflow.internal.engine.state.model.RunHead;
import io.raftoral.workflow.internal.wire.Holder;
import java.util.Collections;
import java.util.HashMap;
import java.util.Map;

/**
 * Counts the steps in a pause queue. The requests of a stopped process stay there until its permits
 * time out, while the new owner requests again, so a step may have several.
 */
final class HeldSteps {
  /** Names the steps of a run's branches that call one side effect. */
  private record Step(int slot, long run, String effect) {}

  private HeldSteps() {}

  static long count(StateReader reader, WorkflowProto.Queue queue) {
    // Sleeping runs may be millions, so only the requests of processes are read.
    Map<Step, Map<Holder, Long>> requests = new HashMap<>();
    for (Applied.HolderHeartbeat process : reader.permitHolders()) {
      if (!process.holder().equals(QueueKeys.PARKED_HOLDER)) {
        reader.forEach(
            reader.keys.permitRequests(process.holder()),
            (_, value) -> {
              var request = RecordCodec.parse(WorkflowProto.AskedPlace.parser(), value);
              if (!request.getGiven() && request.getEntry().getQueue().equals(queue.getName())) {
                var run = request.getRun();
                requests
                    .computeIfAbsent(
                        new Step(run.getSlot(), run.getRun(), request.getEffect()),
                        _ -> new HashMap<>())
                    .merge(process.holder(), 1L, Long::sum);
              }
            });
      }
    }
    long steps = queue.getWaiting();
    for (var each : requests.entrySet()) {
      Step step = each.getKey();
      steps -= each.getValue().values().stream().mapToLong(Long::longValue).sum();
      RunHead head = reader.headOrNull(step.slot(), step.run());
      // The held steps of a sleeping run are parked, and have been counted.
      if (head != null && !head.status().ended() && !head.isAsleep()) {
        long parked = reader.parkedWaiters(head, queue.getName(), step.effect());
        steps += Math.max(0, Collections.max(each.getValue().values()) - parked);
      }
    }
    return Math.max(0, steps);
  }
}
