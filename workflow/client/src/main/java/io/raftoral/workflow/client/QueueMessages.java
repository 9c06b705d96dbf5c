package io.raftoral.workflow.client;

import com.google.protobuf.InvalidProtocolBufferException;
import io.raftoral.proto.v1.ClientProto;
import io.raftoral.workflow.ConfigurationException;
import io.raftoral.workflow.QueueDescription;
import io.raftoral.workflow.QueuePlace;
import io.raftoral.workflow.QueueWait;
import io.raftoral.workflow.wire.Answer;
import io.raftoral.workflow.wire.QueueCodec;
import io.raftoral.workflow.wire.UnknownCommandException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;

/** Encodes and decodes the queue messages of the client protocol. */
final class QueueMessages {
  private QueueMessages() {}

  /** Decodes untrusted input, and reports invalid values as protocol errors. */
  static <T> T checked(Supplier<T> decoded) throws InvalidProtocolBufferException {
    try {
      return decoded.get();
    } catch (ConfigurationException | UnknownCommandException nonsense) {
      throw new InvalidProtocolBufferException(String.valueOf(nonsense.getMessage()));
    }
  }

  static ClientProto.Queues encode(Answer.Queues queues) {
    ClientProto.Queues.Builder out = ClientProto.Queues.newBuilder();
    for (QueueDescription queue : queues.queues()) {
      ClientProto.Queues.Queue.Builder one =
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
        one.setOldestMs(oldest.toEpochMilli());
      }
      for (QueuePlace place : queue.places()) {
        one.addPlaces(
            ClientProto.Queues.Place.newBuilder()
                .setWorkflowId(place.workflowId())
                .setRun(place.run())
                .setEffect(place.effect())
                .setKey(place.key())
                .setSinceMs(place.since().toEpochMilli()));
      }
      for (QueueWait wait : queue.waits()) {
        one.addWaits(
            ClientProto.Queues.Wait.newBuilder()
                .setWorkflowId(wait.workflowId())
                .setRun(wait.run())
                .setEffect(wait.effect())
                .setKey(wait.key())
                .setPriority(wait.priority())
                .setSinceMs(wait.since().toEpochMilli()));
      }
      out.addQueues(one);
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
                  .map(
                      place ->
                          new QueuePlace(
                              place.getWorkflowId(),
                              place.getRun(),
                              place.getEffect(),
                              place.getKey(),
                              Instant.ofEpochMilli(place.getSinceMs())))
                  .toList(),
              queue.getWaitsList().stream()
                  .map(
                      wait ->
                          new QueueWait(
                              wait.getWorkflowId(),
                              wait.getRun(),
                              wait.getEffect(),
                              wait.getKey(),
                              wait.getPriority(),
                              Instant.ofEpochMilli(wait.getSinceMs())))
                  .toList(),
              queue.getRevision()));
    }
    return new Answer.Queues(queues);
  }
}
