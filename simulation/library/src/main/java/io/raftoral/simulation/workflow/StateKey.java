package io.raftoral.simulation.workflow;

import com.google.protobuf.Message;
import io.raftoral.proto.v1.WorkflowProto;
import io.raftoral.workflow.internal.engine.state.codec.KeyLayout;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.HexFormat;
import org.jspecify.annotations.Nullable;

/**
 * A state store key that can be used in maps. It is decoded from the documented layout ({@code
 * KeyLayout}), independently of the code under test. Below, {@code name:n} is a field of n bytes,
 * and a slot is a partition of the workflow IDs:
 *
 * <pre>
 * group:8 slot:2 'R' run:8 3 depth:1 (fork:4 child:4)* last position:8   a record of a journal
 * group:8 slot:2 'I' workflow id                                          the newest run of the id
 * group:8 slot:2 'R' run:8 1                                              the head of a run
 * group:8 0xFFFF 'F' 2 or 3                                               an entry of the expiry index
 * </pre>
 */
public final class StateKey {
  /** An upper bound for scans, which sorts after every key. */
  static final byte[] END = {-1, -1, -1, -1, -1, -1, -1, -1, -1};

  private static final int KIND_OFFSET = 10;
  private static final int RUN_OFFSET = 11;
  private static final int PART_OFFSET = 19;
  private static final int DEPTH_OFFSET = 20;
  private static final int JOURNAL = 3;
  private static final int INBOX = 5;
  private static final int EXPIRY_ENTRY = 2;
  private static final int GROUP_BYTES = 8;

  /** The slot of records that belong to the whole group. */
  private static final int NO_RUN_SLOT = 0xFFFF;

  private final byte[] bytes;
  private final int hash;

  public StateKey(byte[] bytes) {
    this.bytes = bytes;
    this.hash = Arrays.hashCode(bytes);
  }

  byte[] bytes() {
    return bytes;
  }

  /** Whether it lies in {@code [from, to)}. */
  boolean isWithin(byte[] from, byte[] to) {
    return Arrays.compareUnsigned(bytes, from) >= 0 && Arrays.compareUnsigned(bytes, to) < 0;
  }

  /** Whether this is the key of a journal record. */
  public boolean isJournal() {
    return bytes.length > DEPTH_OFFSET
        && bytes[KIND_OFFSET] == 'R'
        && bytes[PART_OFFSET] == JOURNAL;
  }

  /** Whether this is the key of a run's immutable metadata. */
  public boolean isRunInfo() {
    return bytes.length == PART_OFFSET + 1
        && bytes[KIND_OFFSET] == 'R'
        && bytes[PART_OFFSET] == 0
        && isOfRun();
  }

  /** Whether this is the key of a workflow ID record. */
  public boolean isId() {
    return bytes.length > KIND_OFFSET && bytes[KIND_OFFSET] == 'I' && isOfRun();
  }

  /** Returns the ID in this key. */
  public String workflowId() {
    return new String(
        bytes, KIND_OFFSET + 1, bytes.length - KIND_OFFSET - 1, StandardCharsets.UTF_8);
  }

  public boolean isRunHead() {
    return bytes.length == PART_OFFSET + 1
        && bytes[KIND_OFFSET] == 'R'
        && bytes[PART_OFFSET] == 1
        && isOfRun();
  }

  /** Returns the execution ID if this is the key of an execution record; otherwise null. */
  public @Nullable String execution() {
    return isOfGroup(bytes) && bytes[KIND_OFFSET] == 'W' ? workflowId() : null;
  }

  /** Whether it lists a finished run in the expiry index. */
  boolean isExpiryEntry() {
    return isOfGroup(bytes) && bytes[KIND_OFFSET] == 'F' && bytes[KIND_OFFSET + 1] >= EXPIRY_ENTRY;
  }

