package io.raftoral.workflow.internal.client;

import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.UnsafeByteOperations;
import io.raftoral.proto.v1.ClientProto;
import io.raftoral.workflow.internal.wire.Answer;
import io.raftoral.workflow.internal.wire.Request;
import java.util.ArrayList;
import java.util.List;

/**
 * Encodes and decodes the messages of watches, and those of a {@link WaitSession}, which awaits
 * many results with one long poll.
 */
final class WaitCodec {
  private WaitCodec() {}

  static ClientProto.UpdateWaits encode(Request.UpdateWaits update) {
    ClientProto.UpdateWaits.Builder out =
        ClientProto.UpdateWaits.newBuilder()
            .setSession(update.session())
            .setOpens(update.opens())
            .setReplaces(update.replaces())
            .addAllRemoved(update.removed());
    for (Request.UpdateWaits.Added added : update.added()) {
      var entry = out.addAddedBuilder().setNumber(added.number()).setTimeoutMs(added.timeoutMs());
      switch (added.request()) {
        case Request.AwaitEnd end ->
            entry.getEndBuilder().setWorkflowId(end.workflowId()).setRun(end.run());
        case Request.AwaitChanges watch -> entry.setChanges(encode(watch));
        case Request.AwaitUpdate result ->
            entry
                .getUpdateBuilder()
                .setWorkflowId(result.workflowId())
                .setRequestId(result.requestId());
      }
    }
    return out.build();
  }

  static Request.UpdateWaits decode(ClientProto.UpdateWaits in)
      throws InvalidProtocolBufferException {
    if (Math.max(in.getAddedCount(), in.getRemovedCount()) > Request.UpdateWaits.MAX_CHANGES) {
      throw new InvalidProtocolBufferException(
          "a request may add or remove at most " + Request.UpdateWaits.MAX_CHANGES + " waits");
    }
    List<Request.UpdateWaits.Added> added = new ArrayList<>();
    for (ClientProto.UpdateWaits.Added entry : in.getAddedList()) {
      Request.Wait wait =
          switch (entry.getRequestCase()) {
            case END ->
                new Request.AwaitEnd(entry.getEnd().getWorkflowId(), entry.getEnd().getRun());
            case UPDATE ->
                new Request.AwaitUpdate(
                    entry.getUpdate().getWorkflowId(), entry.getUpdate().getRequestId());
            case CHANGES -> decode(entry.getChanges());
            case REQUEST_NOT_SET ->
                throw new InvalidProtocolBufferException("a wait needs a newer release");
          };
      added.add(
          new Request.UpdateWaits.Added(
              entry.getNumber(), wait, Math.max(1, entry.getTimeoutMs())));
    }
    return new Request.UpdateWaits(
        in.getSession(), in.getOpens(), in.getReplaces(), added, in.getRemovedList());
  }

  static ClientProto.EndedWaits encode(Answer.EndedWaits ended) {
    ClientProto.EndedWaits.Builder out = ClientProto.EndedWaits.newBuilder();
    for (Answer.EndedWaits.Entry entry : ended.entries()) {
      out.addEntriesBuilder()
          .setNumber(entry.number())
          .setReply(UnsafeByteOperations.unsafeWrap(entry.reply()));
    }
    return out.build();
  }

  static Answer.EndedWaits decode(ClientProto.EndedWaits in) {
    return new Answer.EndedWaits(
        in.getEntriesList().stream()
            .map(entry ->
                new Answer.EndedWaits.Entry(entry.getNumber(), entry.getReply().toByteArray()))
            .toList());
  }

  static ClientProto.AwaitChanges.Builder encode(Request.AwaitChanges watch) {
    return ClientProto.AwaitChanges.newBuilder()
        .setWorkflowId(watch.workflowId())
        .setRun(watch.run())
        .setVariable(watch.variable())
        .setCursor(watch.cursor())
        .setWaits(watch.waits())
        .setLimit(watch.limit());
  }

  static Request.AwaitChanges decode(ClientProto.AwaitChanges in) {
    return new Request.AwaitChanges(
        in.getWorkflowId(),
        in.getRun(),
        in.getVariable(),
        in.getCursor(),
        in.getWaits(),
        in.getLimit());
  }

  static ClientProto.Changes.Builder encode(Answer.Changes page) {
    var out =
        ClientProto.Changes.newBuilder()
            .setCursor(page.cursor())
            .setEnded(page.ended())
            .setUnsettled(page.unsettled());
    for (Answer.Changes.Entry entry : page.entries()) {
      out.addEntriesBuilder()
          .setValueJson(UnsafeByteOperations.unsafeWrap(entry.json()))
          .setCursor(entry.cursor())
          .setRestarted(entry.restarted())
          .setCopied(entry.copied())
          .setCausedByMessage(entry.causedByMessage());
    }
    return out;
  }

  static Answer.Changes decode(ClientProto.Changes in) {
    List<Answer.Changes.Entry> entries = new ArrayList<>();
    for (ClientProto.Changes.Entry each : in.getEntriesList()) {
      byte[] json = each.getValueJson().toByteArray();
      entries.add(
          new Answer.Changes.Entry(
              json,
              each.getCursor(),
              each.getRestarted(),
              each.getCopied(),
              each.getCausedByMessage()));
    }
    return new Answer.Changes(entries, in.getCursor(), in.getEnded(), in.getUnsettled());
  }
}
