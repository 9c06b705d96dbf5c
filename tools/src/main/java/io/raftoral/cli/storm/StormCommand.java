package io.raftoral.cli.storm;

import io.raftoral.cli.text.EventLog;
import io.raftoral.cli.text.Screen;
import io.raftoral.examples.load.Errand;
import io.raftoral.workflow.Owners;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** The {@code storm} command, which runs the {@link Storm} chaos test and prints its result. */
@Command(
    name = "storm",
    description = {
      "Run a chaos test: execute many workflows on three processes, repeatedly kill -9 nodes, and verify"
          + " the guarantees.",
      "Each fault hits the leader, a follower or all nodes. Finally, the results that clients received are"
          + " reconciled with an external ledger.",
      "Exit code 0 only if no guarantee was violated."
    },
    mixinStandardHelpOptions = true)
public final class StormCommand extends ChaosTestCommand<Reconciliation> {
  private static final int MAX_WORKFLOWS = 100_000;
  private static final int SIGNALS = 2;

  @Option(
      names = "--workflows",
      paramLabel = "N",
      description = "Number of concurrent workflows (default: ${DEFAULT-VALUE}).")
  private int workflows = 1_000;

  @Option(
      names = "--steps",
      paramLabel = "N",
      description = "Side effects per workflow (default: ${DEFAULT-VALUE}).")
  private int steps = 5;

  @Option(
      names = "--strikes",
      paramLabel = "N",
      description = "Number of faults to inject (default: ${DEFAULT-VALUE}).")
  private int strikes = 8;

  @Option(
      names = "--every",
      paramLabel = "TIME",
      description = "Delay before the next fault, once all nodes are running again (default: 3s).")
  private Duration pause = Duration.ofSeconds(3);

  @Option(
      names = "--rough",
      description =
          "Also freeze nodes, create one-way partitions, saturate the disk, delete a node's data, and replace members.")
  private boolean rough;

  @Option(
      names = "--owners",
      paramLabel = "POLICY",
      description =
          "Which nodes own and execute workflows: every-node or leader (default: ${DEFAULT-VALUE}).")
  private String owners = "every-node";

  /** Creates the command, which prints to {@code screen}. */
  public StormCommand(Screen screen) {
    super(screen, "storm");
  }

  @Override
  void checkOptions() {
    check("--workflows", workflows, 1, MAX_WORKFLOWS);
    check("--steps", steps, 1, 1_000);
    check("--strikes", strikes, 0, 10_000);
  }

  @Override
  Reconciliation run(Path directory, EventLog events) throws IOException, InterruptedException {
    Errand.Request request = new Errand.Request(steps, pauseMs(), SIGNALS);
    return new Storm(
            new Storm.Plan(workflows, request, strikes, pause, seed, rough, Owners.of(owners)),
            directory,
            events)
        .run();
  }

  /** Returns a pause that keeps the workflows running for most of the storm. */
  private long pauseMs() {
    return Math.max(1, pause.toMillis() * strikes / 2 / steps);
  }

  @Override
  void print(Reconciliation result) {
    line(result.workflows(), "workflow", "accepted, and accounted for");
    line(result.checkpoints(), "checkpoint", "in their journals");
    line(result.effects(), "side effect", "in the ledger");
    line(result.repeated(), "repetition", "of at-least-once side effects");
    line(result.unknown(), "unknown outcome", "reported for at-most-once side effects");
    line(result.takenOver(), "workflow", "with side effects on more than one node");
    line(
        result.late(),
        "late call",
        "from a former owner, which the target can reject by fencing token");
    line(result.faultCount(), "violation", "");
  }

  @Override
  List<String> faults(Reconciliation result) {
    return result.faults();
  }

  private void line(long number, String noun, String rest) {
    screen.line(
        String.format(Locale.ROOT, "%,10d  %s%s %s", number, noun, number == 1 ? "" : "s", rest)
            .stripTrailing());
  }
}
