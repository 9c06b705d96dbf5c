package io.raftoral.workflow.client;

import io.raftoral.workflow.QueueDescription;
import io.raftoral.workflow.QueueLimits;
import io.raftoral.workflow.Queues;
import io.raftoral.workflow.wire.Answer;
import io.raftoral.workflow.wire.Request;
import io.raftoral.workflow.wire.Request.ChangeQueue.Kind;
import java.util.List;
import java.util.function.Function;

/** Queues over the client protocol. */
final class ProtocolQueues implements Queues {
  private final Function<Request, Answer> asking;

  /** The revision that a queue has to have; empty for any. */
  private final String seen;

  ProtocolQueues(Function<Request, Answer> asking) {
    this(asking, "");
  }

  private ProtocolQueues(Function<Request, Answer> asking, String seen) {
    this.asking = asking;
    this.seen = seen;
  }

  @Override
  public Queues ifUnchanged(String revision) {
    return new ProtocolQueues(asking, revision);
  }

  @Override
  public void put(String name, QueueLimits limits) {
    accepted(new Request.PutQueue(name, limits, false, ProtocolClient.requestId(), seen));
  }

  @Override
  public void declare(String name, QueueLimits limits) {
    accepted(new Request.PutQueue(name, limits, true, ProtocolClient.requestId(), seen));
  }

  @Override
  public void pause(String name) {
    change(name, Kind.PAUSE);
  }

  @Override
  public void resume(String name) {
    change(name, Kind.RESUME);
  }

  @Override
  public void drain(String name) {
    change(name, Kind.DRAIN);
  }

  @Override
  public void purge(String name) {
    purge(name, ProtocolClient.requestId());
  }

  @Override
  public void purge(String name, String requestId) {
    accepted(new Request.ChangeQueue(name, Kind.PURGE, requestId, seen));
  }

  @Override
  public void delete(String name) {
    // Detects a mistyped name. The deletion is idempotent, so it accepts unknown names.
    var ignored = describe(name);
    change(name, Kind.DELETE);
  }

  private void change(String name, Kind kind) {
    accepted(new Request.ChangeQueue(name, kind, ProtocolClient.requestId(), seen));
  }

  private void accepted(Request.Command command) {
    var ignored = ProtocolClient.expected(Answer.Accepted.class, asking.apply(command));
  }

  @Override
  public QueueDescription describe(String name) {
    return ask(name).getFirst();
  }

  @Override
  public List<QueueDescription> list() {
    return ask("");
  }

  private List<QueueDescription> ask(String name) {
    return ProtocolClient.expected(Answer.Queues.class, asking.apply(new Request.AskQueues(name)))
        .queues();
  }
}
