package io.raftoral.simulation.workload;

import static io.raftoral.simulation.workload.ProgramCheck.require;

import io.raftoral.workflow.HistoryEntry;
import io.raftoral.workflow.internal.base.RecordedRule;
import java.net.ConnectException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * The reference interpreter against which {@link ProgramCheck} validates finished runs. It executes
 * one branch of a {@link Program} sequentially, without an engine, and takes every outcome from the
 * journal. A mismatch between program and journal means that the engine executed the run
 * incorrectly.
 */
final class BranchReplay {
  /** The effects and forks, which may outlast a cancellation. */
  private static final String OUTLASTING = "lxmrheRV(<{";

  /** The effects, awaited children and sagas, which are the steps of an enclosing saga. */
  private static final String STEPS = "lxmrheRV+[";

  /** An open saga. Its one compensation covers only its first step. */
  private static final class OpenSaga {
    int steps;
  }

  private final JournalCursor cursor;

  /** The format whose rules the run follows. */
  private final int format;

  /** The innermost saga of this branch or an ancestor, or null. */
  private @Nullable OpenSaga saga;

  private int outlastingSteps;
  private long variable;
  private final List<Long> list = new ArrayList<>();

  /** By quoted key, in the order of the recorded JSON. */
  private final Map<String, Long> map;

  BranchReplay(JournalCursor cursor, int format) {
    this.cursor = cursor;
    this.format = format;
    map = RecordedRule.ORDERED_VALUES.isIn(format) ? new LinkedHashMap<>() : new TreeMap<>();
  }

  /** Interprets the branch, and returns its result or throws its exception. */
  long run(String program) {
    for (int i = 0; i < program.length(); i++) {
      if (OUTLASTING.indexOf(program.charAt(i)) >= 0) {
        outlastingSteps++;
      }
      if (saga != null && STEPS.indexOf(program.charAt(i)) >= 0 && !cursor.isAtEnd()) {
        saga.steps++;
      }
      cursor.setMayPursue(false);
      switch (program.charAt(i)) {
        case 'a' -> {
          variable = cursor.seen();
          cursor.assigned(cursor.take("assign"));
        }
        case 'U' -> {
          variable ^= cursor.seen();
          cursor.assigned("" + variable);
          cursor.see(variable);
        }
        case 'L' -> {
          list.add(cursor.seen());
          cursor.assigned(list.toString().replace(" ", ""));
        }
        case 'M' -> {
          map.put("\"" + i + '"', cursor.seen());
          cursor.assigned(map.toString().replace(" ", "").replace('=', ':'));
        }
        case 'g' -> cursor.see(Program.firstRandom(UUID.fromString(cursor.take("uuid").value())));
        case 'j' -> {
          cursor.now();
          cursor.see(cursor.lengthSeenByCode());
        }
        case 'c' -> cursor.see(cursor.take("compute").value());
        case 'n' -> cursor.see(cursor.now().value());
        case 'u' -> cursor.see(cursor.take("uuid").value());
        case 't' -> cursor.sleep(Program.shortSleep(i));
        case 'T' -> cursor.sleep(Program.LONG_SLEEP);
        case 'k' -> {}
        case 'l', 'x' -> cursor.see(outcome(effect(cursor.seen())));
        case 'm' -> cursor.see(outcome(effectOnce(cursor.seen())));
        case 'r', 'h' -> cursor.see(replayWithRetries(cursor.seen(), false));
        case 'e' -> cursor.see(withTotalTimeout(cursor.seen()));
        case 'R', 'V' -> cursor.see(replayWithRetries(cursor.seen(), true));
        case 's' -> {
          long deadlineMs = cursor.timer(Program.WAIT_TIMEOUT);
          HistoryEntry event = cursor.await("signal", "timer-fired");
          cursor.see(cursor.fired(event, deadlineMs) ? Program.NOTHING : event.value());
        }
        case 'S' -> cursor.see(cursor.await("signal").value());
        case 'p' -> {
          HistoryEntry found = cursor.poll();
          cursor.see(found == null ? Program.NOTHING : found.value());
        }
        case 'w' -> {
          long targetUpdateCount = cursor.updates() + 1;
          long deadlineMs = cursor.timer(Program.WAIT_TIMEOUT);
          HistoryEntry event = cursor.await(targetUpdateCount, "timer-fired");
          cursor.see(event == null || !cursor.fired(event, deadlineMs));
        }
        case 'W' -> cursor.awaitUpdate();
        case 'q' -> cursor.see(!cursor.take("version").value().equals("0"));
        case 'v' -> cursor.see(cursor.take("version").value());
        case '!' -> throw new Program.Declined();
        // The rest belongs to the next run, so this one can only have been ended externally.
        case '~' ->
            throw new ProgramCheck.CheckFailure(
                "a run that continues as new ends as \"" + cursor.next().kind() + '"');
        default -> i = block(program, i);
      }
    }
    return cursor.seen();
  }

