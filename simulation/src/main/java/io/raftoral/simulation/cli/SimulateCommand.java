package io.raftoral.simulation.cli;

import io.raftoral.simulation.check.Invariant.Violation;
import io.raftoral.simulation.check.Marks.Mark;
import io.raftoral.simulation.cli.SeedRunner.SeedRange;
import io.raftoral.simulation.generator.PlanGenerator;
import io.raftoral.simulation.generator.PlanJson;
import io.raftoral.simulation.generator.PlanShrinker;
import io.raftoral.simulation.mutation.PlantedBug;
import io.raftoral.simulation.mutation.WorkerJvm;
import io.raftoral.simulation.plan.SimPlan;
import io.raftoral.simulation.plan.SimPlan.OwnerPolicy;
import io.raftoral.simulation.plan.SimPlan.Profile;
import io.raftoral.simulation.run.FailureReport;
import io.raftoral.simulation.run.RequiredMarks;
import io.raftoral.simulation.run.RunResult;
import io.raftoral.simulation.run.Simulation;
import io.raftoral.simulation.trace.Trace;
import io.raftoral.workflow.internal.base.Durations;
import java.io.PrintStream;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * Runs whole simulated clusters from seeds, or one from a plan file.
 *
 * <p>Exit codes: 0 all invariants held; 1 safety, 2 liveness, 3 crash or assertion, 4
 * non-determinism; 5 wrong usage.
 */
@Command(
    name = "simulate",
    mixinStandardHelpOptions = true,
    exitCodeOnInvalidInput = ExitCodes.USAGE,
    exitCodeOnExecutionException = ExitCodes.CRASH,
    description =
        "Run deterministic cluster simulations with fault injection, and check invariants after every event.",
    footer = {
      "Exit codes: 0 all invariants held, 1 safety violated, 2 liveness violated,",
      "3 crash or assertion failure, 4 nondeterminism (one seed gave two different runs), 5 invalid usage."
    })
public final class SimulateCommand implements Callable<Integer> {
  private static final int SHRINK_RUNS_PER_LINE = 5;

  @Option(
      names = "--seeds",
      defaultValue = "1..200",
      description = "One seed or a range (default: ${DEFAULT-VALUE}).")
  private String seeds = "1..200";

  @Option(
      names = "--nodes",
      defaultValue = "0",
      description = "Number of voters, 1 to 9 (default: derived from the seed).")
  private int nodes;

  @Option(
      names = "--profile",
      defaultValue = "swarm",
      description =
          "Fault profile: swarm, election, partition, crash, disk, membership, workflow, upgrade, deploy,"
              + " bootstrap, owners, queues, operations, repairs, wakeups, slow, server (default: swarm).")
  private String profile = "swarm";

  @Option(
      names = "--owners",
      paramLabel = "leader|every-node",
      description =
          "Which nodes own workflows, with --profile workflow (default: derived from the seed).")
  private @Nullable String owners;

  @Option(
      names = "--time-limit",
      description = "Stop after this wall-clock time, such as 90s or 10m.")
  private @Nullable String timeLimit;

  @Option(
      names = "--plan",
      description = "Replay the plan in this file instead of generating plans from seeds.")
  private @Nullable Path planFile;

  @Option(
      names = "--log",
      defaultValue = "none",
      description = "full: print every event of the run (one seed or plan).")
  private String log = "none";

  @Option(
      names = "--jobs",
      defaultValue = "1",
      description = "Number of seeds to run in parallel (default: 1).")
  private int jobs;

  @Option(names = "--stats", description = "Print rates and how often each rare path was taken.")
  private boolean stats;

  @Option(
      names = "--twice",
      description = "Check determinism: run every seed twice and compare the event hashes.")
  private boolean twice;

  @Option(
      names = "--shrink-runs",
      defaultValue = "400",
      description = "Maximum number of runs for shrinking a failing plan (default: 400).")
  private int shrinkRuns = PlanShrinker.DEFAULT_BUDGET_RUNS;

  @Option(
      names = "--out",
      defaultValue = "simulation-failures",
      description =
          "Output directory for the plans and timelines of failures (default: ${DEFAULT-VALUE}).")
  private Path out = Path.of("simulation-failures");

  @Option(
      names = "--planted",
      description =
          "Inject these known bugs (or all) into the production classes one by one, and check that each is"
              + " detected. Each bug has its own profile and starts at seed 1. Only --max-seeds and"
              + " --time-limit apply, per bug.")
  private @Nullable String planted;

  @Option(
      names = "--max-seeds",
      defaultValue = "10000",
      description = "Maximum number of seeds per planted bug (default: 10000).")
  private long maxSeeds;

  private final PrintStream console;

  private @Nullable OwnerPolicy policy;

  /** Creates a command that prints to standard output. */
  public SimulateCommand() {
    this(System.out);
  }

  SimulateCommand(PrintStream console) {
    this.console = console;
  }

  /** Runs the command on its own. */
  public static void main(String[] args) {
    System.exit(new CommandLine(new SimulateCommand()).execute(args));
  }

