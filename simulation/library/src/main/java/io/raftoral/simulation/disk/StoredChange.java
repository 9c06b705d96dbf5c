package io.raftoral.simulation.disk;

import io.raftoral.raft.membership.ConfChange;
import io.raftoral.raft.membership.ConfState;
import io.raftoral.raft.message.Entry;
import io.raftoral.raft.message.HardState;
import io.raftoral.raft.message.SnapshotMetadata;
import io.raftoral.storage.table.RawBatch;
import io.raftoral.storage.table.RawBatch.Family;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.zip.CRC32C;

/**
 * A change to a group's stored log, decoded from the bytes that the production log store writes.
 * The decoder implements {@code storage/README.md} independently, so the checks see what was
 * actually stored.
 */
sealed interface StoredChange {
  long group();

  /** An entry was written. */
  record Put(long group, Entry entry) implements StoredChange {}

  /** The entries {@code [from, to)} were deleted. */
  record Deleted(long group, long from, long to) implements StoredChange {}

  /** The hard state was written. */
  record HardStateWritten(long group, HardState state) implements StoredChange {}

  /** The ID of the bootstrap from which the log descends. */
  record Bootstrapped(long group, long founding) implements StoredChange {}

  /** The log begins after this entry. */
  record Start(long group, long index, long term) implements StoredChange {}

  /** A snapshot replaced the log. */
  record Replaced(long group, SnapshotMetadata snapshot) implements StoredChange {}

  /**
   * The changes of a batch.
   *
   * @throws IllegalStateException if a record is not laid out as documented, or its checksum is
   *     wrong
   */
  static List<StoredChange> of(RawBatch batch) {
    List<StoredChange> changes = new ArrayList<>();
    for (RawBatch.Cursor at = batch.changes(); at.next(); ) {
      switch (at.kind()) {
        case PUT -> Reader.put(at.family(), at.key(), at.second(), changes);
        case DELETE -> {
          long index = Reader.entryIndex(at.family(), at.key());
          changes.add(new Deleted(Reader.group(at.key()), index, index + 1));
        }
        case DELETE_RANGE ->
            changes.add(
                new Deleted(
                    Reader.group(at.key()),
                    Reader.entryIndex(at.family(), at.key()),
                    Reader.entryIndex(at.family(), at.second())));
      }
    }
    return changes;
  }

  final class Reader {
    private static final int ENTRY_KEY_BYTES = 16;
    private static final byte HARD_STATE = 1;
    private static final byte START = 2;
    private static final byte SNAPSHOT = 3;
    private static final byte FOUNDING = 4;
    private static final ConfChange.Transition[] TRANSITIONS = {
      ConfChange.Transition.AUTO,
      ConfChange.Transition.JOINT_IMPLICIT,
      ConfChange.Transition.JOINT_EXPLICIT
    };
    private static final ConfChange.Kind[] KINDS = {
      ConfChange.Kind.ADD_VOTER, ConfChange.Kind.ADD_LEARNER, ConfChange.Kind.REMOVE
    };

    private Reader() {}

    private static void put(Family family, byte[] key, byte[] value, List<StoredChange> changes) {
      ByteBuffer in = verifiedPayload(key, value);
      ByteBuffer at = ByteBuffer.wrap(key);
      long group = at.getLong();
      if (family == Family.LOG) {
        changes.add(new Put(group, entry(at.getLong(), in)));
        return;
      }
      switch (at.get()) {
        case HARD_STATE ->
            changes.add(
                new HardStateWritten(
                    group, new HardState(in.getLong(), in.getLong(), in.getLong())));
        case START -> changes.add(new Start(group, in.getLong(), in.getLong()));
        case SNAPSHOT -> changes.add(new Replaced(group, snapshot(in)));
        case FOUNDING -> changes.add(new Bootstrapped(group, in.getLong()));
        default -> {}
      }
    }

    private static long group(byte[] key) {
      return ByteBuffer.wrap(key).getLong();
    }

    private static long entryIndex(Family family, byte[] key) {
      if (family != Family.LOG || key.length != ENTRY_KEY_BYTES) {
        throw new IllegalStateException(
            "a record of family " + family + " was deleted; only entries may be");
      }
      return ByteBuffer.wrap(key).getLong(Long.BYTES);
    }

    private static ByteBuffer verifiedPayload(byte[] key, byte[] value) {
      int length = value.length - Integer.BYTES;
      CRC32C crc = new CRC32C();
      crc.update(key);
      crc.update(value, 0, length);
      if ((int) crc.getValue() != ByteBuffer.wrap(value).getInt(length)) {
        throw new IllegalStateException("a record was written with a wrong checksum");
      }
      return ByteBuffer.wrap(value, 0, length).position(1);
    }

    private static Entry entry(long index, ByteBuffer in) {
      boolean membership = in.get() == 2;
      long term = in.getLong();
      if (membership) {
        return new Entry.Membership(term, index, change(in));
      }
      byte[] data = new byte[in.remaining()];
      in.get(data);
      return new Entry.Normal(term, index, data);
    }

    private static ConfChange change(ByteBuffer in) {
      ConfChange.Transition transition = TRANSITIONS[in.get() - 1];
      List<ConfChange.Change> changes = new ArrayList<>();
      while (in.hasRemaining()) {
        changes.add(new ConfChange.Change(KINDS[in.get() - 1], in.getLong()));
      }
      return new ConfChange(transition, changes);
    }

    private static SnapshotMetadata snapshot(ByteBuffer in) {
      long index = in.getLong();
      long term = in.getLong();
      boolean autoLeave = in.get() != 0;
      return new SnapshotMetadata(
          index, term, new ConfState(ids(in), ids(in), ids(in), ids(in), autoLeave));
    }

    private static List<Long> ids(ByteBuffer in) {
      List<Long> ids = new ArrayList<>();
      for (int remaining = in.getInt(); remaining > 0; remaining--) {
        ids.add(in.getLong());
      }
      return ids;
    }
  }
}
