package io.raftoral.benchmarks.features;

import static io.raftoral.benchmarks.features.FeatureNode.Via.CLI;
import static io.raftoral.benchmarks.features.FeatureNode.Via.HTTP;
import static io.raftoral.benchmarks.features.FeatureNode.Via.JAVA;
import static io.raftoral.benchmarks.features.FeatureNode.Via.PYTHON;

import io.raftoral.benchmarks.features.FeatureNode.Via;
import io.raftoral.benchmarks.features.FeatureWorkflow.Kind;
import java.io.IOException;
import java.util.List;

/** A feature, the interfaces that offer it, and how it is timed. */
public final class Feature {
  /** The table. A size is the smaller of the two that are measured. */
  public static final List<Feature> ALL =
      List.of(
          inWorkflow("steps", 100, Kind.STEPS),
          inWorkflow("assignments", 1_000, Kind.ASSIGNMENTS),
          inWorkflow("timers", 20, Kind.TIMERS),
          inWorkflow("children", 100, Kind.CHILDREN),
          inWorkflow("fan-out", 300, Kind.FAN_OUT),
          inWorkflow("sagas", 50, Kind.SAGA),
          inWorkflow("continue-as-new", 30, Kind.CONTINUE_AS_NEW),
          of("replicated-list", 300, trial -> trial.collection(Kind.LIST), JAVA),
          of("replicated-map", 300, trial -> trial.collection(Kind.MAP), JAVA),
          inWorkflow("limited-steps", 100, Kind.LIMITED_STEPS),
          perCall("runs", 30, FeatureTrial::runs, JAVA, HTTP, PYTHON, CLI),
          perCall("signals", 30, FeatureTrial::signals, JAVA, HTTP, PYTHON, CLI),
          perCall("updates", 30, FeatureTrial::updates, JAVA, HTTP, PYTHON, CLI),
          perCall("queries", 30, FeatureTrial::queries, JAVA, HTTP, PYTHON, CLI),
          perCall("cancellations", 30, FeatureTrial::cancellations, JAVA, HTTP, PYTHON, CLI),
          perCall("completions", 30, FeatureTrial::completions, JAVA, HTTP, PYTHON),
          perCall("queues", 30, FeatureTrial::queue, JAVA, HTTP, CLI),
          of("watches", 1_000, FeatureTrial::watch, JAVA, HTTP, PYTHON),
          of("tasks", 50, trial -> trial.workflow(Kind.TASKS), JAVA, HTTP, PYTHON),
          of("schedules", 20, FeatureTrial::schedule, JAVA, HTTP, CLI),
          of("value-kb", 100, FeatureTrial::value, JAVA, HTTP, PYTHON, CLI),
          of("large-value-kb", 1_100, FeatureTrial::value, JAVA),
          of("describe", 100, FeatureTrial::describe, JAVA, HTTP, CLI),
          of("history", 100, FeatureTrial::history, JAVA, HTTP, CLI),
          of("listing", 100, trial -> trial.list(0), JAVA, HTTP, CLI),
          of("search", 100, trial -> trial.list(500_000), JAVA, HTTP, CLI),
          of("export", 100, FeatureTrial::export, JAVA),
          of("first-result", 1, trial -> trial.launch("node"), JAVA),
          of("first-test", 1, Feature::launchTest, JAVA));

  private final String name;
  private final int size;
  private final int cliSize;
  private final Procedure procedure;
  private final List<Via> interfaces;

  private interface Procedure {
    void run(FeatureTrial trial) throws IOException, InterruptedException;
  }

  private Feature(String name, int size, int cliSize, Procedure procedure, Via... interfaces) {
    this.name = name;
    this.size = size;
    this.cliSize = cliSize;
    this.procedure = procedure;
    this.interfaces = List.of(interfaces);
  }

  private static Feature of(String name, int size, Procedure procedure, Via... interfaces) {
    return new Feature(name, size, size, procedure, interfaces);
  }

  /** A feature of workflow code, which is always Java, however its run was started. */
  private static Feature inWorkflow(String name, int size, Kind kind) {
    return of(name, size, trial -> trial.workflow(kind), JAVA);
  }

  /** A feature with a call for each item. The CLI gets fewer, because each call starts a JVM. */
  private static Feature perCall(String name, int size, Procedure procedure, Via... interfaces) {
    return new Feature(name, size, 1, procedure, interfaces);
  }

  private static void launchTest(FeatureTrial trial) throws IOException, InterruptedException {
    trial.launch(
        "simulated", "--add-opens=java.base/java.lang=ALL-UNNAMED", "-Djdk.trackAllThreads=false");
  }

  public String name() {
    return name;
  }

  public List<Via> interfaces() {
    return interfaces;
  }

  public int size(Via via) {
    return via == CLI ? cliSize : size;
  }

  /**
   * Uses the feature {@code count} times, and returns the milliseconds that this took.
   *
   * @param seed determines the inputs and IDs, so it must be new to the node
   * @throws IllegalStateException if a result is wrong
   */
  public double measure(FeatureNode node, Via via, int count, long seed)
      throws IOException, InterruptedException {
    FeatureTrial trial = new FeatureTrial(node, via, count, seed);
    procedure.run(trial);
    return trial.elapsedMs();
  }
}