  private String effect(long inputHash) {
    return effect(inputHash, true);
  }

  private String effect(long inputHash, boolean cancellable) {
    EffectLedger.Place place = cursor.startEffect(inputHash);
    // An effect starts only after all earlier entries are committed. That does not apply to the
    // entries of handlers that run during the effect.
    cursor.commits();
    while (true) {
      cursor.continueEffect(place);
      // An interrupted effect takes time to end, and handlers may run meanwhile.
      if (cancellable && List.of("cancel", "effect").contains(cursor.next().kind())) {
        if (cursor.hasNewOwner()) {
          onDoubt();
        }
        cursor.cancellable();
      }
      if (cursor.next().kind().equals("effect")) {
        // An attempt that is too late to start does not wait, so messages stay for the next step.
        if (!cursor.next().value().contains("the total timeout expired before attempt")) {
          cursor.nothingToHandle();
        }
        return cursor.takeEvent("effect").value();
      }
      cursor.handled();
    }
  }

  /** Replays an at-most-once effect. Once it has started, its outcome precedes a cancellation. */
  private String effectOnce(long inputHash) {
    EffectLedger.Place place = cursor.startEffect(inputHash);
    while (!List.of("cancel", "effect").contains(cursor.next().kind())) {
      if (cursor.next().kind().equals("intent")) {
        cursor.take("intent");
      } else {
        cursor.handled();
      }
      cursor.continueEffect(place);
    }
    if (cursor.next().kind().equals("cancel")) {
      cursor.cancellable();
    }
    return cursor.takeEvent("effect").value();
  }

  private String replayWithRetries(long inputHash, boolean once) {
    for (int attempt = 1; ; attempt++) {
      String value = once ? effectOnce(inputHash) : effect(inputHash);
      boolean shouldRetry =
          outcome(value).equals(Program.FAILED)
              && attempt < Program.ATTEMPTS
              && (!once
                  || value.startsWith(ConnectException.class.getName())
                  || value.startsWith(Program.RULED_OUT));
      if (!shouldRetry) {
        return outcome(value);
      }
      onDoubt();
      cursor.backOff(Program.RETRY.backoffAfter(attempt));
    }
  }

  /** Replays an effect with a total timeout across its attempts. */
  private String withTotalTimeout(long inputHash) {
    HistoryEntry start = cursor.now();
    long deadlineMs = cursor.timeAt(start) + Program.TOTAL_TIMEOUT.toMillis();
    for (int attempt = 1; ; attempt++) {
      String value = outcome(effect(inputHash));
      if (!value.equals(Program.FAILED) || attempt == Program.ATTEMPTS) {
        return value;
      }
      Duration backoff = Program.RETRY.backoffAfter(attempt);
      long nextMs = cursor.timeAt(cursor.now()) + backoff.toMillis();
      if (nextMs >= deadlineMs + cursor.postponedMs(start)) {
        return value;
      }
      onDoubt();
      cursor.backOff(backoff);
    }
  }

  /** Whether the run's sagas pursue steps in doubt, and keep a last step that nothing undoes. */
  private boolean resolvesDoubt() {
    return RecordedRule.SAGAS_RESOLVE_DOUBT.isIn(format);
  }

  /** Called when an attempt has failed, or a lost owner may have begun it. */
  private void onDoubt() {
    cursor.setMayPursue(resolvesDoubt() && saga != null);
  }

  private static String outcome(String value) {
    return value.equals(Program.UNKNOWN) || ProgramCheck.isNumber(value) ? value : Program.FAILED;
  }

