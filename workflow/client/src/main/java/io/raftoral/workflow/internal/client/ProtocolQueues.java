package io.raftoral.workflow.internal.client;

import io.raftoral.workflow.ConfigurationException;
import io.raftoral.workflow.QueueDescription;
import io.raftoral.workflow.QueueLimits;
import io.raftoral.workflow.Queues;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.internal.wire.Answer;
import io.raftoral.workflow.internal.wire.Request;
import io.raftoral.workflow.internal.wire.Request.ChangeQueue.Kind;
import java.util.List;
import java.util.function.Function;

/** Implements {@link Queues} over the client protocol. */
final class ProtocolQueues implements Queues {
  private final Function<Request, Answer> sender;

  /** The revision that a queue must have for a change to be accepted; empty for any. */
  private final String expectedRevision;

  ProtocolQueues(Function<Request, Answer> sender) {
    this(sender, "");
  }

  private ProtocolQueues(Function<Request, Answer> sender, String expectedRevision) {
    this.sender = sender;
    this.expectedRevision = expectedRevision;
  }

  @Override
  public Queues ifUnchanged(String revision) {
    return new ProtocolQueues(sender, requireRevision(revision));
  }

  /** An empty revision, as from an unset shell variable, would check nothing. */
  static String requireRevision(String revision) {
    if (revision.isBlank()) {
      throw new ConfigurationException(
          "the revision is empty: pass the one that describe showed, or omit it to apply the change unchecked");
    }
    return revision;
  }

  @Override
  public void put(String name, QueueLimits limits) {
    sendCommand(
        new Request.PutQueue(name, limits, false, ProtocolClient.requestId(), expectedRevision));
  }

  @Override
  public void declare(String name, QueueLimits limits) {
    sendCommand(
        new Request.PutQueue(name, limits, true, ProtocolClient.requestId(), expectedRevision));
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
    sendCommand(new Request.ChangeQueue(name, Kind.PURGE, requestId, expectedRevision));
  }

  @Override
  public void delete(String name) {
    // Detects a mistyped name. The deletion is idempotent, so it accepts unknown names.
    var ignored = describe(name);
    change(name, Kind.DELETE);
  }

  private void change(String name, Kind kind) {
    sendCommand(new Request.ChangeQueue(name, kind, ProtocolClient.requestId(), expectedRevision));
  }

  private void sendCommand(Request.Command command) {
    var ignored = ProtocolClient.expected(Answer.Accepted.class, sender.apply(command));
  }

  @Override
  public QueueDescription describe(String name) {
    return describe(name, "");
  }

  @Override
  public QueueDescription describe(String name, String after) {
    QueueDescription queue = fetchDescriptions(name, after).getFirst();
    if (!after.isEmpty()) {
      queue.places().forEach(permit -> requireCursor(permit.cursor()));
      queue.waits().forEach(wait -> requireCursor(wait.cursor()));
    }
    return queue;
  }

  /** An older node sends no cursors, and responds to every request with the first page. */
  static void requireCursor(String cursor) {
    if (cursor.isEmpty()) {
      throw new RefusedException(
          RefusedException.Code.BAD_REQUEST,
          "a node of an older release cannot list all entries of a queue: upgrade it to 0.11.0");
    }
  }

  @Override
  public List<QueueDescription> list() {
    return fetchDescriptions("", "");
  }

  private List<QueueDescription> fetchDescriptions(String name, String after) {
    return ProtocolClient.expected(
            Answer.Queues.class, sender.apply(new Request.AskQueues(name, after)))
        .queues();
  }
}
