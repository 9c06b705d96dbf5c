import io.raftoral.examples.samples.SampleWorkflows;
import io.raftoral.examples.service.Ledger;
import io.raftoral.examples.service.ServiceCall;
import io.raftoral.workflow.QueueLimits;
import io.raftoral.workflow.Raftoral;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RaftoralNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Wrote samples.backup, with the jars of 0.8.0: {@code java -cp JARS OpenRuns.java samples.backup}.
 *
 * <p>A workflow ID is SCENARIO:STATE:N. The run's N-th call either hangs ("hung"), fails and hangs
 * when it is retried ("retried"), or hangs until the run is cancelled ("cancelled"). In the last
 * case, the first compensation fails and then hangs. The other states are "finished" and "waiting".
 */
class OpenRuns implements Ledger {
  record Scenario(String name, String type, int calls, String input) {}

  static final String ORDER = "{'id': '1', 'customer': 'Ann', 'item': 'tea', 'amountCents': 5, ";
  static final List<Scenario> SCENARIOS =
      List.of(
          new Scenario("checkout", "checkout", 2, "{'item': 'book', 'cents': 1200, 'card': 'visa'}"),
          new Scenario("order", "order-fulfilment", 3, ORDER + "'waitMs': 1}"),
          new Scenario("declined", "order-fulfilment", 5, ORDER + "'declines': 9}"),
          new Scenario("refused", "order-fulfilment", 3, ORDER + "'refused': true}"),
          new Scenario("trip", "trip-booking", 3, "{'city': 'Rome', 'soldOut': ''}"),
          new Scenario("sold-out", "trip-booking", 5, "{'city': 'Rome', 'soldOut': 'car'}"),
          new Scenario("transfer", "money-transfer", 2, "{'from': 'ann', 'to': 'bob', 'cents': 5}"),
          new Scenario("closed", "money-transfer", 2, "{'from': 'ann', 'to': 'closed', 'cents': 5}"),
          new Scenario("report", "sales-report", 3, "['north', 'west']"),
          new Scenario("parcel", "parcel-watch", 1, "{'parcel': 'piano', 'trips': 1, 'asked': 0}"),
          new Scenario("news", "newsletter", 1, "{'title': 'spring', 'subscribers': 2}"),
          new Scenario("sale", "sale-order", 1, "'book'"),
          new Scenario("loop", "retry-loop", 2, "{'url': 'u', 'failures': 1, 'maxRetries': 5, 'backoffMs': 1}"),
          new Scenario("counter", "counter", 2, "{'steps': 2, 'pauseMs': 1}"),
          new Scenario("errand", "errand", 2, "{'steps': 2, 'pauseMs': 1, 'signals': 0}"));
  static final Map<String, String> WAITING =
      Map.of(
          "checkout", "{'item': 'book', 'cents': 1200, 'card': 'bad'}",
          "approval", "{'what': 'desk', 'approvers': ['Ann'], 'hours': 876000}",
          "purchase", "{'item': 'laptop', 'amountCents': 9, 'days': 36500}",
          "subscription", "{'customer': 'Ann', 'cents': 500, 'charged': 0}",
          "parcel-watch", "{'parcel': 'piano', 'trips': 250, 'asked': 0}",
          "cleanup", "36",
          "sleeper", "{'millis': 86400000}");

  final Map<String, Integer> calls = new ConcurrentHashMap<>();

  void main(String[] args) throws Exception {
    var builder =
        Raftoral.node("n1")
            .listen("127.0.0.1:0")
            .peers("n1=127.0.0.1:0")
            .dataDir(Files.createTempDirectory("samples"));
    SampleWorkflows.all(this, Duration.ZERO).forEach(builder::register);
    RaftoralNode node = builder.start();
    RaftoralClient client = node.client();
    client.queues().put("payments", QueueLimits.atMost(100));
    for (Scenario each : SCENARIOS) {
      String input = each.input().replace('\'', '"');
      client.start(each.type(), each.name() + ":finished:0", input);
      for (int n = 1; n <= each.calls(); n++) {
        for (String state : List.of("hung", "retried", "cancelled")) {
          client.start(each.type(), each.name() + ":" + state + ":" + n, input);
        }
      }
    }
    WAITING.forEach(
        (type, input) -> client.start(type, type + ":waiting:0", input.replace('\'', '"')));
    client.handle("purchase:waiting:0", Object.class).update("change-amount", Integer.class, 7);
    client.handle("subscription:waiting:0", Object.class).update("upgrade", Integer.class, 800);
    Thread.sleep(3_000);
    for (Scenario each : SCENARIOS) {
      for (int n = 1; n <= each.calls(); n++) {
        client.cancel(each.name() + ":cancelled:" + n, "not needed");
      }
    }
    Thread.sleep(3_000);
    client.backup(Path.of(args[0]), false);
    node.kill();
    System.exit(0);
  }

  @Override
  public void record(ServiceCall call) throws IOException, InterruptedException {
    String[] id = call.workflow().split("[:]|(?<=\\d)-");
    int stop = Integer.parseInt(id[2]);
    int late = calls.merge(call.workflow(), 1, Integer::sum) - stop;
    if (stop == 0 || late < 0) return;
    if (id[1].equals(late == 0 ? "retried" : late == 1 ? "cancelled" : "")) {
      throw new IOException("HTTP 503");
    }
    Thread.sleep(Duration.ofHours(1));
  }

  @Override
  public void close() {}
}