  static Duration positive(String text) {
    Duration limit = Durations.parse(text);
    if (limit.isZero()) {
      throw new IllegalArgumentException("a time limit must be positive, but is " + text);
    }
    return limit;
  }

  @Override
  public Integer call() throws InterruptedException {
    try {
      if (!log.equals("none") && !log.equals("full")) {
        throw new IllegalArgumentException("--log must be none or full, but is " + log);
      }
      policy = parseOwners();
      String bug = planted;
      if (bug != null) {
        if (planFile != null) {
          throw new IllegalArgumentException(
              "--planted searches from seed 1, and cannot be combined with --plan");
        }
        return plantedBugs(bug);
      }
      Path file = planFile;
      return file != null ? runOne(PlanJson.read(file)) : runMany();
    } catch (IllegalArgumentException | UncheckedIOException e) {
      console.println("simulate: " + e.getMessage());
      return ExitCodes.USAGE;
    }
  }

  private int plantedBugs(String bugNames) {
    List<PlantedBug> bugs =
        bugNames.equals("all")
            ? List.of(PlantedBug.values())
            : Arrays.stream(bugNames.split(",")).map(PlantedBug::parse).toList();
    Duration limit = timeLimit == null ? Duration.ofDays(1) : positive(timeLimit);
    int foundBugs = 0;
    double seconds = 0;
    console.printf("%-40s %8s %8s  %s%n", "planted bug", "seeds", "core s", "found by");
    try (WorkerJvm worker =
        new WorkerJvm(bugs.stream().map(PlantedBug::profile).distinct().toArray(Profile[]::new))) {
      worker.start();
      for (PlantedBug bug : bugs) {
        Duration before = worker.cpuTime();
        PlantedBug.Found found = bug.find(worker, maxSeeds, limit);
        double cpuSeconds = worker.cpuTime().minus(before).toMillis() / 1_000.0;
        seconds += cpuSeconds;
        foundBugs += found == null ? 0 : 1;
        console.printf(
            "%-40s %8s %8.1f  %s%n",
            bug,
            found == null ? "-" : "" + found.seeds(),
            cpuSeconds,
            found == null ? "NOT FOUND" : found.invariant());
      }
    }
    console.printf(
        "simulate: %s%d of %d planted bugs were found in %.1f minutes of a core, %.1f a minute%n",
        foundBugs == bugs.size() ? "ok, " : "",
        foundBugs,
        bugs.size(),
        seconds / 60,
        foundBugs * 60 / Math.max(1, seconds));
    return foundBugs == bugs.size() ? ExitCodes.OK : ExitCodes.SAFETY;
  }

  private SimPlan plan(long seed, Profile faultProfile) {
    SimPlan plan = PlanGenerator.generate(seed, faultProfile, nodes);
    return policy == null ? plan : plan.withWorkload(plan.workload().withOwners(policy));
  }

  private int runOne(SimPlan plan) {
    Trace trace =
        log.equals("full")
            ? Trace.following(line -> console.println(Trace.line(line)))
            : Trace.recent();
    RunResult result = Simulation.run(plan, trace);
    console.printf(
        "seed %d: %d events, hash %016x%n", plan.seed(), result.counts().events(), result.hash());
    Violation violation = result.violation();
    if (violation == null) {
      if (twice) {
        long hash = Simulation.run(plan).hash();
        console.printf("second run: hash %016x%n", hash);
        if (hash != result.hash()) {
          return reportNondeterminism(plan);
        }
      }
      console.println("simulate: ok");
      return ExitCodes.OK;
    }
    console.println("FAILED " + violation);
    console.println();
    if (!log.equals("full")) {
      console.println(Trace.columns(result.trace(), plan.allNodes()));
    }
    return ExitCodes.of(violation.invariant());
  }

  private int runMany() throws InterruptedException {
    SeedRange range = SeedRange.parse(seeds);
    Profile faultProfile = parseProfile();
    if (nodes < 0 || nodes > SimPlan.MAX_NODES) {
      throw new IllegalArgumentException(
          "--nodes must be 1 to " + SimPlan.MAX_NODES + ", but is " + nodes);
    }
    if (jobs < 1) {
      throw new IllegalArgumentException("--jobs must be at least 1, but is " + jobs);
    }
    if (log.equals("full")) {
      if (range.count() > 1) {
        throw new IllegalArgumentException("--log full requires a single seed: use --seeds N");
      }
      return runOne(plan(range.first(), faultProfile));
    }
    long limit = timeLimit == null ? Long.MAX_VALUE : positive(timeLimit).toNanos();

    AtomicBoolean interrupted = new AtomicBoolean();
    CountDownLatch summarized = new CountDownLatch(1);
    Thread onInterrupt = Thread.ofPlatform().unstarted(() -> awaitSummary(interrupted, summarized));
    Runtime.getRuntime().addShutdownHook(onInterrupt);
    try {
      return run(range, faultProfile, limit, interrupted);
    } finally {
      summarized.countDown();
      if (!interrupted.get()) {
        Runtime.getRuntime().removeShutdownHook(onInterrupt);
      }
    }
  }

