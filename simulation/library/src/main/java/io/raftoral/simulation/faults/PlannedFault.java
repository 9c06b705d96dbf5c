package io.raftoral.simulation.faults;

import java.util.Arrays;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * One fault of a plan, and the event that triggers it, as in {@code crash 1000ms after step 2.1}.
 *
 * <p>A plan is generated without knowing the workload, so it numbers <em>sites</em> in the order in
 * which the test first reaches them. The example means the first execution of the second distinct
 * step name. A step that follows a long loop thus has a small number, and a fault whose site is
 * never reached does nothing.
 *
 * <p>Users keep this text in regression tests. The names of the enum constants, and what a site
 * counts, must therefore never change.
 *
 * @param durationMs how long the fault lasts; 0 if its action has no duration
 * @param occurrence which visit of the site triggers the fault, from 1
 */
public record PlannedFault(
    Action action, long durationMs, Trigger trigger, int site, int occurrence) {
  /** Well below the time after which a simulated test gives up waiting. */
  private static final long MAX_NODE_FAULT_MS = 10_000;

  private static final long MAX_DELAY_MS = 3_600_000;
  private static final Pattern TEXT =
      Pattern.compile("([a-z-]+)(?: (\\d{1,9})ms)? ([a-z]+ [a-z]+) (\\d{1,9})\\.(\\d{1,9})");

  /** The groups of actions that a test can select. */
  public enum Kind {
    CRASH,
    PARTITION,
    MESSAGE,
    PAUSE,
    DISK,
    SNAPSHOT,
    CALL,
    CLIENT;

    /** Returns the kind with this name, in lower case. */
    public static Kind named(String name) {
      return constant(values(), '-', "kind of fault", name);
    }
  }

  /** What goes wrong. */
  public enum Action {
    CRASH(Kind.CRASH),
    POWER_CUT(Kind.CRASH),
    CRASH_ALL(Kind.CRASH),
    ISOLATE(Kind.PARTITION),
    CUT_OUTGOING(Kind.PARTITION),
    CUT_INCOMING(Kind.PARTITION),
    BAD_NETWORK(Kind.MESSAGE),
    PAUSE(Kind.PAUSE),
    SLOW_DISK(Kind.DISK),
    LOSE_DISK(Kind.DISK),
    CATCH_UP(Kind.SNAPSHOT),
    DELAY(Kind.CALL),
    FAIL(Kind.CALL),
    LOSE_REPLY(Kind.CALL),
    REFUSE(Kind.CLIENT),
    LOSE_REQUEST(Kind.CLIENT),
    LOSE_RESPONSE(Kind.CLIENT);

    private final Kind kind;

    Action(Kind kind) {
      this.kind = kind;
    }

    public Kind kind() {
      return kind;
    }

    /** Whether it strikes the cluster, and not a call. */
    public boolean isNodeFault() {
      return kind != Kind.CALL && kind != Kind.CLIENT;
    }

    private long maxDurationMs() {
      return isNodeFault() ? MAX_NODE_FAULT_MS : this == DELAY ? MAX_DELAY_MS : 0;
    }
  }

  /** The events that trigger faults. Each numbers its own sites. */
  public enum Trigger {
    /** A step is about to execute. A site is a step name. */
    BEFORE_STEP,
    /** A step has executed, and its outcome is not committed. A site is a step name. */
    AFTER_STEP,
    /** A journal entry is committed. A site is an entry's kind and, for a step, its name. */
    AFTER_COMMIT,
    /** The test has sent a command. A site is a command's kind and name. */
    DURING_REQUEST,
    /** A step makes a simulated call. A site is a step name and the call's place in the step. */
    AT_CALL,
    /** The test calls its client. A site is a request's kind and name. */
    AT_CLIENT
  }

  /** Validates the fault. */
  public PlannedFault {
    boolean fitsTrigger =
        switch (action.kind) {
          case CALL -> trigger == Trigger.AT_CALL;
          case CLIENT -> trigger == Trigger.AT_CLIENT;
          default -> trigger != Trigger.AT_CLIENT;
        };
    if (!fitsTrigger) {
      throw new IllegalArgumentException(
          text(action, '-') + " cannot happen " + text(trigger, ' '));
    }
    long maxMs = action.maxDurationMs();
    if (durationMs < Math.min(1, maxMs) || durationMs > maxMs) {
      throw new IllegalArgumentException(
          text(action, '-') + (maxMs == 0 ? " has no duration" : " lasts 1 to " + maxMs + "ms"));
    }
    if (site < 1 || occurrence < 1) {
      throw new IllegalArgumentException("sites and their occurrences are numbered from 1");
    }
  }

  static PlannedFault parse(String text) {
    Matcher parts = TEXT.matcher(text);
    if (!parts.matches()) {
      throw new IllegalArgumentException(
          "\"" + text + "\" is not a fault like \"crash 1000ms after step 2.1\"");
    }
    return new PlannedFault(
        constant(Action.values(), '-', "fault", parts.group(1)),
        parts.group(2) == null ? 0 : Long.parseLong(parts.group(2)),
        constant(Trigger.values(), ' ', "trigger", parts.group(3)),
        Integer.parseInt(parts.group(4)),
        Integer.parseInt(parts.group(5)));
  }

  private static <E extends Enum<E>> E constant(E[] all, char space, String what, String name) {
    for (E each : all) {
      if (text(each, space).equals(name)) {
        return each;
      }
    }
    throw new IllegalArgumentException(
        "\""
            + name
            + "\" is not a "
            + what
            + "; this release has "
            + Arrays.stream(all).map(each -> text(each, space)).toList());
  }

  private static String text(Enum<?> constant, char space) {
    return constant.name().toLowerCase(Locale.ROOT).replace('_', space);
  }

  @Override
  public String toString() {
    return text(action, '-')
        + (durationMs == 0 ? " " : " " + durationMs + "ms ")
        + text(trigger, ' ')
        + " "
        + site
        + "."
        + occurrence;
  }
}
