package io.raftoral.simulation.workload;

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
 * The language of random workflows, with one letter per operation. A workflow interprets its input
 * ({@link ProgramRun}), and folds every value that it observes into a hash. It assigns the hash,
 * passes it to side effects and returns it. That exposes any journal whose outcomes were not
 * computed from one another ({@link ProgramCheck}).
 *
 * <pre>
 *   a  assigns the hash                    c  computes a unique value
 *   n  reads the clock                     u  draws a UUID
 *   t  sleeps for less than a second       T  sleeps for two seconds
 *   l  at-least-once effect                m  at-most-once effect
 *   r  l with retries                      R  m, retried if it provably did not happen
 *   e  r with a total timeout              V  m, verified if its outcome is unknown
 *   h  r that resumes from its progress    x  effect with a timeout
 *   k  waits for the commit                g  draws a random number
 *   j  reads the journal length            U  updates the variable
 *   L  adds to a list                      M  puts into a map
 *   s  receives a signal, with a timeout   S  receives a signal
 *   w  awaits an update, with a timeout    W  awaits an update (main branch only)
 *   p  polls for a signal                  !  throws
 *   v  calls version()                     q  calls changed()
 *
 *   (ab|cd)  awaits all branches
 *   &lt;ab|cd>  awaits the first branch to end
 *   {ab|cd}  awaits the first branch to succeed
 *   [ab]     a saga: compensates if it fails, and then continues
 *   +ab;     starts a child and awaits it
 *   *ab;     starts a child
 *   ~        continues as new with the rest of the program
 * </pre>
 *
 * <p>Updates and <i>notes</i> (signals with a handler) are handled whenever the main branch waits.
 */
final class Program {
  static final String TYPE = "program";

  /** The header in which clients pass the workflow ID. */
  static final String HEADER = "root";

  /** The name of the effects that have a timeout. */
  static final String TIMED = "timed";

  /** The name of the effects with a total timeout. */
  static final String WITH_TOTAL_TIMEOUT = "hurried";

  /** The name of the effects that report progress. */
  static final String IN_STEPS = "in-steps";

  /** The name of compensations. */
  static final String UNDO = "undo";

  static final String SIGNAL = "signal";
  static final String NOTE = "note";
  static final String UPDATE = "update";
  static final String UNKNOWN = "unknown";
  static final String FAILED = "failed";
  static final String REFUSED = "refused";
  static final String NOTHING = "nothing";
  static final Duration LONG_SLEEP = Duration.ofSeconds(2);
  static final Duration WAIT_TIMEOUT = Duration.ofMillis(400);
  static final Duration TIMEOUT = Duration.ofMillis(60);
  static final Duration TOTAL_TIMEOUT = Duration.ofMillis(150);

  /** The time limit of effects that are not meant to time out. */
  static final Duration LONG_TIMEOUT = Duration.ofHours(1);

  /** The heartbeat timeout of effects that report progress. */
  static final Duration SILENCE = Duration.ofMillis(120);

  static final long STEPS = 3;

  /** The failure prefix of an effect that verification has ruled out. */
  static final String RULED_OUT = "io.raftoral.workflow.RuledOut";

  static final int ATTEMPTS = 3;
  static final int CODE_VERSION = 3;

  static final RetryPolicy RETRY = RetryPolicy.exponential(ATTEMPTS, Duration.ofMillis(30));
  static final RetryPolicy RETRY_NOT_EXECUTED =
      RETRY.notExecutedOn(List.of(ConnectException.class));

  private static final String OPERATIONS = "aaaaacccnuttTllllmmmmrRVVVxkehgjULM";
  private static final String EFFECTS = "llllmmmrRa";
  private static final String WITH_CLIENTS = "ssSpwwvq";
  private static final String OPENS = "(<{[+*";
  private static final String CLOSES = ")>}];";
  private static final int MAX_LENGTH = 28;

  private Program() {}

  /** The external service that programs call. Calls take time and may fail. */
  interface Outside {
    long call(EffectContext effect, boolean once, boolean mayFail, long shown) throws Exception;

    /** Called when a workflow thread starts, with its run's headers. */
    void begins(String workflowId, Map<String, String> headers);

    /** Called when a shadow replays an effect's result. */
    void takenOver(long value);

    /** Determines the outcome of an interrupted effect. */
    Verified<Long> verify(EffectContext effect) throws Exception;

    long fresh();
  }

  /** Thrown by the {@code !} operation, and for rejected updates. */
  static final class Declined extends RuntimeException {
    private static final long serialVersionUID = 1L;

    Declined() {
      super("as the program says");
    }
  }

  /** A random program. */
  static String draw(SimRandom random) {
    StringBuilder text = new StringBuilder();
    // Half of the programs are plain sequences, which run further before they end.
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

  /** Returns a program of at most {@code max} operations that needs no messages. */
  static String drawPlain(SimRandom random, int max) {
    return operations(random, max);
  }

  /** Returns a program that consists mostly of side effects. */
  static String drawBusy(SimRandom random) {
    return drawBusy(random, 6, 14);
  }

  /** Returns a program of {@code least} to {@code most} operations, mostly side effects. */
  static String drawBusy(SimRandom random, int least, int most) {
    StringBuilder text = new StringBuilder();
    for (int left = (int) random.between(least, most); left > 0; left--) {
      text.append(operation(random, EFFECTS));
    }
    return text.toString();
  }

  /** Returns a program that runs side effects in parallel branches. */
  static String drawParallel(SimRandom random) {
    return Stream.generate(() -> drawBusy(random, 3, 6))
        .limit(random.between(4, 8))
        .collect(Collectors.joining("|", "(", ")"));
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

  /**
   * A bracketed part of a program.
   *
   * @param parts the subprograms between the bars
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

  /** Returns the number of operations that wait for an update. */
  static int updates(String program) {
    return (int) program.chars().filter(c -> c == 'w' || c == 'W').count();
  }

  /** Whether the program waits for an update without a timeout. */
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

  /** Whether signals are received in arrival order, because no two branches compete for them. */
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

  /**
   * Returns the ID of the child that a step starts. Its last letter encodes the parent-close
   * policy.
   */
  static String childId(String parent, String path, int step) {
    return parent + "/" + path + step + "TCA".charAt(step % 3);
  }

  /** Folds an observed value into the hash. */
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

  /** Returns the initial hash, which differs for each version. */
  static long initialHash(int version) {
    return version - 1L;
  }
}
