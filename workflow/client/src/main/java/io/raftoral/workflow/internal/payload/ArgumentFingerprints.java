package io.raftoral.workflow.internal.payload;

import io.raftoral.workflow.Effect;
import java.lang.reflect.Method;
import java.lang.reflect.Parameter;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Short hashes of a call's arguments. They are recorded with the outcome, so that replicas can
 * check that they would have passed the same values. Two bytes identify the calling code, because
 * another build may pass different values. Each argument takes three bytes, which are zero if it
 * cannot be compared.
 *
 * @param site the method, or null for a task
 * @param prints the concatenated hashes, which must not be modified
 * @param values the hashed arguments
 */
public record ArgumentFingerprints(
    @Nullable Site site, byte[] prints, List<@Nullable Object> values) {
  /** The placeholder for unknown arguments. */
  public static final byte[] UNKNOWN = {};

  private static final int HEADER_BYTES = 2;
  private static final int BYTES_PER_ARGUMENT = 3;

  /** The maximum number of arguments hashed. */
  private static final int MAX_ARGUMENTS = 16;

  /** A side effect that can record its argument hashes. */
  public interface Recorder<T extends @Nullable Object> extends Effect<T> {
    /**
     * Returns a copy that records argument hashes.
     *
     * @param arguments computes them from the code fingerprint; it is called only if they are
     *     recorded, and before the side effect can mutate the arguments
     */
    Effect<T> withArguments(IntFunction<ArgumentFingerprints> arguments);
  }

  /** A method whose arguments are compared. */
  public static final class Site {
    private final String shown;
    private final Method method;

    /**
     * Creates the site of a method.
     *
     * @param shown its name in reports
     */
    public Site(String shown, Method method) {
      this.shown = shown;
      this.method = method;
    }

    /**
     * Hashes the arguments of a call.
     *
     * @param code a hash of the code that calls it
     */
    public ArgumentFingerprints of(int code, @Nullable Object[] arguments) {
      return new ArgumentFingerprints(this, hash(code, arguments), Arrays.asList(arguments));
    }

    private String argument(int index) {
      Parameter parameter = method.getParameters()[index];
      return (parameter.isNamePresent()
              ? "argument " + parameter.getName()
              : "argument " + (index + 1))
          + " of "
          + shown;
    }
  }

  /**
   * Hashes a task's input, or another single value. A difference matters only if the code has
   * changed, and is not a divergence otherwise.
   */
  public static ArgumentFingerprints ofValue(int code, @Nullable Object value) {
    @Nullable Object[] values = {value};
    return new ArgumentFingerprints(null, hash(code, values), Arrays.asList(values));
  }

  private static byte[] hash(int code, @Nullable Object[] arguments) {
    int count = Math.min(arguments.length, MAX_ARGUMENTS);
    byte[] prints = new byte[HEADER_BYTES + count * BYTES_PER_ARGUMENT];
    prints[0] = (byte) (code >> Byte.SIZE);
    prints[1] = (byte) code;
    for (int i = 0; i < count; i++) {
      int print = ValueFingerprint.of(arguments[i]);
      for (int at = 0; at < BYTES_PER_ARGUMENT; at++) {
        prints[HEADER_BYTES + i * BYTES_PER_ARGUMENT + at] = (byte) (print >> at * Byte.SIZE);
      }
    }
    return prints;
  }

  /** Returns the first comparable argument that differs from the recorded call, or null. */
  public @Nullable String difference(byte[] recorded) {
    int index = firstDifference(recorded);
    return site != null
            && index >= 0
            && Arrays.equals(recorded, 0, HEADER_BYTES, prints, 0, HEADER_BYTES)
        ? site.argument(index)
        : null;
  }

  /**
   * Whether other code has made the recorded call with another value. The order of parameters,
   * added fields and annotated renames do not count. The arguments must not have been mutated.
   */
  public boolean isChangedSince(byte[] recorded) {
    if (!differsFrom(recorded)
        || Arrays.equals(recorded, 0, HEADER_BYTES, prints, 0, HEADER_BYTES)) {
      return false;
    }
    return !Arrays.equals(
            Arrays.stream(split(recorded)).sorted().toArray(),
            Arrays.stream(split(prints)).sorted().toArray())
        && differsInValueFrom(recorded);
  }

  /** Like {@link #differsFrom}, but added fields and annotated renames do not count. */
  public boolean differsInValueFrom(byte[] recorded) {
    if (!differsFrom(recorded)) {
      return false;
    }
    int[] before = split(recorded);
    int[] now = split(prints);
    return IntStream.range(0, now.length)
        .filter(i -> before[i] != now[i] && before[i] != 0 && now[i] != 0)
        .anyMatch(i -> !ValueFingerprint.matchesBeforeEdits(values.get(i), before[i]));
  }

  private static int[] split(byte[] prints) {
    int[] hashes = new int[(prints.length - HEADER_BYTES) / BYTES_PER_ARGUMENT];
    for (int at = 0; at < hashes.length * BYTES_PER_ARGUMENT; at++) {
      hashes[at / BYTES_PER_ARGUMENT] |=
          Byte.toUnsignedInt(prints[HEADER_BYTES + at]) << (at % BYTES_PER_ARGUMENT * Byte.SIZE);
    }
    return hashes;
  }

  /** Whether an argument differs from the recorded call, whichever code made that call. */
  public boolean differsFrom(byte[] recorded) {
    return firstDifference(recorded) >= 0;
  }

  /** Whether the recorded call had these arguments, as far as its node could compare them. */
  public static boolean repeats(byte[] prints, byte[] recorded) {
    int[] now = split(prints);
    int[] before = split(recorded);
    return now.length == before.length
        && IntStream.range(0, now.length).allMatch(i -> before[i] == 0 || before[i] == now[i]);
  }

  /** Returns a key that is equal for calls with equal arguments, whichever code made them. */
  public static String key(byte[] prints) {
    return HexFormat.of().formatHex(prints, HEADER_BYTES, prints.length);
  }

  private int firstDifference(byte[] recorded) {
    for (int from = HEADER_BYTES;
        recorded.length == prints.length && from < prints.length;
        from += BYTES_PER_ARGUMENT) {
      int to = from + BYTES_PER_ARGUMENT;
      if (!Arrays.equals(recorded, from, to, prints, from, to)
          && isKnown(recorded, from)
          && isKnown(prints, from)) {
        return (from - HEADER_BYTES) / BYTES_PER_ARGUMENT;
      }
    }
    return -1;
  }

  private static boolean isKnown(byte[] prints, int from) {
    return prints[from] != 0 || prints[from + 1] != 0 || prints[from + 2] != 0;
  }

  @Override
  public boolean equals(@Nullable Object other) {
    return other instanceof ArgumentFingerprints that
        && site == that.site
        && Arrays.equals(prints, that.prints);
  }

  @Override
  public int hashCode() {
    return Arrays.hashCode(prints);
  }
}
