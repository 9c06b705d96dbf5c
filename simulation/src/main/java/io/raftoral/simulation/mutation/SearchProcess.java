package io.raftoral.simulation.mutation;

import io.raftoral.simulation.generator.PlanGenerator;
import io.raftoral.simulation.plan.SimPlan.Profile;
import io.raftoral.simulation.run.RunResult;
import io.raftoral.simulation.run.Simulation;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.lang.instrument.ClassDefinition;
import java.lang.instrument.Instrumentation;
import java.lang.instrument.UnmodifiableClassException;
import java.nio.charset.StandardCharsets;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * The main class of a {@link WorkerJvm}. It redefines production classes, runs seeds against them,
 * and restores them, so that all other code stays JIT-compiled.
 */
public final class SearchProcess {
  /** The response if no seed detects the change. */
  static final String UNNOTICED = "-";

  /**
   * The response if the JVM rejects the changed class, for example because of stale stack map
   * frames after a jump was removed.
   */
  static final String REFUSED = "refused";

  static final String READY = "ready";
  private static final int WARM_UP_SEEDS = 4;
  private static volatile @Nullable Instrumentation instrumentation;

  private SearchProcess() {}

  /** Called by the JVM before {@code main}. */
  public static void premain(String arguments, Instrumentation agentInstrumentation) {
    instrumentation = agentInstrumentation;
  }

  /** Serves one request per input line. The arguments are the profiles to warm up. */
  public static void main(String[] profiles) throws IOException {
    PrintStream responses = System.out;
    System.setOut(System.err);
    for (String profile : profiles) {
      String found = search(Profile.parse(profile), 1, WARM_UP_SEEDS);
      if (!found.equals(UNNOTICED)) {
        throw new IllegalStateException("the unmodified code fails on seed " + found);
      }
    }
    responses.println(READY);
    BufferedReader requests =
        new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
    for (String request = requests.readLine(); request != null; request = requests.readLine()) {
      responses.println(handleRequest(request.split("\t", 4)));
    }
  }

  private static String handleRequest(String[] request) {
    Map<String, UnaryOperator<byte[]>> changes = changes(request[3]);
    try {
      changes.forEach(
          (name, change) -> redefine(name, change.apply(ProductionClasses.bytes(name))));
      return search(
          Profile.parse(request[0]), Long.parseLong(request[1]), Long.parseLong(request[2]));
    } catch (IllegalArgumentException refused) {
      return REFUSED;
    } finally {
      changes.keySet().forEach(name -> redefine(name, ProductionClasses.bytes(name)));
    }
  }

  /** Returns the transformations by class name for a planted bug; none for an empty string. */
  private static Map<String, UnaryOperator<byte[]>> changes(String change) {
    Map<String, UnaryOperator<byte[]>> changes = new LinkedHashMap<>();
    if (!change.isEmpty()) {
      for (Patch patch : PlantedBug.parse(change).patches()) {
        changes.merge(
            patch.className(),
            patch::apply,
            (one, other) -> bytes -> other.apply(one.apply(bytes)));
      }
    }
    return changes;
  }

  private static void redefine(String className, byte[] bytes) {
    Instrumentation agent =
        Objects.requireNonNull(instrumentation, "this JVM was started without its agent");
    try {
      agent.redefineClasses(new ClassDefinition(Class.forName(className), bytes));
    } catch (ClassNotFoundException | UnmodifiableClassException | LinkageError e) {
      throw new IllegalArgumentException(
          "class " + className + " cannot be changed in this way: " + e, e);
    }
  }

  /** Returns the first failing seed and the invariant that it violates. */
  private static String search(Profile profile, long first, long last) {
    // Always use three nodes for workflows, because a single node has no replica to diverge from.
    int nodes = profile == Profile.WORKFLOW ? 3 : 0;
    for (long seed = first; seed <= last; seed++) {
      try {
        RunResult result = Simulation.run(PlanGenerator.generate(seed, profile, nodes));
        if (result.violation() != null) {
          return seed + " " + result.violation().invariant();
        }
      } catch (RuntimeException | StackOverflowError | AssertionError e) {
        return seed + " " + e.getClass().getSimpleName();
      }
    }
    return UNNOTICED;
  }
}
