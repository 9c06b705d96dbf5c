package io.raftoral.storage.log;

import io.raftoral.raft.membership.ConfChange;
import io.raftoral.raft.membership.ConfState;
import io.raftoral.raft.message.Entry;
import io.raftoral.raft.message.HardState;
import io.raftoral.raft.message.SnapshotMetadata;
import io.raftoral.storage.StorageException;
import io.raftoral.storage.table.RawBatch;
import io.raftoral.storage.table.RawBatch.Family;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.function.Function;

/**
 * Encodes, decodes and verifies log records. Each record has a version and ends with a CRC32C that
 * also covers its key, so a misplaced record is detected like a corrupt one. Unlike RocksDB's block
 * checksums, these also detect corruption in JVM or RocksDB memory. See {@code storage/README.md}
 * for the layout.
 */
public final class LogRecords {
  private static final byte VERSION = 1;

  /**
   * The record version for the hard state of a node that {@linkplain HardState#amnesic() may have
   * lost its data} and must not vote. Releases that do not know this flag reject the version, and
   * so cannot vote by mistake.
   */
  private static final byte LOST_DATA_VERSION = 2;

  private static final byte NORMAL = 1;
  private static final byte MEMBERSHIP = 2;

  /** The size of an entry's version, kind and term. */
  private static final int ENTRY_HEADER_BYTES = 2 + Long.BYTES;

  /** The pseudo-group for store-wide records. Real group IDs are positive. */
  static final long STORE = 0;

  /** Store-wide record: the format version. */
  private static final byte FORMAT = 0;

  /** Store-wide record: the newest write-ahead log record that recovery no longer needs. */
  private static final byte NEWEST_RECORD = 1;

  /** Per-group record: term, vote and commit index. */
  private static final byte HARD_STATE = 1;

  /** Per-group record: index and term of the entry that precedes the log. */
  private static final byte START = 2;

  /** Per-group record: the last snapshot that replaced the log. */
  private static final byte SNAPSHOT = 3;

  /**
   * Per-group record: the {@linkplain HardState#founding() bootstrap ID}, which identifies the
   * cluster bootstrap that the log originates from. It has its own record, so that older releases
   * can still read the hard state.
   */
  private static final byte BOOTSTRAP_ID = 4;

  /**
   * Up to this many entries are deleted one by one: every range tombstone slows down later reads.
   */
  private static final long MAX_SINGLE_DELETES = 256;

  /** In the order of their stored codes, which start at 1. */
  private static final List<ConfChange.Transition> TRANSITIONS =
      List.of(
          ConfChange.Transition.AUTO,
          ConfChange.Transition.JOINT_IMPLICIT,
          ConfChange.Transition.JOINT_EXPLICIT);

  private static final List<ConfChange.Kind> KINDS =
      List.of(ConfChange.Kind.ADD_VOTER, ConfChange.Kind.ADD_LEARNER, ConfChange.Kind.REMOVE);

  private LogRecords() {}

  /** What a batch changes in the log of a group. */
  public sealed interface Change {
    /**
     * An entry was written. Its key, value length and value start at {@code place}, a byte position
     * in the write-ahead log.
     */
    record Written(long group, long index, long place) implements Change {}

    /** The entries {@code [from, to)} were deleted. */
    record Cut(long group, long from, long to) implements Change {}

    /** A metadata record was written. */
    record Other(long group, byte kind, byte[] value) implements Change {}
  }

  /**
   * Decodes a batch's changes, in order.
   *
   * @param stored contains the batch in its first {@code size} bytes
   * @param place the position of the batch's first byte in the write-ahead log
   */
  public static List<Change> changes(byte[] stored, int size, long place) {
    List<Change> changes = new ArrayList<>();
    ByteBuffer fields = ByteBuffer.wrap(stored);
    for (RawBatch.Cursor cursor = new RawBatch.Cursor(stored, size); cursor.next(); ) {
      long group = fields.getLong(cursor.keyAt());
      if (cursor.family() == Family.META) {
        changes.add(
            new Change.Other(group, fields.get(cursor.keyAt() + Long.BYTES), cursor.second()));
      } else {
        long index = fields.getLong(cursor.keyAt() + Long.BYTES);
        changes.add(
            switch (cursor.kind()) {
              case PUT -> new Change.Written(group, index, place + cursor.keyAt());
              case DELETE -> new Change.Cut(group, index, index + 1);
              case DELETE_RANGE ->
                  new Change.Cut(group, index, fields.getLong(cursor.secondAt() + Long.BYTES));
            });
      }
    }
    return changes;
  }

