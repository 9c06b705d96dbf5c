package io.raftoral.cli.command;

import io.raftoral.cli.command.PutQueueCommand.Rate;
import io.raftoral.workflow.PausedType;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.internal.base.Durations;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code workflow pause-type} and {@code workflow resume-type}. */
abstract class PauseTypeCommand extends ClientCommand {
  private static final String EFFECTS =
      "Attempts in flight finish, and starts and messages are still accepted. Timers and run timeouts continue.\nA held step cannot be completed or failed by hand.";

  @Parameters(index = "0", paramLabel = "TYPE", description = "The workflow type's name.")
  private String type = "";

  @Command(
      name = "pause-type",
      description = {
        "Pause a workflow type: start none of its side effects, tasks or compensations.",
        EFFECTS
      })
  static final class Pause extends PauseTypeCommand {
    @Override
    String change(RaftoralClient cluster, String type) {
      cluster.pauseType(type);
      return "%s is paused: none of its side effects, tasks or compensations starts.\n%s\n%s"
          .formatted(type, EFFECTS, resumeHint(type));
    }
  }

  @Command(
      name = "resume-type",
      description = "Resume a paused workflow type, or change the rate at which it resumes.")
  static final class Resume extends PauseTypeCommand {
    @Option(
        names = "--rate",
        paramLabel = "N/TIME",
        converter = PutQueueCommand.RateArgument.class,
        description =
            "Start the held steps at this rate, for example 5/1s (default: all at once). Steps that"
                + " become due later are not limited.")
    private Rate rate = new Rate(0, Duration.ofSeconds(1));

    @Override
    String change(RaftoralClient cluster, String type) {
      PausedType paused =
          cluster.pausedTypes().stream()
              .filter(each -> each.type().equals(type))
              .findAny()
              .orElse(null);
      cluster.resumeType(type, rate.count(), rate.period());
      return paused == null
          ? type + " was not paused."
          : type + " is resumed: " + release(paused.heldSteps(), rate.count(), rate.period());
    }
  }

  /** Describes a pause for {@code cluster status}. */
  static String describe(PausedType paused) {
    return "Workflow type "
        + paused.type()
        + (paused.isResuming()
            ? " is resuming: " + release(paused.heldSteps(), paused.rate(), paused.period())
            : " has been paused since %s, with %s. %s"
                .formatted(
                    paused.since().truncatedTo(ChronoUnit.SECONDS),
                    heldSteps(paused.heldSteps()),
                    resumeHint(paused.type())));
  }

  private static String heldSteps(long count) {
    return count + (count == 1 ? " held step" : " held steps");
  }

  private static String release(long steps, int rate, Duration period) {
    if (rate == 0 || steps <= 1) {
      return heldSteps(steps) + " will start now.";
    }
    Duration total = period.multipliedBy(steps).dividedBy(rate).plusMillis(999);
    return "%s will start at %d per %s, in about %s."
        .formatted(
            heldSteps(steps),
            rate,
            Durations.text(period),
            Durations.text(total.truncatedTo(ChronoUnit.SECONDS)));
  }

  private static String resumeHint(String type) {
    return "To resume it: raftoral workflow resume-type " + type + " [--rate 5/1s]";
  }

  /** Applies the change, and returns a description of the result. */
  abstract String change(RaftoralClient cluster, String type);

  @Override
  public Integer call() {
    String outcome;
    try (RaftoralClient cluster = client.connect()) {
      outcome = change(cluster, type);
    }
    if (client.json()) {
      screen.line(Json.text(Json.object().put("type", type).put("accepted", true)));
    } else {
      outcome.lines().forEach(screen::line);
    }
    return ExitCode.OK;
  }
}
