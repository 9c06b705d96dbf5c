package io.raftoral.cli.demo;

import io.raftoral.cli.command.ExitCode;
import io.raftoral.cli.command.Logging;
import io.raftoral.cli.command.UsageException;
import io.raftoral.cli.process.Workspace;
import io.raftoral.cli.text.EventLog;
import io.raftoral.cli.text.Screen;
import io.raftoral.cli.text.Tone;
import io.raftoral.examples.orders.Order;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** The {@code demo} command: validates the options, runs the {@link Demo} and prints its report. */
@Command(
    name = "demo",
    description = {
      "Run one workflow per order on three nodes, kill the leader midway, and report the outcome.",
      "Exit code 0 only if all checks pass."
    },
    mixinStandardHelpOptions = true)
public final class DemoCommand implements Callable<Integer> {
  private static final int MAX_BASE_PORT = 65_533;
  private static final int DEFAULT_KILL_PERCENT = 40;

  private final Screen screen;
  private final InputStream input;

  @Option(
      names = "--orders",
      paramLabel = "FILE",
      description =
          "JSON file of orders to process (default: examples/orders.json in the repository).")
  private @Nullable Path ordersFile;

  @Option(
      names = "--data",
      paramLabel = "DIR",
      description =
          "Data directory for the nodes (default: a temporary directory, removed on success).")
  private @Nullable Path data;

  @Option(
      names = "--base-port",
      paramLabel = "PORT",
      description =
          "The nodes listen on 127.0.0.1, on this port and the next two (default: any free ports).")
  private int basePort;

  @Option(
      names = "--kill-after",
      paramLabel = "N",
      description =
          "Kill the leader after N committed checkpoints (default: 40 %% of the expected total).")
  private @Nullable Long killAfter;

  @Option(
      names = "--console",
      paramLabel = "HOST:PORT",
      arity = "0..1",
      fallbackValue = "127.0.0.1:7180",
      description =
          "Afterwards, serve the web console on this address, with new orders and another failover"
              + " (default address: ${FALLBACK-VALUE}).")
  private @Nullable String console;

  @Option(names = "--all", description = "List all orders instead of truncating the table.")
  private boolean all;

  /** Creates the command, which writes to {@code screen}. */
  public DemoCommand(Screen screen) {
    this(screen, System.in);
  }

  DemoCommand(Screen screen, InputStream input) {
    this.screen = screen;
    this.input = input;
  }

  @Override
  public Integer call() throws InterruptedException {
    List<Order> orders = readOrders();
    long killAfterCheckpoints = killMoment(orders);
    if (basePort < 0 || basePort > MAX_BASE_PORT) {
      throw new UsageException(
          "--base-port must be 1 to " + MAX_BASE_PORT + ", but is " + basePort);
    }
    try (Workspace workspace = Workspace.open("demo", data, screen)) {
      Logging.toFile(workspace.directory().resolve("demo.log"));
      boolean ok = run(orders, killAfterCheckpoints, workspace);
      if (ok) {
        workspace.deleteOnClose();
      }
      return ok ? ExitCode.OK : ExitCode.FAILED;
    } catch (IOException e) {
      throw new UsageException("the temporary directory cannot be removed: " + e);
    }
  }

  private boolean run(List<Order> orders, long killAfterCheckpoints, Workspace workspace)
      throws InterruptedException {
    EventLog timeline = new EventLog(screen);
    Demo demo = new Demo(orders, workspace.directory(), basePort, killAfterCheckpoints, timeline);
    Evidence evidence;
    try {
      evidence = demo.run(this::serveConsole);
    } catch (DemoFailedException e) {
      screen.line("");
      screen.line("What went wrong:", Tone.BAD);
      screen.line("  - " + e.getMessage());
      screen.line("  - data and log are in " + workspace.directory());
      screen.line("");
      screen.line("demo: failed", Tone.BAD);
      return false;
    } catch (RuntimeException e) {
      // A startup error, such as a port in use, leaves no data worth keeping.
      timeline.done();
      workspace.deleteOnClose();
      throw e;
    }
    Verdict verdict = Verdict.of(evidence);
    if (console == null) {
      report(evidence, verdict);
    }
    if (!verdict.ok()) {
      screen.err().println("raftoral: data and log are in " + workspace.directory());
    }
    return verdict.ok();
  }

  private void report(Evidence evidence, Verdict verdict) {
    screen.line("");
    new Report(screen, evidence, verdict).print(all);
  }

  private void serveConsole(Evidence evidence, LiveDemo live) throws InterruptedException {
    if (console != null) {
      report(evidence, Verdict.of(evidence));
      live.run(console, evidence, screen, input);
    }
  }

  private List<Order> readOrders() {
    Path file = ordersFile;
    if (file == null) {
      Path root = Path.of(System.getProperty("raftoral.root", ""));
      file = root.resolve("examples").resolve("orders.json");
    }
    try {
      return OrdersFile.read(file);
    } catch (OrdersFileException e) {
      throw new UsageException(String.valueOf(e.getMessage()));
    }
  }

  private long killMoment(List<Order> orders) {
    long checkpoints = Demo.checkpoints(orders);
    if (killAfter == null) {
      return Math.max(1, checkpoints * DEFAULT_KILL_PERCENT / 100);
    }
    if (killAfter < 1 || killAfter > checkpoints) {
      throw new UsageException(
          "--kill-after must be 1 to "
              + checkpoints
              + ", the number of checkpoints that these orders produce, but is "
              + killAfter);
    }
    return killAfter;
  }
}
