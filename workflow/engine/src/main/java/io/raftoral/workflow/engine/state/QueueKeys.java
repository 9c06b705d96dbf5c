package io.raftoral.workflow.engine.state;

import io.raftoral.workflow.engine.state.KeyLayout.Range;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;

/**
 * Where the state store has what belongs to one queue, behind the queue's own prefix; see {@link KeyLayout}.
 *
 * <pre>
 * 1 ticket:8                                 run:8 slot:2, or node:8 life:8 number:8: who waits, in the order of the log
 * 2 length:2 key priority:1 ticket:8         the same, line by line, but for the first ones that their QueueKey names
 * 3 priority:1 turn:8                        a key: whose line it is whose turn that is
 * 4 key                                      QueueKey, of a key without a number
 * 5 run:8                                    QueuePlace, of a run
 * 6 node:8 life:8 number:8                   QueuePlace, of a side effect
 * 7 deduplication key                        run:8: who waits under it
 * 8 number:8                                 QueueKey, of a key that has one: see {@link LiveKeys}
 * </pre>
 *
 * <p>Tickets, turns, places, numbered keys and the lines without a key are on {@link RecordPage}s.
 * Of a key's line there would seldom be two records on one.
 */
final class QueueKeys {
  private static final byte TICKET = 1;
  private static final byte LINE = 2;
  private static final byte TURN = 3;
  private static final byte KEY = 4;
  private static final byte PLACE = 5;
  private static final byte EFFECT_PLACE = 6;
  private static final byte DUPLICATE = 7;
  private static final byte NUMBERED_KEY = 8;

  /** How long the reference to a run is that waits. */
  static final int RUN_REF_BYTES = Long.BYTES + Short.BYTES;

  private final byte[] prefix;

  QueueKeys(byte[] prefix) {
    this.prefix = prefix;
  }

  /** Whether a key of a queue, whose prefix ends at {@code part}, is of a record on a page. */
  static boolean isPaged(byte[] key, int part) {
    return switch (key[part]) {
      case TICKET, TURN, PLACE, EFFECT_PLACE, NUMBERED_KEY -> true;
      case LINE -> key[part + 1] == 0 && key[part + 2] == 0;
      default -> false;
    };
  }

  /** Whether it is a run that waits under a ticket, and no side effect. */
  static boolean isRun(byte[] ref) {
    return ref.length == RUN_REF_BYTES;
  }

  byte[] ticket(long ticket) {
    return part(TICKET, Long.BYTES).putLong(ticket).array();
  }

  Range tickets(long from) {
    return new Range(ticket(from), part(LINE, 0).array());
  }

  byte[] line(String key, int priority, long ticket) {
    byte[] bytes = bytes(key);
    return part(LINE, Short.BYTES + bytes.length + 1 + Long.BYTES)
        .putShort((short) bytes.length)
        .put(bytes)
        .put((byte) priority)
        .putLong(ticket)
        .array();
  }

  Range line(String key, int priority, long from, long to) {
    return new Range(line(key, priority, from), line(key, priority, to));
  }

  byte[] turn(int priority, long turn) {
    return part(TURN, 1 + Long.BYTES).put((byte) priority).putLong(turn).array();
  }

  Range turns(int priority, long from) {
    return new Range(turn(priority, from), turn(priority + 1, 0));
  }

  /** The ticket, turn or other number at the end of a key. */
  static long number(byte[] key) {
    return ByteBuffer.wrap(key).getLong(key.length - Long.BYTES);
  }

  byte[] key(String key) {
    byte[] bytes = bytes(key);
    return part(KEY, bytes.length).put(bytes).array();
  }

  byte[] key(long number) {
    return part(NUMBERED_KEY, Long.BYTES).putLong(number).array();
  }

  Range numberedKeys() {
    return new Range(key(0), key(-1));
  }

  byte[] place(long run) {
    return part(PLACE, Long.BYTES).putLong(run).array();
  }

  /** The place of a side effect, which a process has asked for. */
  byte[] place(byte[] ref) {
    return part(EFFECT_PLACE, ref.length).put(ref).array();
  }

  Range placesOfEffects() {
    return new Range(place(new byte[3 * Long.BYTES]), part(DUPLICATE, 0).array());
  }

  /** Those that wait to be {@linkplain KeptTurns claimed}. */
  Range placesOfSleepers() {
    return new Range(place(EffectPlace.ref(KeptTurns.SLEEPERS, 0)), place(EffectPlace.ref(KeptTurns.SLEEPERS, -1)));
  }

  /** Those of runs, and then those of side effects. */
  Range places() {
    return new Range(place(0), part(DUPLICATE, 0).array());
  }

  byte[] duplicate(String key) {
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
