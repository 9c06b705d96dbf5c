package io.raftoral.workflow.payload;

import io.raftoral.workflow.Effect;
import java.lang.reflect.Method;
import java.lang.reflect.Parameter;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;

/**
 * What a method is called with, so short that it is recorded with the method's outcome: replicas
 * find out whether they would have called it with the same. Two bytes stand for the code that calls
 * it, since other releases may well do something else; three bytes for each argument, zeros for one
 * that cannot be compared.
 *
 * @param site the method, or null for a task
 * @param prints not to be changed
 */
public record ArgumentPrints(@Nullable Site site, byte[] prints) {
  /** In place of arguments that are not known. */
  public static final byte[] UNKNOWN = {};

  private static final int HEAD = 2;
  private static final int EACH = 3;

  /** How many arguments are looked at. */
  private static final int MAX_ARGUMENTS = 16;

  /** An effect that can be told with what its method is called. */
  public interface Recorder<T extends @Nullable Object> extends Effect<T> {
    /**
     * A changed copy.
     *
     * @param arguments is given a hash of the workflow's code, before the effect begins, which may
     *     change them; and only if they are to be recorded
     */
    Effect<T> withArguments(IntFunction<ArgumentPrints> arguments);
  }

  /** A method whose arguments are compared. */
  public static final class Site {
    private final String shown;
    private final Method method;

    /**
     * A method.
     *
     * @param shown names it in reports
     */
    public Site(String shown, Method method) {
      this.shown = shown;
      this.method = method;
    }

    /**
     * What it is called with.
     *
     * @param code a hash of the code that calls it
     */
    public ArgumentPrints of(int code, @Nullable Object[] arguments) {
      return new ArgumentPrints(this, hash(code, arguments));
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

  /** Hashes a task's input. It reveals shifted calls, but a mere difference is not reported. */
  public static ArgumentPrints ofTask(@Nullable Object input) {
    return new ArgumentPrints(null, hash(0, new @Nullable Object[] {input}));
  }

  private static byte[] hash(int code, @Nullable Object[] arguments) {
    int count = Math.min(arguments.length, MAX_ARGUMENTS);
    byte[] prints = new byte[HEAD + count * EACH];
    prints[0] = (byte) (code >> Byte.SIZE);
    prints[1] = (byte) code;
    for (int i = 0; i < count; i++) {
      int print = ValuePrint.of(arguments[i]);
      for (int at = 0; at < EACH; at++) {
        prints[HEAD + i * EACH + at] = (byte) (print >> at * Byte.SIZE);
      }
    }
    return prints;
  }

  /**
   * Which argument differs from those that were recorded, the first one; null if none does, as far
   * as they can be compared.
   */
  public @Nullable String difference(byte[] recorded) {
    int index = firstDifference(recorded);
    return site != null && index >= 0 && Arrays.equals(recorded, 0, HEAD, prints, 0, HEAD)
        ? site.argument(index)
        : null;
  }

  /** Whether an argument differs from the recorded call, whichever code made that call. */
  public boolean differsFrom(byte[] recorded) {
    return firstDifference(recorded) >= 0;
  }

  /** Returns a key that is equal for calls with equal arguments, whichever code made them. */
  public static String key(byte[] prints) {
    return HexFormat.of().formatHex(prints, HEAD, prints.length);
  }

  private int firstDifference(byte[] recorded) {
    for (int from = HEAD; recorded.length == prints.length && from < prints.length; from += EACH) {
      int to = from + EACH;
      if (!Arrays.equals(recorded, from, to, prints, from, to)
          && isKnown(recorded, from)
          && isKnown(prints, from)) {
        return (from - HEAD) / EACH;
      }
    }
    return -1;
  }

  private static boolean isKnown(byte[] prints, int from) {
    return prints[from] != 0 || prints[from + 1] != 0 || prints[from + 2] != 0;
  }

  @Override
  public boolean equals(@Nullable Object other) {
    return other instanceof ArgumentPrints that
        && site == that.site
        && Arrays.equals(prints, that.prints);
  }

  @Override
  public int hashCode() {
    return Arrays.hashCode(prints);
  }
}