  /**
   * Whether engine threads read this record without a lock. They read run and branch heads under
   * the run's lock.
   */
  static boolean isReadWithoutLock(byte[] key) {
    return key.length > KIND_OFFSET
        && (key[KIND_OFFSET] == 'I'
            || key.length > PART_OFFSET
                && key[KIND_OFFSET] == 'R'
                && (key[PART_OFFSET] == JOURNAL || key[PART_OFFSET] == INBOX));
  }

  /** Whether this is the key of any record of a run. */
  public boolean isOfRun() {
    return bytes.length > KIND_OFFSET && !isOfGroup(bytes);
  }

  /** Whether it belongs to the group, and not to one of the slots. */
  static boolean isOfGroup(byte[] key) {
    return key.length > KIND_OFFSET
        && ByteBuffer.wrap(key).getShort(GROUP_BYTES) == (short) NO_RUN_SLOT;
  }

  /** Returns the time in the key of a schedule's due time, or -1 for any other key. */
  public long scheduleDueMs() {
    return isOfSchedule() && bytes[KIND_OFFSET] == 'D'
        ? ByteBuffer.wrap(bytes).getLong(KIND_OFFSET + 1)
        : -1;
  }

  /** Returns the schedule in the key of a due time. */
  public String scheduleId() {
    return KeyLayout.scheduleDueId(bytes);
  }

  /** Whether this is the key of a schedule or of its due time. */
  public boolean isOfSchedule() {
    return bytes.length > KIND_OFFSET
        && !isOfRun()
        && (bytes[KIND_OFFSET] == 'C' || bytes[KIND_OFFSET] == 'D');
  }

  /** Returns the prototype of the stored protobuf message, or null if the value is not one. */
  public @Nullable Message message() {
    if (bytes[KIND_OFFSET] == 'C') {
      return WorkflowProto.Schedule.getDefaultInstance();
    }
    if (bytes[KIND_OFFSET] != 'R' || !isOfRun()) {
      return null;
    }
    return switch (bytes[PART_OFFSET]) {
      case 0 -> WorkflowProto.RunInfo.getDefaultInstance();
      case 1 -> WorkflowProto.RunHead.getDefaultInstance();
      case JOURNAL -> WorkflowProto.JournalRecord.getDefaultInstance();
      case 4 -> WorkflowProto.BranchHead.getDefaultInstance();
      case INBOX -> WorkflowProto.InboxRecord.getDefaultInstance();
      case 6 -> WorkflowProto.RequestRecord.getDefaultInstance();
      case 8 -> WorkflowProto.ProgressRecord.getDefaultInstance();
      default -> null;
    };
  }

  /** The run of a journal's record. */
  public long run() {
    return ByteBuffer.wrap(bytes).getLong(RUN_OFFSET);
  }

  /** The last position of a journal's record. */
  public long position() {
    return ByteBuffer.wrap(bytes).getLong(bytes.length - Long.BYTES);
  }

  /**
   * Returns the branch path of a journal record as commands encode it: the fork position and child
   * number at each nesting level.
   */
  public byte[] path() {
    return Arrays.copyOfRange(bytes, DEPTH_OFFSET + 1, bytes.length - Long.BYTES);
  }

  /**
   * The branch of a journal's record in display form: {@code position.child.} for each fork, empty
   * for the main one.
   */
  public String label() {
    return bytes[DEPTH_OFFSET] == 0 ? "" : label(path());
  }

  /** Formats a branch path for display. */
  public static String label(byte[] path) {
    StringBuilder label = new StringBuilder();
    ByteBuffer forks = ByteBuffer.wrap(path);
    while (forks.hasRemaining()) {
      label.append(forks.getInt()).append('.').append(forks.getInt()).append('.');
    }
    return label.toString();
  }

  /** The kind of record, and what follows in hexadecimal numbers. */
  @Override
  public String toString() {
    return (char) bytes[KIND_OFFSET]
        + " "
        + HexFormat.of().formatHex(bytes, KIND_OFFSET + 1, bytes.length);
  }

  @Override
  public boolean equals(@Nullable Object other) {
    return other instanceof StateKey that && Arrays.equals(bytes, that.bytes);
  }

  @Override
  public int hashCode() {
    return hash;
  }
}
