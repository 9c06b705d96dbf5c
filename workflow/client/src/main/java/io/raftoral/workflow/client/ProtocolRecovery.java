package io.raftoral.workflow.client;

import io.raftoral.proto.v1.WorkflowProto.RecoveryState;
import io.raftoral.workflow.ClusterRecovery;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.wire.Answer;
import io.raftoral.workflow.wire.Request;
import io.raftoral.workflow.wire.Request.ChangeRecovery.Kind;
import java.time.Instant;
import java.util.Collection;
import java.util.List;
import java.util.function.Function;
import java.util.stream.Stream;

/** Implements {@link ClusterRecovery} over the client protocol. */
record ProtocolRecovery(Function<Request, Answer> sender) implements ClusterRecovery {
  @Override
  public Status status() {
    RecoveryState state = read("").state();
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
    sendInPages(Kind.KEEP_HELD, workflowIds);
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
    try {
      return ProtocolClient.expected(
          Answer.RecoveryPage.class, sender.apply(new Request.AskRecovery(afterId)));
    } catch (RefusedException refused) {
      if (!String.valueOf(refused.getMessage()).contains("cannot read the request")) {
        throw refused;
      }
      // A cluster with a member older than 0.6.0 has no hold.
      return new Answer.RecoveryPage(RecoveryState.getDefaultInstance(), List.of());
    }
  }
}
