package io.raftoral.workflow.engine.state.codec;

import io.raftoral.workflow.engine.state.codec.KeyLayout.Range;
import io.raftoral.workflow.engine.state.queue.EffectPlace;
import io.raftoral.workflow.engine.state.queue.KeptTurns;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;

/**
 * The layout of one queue's keys in the state store, below the queue's prefix; see {@link KeyLayout}.
 *
 * <pre>
 * 1 ticket:8                          run:8 slot:2, or node:8 generation:8 number:8: the waiters, in log order
 * 2 length:2 key priority:1 ticket:8  the same by per-key queue, except the first waiters, which QueueKey lists
 * 3 priority:1 turn:8                 the key whose per-key queue has this round-robin position
 * 4 key                               QueueKey, for a key without a number
 * 5 run:8                             QueuePlace: a run's permit
 * 6 node:8 generation:8 number:8      QueuePlace: a side effect's permit
 * 7 deduplication key                 run:8: the waiting run that has this key
 * 8 number:8                          QueueKey, for a numbered key: see {@code LiveKeys}
 * </pre>
 *
 * <p>Tickets, round-robin positions, permits, numbered keys and the per-key queues of the empty key are stored in
 * {@link RecordPage}s. Other per-key queues are not, because two of their records would rarely share a page.
 */
public final class QueueKeys {
  private static final byte TICKET = 1;
  private static final byte LINE = 2;
  private static final byte TURN = 3;
  private static final byte KEY = 4;
  private static final byte PLACE = 5;
  private static final byte EFFECT_PLACE = 6;
  private static final byte DUPLICATE = 7;
  private static final byte NUMBERED_KEY = 8;

  /** The length of a reference to a waiting run. */
  public static final int RUN_REF_BYTES = Long.BYTES + Short.BYTES;

  private final byte[] prefix;

  QueueKeys(byte[] prefix) {
    this.prefix = prefix;
  }

  /** Whether a queue's store key, whose prefix ends at {@code part}, belongs to a paged record. */
  static boolean isPaged(byte[] key, int part) {
    return switch (key[part]) {
      case TICKET, TURN, PLACE, EFFECT_PLACE, NUMBERED_KEY -> true;
      case LINE -> key[part + 1] == 0 && key[part + 2] == 0;
      default -> false;
    };
  }

  /** Whether a waiter reference is to a run rather than a side effect. */
  public static boolean isRun(byte[] ref) {
    return ref.length == RUN_REF_BYTES;
  }

  public byte[] ticket(long ticket) {
    return part(TICKET, Long.BYTES).putLong(ticket).array();
  }

  public Range tickets(long from) {
    return new Range(ticket(from), part(LINE, 0).array());
  }

  public byte[] line(String key, int priority, long ticket) {
    byte[] bytes = bytes(key);
    return part(LINE, Short.BYTES + bytes.length + 1 + Long.BYTES)
        .putShort((short) bytes.length)
        .put(bytes)
        .put((byte) priority)
        .putLong(ticket)
        .array();
  }

  public Range line(String key, int priority, long from, long to) {
    return new Range(line(key, priority, from), line(key, priority, to));
  }

  public byte[] turn(int priority, long turn) {
    return part(TURN, 1 + Long.BYTES).put((byte) priority).putLong(turn).array();
  }

  public Range turns(int priority, long from) {
    return new Range(turn(priority, from), turn(priority + 1, 0));
  }

  /** Returns the ticket, round-robin position or other number at the end of a key. */
  public static long number(byte[] key) {
    return ByteBuffer.wrap(key).getLong(key.length - Long.BYTES);
  }

  public byte[] key(String key) {
    byte[] bytes = bytes(key);
    return part(KEY, bytes.length).put(bytes).array();
  }

  public byte[] key(long number) {
    return part(NUMBERED_KEY, Long.BYTES).putLong(number).array();
  }

  public Range numberedKeys() {
    return new Range(key(0), key(-1));
  }

  public byte[] place(long run) {
    return part(PLACE, Long.BYTES).putLong(run).array();
  }

  /** Returns the key of a side effect's permit. */
  public byte[] place(byte[] ref) {
    return part(EFFECT_PLACE, ref.length).put(ref).array();
  }

  public Range placesOfEffects() {
    return new Range(place(new byte[3 * Long.BYTES]), part(DUPLICATE, 0).array());
  }

  /** Returns the range of the permits that sleeping runs have yet to {@linkplain KeptTurns claim}. */
  public Range placesOfSleepers() {
    return new Range(place(EffectPlace.ref(KeptTurns.SLEEPERS, 0)), place(EffectPlace.ref(KeptTurns.SLEEPERS, -1)));
  }

  /** Returns the range of all permits: those of runs, then those of side effects. */
  public Range places() {
    return new Range(place(0), part(DUPLICATE, 0).array());
  }

  public byte[] duplicate(String key) {
    byte[] bytes = bytes(key);
    return part(DUPLICATE, bytes.length).put(bytes).array();
  }

  private ByteBuffer part(byte part, int more) {
    return ByteBuffer.allocate(prefix.length + 1 + more).put(prefix).put(part);
  }

  private static byte[] bytes(String text) {
    return text.getBytes(StandardCharsets.UTF_8);
  }
}
