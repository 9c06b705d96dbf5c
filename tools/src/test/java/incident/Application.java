package incident;

import io.raftoral.workflow.Owners;
import io.raftoral.workflow.Raftoral;
import io.raftoral.workflow.RaftoralNode;
import io.raftoral.workflow.ScheduleOptions;
import io.raftoral.workflow.ScheduleTiming;
import io.raftoral.workflow.Schedules;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.CountDownLatch;

/** A node with default settings, which saves a schedule at every startup. */
public final class Application {
  /** The schedule that has the default options of the release that saved it. */
  public static final String DEFAULT_SCHEDULE = "default";

  public static final Duration BILLING_INTERVAL = Duration.ofSeconds(5);

  private Application() {}

  /** Runs a node: {@code NAME LISTEN PEERS DIRECTORY OWNERS LEDGER_URL SCHEDULE_START}. */
  public static void main(String[] args) throws InterruptedException {
    Services services = new Services(URI.create(args[5]));
    RaftoralNode node =
        Raftoral.node(args[0])
            .cluster("incident")
            .listen(args[1])
            .peers(args[2])
            .dataDir(Path.of(args[3]))
            .owners(Owners.of(args[4]))
            .dependencies(_ -> services)
            .register(Order.class)
            .register(Payout.class)
            .register(Billing.class)
            .start();
    Runtime.getRuntime().addShutdownHook(new Thread(node::close));
    putSchedule(
        node.client().schedules(),
        DEFAULT_SCHEDULE,
        ScheduleOptions.DEFAULT.withStart(Instant.parse(args[6])));
    System.out.println(node.name() + " is ready: " + node.address());
    new CountDownLatch(1).await();
  }

  /** Saves a schedule of {@link Billing}, whose ID is also the account. */
  public static void putSchedule(Schedules schedules, String id, ScheduleOptions options) {
    schedules.put(id, ScheduleTiming.every(BILLING_INTERVAL), "Billing", '"' + id + '"', options);
  }
}
