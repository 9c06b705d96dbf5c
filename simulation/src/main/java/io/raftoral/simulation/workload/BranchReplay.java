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
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The reference interpreter. It executes one branch of a {@link Program} sequentially, without an
 * engine, and takes every outcome from the journal. A mismatch between the two means that the run
 * was wrong.
 */
final class BranchReplay {
  private final JournalCursor walk;
  private long variable;
  private final List<Long> list = new ArrayList<>();

  /** Sorted by quoted key, like the recorded JSON. */
  private final SortedMap<String, Long> map = new TreeMap<>();

  BranchReplay(JournalCursor walk) {
    this.walk = walk;
  }

  /** Interprets the branch, and returns its result or throws its exception. */
  long run(String program) {
    for (int i = 0; i < program.length(); i++) {
      switch (program.charAt(i)) {
        case 'a' -> {
          variable = walk.seen();
          walk.assigned(walk.take("assign"));
        }
        case 'U' -> {
          variable ^= walk.seen();
          walk.assigned("" + variable);
          walk.see(variable);
        }
        case 'L' -> {
          list.add(walk.seen());
          walk.assigned(list.toString().replace(" ", ""));
        }
        case 'M' -> {
          map.put("\"" + i + '"', walk.seen());
          walk.assigned(map.toString().replace(" ", "").replace('=', ':'));
        }
        case 'g' -> walk.see(Program.firstRandom(UUID.fromString(walk.take("uuid").value())));
        case 'j' -> {
          walk.now();
          walk.see(walk.length());
        }
        case 'c' -> walk.see(walk.take("compute").value());
        case 'n' -> walk.see(walk.now().value());
        case 'u' -> walk.see(walk.take("uuid").value());
        case 't' -> walk.sleep(Program.shortSleep(i));
        case 'T' -> walk.sleep(Program.LONG_SLEEP);
        case 'k' -> {}
        case 'l', 'x' -> walk.see(outcome(effect(walk.seen())));
        case 'm' -> walk.see(once(branch -> outcome(branch.effectOnce(walk.seen()))));
        case 'r', 'h' -> walk.see(retried(walk.seen(), false));
        case 'e' -> walk.see(withTotalTimeout(walk.seen()));
        case 'R', 'V' -> walk.see(once(branch -> branch.retried(walk.seen(), true)));
        case 's' -> {
          long deadlineMs = walk.timer(Program.PATIENCE);
          HistoryEntry came = walk.await("signal", "timer-fired");
          walk.see(walk.fired(came, deadlineMs) ? Program.NOTHING : came.value());
        }
        case 'S' -> walk.see(walk.await("signal").value());
        case 'p' -> {
          HistoryEntry found = walk.poll();
          walk.see(found == null ? Program.NOTHING : found.value());
        }
        case 'w' -> {
          long enough = walk.updates() + 1;
          long deadlineMs = walk.timer(Program.PATIENCE);
          HistoryEntry came = walk.await(enough, "timer-fired");
          walk.see(came == null || !walk.fired(came, deadlineMs));
        }
        case 'W' -> {
          HistoryEntry nothing = walk.await(walk.updates() + 1);
          require(nothing == null, "it waited for an update, and " + nothing + " came");
        }
        case 'q' -> walk.see(!walk.take("version").value().equals("0"));
        case 'v' -> walk.see(walk.take("version").value());
        case '!' -> throw new Program.Declined();
        // The rest belongs to the next run, so this one can only have been ended externally.
        case '~' ->
            throw new ProgramCheck.Wrong(
                "a run that continues as new ends as \"" + walk.next().kind() + '"');
        default -> i = block(program, i);
      }
    }
    return walk.seen();
  }

  private String effect(long shown) {
    return effect(shown, true);
  }

  private String effect(long shown, boolean cancellable) {
    EffectLedger.Place place = walk.startEffect(shown);
    // The output commit does not cover handlers that run during the effect.
    walk.commits();
    while (true) {
      walk.continueEffect(place);
      // An interrupted effect takes time to end, and handlers may run meanwhile.
      if (cancellable && List.of("cancel", "effect").contains(walk.next().kind())) {
        walk.cancellable();
      }
      if (walk.next().kind().equals("effect")) {
        walk.nothingToHandle();
        return walk.take("effect").value();
      }
      walk.handled();
    }
  }

  /** Replays an at-most-once effect. Once it has started, its outcome precedes a cancellation. */
  private String effectOnce(long shown) {
    EffectLedger.Place place = walk.startEffect(shown);
    while (walk.isShared() && !List.of("cancel", "effect").contains(walk.next().kind())) {
      if (walk.next().kind().equals("intent")) {
        walk.take("intent");
      } else {
        walk.handled();
      }
      walk.continueEffect(place);
    }
    if (walk.next().kind().equals("cancel")) {
      walk.cancellable();
    }
    return walk.take("effect").value();
  }

  private String retried(long shown, boolean once) {
    for (int attempt = 1; ; attempt++) {
      String value = once ? effectOnce(shown) : effect(shown);
      boolean again =
          outcome(value).equals(Program.FAILED)
              && attempt < Program.ATTEMPTS
              && (!once
                  || value.startsWith(ConnectException.class.getName())
                  || value.startsWith(Program.RULED_OUT));
      if (!again) {
        return outcome(value);
      }
      walk.sleep(Program.RETRY.backoffAfter(attempt));
    }
  }

