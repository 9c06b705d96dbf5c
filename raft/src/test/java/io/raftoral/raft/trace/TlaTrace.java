package io.raftoral.raft.trace;

import io.raftoral.raft.membership.ConfState;
import io.raftoral.raft.message.Entry;
import io.raftoral.raft.message.Message;
import java.util.Collection;
import java.util.List;
import java.util.StringJoiner;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A tracer that writes each event as a TLA+ record, in the format that {@code
 * docs/spec/raft/RaftTrace.tla} reads. Share one instance among all nodes of a group that run on
 * one thread. The records then form a trace that the model checker can validate against the Raft
 * specification, as {@code docs/spec/raft/check.sh} does for the golden interaction tests.
 */
final class TlaTrace implements Tracer {
  private final Consumer<String> records;

  /**
   * Creates a tracer that passes each record to {@code records}, on the thread of the core that
   * produced the event.
   */
  TlaTrace(Consumer<String> records) {
    this.records = records;
  }

  @Override
  public void trace(TraceEvent event) {
    ConfState configuration = event.configuration();
    Message message = event.message();
    records.accept(
        new Fields()
            .text("kind", event.kind().name())
            .number("node", event.node())
            .number("term", event.term())
            .number("vote", event.vote())
            .number("commit", event.commit())
            .text("role", event.role().name())
            .number("length", event.logLength())
            .value("voters", set(configuration.voters()))
            .value("outgoing", set(configuration.votersOutgoing()))
            .value("message", message(message))
            .toString());
  }

  private static String message(@Nullable Message message) {
    if (message == null) {
      return new Fields().text("type", "Nothing").toString();
    }
    Fields fields =
        new Fields()
            .text("type", message.getClass().getSimpleName())
            .number("from", message.from())
            .number("to", message.to())
            .number("term", message.term());
    switch (message) {
      case Message.AppendRequest m ->
          fields
              .number("prevIndex", m.prevIndex())
              .number("prevTerm", m.prevTerm())
              .number("commit", m.commit())
              .value("entries", terms(m.entries()));
      case Message.AppendAccepted m -> fields.number("match", m.matchIndex());
      case Message.AppendRejected m -> fields.number("rejected", m.rejectedIndex());
      case Message.Heartbeat m -> fields.number("commit", m.commit()).number("round", m.round());
      case Message.HeartbeatResponse m -> fields.number("round", m.round());
      case Message.VoteRequest m ->
          fields
              .number("lastIndex", m.lastIndex())
              .number("lastTerm", m.lastTerm())
              .number("commit", m.commit())
              .number("commitTerm", m.commitTerm());
      case Message.PreVoteRequest m ->
          fields
              .number("lastIndex", m.lastIndex())
              .number("lastTerm", m.lastTerm())
              .number("commit", m.commit())
              .number("commitTerm", m.commitTerm());
      case Message.VoteResponse m ->
          fields
              .bool("granted", m.granted())
              .number("commit", m.commit())
              .number("commitTerm", m.commitTerm());
      case Message.PreVoteResponse m ->
          fields
              .bool("granted", m.granted())
              .number("commit", m.commit())
              .number("commitTerm", m.commitTerm());
      case Message.InstallSnapshot m ->
          fields
              .number("index", m.snapshot().metadata().index())
              .number("indexTerm", m.snapshot().metadata().term());
      // The specification does not model the fields of these messages.
      case Message.TimeoutNow ignored -> {}
      case Message.SnapshotRequest ignored -> {}
      case Message.SnapshotPart ignored -> {}
      case Message.ForwardedProposal ignored -> {}
      case Message.ForwardedConfChange ignored -> {}
      case Message.ForwardedTransfer ignored -> {}
      case Message.ReadIndexRequest ignored -> {}
      case Message.ReadIndexResponse ignored -> {}
    }
    return fields.toString();
  }

  private static String terms(List<Entry> entries) {
    StringJoiner terms = new StringJoiner(", ", "<<", ">>");
    entries.forEach(entry -> terms.add(Long.toString(entry.term())));
    return terms.toString();
  }

  private static String set(Collection<Long> nodes) {
    StringJoiner set = new StringJoiner(", ", "{", "}");
    nodes.forEach(node -> set.add(node.toString()));
    return set.toString();
  }

  /** A builder for a TLA+ record. */
  private static final class Fields {
    private final StringJoiner fields = new StringJoiner(", ", "[", "]");

    Fields value(String name, String value) {
      fields.add(name + " |-> " + value);
      return this;
    }

    Fields text(String name, String value) {
      return value(name, '"' + value + '"');
    }

    Fields number(String name, long value) {
      return value(name, Long.toString(value));
    }

    Fields bool(String name, boolean value) {
      return value(name, value ? "TRUE" : "FALSE");
    }

    @Override
    public String toString() {
      return fields.toString();
    }
  }
}
