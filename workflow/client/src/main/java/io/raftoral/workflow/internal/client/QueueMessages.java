package io.raftoral.workflow.internal.client;

import com.google.protobuf.InvalidProtocolBufferException;
import io.raftoral.proto.v1.ClientProto;
import io.raftoral.workflow.ConfigurationException;
import io.raftoral.workflow.QueueDescription;
import io.raftoral.workflow.QueuePlace;
import io.raftoral.workflow.QueueWait;
import io.raftoral.workflow.internal.wire.Answer;
import io.raftoral.workflow.internal.wire.QueueCodec;
import io.raftoral.workflow.internal.wire.UnknownCommandException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;

/** Encodes and decodes the queue messages of the client protocol. */
final class QueueMessages {
  private QueueMessages() {}

  /** Decodes untrusted input, and reports invalid values as protocol errors. */
  static <T> T checked(Supplier<T> decoder) throws InvalidProtocolBufferException {
    try {
      return decoder.get();
    } catch (ConfigurationException | UnknownCommandException invalid) {
      throw new InvalidProtocolBufferException(String.valueOf(invalid.getMessage()));
    }
  }

  static ClientProto.Queues encode(Answer.Queues queues) {
    ClientProto.Queues.Builder out = ClientProto.Queues.newBuilder();
    for (QueueDescription queue : queues.queues()) {
      ClientProto.Queues.Queue.Builder queueBuilder =
          ClientProto.Queues.Queue.newBuilder()
              .setName(queue.name())
              .setLimits(QueueCodec.encode(queue.limits()))
              .setPaused(queue.paused())
              .setDraining(queue.draining())
              .setCreatedAtMs(queue.createdAt().toEpochMilli())
              .setWaiting(queue.waiting())
              .setRunning(queue.running())
              .setBegun(queue.begun())
              .setBegunPerSecond(queue.begunPerSecond())
              .setRevision(queue.revision());
      Instant oldest = queue.oldest();
      if (oldest != null) {
        queueBuilder.setOldestMs(oldest.toEpochMilli());
      }
      for (QueuePlace permit : queue.places()) {
        queueBuilder.addPlaces(
            ClientProto.Queues.Place.newBuilder()
                .setWorkflowId(permit.workflowId())
                .setRun(permit.run())
                .setEffect(permit.effect())
                .setKey(permit.key())
                .setCursor(permit.cursor())
                .setSinceMs(permit.since().toEpochMilli()));
      }
      for (QueueWait wait : queue.waits()) {
        queueBuilder.addWaits(
            ClientProto.Queues.Wait.newBuilder()
                .setWorkflowId(wait.workflowId())
                .setRun(wait.run())
                .setEffect(wait.effect())
                .setKey(wait.key())
                .setCursor(wait.cursor())
                .setPriority(wait.priority())
                .setSinceMs(wait.since().toEpochMilli()));
      }
      out.addQueues(queueBuilder);
    }
    return out.build();
  }

  static Answer.Queues decode(ClientProto.Queues in) {
    List<QueueDescription> queues = new ArrayList<>();
    for (ClientProto.Queues.Queue queue : in.getQueuesList()) {
      queues.add(
          new QueueDescription(
              queue.getName(),
              QueueCodec.decode(queue.getLimits()),
              queue.getPaused(),
              queue.getDraining(),
              Instant.ofEpochMilli(queue.getCreatedAtMs()),
              queue.getWaiting(),
              queue.getRunning(),
              queue.getBegun(),
              queue.getBegunPerSecond(),
              queue.hasOldestMs() ? Instant.ofEpochMilli(queue.getOldestMs()) : null,
              queue.getPlacesList().stream()
                  .map(permit ->
                      new QueuePlace(
                          permit.getWorkflowId(),
                          permit.getRun(),
                          permit.getEffect(),
                          permit.getKey(),
                          Instant.ofEpochMilli(permit.getSinceMs()),
                          permit.getCursor()))
                  .toList(),
              queue.getWaitsList().stream()
                  .map(wait ->
                      new QueueWait(
                          wait.getWorkflowId(),
                          wait.getRun(),
                          wait.getEffect(),
                          wait.getKey(),
                          wait.getPriority(),
                          Instant.ofEpochMilli(wait.getSinceMs()),
                          wait.getCursor()))
                  .toList(),
              queue.getRevision()));
    }
    return new Answer.Queues(queues);
  }
}