  /** Replays an effect with a total timeout across its attempts. */
  private String withTotalTimeout(long shown) {
    long deadlineMs = walk.timeAt(walk.now()) + Program.TOTAL_TIMEOUT.toMillis();
    for (int attempt = 1; ; attempt++) {
      String value = outcome(effect(shown));
      if (!value.equals(Program.FAILED) || attempt == Program.ATTEMPTS) {
        return value;
      }
      Duration backoff = Program.RETRY.backoffAfter(attempt);
      if (walk.timeAt(walk.now()) + backoff.toMillis() >= deadlineMs) {
        return value;
      }
      walk.sleep(backoff);
    }
  }

  /**
   * Replays an at-most-once effect, which has its own branch if updates may be handled meanwhile.
   */
  private String once(Function<BranchReplay, String> effect) {
    if (!walk.handles() || walk.isShared()) {
      return effect.apply(this);
    }
    walk.cancellable();
    HistoryEntry fork = walk.take("fork-all");
    JournalCursor child = walk.branch(fork, 0);
    BranchReplay branch = new BranchReplay(child);
    String outcome = Program.UNKNOWN;
    RuntimeException thrown = null;
    try {
      try {
        outcome = effect.apply(branch);
      } catch (JournalCursor.Cancelled cancelled) {
        thrown = cancelled;
      }
      child.end("branch-end");
    } catch (JournalCursor.Stopped cut) {
      thrown = cut;
    }
    boolean failed = !joined().equals("all");
    if (thrown != null) {
      throw thrown;
    }
    require(
        failed == !outcome.chars().allMatch(Character::isDigit), child + " resulted in " + outcome);
    return outcome;
  }

  /**
   * Returns what decided the join. If one branch did, the others are awaited while updates are
   * handled.
   */
  private String joined() {
    String decidedBy = walk.awaitUncancellable("join").value();
    if (!walk.isShared() && walk.handles() && !decidedBy.equals("all")) {
      walk.awaitUncancellable("join");
    }
    return decidedBy;
  }

  private static String outcome(String value) {
    return value.equals(Program.UNKNOWN) || ProgramCheck.isNumber(value) ? value : Program.FAILED;
  }

  private int block(String program, int open) {
    Program.Block block = Program.Block.at(program, open);
    String first = block.parts().getFirst();
    switch (program.charAt(open)) {
      case '(' -> forked("fork-all", block);
      case '<' -> forked("fork-race", block);
      case '{' -> forked("fork-any", block);
      case '[' -> undoable(first);
      case '+' -> {
        started(first);
        String value = awaitChild();
        walk.see(
            value.chars().allMatch(c -> c == '-' || Character.isDigit(c)) ? value : Program.FAILED);
      }
      case '*' -> walk.see(started(first));
      default -> throw new IllegalStateException("no such operation: " + program.charAt(open));
    }
    return block.end();
  }

  private String started(String program) {
    walk.cancellable();
    HistoryEntry start = walk.take("child-start");
    require(
        start.value().equals('"' + program + '"'),
        "child " + start.name() + " was given " + start.value());
    return start.name();
  }

  private String awaitChild() {
    return walk.await("child-end").value();
  }

  private void undoable(String steps) {
    try {
      run(steps);
    } catch (Program.Declined declined) {
      undo();
      walk.see(Program.FAILED);
    } catch (JournalCursor.Cancelled cancelled) {
      undo();
      throw cancelled;
    }
  }

  /** Replays a compensation, which cannot be cancelled. */
  private void undo() {
    walk.see(outcome(effect(walk.seen(), false)));
  }

  /** How a branch ended: by returning {@code value}, or by throwing. */
  private record Ended(long value, @Nullable RuntimeException thrown) {}

  private void forked(String kind, Program.Block block) {
    walk.cancellable();
    HistoryEntry fork = walk.take(kind);
    List<Ended> ends = new ArrayList<>();
    for (String part : block.parts()) {
      ends.add(branch(walk.branch(fork, ends.size()), part));
    }
    String decidedBy = joined();
    boolean together = decidedBy.equals("all");
    int decisive = together ? 0 : Integer.parseInt(decidedBy.substring("branch ".length()));
    Ended end = ends.get(decisive);
    require(
        !(end.thrown() instanceof JournalCursor.Stopped),
        "branch " + decisive + " decided the join before it ended");
    boolean failed = end.thrown() != null;
    if (kind.equals("fork-all") && together) {
      for (Ended each : ends) {
        require(
            each.thrown() == null, "the join reports that all branches succeeded, but one failed");
        walk.see(each.value());
      }
      return;
    }
    boolean fits =
        switch (kind) {
          case "fork-all" -> failed;
          case "fork-any" -> failed == together;
          default -> !together;
        };
    require(fits, "branch " + decisive + " cannot have decided the join of " + kind);
    if (end.thrown() != null) {
      throw end.thrown();
    }
    walk.see(end.value());
  }

  private static Ended branch(JournalCursor child, String program) {
    RuntimeException thrown = null;
    long value = 0;
    try {
      value = new BranchReplay(child).run(program);
    } catch (Program.Declined | JournalCursor.Cancelled ended) {
      thrown = ended;
    } catch (JournalCursor.Stopped cut) {
      return new Ended(0, cut);
    }
    if (child.isAtEnd()) {
      return new Ended(0, new JournalCursor.Stopped("cut short"));
    }
    child.end("branch-end");
    return new Ended(value, thrown);
  }
}