  /** Returns an entry's key. It is big-endian, so that keys sort by group and then by index. */
  public static byte[] entryKey(long group, long index) {
    return ByteBuffer.allocate(2 * Long.BYTES).putLong(group).putLong(index).array();
  }

  static byte[] recordKey(long group, byte kind) {
    return ByteBuffer.allocate(Long.BYTES + 1).putLong(group).put(kind).array();
  }

  static long groupOf(byte[] key) {
    return ByteBuffer.wrap(key).getLong();
  }

  static long indexOf(byte[] entryKey) {
    return ByteBuffer.wrap(entryKey).getLong(Long.BYTES);
  }

  static void putEntry(RawBatch batch, long group, Entry entry) {
    byte[] payload =
        switch (entry) {
          case Entry.Normal normal -> normal.data();
          case Entry.Membership membership -> encode(membership.change());
        };
    batch.beginPut(Family.LOG, 2 * Long.BYTES);
    batch.write(group);
    batch.write(entry.index());
    batch.beginValue(ENTRY_HEADER_BYTES + payload.length + RawBatch.CHECKSUM_BYTES);
    batch.write(VERSION);
    batch.write(
        switch (entry) {
          case Entry.Normal ignored -> NORMAL;
          case Entry.Membership ignored -> MEMBERSHIP;
        });
    batch.write(entry.term());
    batch.write(payload);
    batch.endValueWithChecksum();
  }

  /** Adds an entry in its stored form. */
  public static void putEntry(RawBatch batch, long group, long index, byte[] value) {
    batch.put(Family.LOG, entryKey(group, index), value);
  }

  /** Deletes the entries {@code [from, to)}, if there are any. */
  public static void cut(RawBatch batch, long group, long from, long to) {
    if (to - from > MAX_SINGLE_DELETES) {
      batch.deleteRange(Family.LOG, entryKey(group, from), entryKey(group, to));
      return;
    }
    for (long index = from; index < to; index++) {
      batch.delete(Family.LOG, entryKey(group, index));
    }
  }

  /** Adds an already encoded metadata record. */
  public static void putRecord(RawBatch batch, long group, byte kind, byte[] value) {
    batch.put(Family.META, recordKey(group, kind), value);
  }

  private static void putRecord(
      RawBatch batch, long group, byte kind, byte version, byte[] payload) {
    batch.beginPut(Family.META, Long.BYTES + 1);
    batch.write(group);
    batch.write(kind);
    batch.beginValue(1 + payload.length + RawBatch.CHECKSUM_BYTES);
    batch.write(version);
    batch.write(payload);
    batch.endValueWithChecksum();
  }

  static void putHardState(RawBatch batch, long group, HardState state) {
    byte[] payload =
        ByteBuffer.allocate(3 * Long.BYTES)
            .putLong(state.term())
            .putLong(state.vote())
            .putLong(state.commit())
            .array();
    putRecord(batch, group, HARD_STATE, state.amnesic() ? LOST_DATA_VERSION : VERSION, payload);
  }

  /** Adds the record of a group's bootstrap ID. */
  static void putFounding(RawBatch batch, long group, long bootstrapId) {
    putRecord(
        batch,
        group,
        BOOTSTRAP_ID,
        VERSION,
        ByteBuffer.allocate(Long.BYTES).putLong(bootstrapId).array());
  }

  static void putStart(RawBatch batch, long group, long index, long term) {
    byte[] payload = ByteBuffer.allocate(2 * Long.BYTES).putLong(index).putLong(term).array();
    putRecord(batch, group, START, VERSION, payload);
  }

