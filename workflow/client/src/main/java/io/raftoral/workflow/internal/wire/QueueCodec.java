package io.raftoral.workflow.internal.wire;

import io.raftoral.proto.v1.WorkflowProto;
import io.raftoral.workflow.QueueEntry;
import io.raftoral.workflow.QueueLimits;
import io.raftoral.workflow.internal.wire.Request.ChangeQueue;
import io.raftoral.workflow.internal.wire.Request.PutQueue;
import java.time.Duration;
import java.util.concurrent.TimeUnit;

/**
 * Converts queue types to and from protobuf. Decoding throws {@link
 * io.raftoral.workflow.ConfigurationException} for invalid numbers, and {@link
 * UnknownCommandException} for values from a newer release.
 */
public final class QueueCodec {
  private QueueCodec() {}

  public static WorkflowProto.QueueEntry encode(QueueEntry entry) {
    return WorkflowProto.QueueEntry.newBuilder()
        .setQueue(entry.queue())
        .setKey(entry.key())
        .setPriority(entry.priority())
        .setDeduplicationKey(entry.deduplicationKey())
        .build();
  }

  public static QueueEntry decode(WorkflowProto.QueueEntry in) {
    return new QueueEntry(in.getQueue(), in.getKey(), in.getPriority(), in.getDeduplicationKey());
  }

  public static WorkflowProto.QueueLimits encode(QueueLimits limits) {
    return WorkflowProto.QueueLimits.newBuilder()
        .setRunning(limits.running())
        .setRunningPerKey(limits.runningPerKey())
        .setRate(limits.rate())
        .setPeriodMs(limits.period().toMillis())
        .setBurst(limits.burst())
        .setWaiting(limits.waiting())
        .setKeptMs(limits.keptFor().toMillis())
        .setLongSleepMs(TimeUnit.MILLISECONDS.convert(limits.longSleep()))
        .build();
  }

  public static QueueLimits decode(WorkflowProto.QueueLimits in) {
    return new QueueLimits(
        in.getRunning(),
        in.getRunningPerKey(),
        in.getRate(),
        Duration.ofMillis(in.getPeriodMs()),
        in.getBurst(),
        in.getWaiting(),
        in.getKeptMs() == 0 ? QueueLimits.DEFAULT_KEPT : Duration.ofMillis(in.getKeptMs()),
        Duration.ofMillis(in.getLongSleepMs()));
  }

  public static WorkflowProto.PutQueue encode(PutQueue put) {
    return WorkflowProto.PutQueue.newBuilder()
        .setName(put.name())
        .setRequestId(put.requestId())
        .setLimits(encode(put.limits()))
        .setDeclared(put.declared())
        .setSeen(put.seen())
        .build();
  }

  public static PutQueue decode(WorkflowProto.PutQueue in) {
    return new PutQueue(
        in.getName(), decode(in.getLimits()), in.getDeclared(), in.getRequestId(), in.getSeen());
  }

  public static WorkflowProto.PauseType encode(Request.PauseType pause) {
    return WorkflowProto.PauseType.newBuilder()
        .setType(pause.type())
        .setRequestId(pause.requestId())
        .setResume(pause.resume())
        .setRate(pause.rate())
        .setPeriodMs(pause.periodMs())
        .build();
  }

  public static Request.PauseType decode(WorkflowProto.PauseType in) {
    return new Request.PauseType(
        in.getType(), in.getResume(), in.getRate(), in.getPeriodMs(), in.getRequestId());
  }

  public static WorkflowProto.ChangeQueue encode(ChangeQueue change) {
    WorkflowProto.ChangeQueue.Action action =
        switch (change.kind()) {
          case PAUSE -> WorkflowProto.ChangeQueue.Action.ACTION_PAUSE;
          case RESUME -> WorkflowProto.ChangeQueue.Action.ACTION_RESUME;
          case DRAIN -> WorkflowProto.ChangeQueue.Action.ACTION_DRAIN;
          case PURGE -> WorkflowProto.ChangeQueue.Action.ACTION_PURGE;
          case DELETE -> WorkflowProto.ChangeQueue.Action.ACTION_DELETE;
        };
    return WorkflowProto.ChangeQueue.newBuilder()
        .setName(change.name())
        .setRequestId(change.requestId())
        .setAction(action)
        .setSeen(change.seen())
        .build();
  }

  public static ChangeQueue decode(WorkflowProto.ChangeQueue in) {
    ChangeQueue.Kind kind =
        switch (in.getAction()) {
          case ACTION_PAUSE -> ChangeQueue.Kind.PAUSE;
          case ACTION_RESUME -> ChangeQueue.Kind.RESUME;
          case ACTION_DRAIN -> ChangeQueue.Kind.DRAIN;
          case ACTION_PURGE -> ChangeQueue.Kind.PURGE;
          case ACTION_DELETE -> ChangeQueue.Kind.DELETE;
          case UNRECOGNIZED -> throw new UnknownCommandException("what happens to a queue");
        };
    return new ChangeQueue(in.getName(), kind, in.getRequestId(), in.getSeen());
  }
}
