package io.raftoral.examples.manual;

import io.raftoral.examples.manual.checkout.Checkout.Order;
import io.raftoral.workflow.ChildWorkflow;
import io.raftoral.workflow.IdReuse;
import io.raftoral.workflow.NodeBuilder;
import io.raftoral.workflow.Raftoral;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RunFilter;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.ScheduleOptions;
import io.raftoral.workflow.ScheduleTiming;
import io.raftoral.workflow.Schedules;
import io.raftoral.workflow.StartOptions;
import io.raftoral.workflow.VariableCondition.Comparison;
import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.Replicated;
import io.raftoral.workflow.annotation.SideEffect;
import io.raftoral.workflow.annotation.Signal;
import io.raftoral.workflow.annotation.Update;
import io.raftoral.workflow.annotation.WorkflowSchedule;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongConsumer;

/** The examples of docs/workflows.md and its topic pages. */
interface WorkflowsPage {

  /** The methods of Kafka's class that the examples use; the build does not depend on Kafka. */
  interface ConsumerRecord<K, V> {
    String topic();

    int partition();

    long offset();

    K key();

    V value();
  }

  @DistributedWorkflow
  class Part {
    public String run(int number) {
      return "part " + number;
    }
  }

  @DistributedWorkflow
  @WorkflowSchedule(cron = "0 2 * * *", zone = "Europe/Paris", runTimeout = "4h")
  class Billing {
    public void run() {}
  }

  @DistributedWorkflow
  class Report {
    public String run(String region) {
      return region;
    }
  }

  @DistributedWorkflow
  class Reminders {
    @Replicated private int sent;
    @Replicated private boolean stopped;
    @Replicated private Instant due = Instant.EPOCH;

    public int run(int sentBefore, Instant firstDue) {
      sent = sentBefore;
      due = firstDue; // both fields are @Replicated
      while (!Workflow.await(() -> stopped, due)) {
        remind();
        sent++;
        due = due.plus(Duration.ofDays(7));
        if (sent % 100 == 0 && !stopped) {
          return Workflow.continueAsNew(sent, due);
        }
      }
      return sent;
    }

    @SideEffect(timeout = "10s")
    void remind() {}

    @Signal
    public void stop() {
      stopped = true;
    }
  }

  long copy(String source, long from, LongConsumer progress);

  int hotelPrice();

  int flightPrice();

  void use(String result);

  static void signalWithStart(RaftoralClient client, ConsumerRecord<String, String> message) {
    String requestId = message.topic() + "-" + message.partition() + "-" + message.offset();
    client
        .with(
            StartOptions.DEFAULT
                .withSignal("add", message.value())
                .withRequestId(requestId)
                .withIdReuse(IdReuse.IF_ENDED))
        .start(Basket::run, "basket-" + message.key(), message.key());
  }

  default long reportProgress() {
    return copyFile("video.mp4");
  }

  @SideEffect(heartbeatTimeout = "30s")
  private long copyFile(String source) {
    long from = Workflow.progress().last(Long.class).orElse(0L);
    return copy(source, from, Workflow.progress()::report);
  }

  @DistributedWorkflow
  class Basket {
    @Replicated private int items;

    public int run(String customer) {
      Workflow.sleep(Duration.ofDays(1));
      return items;
    }

    @Update
    public int add(String item) {
      return ++items;
    }
  }

  default int updateWithStart(RaftoralClient client, String customer, String item) {
    int items =
        client.startAndUpdate(Basket::run, "basket-" + customer, customer, Basket::add, item);
    return items;
  }

  default List<Integer> branches() {
    List<Integer> prices = Workflow.all(List.of(this::hotelPrice, this::flightPrice));
    return prices;
  }

  default void children() {
    List<ChildWorkflow<String>> parts = new ArrayList<>();
    for (int i = 0; i < 1_000; i++)
      parts.add(Workflow.startChild(Part::run, Workflow.id() + "-" + i, i));
    for (ChildWorkflow<String> part : parts) use(part.result());
  }

  default void schedule(RaftoralClient client, String input) {
    Schedules schedules = client.schedules();
    ScheduleOptions options = ScheduleOptions.DEFAULT.withRunTimeout(Duration.ofHours(4));
    schedules.put(
        "report",
        ScheduleTiming.cron("0 6 * * MON-FRI", ZoneId.of("Europe/Paris")),
        Report::run,
        input,
        options);
  }

  default void list(RaftoralClient client) {
    client.list(
        RunFilter.ALL
            .withType("checkout")
            .where("cents", Comparison.AT_LEAST, "10000")
            .where("status", Comparison.NOT_EQUAL, "\"paid\""));
  }

  @DistributedWorkflow(searchable = {"customer", "cents", "tenant"})
  class Purchase {
    @Replicated private String customer = "";

    public String run(Order order) {
      customer = order.id();
      return customer;
    }
  }

  default void restart(RaftoralClient client) {
    client.restart("order-42", 7);
  }

  default NodeBuilder retention() {
    return Raftoral.node("n1")
        .retention(Duration.ofDays(7))
        .retention(RunStatus.FAILED, Duration.ofDays(30))
        .retention("Heartbeat", Duration.ofHours(1))
        .retention("Payment", RunStatus.FAILED, Duration.ofDays(365));
  }
}
