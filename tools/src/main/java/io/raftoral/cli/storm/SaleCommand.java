package io.raftoral.cli.storm;

import io.raftoral.cli.text.EventLog;
import io.raftoral.cli.text.Screen;
import io.raftoral.workflow.QueueLimits;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** The {@code sale} command, which runs the {@link Sale} chaos test and prints its result. */
@Command(
    name = "sale",
    description = {
      "Test queue limits with a flash sale on three processes: kill -9 each node in turn, then audit the"
          + " payment service's log.",
      "Orders are queued and run sequentially per customer. Payments have a concurrency limit, which is"
          + " temporarily lowered.",
      "Exit code 0 only if no limit was exceeded and each customer's orders were paid in order."
    },
    mixinStandardHelpOptions = true)
public final class SaleCommand extends ChaosTestCommand<Sale.Outcome> {
  @Option(
      names = "--customers",
      paramLabel = "N",
      description = "Number of customers (default: ${DEFAULT-VALUE}).")
  private int customers = 100;

  @Option(
      names = "--orders",
      paramLabel = "N",
      description = "Orders per customer (default: ${DEFAULT-VALUE}).")
  private int orders = 20;

  @Option(
      names = "--running",
      paramLabel = "N",
      description = "Concurrency limit for payments (default: ${DEFAULT-VALUE}).")
  private int running = 50;

  @Option(
      names = "--lowered",
      paramLabel = "N",
      description = "The temporarily lowered concurrency limit (default: ${DEFAULT-VALUE}).")
  private int lowered = 5;

  @Option(
      names = "--rate",
      paramLabel = "N",
      description =
          "Rate limit in payments per second; 0 for unlimited (default: ${DEFAULT-VALUE}).")
  private int rate = 200;

  @Option(
      names = "--latency",
      paramLabel = "TIME",
      description = "Duration of each payment (default: 100ms).")
  private Duration latency = Duration.ofMillis(100);

  @Option(
      names = "--kept-for",
      paramLabel = "TIME",
      description = "How long a failed node's permits are retained (default: 6s).")
  private Duration keptFor = Duration.ofSeconds(6);

  @Option(
      names = "--every",
      paramLabel = "TIME",
      description =
          "Interval between kills; extended if a node takes longer to restart (default: 10s).")
  private Duration pause = Duration.ofSeconds(10);

  /** Creates the command, which prints to {@code screen}. */
  public SaleCommand(Screen screen) {
    super(screen, "sale");
  }

  @Override
  void checkOptions() {
    check("--customers", customers, 1, 100_000);
    check("--orders", orders, 1, 100_000);
    check("--customers times --orders", (long) customers * orders, 1, 1_000_000);
    check("--running", running, 1, 10_000);
    check("--lowered", lowered, 1, running);
    check("--rate", rate, 0, QueueLimits.MAX_RATE);
    // A slower call would be retried, and a permit must be retained until its call has finished.
    check("--latency in ms", latency.toMillis(), 0, 4_000);
    check(
        "--kept-for in s",
        keptFor.toSeconds(),
        QueueLimits.MIN_KEPT_SECONDS,
        Duration.ofDays(1).toSeconds());
  }

  @Override
  Sale.Outcome run(Path directory, EventLog events) throws IOException, InterruptedException {
    return new Sale(
            new Sale.Plan(customers, orders, payments(), lowered, latency, pause, seed),
            directory,
            events)
        .run();
  }

  private QueueLimits payments() {
    return QueueLimits.atMost(running).withRate(rate, Duration.ofSeconds(1)).withKeptFor(keptFor);
  }

  @Override
  void print(Sale.Outcome outcome) {
    SaleAudit audit = outcome.audit();
    SaleKills kills = outcome.kills();
    line(
        audit.orders(),
        "orders accepted in "
            + seconds(outcome.acceptedMs())
            + ", all paid, in order for each customer");
    String intervals =
        ", every "
            + seconds(kills.meanIntervalMs())
            + " on average, at most "
            + seconds(kills.longestIntervalMs())
            + " apart";
    line(kills.count(), "nodes killed" + (kills.count() > 1 ? intervals : ""));
    if (kills.late() > 0) {
      line(
          kills.late(),
          "kills delayed beyond "
              + seconds(pause.toMillis())
              + ", because the previous node was still restarting");
    }
    line(audit.payments() - audit.orders(), "payments repeated after a node failure");
    line(audit.mostAtATime(), "concurrent payments at peak; limit " + running);
    line(audit.mostWhileLowered(), "at peak with the limit lowered to " + lowered);
    line(audit.mostAfterwards(), "at peak with the limit restored to " + running);
    line(audit.mostInASecond(), "payments started in the busiest second" + maxStarts(1));
    line(audit.mostInTenSeconds(), "payments started in the busiest ten seconds" + maxStarts(10));
    line(audit.faults().size(), "violations");
  }

  private String maxStarts(int seconds) {
    return rate == 0
        ? ""
        : String.format(Locale.ROOT, "; limit %,d", SaleAudit.maxStarts(payments(), seconds));
  }

  private static String seconds(long ms) {
    return String.format(Locale.ROOT, "%.1f s", ms / 1e3);
  }

  @Override
  List<String> faults(Sale.Outcome result) {
    return result.audit().faults();
  }

  private void line(int number, String what) {
    screen.line(String.format(Locale.ROOT, "%,10d  %s", number, what));
  }
}
