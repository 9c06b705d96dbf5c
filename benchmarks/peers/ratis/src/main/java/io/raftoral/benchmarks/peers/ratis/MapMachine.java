package io.raftoral.benchmarks.peers.ratis;

import io.raftoral.benchmarks.load.HeapValues;
import java.util.concurrent.CompletableFuture;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.protocol.Message;
import org.apache.ratis.statemachine.TransactionContext;
import org.apache.ratis.statemachine.impl.BaseStateMachine;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;

/**
 * The benchmark's replicated map as a Ratis state machine. It stores each command under the key in
 * its first four bytes.
 */
final class MapMachine extends BaseStateMachine {
  private final HeapValues values = new HeapValues();

  @Override
  public CompletableFuture<Message> applyTransaction(TransactionContext transaction) {
    LogEntryProto entry = transaction.getLogEntry();
    ByteString command = entry.getStateMachineLogEntry().getLogData();
    command.copyTo(values.bufferFor(command.asReadOnlyByteBuffer().getInt(), command.size()), 0);
    updateLastAppliedTermIndex(entry.getTerm(), entry.getIndex());
    return CompletableFuture.completedFuture(Message.EMPTY);
  }
}
