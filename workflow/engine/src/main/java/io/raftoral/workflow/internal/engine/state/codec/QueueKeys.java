package io.raftoral.workflow.internal.engine.state.codec;

import io.raftoral.workflow.internal.engine.state.codec.KeyLayout.Range;
import io.raftoral.workflow.internal.wire.Holder;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.regex.Pattern;

/**
 * The layout of one queue's keys in the state store, below the queue's prefix; see {@link
 * KeyLayout} for the notation. A <em>waiter</em> is a run or side effect that waits for a permit,
 * and its <em>ticket</em> is its sequence number in the queue.
 *
 * <pre>
 * 1 ticket:8                          run:8 slot:2, or node:8 generation:8 number:8: the waiters, in log order
 * 2 length:2 key priority:1 ticket:8  the same by per-key queue, except the first waiters, which QueueKey lists
 * 3 priority:1 turn:8                 the key whose per-key queue has this round-robin position
 * 4 key                               QueueKey, for a key without a number
 * 5 run:8                             QueuePlace: a run's permit
 * 6 node:8 generation:8 number:8      QueuePlace: a side effect's permit
 * 7 deduplication key                 run:8: the waiting run that has this key
 * 8 number:8                          QueueKey, for a numbered key: see {@code ConcurrencyKeyTable}
 * </pre>
 *
 * <p>Tickets, round-robin positions, permits, numbered keys and the per-key queues of the empty key
 * are stored in {@link RecordPage}s. Other per-key queues are not, because two of their records
 * would rarely share a page.
 */
public final class QueueKeys {
  /**
   * The placeholder process that holds all parked waiters, which are the waiting side effects of
   * sleeping runs. It sends no heartbeats and never times out.
   */
  public static final Holder PARKED_HOLDER = Holder.NOBODY;

  private static final byte TICKET = 1;
  private static final byte KEY_QUEUE = 2;
  private static final byte POSITION = 3;
  private static final byte KEY = 4;
  private static final byte RUN_PERMIT = 5;
  private static final byte EFFECT_PERMIT = 6;
  private static final byte DEDUPLICATION = 7;
  private static final byte NUMBERED_KEY = 8;

  /** The length of a reference to a waiting run. */
  public static final int RUN_REF_BYTES = Long.BYTES + Short.BYTES;

  /** The end of the key of a ticket, of a run's permit or of a side effect's permit. */
  private static final Pattern CURSOR = Pattern.compile("|0[15][0-9a-f]{16}|06[0-9a-f]{48}");

  private final byte[] prefix;

  QueueKeys(byte[] prefix) {
    this.prefix = prefix;
  }

  /** Whether a queue's store key, whose prefix ends at {@code part}, belongs to a paged record. */
  static boolean isPaged(byte[] key, int part) {
    return switch (key[part]) {
      case TICKET, POSITION, RUN_PERMIT, EFFECT_PERMIT, NUMBERED_KEY -> true;
      case KEY_QUEUE -> key[part + 1] == 0 && key[part + 2] == 0;
      default -> false;
    };
  }

  /** Whether a waiter reference is to a run rather than a side effect. */
  public static boolean isRun(byte[] ref) {
    return ref.length == RUN_REF_BYTES;
  }

  public byte[] ticket(long ticket) {
    return newKey(TICKET, Long.BYTES).putLong(ticket).array();
  }

  public Range tickets(long from) {
    return new Range(ticket(from), newKey(KEY_QUEUE, 0).array());
  }

  public byte[] keyQueue(String key, int priority, long ticket) {
    byte[] bytes = bytes(key);
    return newKey(KEY_QUEUE, Short.BYTES + bytes.length + 1 + Long.BYTES)
        .putShort((short) bytes.length)
        .put(bytes)
        .put((byte) priority)
        .putLong(ticket)
        .array();
  }

  public Range keyQueue(String key, int priority, long from, long to) {
    return new Range(keyQueue(key, priority, from), keyQueue(key, priority, to));
  }

  public byte[] position(int priority, long turn) {
    return newKey(POSITION, 1 + Long.BYTES).put((byte) priority).putLong(turn).array();
  }

  public Range positions(int priority, long from) {
    return new Range(position(priority, from), position(priority + 1, 0));
  }

  /** Returns the ticket, round-robin position or other number at the end of a key. */
  public static long trailingNumber(byte[] key) {
    return ByteBuffer.wrap(key).getLong(key.length - Long.BYTES);
  }

  public byte[] key(String key) {
    byte[] bytes = bytes(key);
    return newKey(KEY, bytes.length).put(bytes).array();
  }

  public Range namedKeys() {
    return new Range(key(""), newKey(RUN_PERMIT, 0).array());
  }

  /** The inverse of {@link #key(String)}. */
  public String keyName(byte[] key) {
    int start = prefix.length + 1;
    return new String(key, start, key.length - start, StandardCharsets.UTF_8);
  }

  public byte[] key(long number) {
    return newKey(NUMBERED_KEY, Long.BYTES).putLong(number).array();
  }

  public Range numberedKeys() {
    return new Range(key(0), key(-1));
  }

  public byte[] permit(long run) {
    return newKey(RUN_PERMIT, Long.BYTES).putLong(run).array();
  }

  /** Returns the key of a side effect's permit. */
  public byte[] permit(byte[] ref) {
    return newKey(EFFECT_PERMIT, ref.length).put(ref).array();
  }

  public Range effectPermits() {
    return new Range(permit(new byte[3 * Long.BYTES]), newKey(DEDUPLICATION, 0).array());
  }

  /** Returns the range of the permits that sleeping runs have yet to claim. */
  public Range parkedPermits() {
    return new Range(permit(effectRef(PARKED_HOLDER, 0)), permit(effectRef(PARKED_HOLDER, -1)));
  }

  /** Returns the range of all permits: those of runs, then those of side effects. */
  public Range permits() {
    return new Range(permit(0), newKey(DEDUPLICATION, 0).array());
  }

  /** Returns the cursor by which clients continue a list after the record with this key. */
  public String cursor(byte[] key) {
    return HexFormat.of().formatHex(key, prefix.length, key.length);
  }

  /** Whether a string is empty or has the form of a cursor. */
  public static boolean isCursor(String text) {
    return CURSOR.matcher(text).matches();
  }

  /** Returns the part of a range from a cursor on; all of it if the cursor is not in it. */
  public Range from(String cursor, Range range) {
    byte[] end = HexFormat.of().parseHex(cursor);
    byte[] key = ByteBuffer.allocate(prefix.length + end.length).put(prefix).put(end).array();
    return Arrays.compareUnsigned(key, range.from()) > 0
            && Arrays.compareUnsigned(key, range.to()) < 0
        ? new Range(key, range.to())
        : range;
  }

  public byte[] deduplication(String key) {
    byte[] bytes = bytes(key);
    return newKey(DEDUPLICATION, bytes.length).put(bytes).array();
  }

  private ByteBuffer newKey(byte part, int extraBytes) {
    return ByteBuffer.allocate(prefix.length + 1 + extraBytes).put(prefix).put(part);
  }

  private static byte[] bytes(String text) {
    return text.getBytes(StandardCharsets.UTF_8);
  }

  /** Returns the reference by which a queue identifies a permit request of a side effect. */
  public static byte[] effectRef(Holder holder, long number) {
    return ByteBuffer.allocate(3 * Long.BYTES)
        .putLong(holder.node())
        .putLong(holder.life())
        .putLong(number)
        .array();
  }
}
