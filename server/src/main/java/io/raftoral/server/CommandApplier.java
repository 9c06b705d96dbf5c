package io.raftoral.server;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.raftoral.proto.Roster;
import io.raftoral.proto.v1.ServerProto;
import io.raftoral.proto.v1.WorkflowProto;
import io.raftoral.raft.driver.LogChecksum;
import io.raftoral.raft.driver.StateMachine;
import io.raftoral.raft.message.Message;
import io.raftoral.raft.message.SnapshotMetadata;
import io.raftoral.server.RequestIdTable.StoredRequest;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The replicated state that the server keeps in addition to the application's, and the rules by
 * which commands change both. Not thread-safe.
 */
final class CommandApplier {
  /**
   * A sequence number is a log index followed by the command's position in that entry, which holds
   * at most 65,536 commands.
   */
  private static final int POSITION_BITS = 16;

  private static final byte[] EMPTY = {};

  private final RaftStateMachine application;
  private final long session;
  private final Deduplication sessions;
  private final RequestIdTable requests;
  private final ClusterClock clock;
  private final ClientSessions clients;

  /** An on-disk state already contains the commands up to this sequence number. */
  private final long resumeAfter;

  private ReplicatedSettings settings;
  private Roster roster;
  private LogChecksum checksum;
  private long lastSequence;
  private long entryIndex;
  private int position;

  /**
   * The outcome of one of this process's commands; {@code sequence} is its number in the session.
   */
  record AppliedCommand(long sequence, CommandOutcome outcome) {}

  CommandApplier(
      RaftStateMachine application,
      long session,
      SnapshotFormat.Contents stored,
      long resumeAfter) {
    this.application = application;
    this.session = session;
    this.resumeAfter = resumeAfter;
    ServerProto.SnapshotHeader header = stored.header();
    sessions = new Deduplication(header.getSessionsList());
    requests = new RequestIdTable(stored.requests());
    clock = new ClusterClock(header.getClock());
    clients = new ClientSessions(header.getClientSessionsList());
    checksum =
        LogChecksum.decode(
            header.getChecksumHead().toByteArray(), header.getChecksumSamples().toByteArray());
    settings = ReplicatedSettings.decode(header.getSettings());
    roster = header.hasRoster() ? LogCommand.decodeRoster(header.getRoster()) : Roster.NONE;
    // Release 0.4.0 stored no sequence number, so assume the highest that its snapshot can contain.
    lastSequence =
        header.hasSettings() || sessions.isEmpty()
            ? header.getLastSequence()
            : ((header.getIndex() + 1) << POSITION_BITS) - 1;
  }

  /** Returns the index of the log entry that contains a sequence number. */
  static long indexOf(long sequence) {
    return sequence >> POSITION_BITS;
  }

  Roster roster() {
    return roster;
  }

  ReplicatedSettings settings() {
    return settings;
  }

  Deduplication sessions() {
    return sessions;
  }

  ClientSessions clients() {
    return clients;
  }

  LogChecksum checksum() {
    return checksum;
  }

  /**
   * Follows the commands of each entry, so the checksum starts with the entry that raises the
   * format.
   */
  void finishEntry(StateMachine.Committed entry) {
    if (settings.hasFormat3()) {
      checksum = checksum.append(entry);
    }
  }

  RequestIdTable requests() {
    return requests;
  }

  /** Returns the sequence number of the last command in the application's state. */
  long appliedSequence() {
    return Math.max(lastSequence, resumeAfter);
  }

  /** Returns whether the application's on-disk state is still ahead of the replayed log. */
  boolean isResuming() {
    return lastSequence < resumeAfter;
  }

  /** Returns an immutable copy of the state. */
  SnapshotFormat.Contents capture(SnapshotMetadata applied) {
    ServerProto.SnapshotHeader.Builder header = SnapshotFormat.header(applied);
    if (settings.hasFormat3()) {
      header
          .setChecksumHead(ByteString.copyFrom(checksum.encodeHead()))
          .setChecksumSamples(ByteString.copyFrom(checksum.encodeSamples()))
          .addAllClientSessions(clients.encode());
    }
    return new SnapshotFormat.Contents(
        header
            .setRoster(roster.encode())
            .addAllSessions(sessions.encode())
            .setSettings(settings.encode())
            .setClock(clock.encode())
            .setLastSequence(lastSequence)
            .build(),
        requests.entries());
  }

