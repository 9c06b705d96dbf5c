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

/** {@code sale}. */
@Command(
    name = "sale",
    description = {
      "Run a flash sale on three processes, kill -9 one after the other, and read the payment service's log.",
      "Orders wait in a queue, one at a time for each customer; payments have a limit, which is lowered for a while and lifted again.",
      "Exit code 0 only if the service never saw more than it was promised, and every customer's orders in their order."
    },
    mixinStandardHelpOptions = true)
public final class SaleCommand extends TrialCommand<Sale.Outcome> {
  @Option(names = "--customers", paramLabel = "N", description = "How many there are (default: ${DEFAULT-VALUE}).")
  private int customers = 100;

  @Option(names = "--orders", paramLabel = "N", description = "Of each customer (default: ${DEFAULT-VALUE}).")
  private int orders = 20;

  @Option(names = "--running", paramLabel = "N", description = "Payments at a time (default: ${DEFAULT-VALUE}).")
  private int running = 50;

  @Option(names = "--lowered", paramLabel = "N", description = "The same for a while (default: ${DEFAULT-VALUE}).")
  private int lowered = 5;

  @Option(names = "--rate", paramLabel = "N", description = "Payments a second, 0 for any number (default: ${DEFAULT-VALUE}).")
  private int rate = 200;

  @Option(names = "--latency", paramLabel = "TIME", description = "How long each takes (default: 100ms).")
  private Duration latency = Duration.ofMillis(100);

  @Option(names = "--kept-for", paramLabel = "TIME", description = "How long a dead node's places are kept (default: 6s).")
  private Duration keptFor = Duration.ofSeconds(6);

  @Option(names = "--every", paramLabel = "TIME", description = "From one kill to the next, unless the node takes longer to come back (default: 10s).")
  private Duration pause = Duration.ofSeconds(10);

  /** The command, writing to {@code screen}. */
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
    // A call that takes longer is sent again, and a place is to be kept until it has ended.
    check("--latency in ms", latency.toMillis(), 0, 4_000);
    check("--kept-for in s", keptFor.toSeconds(), QueueLimits.MIN_KEPT_SECONDS, Duration.ofDays(1).toSeconds());
  }

  @Override
  Sale.Outcome run(Path directory, EventLog timeline) throws IOException, InterruptedException {
    return new Sale(new Sale.Plan(customers, orders, payments(), lowered, latency, pause, seed), directory, timeline).run();
  }

  private QueueLimits payments() {
    return QueueLimits.atMost(running).withRate(rate, Duration.ofSeconds(1)).withKeptFor(keptFor);
  }

  @Override
  void print(Sale.Outcome outcome) {
    SaleAudit audit = outcome.audit();
    SaleKills kills = outcome.kills();
    line(audit.orders(), "orders accepted in " + seconds(outcome.acceptedMs()) + ", each paid, and those of each customer in their order");
    String intervals = ", every " + seconds(kills.meanIntervalMs()) + " on average, at most " + seconds(kills.longestIntervalMs()) + " apart";
    line(kills.count(), "nodes killed" + (kills.count() > 1 ? intervals : ""));
    if (kills.late() > 0) {
      line(kills.late(), "of them later than after " + seconds(pause.toMillis()) + ", as the one before was not back yet");
    }
    line(audit.payments() - audit.orders(), "payments made again, as their node had died");
    line(audit.mostAtATime(), "payments at a time, at most; " + running + " may be");
    line(audit.mostWhileLowered(), "while " + lowered + " may be");
    line(audit.mostAfterwards(), "when " + running + " may be again");
    line(audit.mostInASecond(), "have begun within a second, at most" + mayBegin(1));
    line(audit.mostInTenSeconds(), "within ten seconds" + mayBegin(10));
    line(audit.faults().size(), "broken promises");
  }

  private String mayBegin(int seconds) {
    return rate == 0 ? "" : String.format(Locale.ROOT, "; %,d may", SaleAudit.mayBegin(payments(), seconds));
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