  private int block(String program, int open) {
    Program.Block block = Program.Block.at(program, open);
    String first = block.parts().getFirst();
    switch (program.charAt(open)) {
      case '(' -> replayFork("fork-all", block);
      case '<' -> replayFork("fork-race", block);
      case '{' -> replayFork("fork-any", block);
      case '[' -> saga(first);
      case '+' -> {
        replayChildStart(first);
        String value = awaitChild();
        cursor.see(
            value.chars().allMatch(c -> c == '-' || Character.isDigit(c)) ? value : Program.FAILED);
      }
      case '*' -> cursor.see(replayChildStart(first));
      default -> throw new IllegalStateException("no such operation: " + program.charAt(open));
    }
    return block.end();
  }

  private String replayChildStart(String program) {
    cursor.cancellable();
    HistoryEntry start = cursor.take("child-start");
    require(
        start.value().equals('"' + program + '"'),
        "child " + start.name() + " was given " + start.value());
    return start.name();
  }

  private String awaitChild() {
    return cursor.await("child-end").value();
  }

  private void saga(String steps) {
    int before = outlastingSteps;
    OpenSaga outer = saga;
    OpenSaga own = new OpenSaga();
    saga = own;
    cursor.carryOn();
    try {
      run(steps);
      cursor.setMayPursue(false);
      if (outlastingSteps > before) {
        cursor.receiveDeferredCancellation();
      }
      cursor.endSaga(resolvesDoubt() && own.steps > 1);
    } catch (Program.Declined declined) {
      compensate();
      cursor.see(Program.FAILED);
    } catch (JournalCursor.Cancelled cancelled) {
      compensate();
      throw cancelled;
    } finally {
      saga = outer;
    }
  }

  /** Replays a compensation, which cannot be cancelled. */
  private void compensate() {
    cursor.holdUpdates();
    cursor.see(outcome(effect(cursor.seen(), false)));
  }

  /** How a branch ended: by returning {@code value}, or by throwing. */
  private record Ended(long value, @Nullable RuntimeException thrown) {}

  private void replayFork(String kind, Program.Block block) {
    cursor.cancellable();
    HistoryEntry fork = cursor.take(kind);
    List<Ended> ends = new ArrayList<>();
    List<JournalCursor> branches = cursor.branches(fork, block.parts().size());
    for (JournalCursor child : branches) {
      ends.add(branch(child, block.parts().get(ends.size())));
    }
    cursor.onJoined(branches);
    String decidedBy = cursor.awaitUncancellable("join").value();
    boolean awaitedAllBranches = decidedBy.equals("all");
    int decidingBranch =
        awaitedAllBranches ? 0 : Integer.parseInt(decidedBy.substring("branch ".length()));
    Ended end = ends.get(decidingBranch);
    require(
        !(end.thrown() instanceof JournalCursor.Stopped),
        "branch " + decidingBranch + " decided the join before it ended");
    boolean failed = end.thrown() != null;
    if (kind.equals("fork-all") && awaitedAllBranches) {
      for (Ended each : ends) {
        require(
            each.thrown() == null, "the join reports that all branches succeeded, but one failed");
        cursor.see(each.value());
      }
      return;
    }
    boolean isValidJoin =
        switch (kind) {
          case "fork-all" -> failed;
          case "fork-any" -> failed == awaitedAllBranches;
          default -> !awaitedAllBranches;
        };
    require(isValidJoin, "branch " + decidingBranch + " cannot have decided the join of " + kind);
    if (awaitedAllBranches) {
      // Every branch of an any has thrown, and a cancellation takes precedence over failures.
      for (Ended each : ends) {
        if (each.thrown() instanceof JournalCursor.Cancelled cancelled) {
          throw cancelled;
        }
      }
    }
    if (end.thrown() != null) {
      throw end.thrown();
    }
    cursor.see(end.value());
  }

  private Ended branch(JournalCursor child, String program) {
    BranchReplay replay = new BranchReplay(child, format);
    replay.saga = saga;
    RuntimeException thrown = null;
    long value = 0;
    try {
      value = replay.run(program);
    } catch (Program.Declined | JournalCursor.Cancelled ended) {
      thrown = ended;
    } catch (JournalCursor.Stopped stopped) {
      return new Ended(0, stopped);
    }
    if (child.isAtEnd()) {
      return new Ended(0, new JournalCursor.Stopped("cut short"));
    }
    child.end("branch-end");
    return new Ended(value, thrown);
  }
}