  private int reportNondeterminism(SimPlan plan) {
    console.println(
        "simulate: seed "
            + plan.seed()
            + " gave two different runs; "
            + FailureReport.firstDifference(plan));
    return ExitCodes.NON_DETERMINISM;
  }

  /** Replays a profile's regression plans. */
  private int regressions(Profile faultProfile, AtomicBoolean interrupted) {
    for (Map.Entry<String, SimPlan> plan : PlanJson.regressions().entrySet()) {
      if (plan.getValue().profile() != faultProfile || interrupted.get()) {
        continue;
      }
      RunResult result = Simulation.run(plan.getValue());
      if (!result.ok()) {
        return reportFailure(
            "regression plan " + plan.getKey() + " fails again", result, interrupted);
      }
    }
    return ExitCodes.OK;
  }

  /** Prints the violation at once, because shrinking its plan can take minutes. */
  int reportFailure(String heading, RunResult failure, AtomicBoolean interrupted) {
    Violation violation = Objects.requireNonNull(failure.violation());
    console.println(heading + ": " + violation);
    console.printf(
        "%nshrinking %d faults in at most %d runs; Ctrl-C reports the smallest plan so far%n",
        failure.plan().faults().size(), shrinkRuns);
    int[] runs = {0};
    Consumer<SimPlan> progress =
        smallest -> {
          if (++runs[0] % SHRINK_RUNS_PER_LINE == 0) {
            console.printf("  run %d: %d faults%n", runs[0], smallest.faults().size());
          }
        };
    console.println(FailureReport.of(failure, shrinkRuns, out, interrupted::get, progress).text());
    return ExitCodes.of(violation.invariant());
  }

  /** On Ctrl-C, delays the exit until the current runs have ended and the summary is printed. */
  private static void awaitSummary(AtomicBoolean interrupted, CountDownLatch summarized) {
    interrupted.set(true);
    try {
      summarized.await();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private Profile parseProfile() {
    try {
      return Profile.parse(profile);
    } catch (IllegalArgumentException e) {
      throw new IllegalArgumentException(
          "unknown profile: "
              + profile
              + "; valid profiles are "
              + Arrays.toString(Profile.values()),
          e);
    }
  }

  private @Nullable OwnerPolicy parseOwners() {
    if (owners == null) {
      return null;
    }
    if (planted != null || planFile != null || parseProfile() != Profile.WORKFLOW) {
      throw new IllegalArgumentException(
          "--owners requires --profile workflow, and cannot be combined with --plan or --planted");
    }
    return Arrays.stream(OwnerPolicy.values())
        .filter(candidate -> candidate.toString().equals(owners))
        .findFirst()
        .orElseThrow(() ->
            new IllegalArgumentException(
                "--owners must be leader or every-node, but is " + owners));
  }

  private int run(SeedRange range, Profile faultProfile, long limitNanos, AtomicBoolean interrupted)
      throws InterruptedException {
    SeedReport progress = new SeedReport(console, range.count());
    List<RunResult> nondeterministicRuns = new java.util.concurrent.CopyOnWriteArrayList<>();
    SeedRunner[] runner = new SeedRunner[1];
    runner[0] =
        new SeedRunner(
            seed -> plan(seed, faultProfile),
            range.first(),
            range.last(),
            () ->
                interrupted.get()
                    || !nondeterministicRuns.isEmpty()
                    || progress.elapsed().toNanos() > limitNanos,
            result -> {
              if (twice && result.ok() && Simulation.run(result.plan()).hash() != result.hash()) {
                nondeterministicRuns.add(result);
              }
              progress.tick(runner[0].counts());
            });
    runner[0].run(jobs);
    progress.end(runner[0].counts());
    if (stats) {
      console.print(progress.stats(runner[0].counts(), runner[0].marks()));
    }
    if (!nondeterministicRuns.isEmpty()) {
      return reportNondeterminism(nondeterministicRuns.getFirst().plan());
    }
    RunResult failure = runner[0].failure();
    if (failure != null) {
      return reportFailure("seed " + failure.plan().seed() + " failed", failure, interrupted);
    }
    // Regression plans run last, so that a short search spends its time on new plans.
    boolean complete = runner[0].counts().runs() == range.count();
    int regression =
        complete && range.count() > 1 && nodes == 0
            ? regressions(faultProfile, interrupted)
            : ExitCodes.OK;
    return regression != ExitCodes.OK
        ? regression
        : summary(range, faultProfile, runner[0], progress.elapsed());
  }

  private int summary(SeedRange range, Profile faultProfile, SeedRunner runner, Duration elapsed) {
    // A fixed cluster size or ownership mode makes some paths unreachable.
    if (nodes == 0 && policy == null) {
      List<Mark> missing =
          RequiredMarks.of(faultProfile).missing(runner.counts().runs(), runner.marks());
      if (!missing.isEmpty()) {
        console.println("simulate: rare paths that no seed took: " + missing);
        return ExitCodes.LIVENESS;
      }
    }
    console.println(
        "simulate: ok ("
            + runner.counts().runs()
            + " of "
            + range.count()
            + " seeds in "
            + elapsed.toSeconds()
            + " s)");
    return ExitCodes.OK;
  }
}
