package io.raftoral.workflow.internal.engine.read;

import io.raftoral.proto.v1.ClientProto.InboxPage;
import io.raftoral.workflow.internal.base.Texts;
import io.raftoral.workflow.internal.engine.state.codec.OutcomeCodec;
import io.raftoral.workflow.internal.engine.state.model.RunInfo;
import io.raftoral.workflow.internal.engine.state.store.StateReader;
import io.raftoral.workflow.internal.payload.Payloads;
import io.raftoral.workflow.internal.wire.Answer;
import io.raftoral.workflow.internal.wire.Request;

/** Lists a run's pending messages, for the review after a restore. */
final class InboxPages {
  private static final int MAX_ENTRIES = 100;
  private static final int MAX_VALUE_CHARS = 2_000;

  private InboxPages() {}

  static Answer read(StateReader reader, Request.AskInbox request) {
    RunInfo.checkId(request.workflowId());
    RunInfo info = reader.info(request.workflowId());
    if (info == null) {
      return Answer.unknown(request.workflowId());
    }
    if (request.afterSequence() == Request.AskInbox.SIZES_ONLY) {
      return new Answer.Inbox(sizes(reader, info));
    }
    InboxPage.Builder page = InboxPage.newBuilder();
    long last = reader.head(info).requests().signals();
    var _ =
        reader.findSignal(
            info,
            Math.clamp(request.afterSequence(), 0, last) + 1,
            last,
            entry -> {
              page.addEntriesBuilder()
                  .setSequence(entry.sequence())
                  .setRequestId(entry.requestId())
                  .setName(entry.name())
                  .setValue(Texts.cut(Payloads.text(entry.value()), MAX_VALUE_CHARS));
              return page.getEntriesCount() == MAX_ENTRIES;
            });
    return new Answer.Inbox(page.build());
  }

  private static InboxPage sizes(StateReader reader, RunInfo info) {
    long bytes = 0;
    byte[] cursor = {};
    do {
      StateReader.JournalPage page = reader.journalPage(info, cursor, MAX_ENTRIES);
      for (StateReader.JournalPage.BranchEntry each : page.entries()) {
        bytes += OutcomeCodec.encode(each.entry().outcome(), each.entry().tag()).length;
      }
      cursor = page.next();
    } while (cursor.length > 0 && bytes <= Request.Restart.MAX_COPIED_BYTES);
    InboxPage.Builder sizes = InboxPage.newBuilder().setJournalBytes(bytes);
    var _ =
        reader.findSignal(
            info,
            1,
            reader.head(info).requests().signals(),
            entry -> {
              sizes.setMessageBytes(sizes.getMessageBytes() + entry.value().length);
              return sizes.getMessageBytes() > Request.Restart.MAX_COPIED_BYTES;
            });
    return sizes.build();
  }
}