  static void putSnapshot(RawBatch batch, long group, SnapshotMetadata snapshot) {
    ConfState members = snapshot.confState();
    List<List<Long>> lists =
        List.of(
            members.voters(), members.learners(), members.votersOutgoing(), members.learnersNext());
    int ids = lists.stream().mapToInt(List::size).sum();
    ByteBuffer out =
        ByteBuffer.allocate(2 * Long.BYTES + 1 + lists.size() * Integer.BYTES + ids * Long.BYTES);
    out.putLong(snapshot.index())
        .putLong(snapshot.term())
        .put((byte) (members.autoLeave() ? 1 : 0));
    for (List<Long> list : lists) {
      out.putInt(list.size());
      list.forEach(out::putLong);
    }
    putRecord(batch, group, SNAPSHOT, VERSION, out.array());
  }

  private static byte[] encode(ConfChange change) {
    ByteBuffer out = ByteBuffer.allocate(1 + change.changes().size() * (1 + Long.BYTES));
    out.put(
        switch (change.transition()) {
          case AUTO -> (byte) 1;
          case JOINT_IMPLICIT -> (byte) 2;
          case JOINT_EXPLICIT -> (byte) 3;
        });
    for (ConfChange.Change one : change.changes()) {
      out.put(
          switch (one.kind()) {
            case ADD_VOTER -> (byte) 1;
            case ADD_LEARNER -> (byte) 2;
            case REMOVE -> (byte) 3;
          });
      out.putLong(one.nodeId());
    }
    return out.array();
  }

  /** Adds the store's format record, which contains only a version. */
  static void putFormat(RawBatch batch, byte version) {
    putRecord(batch, STORE, FORMAT, version, new byte[0]);
  }

  /**
   * Returns the store's format version, or 0 if there is none.
   *
   * @param newest the newest supported version
   */
  static byte format(StoredLogs stored, String storeName, byte newest) {
    byte[] value = stored.record(STORE, FORMAT);
    return value == null
        ? 0
        : open(storeName, Family.META, recordKey(STORE, FORMAT), value, newest).get(0);
  }

  /** Stores the sequence number of the newest write-ahead log record that is no longer needed. */
  public static void putNewestRecord(RawBatch batch, long sequence) {
    putRecord(
        batch, STORE, NEWEST_RECORD, ByteBuffer.allocate(Long.BYTES).putLong(sequence).array());
  }

  /** Returns the last value stored by {@link #putNewestRecord}, or 0. */
  public static long newestRecord(StoredLogs stored) {
    byte[] value = stored.record(STORE, NEWEST_RECORD);
    return value == null ? 0 : ByteBuffer.wrap(value).getLong();
  }

  static Entry entry(String storeName, long group, long index, byte[] value) {
    byte[] key = entryKey(group, index);
    ByteBuffer in = open(storeName, Family.LOG, key, value, VERSION);
    try {
      byte kind = in.get();
      long term = in.getLong();
      if (kind == NORMAL) {
        byte[] data = new byte[in.remaining()];
        in.get(data);
        return new Entry.Normal(term, index, data);
      } else if (kind == MEMBERSHIP) {
        return new Entry.Membership(term, index, confChange(in));
      }
      throw damaged(storeName, Family.LOG, key, "it has the unknown kind " + kind);
    } catch (BufferUnderflowException | IndexOutOfBoundsException e) {
      throw damaged(storeName, Family.LOG, key, "it is truncated");
    }
  }

  /** Verifies an entry's checksum and returns its term, without decoding the payload. */
  static long term(String storeName, long group, long index, byte[] value) {
    byte[] key = entryKey(group, index);
    ByteBuffer in = open(storeName, Family.LOG, key, value, VERSION);
    if (in.remaining() < ENTRY_HEADER_BYTES - 1) {
      throw damaged(storeName, Family.LOG, key, "it is truncated");
    }
    in.get();
    return in.getLong();
  }

  private static ConfChange confChange(ByteBuffer in) {
    ConfChange.Transition transition = TRANSITIONS.get(in.get() - 1);
    List<ConfChange.Change> changes = new ArrayList<>();
    while (in.hasRemaining()) {
      changes.add(new ConfChange.Change(KINDS.get(in.get() - 1), in.getLong()));
    }
    return new ConfChange(transition, changes);
  }

