package io.raftoral.simulation.workload;

import static io.raftoral.simulation.workload.ProgramCheck.require;

import io.raftoral.workflow.HistoryEntry;
import java.net.ConnectException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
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

  private final JournalCursor cursor;
  private int outlastingSteps;
  private long variable;
  private final List<Long> list = new ArrayList<>();

  /** Sorted by quoted key, like the recorded JSON. */
  private final SortedMap<String, Long> map = new TreeMap<>();

  BranchReplay(JournalCursor cursor) {
    this.cursor = cursor;
  }

  /** Interprets the branch, and returns its result or throws its exception. */
  long run(String program) {
    for (int i = 0; i < program.length(); i++) {
      if (OUTLASTING.indexOf(program.charAt(i)) >= 0) {
        outlastingSteps++;
      }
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
      cursor.sleep(Program.RETRY.backoffAfter(attempt));
    }
  }

  /** Replays an effect with a total timeout across its attempts. */
  private String withTotalTimeout(long inputHash) {
    long deadlineMs = cursor.timeAt(cursor.now()) + Program.TOTAL_TIMEOUT.toMillis();
    for (int attempt = 1; ; attempt++) {
      String value = outcome(effect(inputHash));
      if (!value.equals(Program.FAILED) || attempt == Program.ATTEMPTS) {
        return value;
      }
      Duration backoff = Program.RETRY.backoffAfter(attempt);
      if (cursor.timeAt(cursor.now()) + backoff.toMillis() >= deadlineMs) {
        return value;
      }
      cursor.sleep(backoff);
    }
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
    try {
      run(steps);
      if (outlastingSteps > before) {
        cursor.receiveDeferredCancellation();
      }
      cursor.endSaga();
    } catch (Program.Declined declined) {
      compensate();
      cursor.see(Program.FAILED);
    } catch (JournalCursor.Cancelled cancelled) {
      compensate();
      throw cancelled;
    }
  }

  /** Replays a compensation, which cannot be cancelled. */
  private void compensate() {
    cursor.see(outcome(effect(cursor.seen(), false)));
  }

  /** How a branch ended: by returning {@code value}, or by throwing. */
  private record Ended(long value, @Nullable RuntimeException thrown) {}

  private void replayFork(String kind, Program.Block block) {
    cursor.cancellable();
    HistoryEntry fork = cursor.take(kind);
    List<Ended> ends = new ArrayList<>();
    for (JournalCursor child : cursor.branches(fork, block.parts().size())) {
      ends.add(branch(child, block.parts().get(ends.size())));
    }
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

  private static Ended branch(JournalCursor child, String program) {
    RuntimeException thrown = null;
    long value = 0;
    try {
      value = new BranchReplay(child).run(program);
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
