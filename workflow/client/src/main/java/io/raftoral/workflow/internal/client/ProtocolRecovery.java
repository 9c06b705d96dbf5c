package io.raftoral.workflow.internal.client;

import io.raftoral.proto.v1.ClientProto.InboxPage;
import io.raftoral.proto.v1.WorkflowProto.RecoveryState;
import io.raftoral.workflow.ClusterRecovery;
import io.raftoral.workflow.internal.wire.Answer;
import io.raftoral.workflow.internal.wire.Request;
import io.raftoral.workflow.internal.wire.Request.ChangeRecovery.Kind;
import java.time.Instant;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Implements {@link ClusterRecovery} over the client protocol, and further steps for the CLI. */
public record ProtocolRecovery(Function<Request, Answer> sender) implements ClusterRecovery {
  @Override
  public Status status() {
    RecoveryState state = read(Request.AskRecovery.STATE_ONLY.afterId()).state();
    return new Status(
        state.getAllHeld(),
        state.getHeldIds(),
        state.getFirstLostRun() == 0 ? null : Instant.ofEpochMilli(state.getStateTimeMs()),
        state.getFirstLostRun(),
        state.getOriginalGone());
  }

  @Override
  public Stream<String> heldIds() {
    return Stream.iterate(
            read("").heldIds(), page -> !page.isEmpty(), page -> read(page.getLast()).heldIds())
        .flatMap(List::stream);
  }

  @Override
  public void resumeExcept(Collection<String> workflowIds) {
    keepHeld(workflowIds);
    send(Kind.RESUME_OTHERS, List.of());
  }

  @Override
  public void resume(Collection<String> workflowIds) {
    sendInPages(Kind.RESUME, workflowIds);
  }

  @Override
  public void confirmOriginalGone() {
    send(Kind.CONFIRM_ORIGINAL_GONE, List.of());
  }

  /** Excepts workflows from a later {@link #resumeExcept}. */
  public void keepHeld(Collection<String> workflowIds) {
    sendInPages(Kind.KEEP_HELD, workflowIds);
  }

  /** Returns the messages that the newest run has not received, oldest first. */
  public List<InboxPage.Entry> pendingMessages(String workflowId) {
    return Stream.iterate(
            inbox(workflowId, 0),
            page -> !page.isEmpty(),
            page -> inbox(workflowId, page.getLast().getSequence()))
        .flatMap(List::stream)
        .toList();
  }

  /** Returns the sequence numbers of the pending messages, by request ID. */
  public Map<String, Long> pendingSequences(String workflowId) {
    return pendingMessages(workflowId).stream()
        .collect(
            Collectors.toMap(
                InboxPage.Entry::getRequestId, InboxPage.Entry::getSequence, Math::min));
  }

  /** Whether the newest run is known to be too large to restart at the end of its journal. */
  public boolean exceedsRestartLimit(String workflowId, boolean withMessages) {
    Answer answer = sender.apply(new Request.AskInbox(workflowId, Request.AskInbox.SIZES_ONLY));
    InboxPage sizes = ProtocolClient.expected(Answer.Inbox.class, answer).page();
    return sizes.getJournalBytes() + (withMessages ? sizes.getMessageBytes() : 0)
        > Request.Restart.MAX_COPIED_BYTES;
  }

  private List<InboxPage.Entry> inbox(String workflowId, long afterSequence) {
    Answer answer = sender.apply(new Request.AskInbox(workflowId, afterSequence));
    return ProtocolClient.expected(Answer.Inbox.class, answer).page().getEntriesList();
  }

  /** Removes pending messages of a held workflow. Resending them then has no effect. */
  public void discardMessages(String workflowId, List<String> requestIds) {
    editInbox(Kind.DISCARD_MESSAGES, workflowId, requestIds);
  }

  /** Moves pending messages of a held workflow behind the others, in the given order. */
  public void requeueMessages(String workflowId, List<String> requestIds) {
    editInbox(Kind.REQUEUE_MESSAGES, workflowId, requestIds);
  }

  private void editInbox(Kind kind, String workflowId, List<String> requestIds) {
    int size = Request.ChangeRecovery.MAX_IDS - 1;
    for (int from = 0; from < requestIds.size(); from += size) {
      send(
          kind,
          Stream.concat(Stream.of(workflowId), requestIds.stream().skip(from).limit(size))
              .toList());
    }
  }

  private void sendInPages(Kind kind, Collection<String> ids) {
    List<String> all = List.copyOf(ids);
    int size = Request.ChangeRecovery.MAX_IDS;
    for (int from = 0; from < all.size(); from += size) {
      send(kind, all.subList(from, Math.min(all.size(), from + size)));
    }
  }

  private void send(Kind kind, List<String> ids) {
    Request change = new Request.ChangeRecovery(kind, ids, ProtocolClient.requestId());
    var ignored = ProtocolClient.expected(Answer.Accepted.class, sender.apply(change));
  }

  private Answer.RecoveryPage read(String afterId) {
    return ProtocolClient.expected(
        Answer.RecoveryPage.class, sender.apply(new Request.AskRecovery(afterId)));
  }
}
