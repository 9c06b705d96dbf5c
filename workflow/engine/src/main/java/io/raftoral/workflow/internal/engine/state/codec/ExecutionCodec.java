package io.raftoral.workflow.internal.engine.state.codec;

import io.raftoral.proto.v1.WorkflowProto;
import io.raftoral.workflow.internal.engine.state.model.ExecutionRecord;

/** Encodes and decodes execution records, for the log and the store. */
public final class ExecutionCodec {
  private ExecutionCodec() {}

  public static WorkflowProto.ExecutionRecord encode(ExecutionRecord record) {
    return WorkflowProto.ExecutionRecord.newBuilder()
        .setId(record.id())
        .setRun(RecordCodec.ref(record.run()))
        .setOwnerSlot(record.ownerSlot())
        .setBranch(RecordCodec.branch(record.branch()))
        .setPosition(record.position())
        .setTask(record.task())
        .setWorker(record.worker())
        .setLeaseMs(record.leaseMs())
        .setStartedMs(record.startedMs())
        .setDeadlineMs(record.deadlineMs())
        .setPermit(record.permit())
        .build();
  }

  public static ExecutionRecord decode(byte[] stored) {
    return decode(RecordCodec.parse(WorkflowProto.ExecutionRecord.parser(), stored));
  }

  static ExecutionRecord decode(WorkflowProto.ExecutionRecord in) {
    return new ExecutionRecord(
        in.getId(),
        RecordCodec.ref(in.getRun()),
        in.getOwnerSlot(),
        RecordCodec.branch(in.getBranch()),
        in.getPosition(),
        in.getTask(),
        in.getWorker(),
        in.getLeaseMs(),
        in.getStartedMs(),
        in.getDeadlineMs(),
        in.getPermit());
  }
}