  /**
   * Applies the next command of the log, and adds its outcome to {@code ownOutcomes} if this
   * process submitted it.
   *
   * @return the node that submitted it; {@link Message#NOBODY} for an internal or resent command
   */
  long apply(
      long index,
      long term,
      byte[] bytes,
      int offset,
      int length,
      List<AppliedCommand> ownOutcomes) {
    position = index == entryIndex ? position + 1 : 0;
    entryIndex = index;
    int start = offset;
    int end = offset + length;
    if (LogCommand.isTimed(bytes, start, length)) {
      clock.advance(term, LogCommand.decodeTime(bytes, start));
      start += LogCommand.TIME_BYTES;
    }
    if (!LogCommand.isApplicationCommand(bytes, start, end - start)) {
      applyInternal(ByteBuffer.wrap(bytes, start, end - start));
      return Message.NOBODY;
    }
    LogCommand command = LogCommand.decode(bytes, start);
    if (!sessions.advance(command)) {
      return Message.NOBODY;
    }
    CommandOutcome outcome =
        bytes[start] == LogCommand.CLIENT
            ? clients.apply(
                ByteBuffer.wrap(bytes, command.payloadOffset(), end - command.payloadOffset()),
                currentSequence(),
                payload -> callApplication(command, payload, term))
            : execute(command, Arrays.copyOfRange(bytes, command.payloadOffset(), end), term);
    if (command.session() == session) {
      ownOutcomes.add(new AppliedCommand(command.sequence(), outcome.copy()));
    }
    return command.node();
  }

  private CommandOutcome execute(LogCommand command, byte[] payload, long term) {
    String id = command.requestId();
    if (id == null) {
      byte[] result = callApplication(command, payload, term);
      return result == null
          ? CommandOutcome.NoResult.RESULT_DROPPED
          : new CommandOutcome.Returned(result);
    }
    int crc = RequestIdTable.checksum(payload, 0, payload.length);
    StoredRequest stored = requests.get(id);
    if (stored != null) {
      requests.renew(stored, clock.elapsedMs(), settings);
    } else if (requests.makeSpace(id, clock.elapsedMs(), settings)) {
      byte[] result = callApplication(command, payload, term);
      stored =
          new StoredRequest(id, crc, result == null ? null : result.clone(), clock.elapsedMs());
      requests.store(stored, settings);
    } else {
      return CommandOutcome.NoResult.TABLE_FULL;
    }
    return stored.outcomeOfRetry(crc);
  }

  /** Returns null if the on-disk state already contains the command. */
  private byte @Nullable [] callApplication(LogCommand command, byte[] payload, long term) {
    long sequence = currentSequence();
    boolean resuming = isResuming();
    lastSequence = sequence;
    if (resuming) {
      checkSkippable(command, sequence);
      return null;
    }
    try {
      return Objects.requireNonNullElse(
          application.apply(
              payload, new CommandContext(sequence, term, Instant.ofEpochMilli(clock.timeMs()))),
          EMPTY);
    } catch (RuntimeException e) {
      throw new RaftServerException(
          application.getClass().getName() + ".apply threw " + e + " for log entry " + entryIndex,
          e);
    }
  }

  private long currentSequence() {
    return (entryIndex << POSITION_BITS) + position;
  }

  private void checkSkippable(LogCommand command, long sequence) {
    if (sequence > resumeAfter || command.session() == session) {
      throw new RaftServerException(
          application.getClass().getName()
              + ".flush returned sequence number "
              + resumeAfter
              + ", which no command in the log has; store context.sequence(), and check that the state belongs to this cluster",
          null);
    }
    if (settings.isLegacy() && command.requestId() != null) {
      // Legacy eviction depends on the size of the result, so this server's table could diverge.
      throw new RaftServerException(
          "an on-disk state cannot resume among request IDs in the format of release 0.4.0. If the other servers are healthy, move this server's state and data directory aside",
          null);
    }
  }

  private void applyInternal(ByteBuffer encoded) {
    try {
      switch (encoded.hasRemaining() ? encoded.get() : 0) {
        case LogCommand.ROSTER -> {
          Roster next = LogCommand.decodeRoster(WorkflowProto.Roster.parseFrom(encoded));
          if (next.revision() == roster.revision() + 1) {
            roster = next;
          }
        }
        case LogCommand.SETTINGS ->
            settings = ReplicatedSettings.decode(ServerProto.SharedSettings.parseFrom(encoded));
        case LogCommand.EVICT -> requests.evictExpired(clock.elapsedMs(), settings);
        default -> throw LogCommand.unsupported("a command in log entry " + entryIndex);
      }
    } catch (InvalidProtocolBufferException e) {
      throw new UncheckedIOException(e);
    }
  }
}
