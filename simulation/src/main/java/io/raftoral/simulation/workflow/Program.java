package io.raftoral.simulation.workflow;

import io.raftoral.simulation.world.SimRandom;
import io.raftoral.workflow.EffectContext;
import io.raftoral.workflow.RetryPolicy;
import io.raftoral.workflow.Verified;
import io.raftoral.workflow.WorkflowType;
import java.net.ConnectException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.random.RandomGeneratorFactory;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The language of random workflows: one letter an operation. A workflow interprets its input ({@link ProgramRun}), and
 * folds every value that it sees into a number. It assigns the number, shows it to the outside world and returns it: so a
 * journal whose outcomes were not computed from one another gives itself away ({@link ProgramCheck}).
 *
 * <pre>
 * a  assigns what was seen so far     c  computes a fresh value
 * n  reads the clock                  u  draws a UUID
 * t  sleeps for less than a second    T  sleeps for two seconds
 * l  effect, at least once            m  effect, at most once
 * r  as l, with retries               R  as m, retried if it proves that it did not happen
 *                                     V  as m, and the world is asked what became of it if nobody knows
 * x  effect with a time-out           k  waits until everything is committed
 * e  as r, with a time-out for all attempts together
 * h  as r, in steps that it reports; the next attempt goes on from there
 * g  draws a random number            j  looks how long the journal is
 * U  changes what was assigned        L  adds to a list
 * M  puts into a map
 * s  receives a signal, for a while   S  receives a signal, however long it takes
 * p  looks for a signal               w  waits for an update, for a while
 *                                     W  waits for an update, however long it takes; never in a branch
 * v  asks which code the run has      q  asks whether it has the newest
 * !  throws
 *
 * (ab|cd)  both branches              &lt;ab|cd>  the branch that ends first
 * {ab|cd}  the branch that is the first to succeed
 * [ab]     is undone by an effect if it fails, and then it goes on
 * +ab;     a child, waited for        *ab;     a child, left alone
 * ~        goes on as a new run, with the rest of the program
 * </pre>
 *
 * <p>Updates, and signals that are called notes, are taken wherever the main branch waits, whatever it waits for.
 */
final class Program {
  static final String TYPE = "program";
  /** The header that clients give their workflows: the id. */
  static final String HEADER = "root";

  /** The name of the effects that have a time-out. */
  static final String TIMED = "timed";

  /** Those whose attempts have a time-out together. */
  static final String HURRIED = "hurried";

  /** Those that say how far they have come. */
  static final String IN_STEPS = "in-steps";

  /** Those that undo something. */
  static final String UNDO = "undo";

  static final String SIGNAL = "signal";
  static final String NOTE = "note";
  static final String UPDATE = "update";
  static final String UNKNOWN = "unknown";
  static final String FAILED = "failed";
  static final String REFUSED = "refused";
  static final String NOTHING = "nothing";
  static final Duration LONG_SLEEP = Duration.ofSeconds(2);
  static final Duration PATIENCE = Duration.ofMillis(400);
  static final Duration TIMEOUT = Duration.ofMillis(60);
  static final Duration TOTAL_TIMEOUT = Duration.ofMillis(150);

  /** How long an effect in steps may say nothing. */
  static final Duration SILENCE = Duration.ofMillis(120);

  static final long STEPS = 3;

  /** How the failure begins that stands for an effect which the world has ruled out. */
  static final String RULED_OUT = "io.raftoral.workflow.RuledOut";

  static final int ATTEMPTS = 3;
  static final int CODE_VERSION = 3;

  static final RetryPolicy RETRY = RetryPolicy.exponential(ATTEMPTS, Duration.ofMillis(30));
  static final RetryPolicy RETRY_NOT_EXECUTED = RETRY.notExecutedOn(List.of(ConnectException.class));

  private static final String OPERATIONS = "aaaaacccnuttTllllmmmmrRVVVxkehgjULM";
  private static final String EFFECTS = "llllmmmrRa";
  private static final String WITH_CLIENTS = "ssSpwwvq";
  private static final String OPENS = "(<{[+*";
  private static final String CLOSES = ")>}];";
  private static final int MAX_LENGTH = 28;

  private Program() {}

  /** What a program does to the world: begins, takes its time, may fail. */
  interface Outside {
    long call(EffectContext effect, boolean once, boolean mayFail, long shown) throws Exception;

    /** A thread of a workflow begins, with the headers of its run. */
    void begins(String workflowId, Map<String, String> headers);

    /** A replica takes what an effect has returned from the journal. */
    void takenOver(long value);

    /** Says what became of an effect. */
    Verified<Long> verify(EffectContext effect) throws Exception;

    long fresh();
  }

  /** The program throws because its text says so. */
  static final class Declined extends RuntimeException {
    private static final long serialVersionUID = 1L;

    Declined() {
      super("as the program says");
    }
  }

  // ---------------------------------------------------------------------------------------------- drawing

  /** A random program. */
  static String draw(SimRandom random) {
    StringBuilder text = new StringBuilder();
    // Half of the programs are plain sequences: they get further, and say more about what lies in between.
    boolean plain = random.chance(0.5);
    int length = (int) random.between(2, MAX_LENGTH);
    for (int i = 0; i < length; i++) {
      boolean waits = !plain && random.chance(0.02);
      text.append(plain ? operation(random, OPERATIONS) : waits ? "W" : step(random, 2));
    }
    if (!plain && random.chance(0.1)) {
      return text.append('~').append(operations(random, 8)).toString();
    }
    return random.chance(0.1) ? text.append('!').toString() : text.toString();
  }