  static HardState hardState(StoredLogs stored, String storeName, long group) {
    long bootstrapId = read(stored, storeName, group, BOOTSTRAP_ID, 0L, ByteBuffer::getLong);
    return read(
        stored,
        storeName,
        group,
        HARD_STATE,
        HardState.EMPTY,
        in -> new HardState(in.getLong(), in.getLong(), in.getLong(), bootstrapId));
  }

  /**
   * The index and term of the last compacted entry.
   *
   * @param index 0 if the log was never compacted
   */
  record Start(long index, long term) {}

  static Start start(StoredLogs stored, String storeName, long group) {
    return read(
        stored,
        storeName,
        group,
        START,
        new Start(0, 0),
        in -> new Start(in.getLong(), in.getLong()));
  }

  static SnapshotMetadata snapshot(StoredLogs stored, String storeName, long group) {
    return read(
        stored,
        storeName,
        group,
        SNAPSHOT,
        SnapshotMetadata.EMPTY,
        in -> {
          long index = in.getLong();
          long term = in.getLong();
          boolean autoLeave = in.get() != 0;
          return new SnapshotMetadata(
              index, term, new ConfState(ids(in), ids(in), ids(in), ids(in), autoLeave));
        });
  }

  private static List<Long> ids(ByteBuffer in) {
    int count = in.getInt();
    if (count < 0 || count > in.remaining() / Long.BYTES) {
      throw new BufferUnderflowException();
    }
    List<Long> ids = new ArrayList<>(count);
    for (int i = 0; i < count; i++) {
      ids.add(in.getLong());
    }
    return ids;
  }

  private static <T> T read(
      StoredLogs stored,
      String storeName,
      long group,
      byte kind,
      T missing,
      Function<ByteBuffer, T> parser) {
    byte[] value = stored.record(group, kind);
    if (value == null) {
      return missing;
    }
    byte[] key = recordKey(group, kind);
    ByteBuffer in =
        open(storeName, Family.META, key, value, kind == HARD_STATE ? LOST_DATA_VERSION : VERSION);
    try {
      T record = parser.apply(in);
      if (in.hasRemaining()) {
        throw damaged(storeName, Family.META, key, "it is too long");
      }
      return record;
    } catch (BufferUnderflowException e) {
      throw damaged(storeName, Family.META, key, "it is truncated");
    }
  }

  /**
   * Verifies a record and returns its payload. The checksum is checked before the version: a record
   * of a newer version has its checksum in the same place.
   */
  private static ByteBuffer open(
      String storeName, Family family, byte[] key, byte[] value, byte newest) {
    int length = value.length - RawBatch.CHECKSUM_BYTES;
    if (length < 1) {
      throw damaged(storeName, family, key, "it has only " + value.length + " bytes");
    }
    if (!RawBatch.isSealed(key, value)) {
      throw damaged(storeName, family, key, "its checksum does not match");
    }
    if (value[0] < 1 || value[0] > newest) {
      throw new StorageException(
          StorageException.Kind.NEWER_FORMAT,
          "log store "
              + storeName
              + " has format version "
              + value[0]
              + ", but this release supports versions up to "
              + newest
              + "; run the newer release that wrote it");
    }
    return ByteBuffer.wrap(value).limit(length).position(1);
  }

  private static StorageException damaged(
      String storeName, Family family, byte[] key, String what) {
    String record =
        family == Family.LOG
            ? "entry " + indexOf(key) + " of group " + groupOf(key)
            : "record " + HexFormat.of().formatHex(key);
    return damaged(storeName, record + " in family '" + family.storedName() + "': " + what);
  }

  /** Creates the standard exception for a corrupt log. */
  static StorageException damaged(String storeName, String what) {
    return new StorageException(
        StorageException.Kind.DAMAGED,
        "log store "
            + storeName
            + " is damaged: "
            + what
            + ". The node must not vote or serve requests from it; check the disk. "
            + StorageException.REJOIN_ADVICE);
  }
}