  /** One that ends by itself, of so many operations at most. */
  static String drawPlain(SimRandom random, int max) {
    return operations(random, max);
  }

  /** One that does little but run side effects. */
  static String drawBusy(SimRandom random) {
    return drawBusy(random, 6, 14);
  }

  /** The same with so many operations. */
  static String drawBusy(SimRandom random, int least, int most) {
    StringBuilder text = new StringBuilder();
    for (int left = (int) random.between(least, most); left > 0; left--) {
      text.append(operation(random, EFFECTS));
    }
    return text.toString();
  }

  /** One whose branches run side effects beside one another. */
  static String drawCrowd(SimRandom random) {
    return Stream.generate(() -> drawBusy(random, 3, 6)).limit(random.between(4, 8)).collect(Collectors.joining("|", "(", ")"));
  }

  private static String step(SimRandom random, int depth) {
    if (random.chance(0.2)) {
      return operation(random, WITH_CLIENTS);
    }
    if (depth == 0 || random.chance(0.85)) {
      return operation(random, OPERATIONS);
    }
    return switch (random.nextInt(8)) {
      case 0, 1 -> "(" + parts(random, depth) + ")";
      case 2 -> "<" + parts(random, depth) + ">";
      case 3 -> "{" + parts(random, depth) + "}";
      case 4, 5 -> "[" + part(random, depth) + "]";
      case 6 -> "+" + operations(random, 6) + ";";
      default -> "*" + operations(random, 6) + ";";
    };
  }

  private static String parts(SimRandom random, int depth) {
    StringBuilder text = new StringBuilder(part(random, depth));
    for (int more = random.nextInt(3); more > 0; more--) {
      text.append('|').append(part(random, depth));
    }
    return text.toString();
  }

  private static String part(SimRandom random, int depth) {
    StringBuilder text = new StringBuilder();
    for (int left = (int) random.between(0, 4); left > 0; left--) {
      text.append(step(random, depth - 1));
    }
    return random.chance(0.15) ? text.append('!').toString() : text.toString();
  }

  private static String operations(SimRandom random, int max) {
    StringBuilder text = new StringBuilder();
    for (int left = (int) random.between(1, max); left > 0; left--) {
      text.append(operation(random, OPERATIONS));
    }
    return text.toString();
  }

  private static String operation(SimRandom random, String operations) {
    return operations.substring(random.nextInt(operations.length())).substring(0, 1);
  }

  // ---------------------------------------------------------------------------------------------- reading

  /**
   * What is in brackets.
   *
   * @param parts the texts between the bars
   * @param end where the closing bracket is
   */
  record Block(List<String> parts, int end) {
    /** The block whose opening bracket is at {@code open}. */
    static Block at(String program, int open) {
      List<String> parts = new ArrayList<>();
      int from = open + 1;
      int depth = 0;
      for (int i = open; ; i++) {
        char c = program.charAt(i);
        if (OPENS.indexOf(c) >= 0) {
          depth++;
        } else if (c == '|' && depth == 1) {
          parts.add(program.substring(from, i));
          from = i + 1;
        } else if (CLOSES.indexOf(c) >= 0 && --depth == 0) {
          parts.add(program.substring(from, i));
          return new Block(parts, i);
        }
      }
    }
  }

  /** How many signals a program can take. */
  static int signals(String program) {
    return (int) program.chars().filter(c -> c == 's' || c == 'S' || c == 'p').count();
  }

  /** How many updates a client should send, so that it waits for some in vain now and then. */
  static int updates(String program) {
    return (int) program.chars().filter(c -> c == 'w' || c == 'W').count();
  }

  /** Whether it waits for updates until they come. */
  static boolean needsUpdates(String program) {
    return program.indexOf('W') >= 0;
  }

  /** Whether an update is refused before it changes anything. */
  static boolean refuses(long update) {
    return update % 3 == 0;
  }

  /** The first number of the generator whose seed is drawn as a UUID. */
  static long firstRandom(UUID seed) {
    return RandomGeneratorFactory.of("L64X128MixRandom")
        .create(seed.getMostSignificantBits() ^ seed.getLeastSignificantBits())
        .nextLong();
  }

  /** Whether the order in which signals are received is the order in which they came: no two branches compete. */
  static boolean receivesInOrder(String program) {
    for (int i = 0; i < program.length(); i++) {
      if ("(<{".indexOf(program.charAt(i)) >= 0) {
        Block block = Block.at(program, i);
        if (signals(String.join("", block.parts())) > 0) {
          return false;
        }
        i = block.end();
      }
    }
    return true;
  }

  /** The id of the child that a step starts; its last letter says what becomes of it when its parent ends. */
  static String childId(String parent, String path, int step) {
    return parent + "/" + path + step + "TCA".charAt(step % 3);
  }

  /** What was seen, after one thing more was seen. */
  static long see(long seen, String value) {
    return SimRandom.mix(SimRandom.hash(seen, value));
  }

  /** How long the operation {@code t} at this place of the program sleeps. */
  static Duration shortSleep(int at) {
    return Duration.ofMillis(5 + 137L * at % 900);
  }

  static WorkflowType<String, Long> type(int version, Outside outside) {
    return WorkflowType.of(
        TYPE,
        version,
        String.class,
        Long.class,
        (context, program) -> ProgramRun.main(context, program, version, outside));
  }

  /** What has been seen before the first operation: each version of the program begins with something else. */
  static long seenAtFirst(int version) {
    return version - 1L;
  }
}
