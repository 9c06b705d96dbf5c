package io.raftoral.examples.manual;

import io.raftoral.examples.fulfilment.Fulfilment;
import io.raftoral.examples.fulfilment.Fulfilment.Order;
import io.raftoral.examples.samples.CardDeclinedException;
import io.raftoral.examples.samples.Cleanup;
import io.raftoral.workflow.ChildWorkflow;
import io.raftoral.workflow.ClientCall;
import io.raftoral.workflow.ClientInterceptor;
import io.raftoral.workflow.ClientOptions;
import io.raftoral.workflow.EffectContext;
import io.raftoral.workflow.IdReuse;
import io.raftoral.workflow.InterceptedRun;
import io.raftoral.workflow.NodeBuilder;
import io.raftoral.workflow.OverlapPolicy;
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
import io.raftoral.workflow.WorkflowInterceptor;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.Replicated;
import io.raftoral.workflow.annotation.SideEffect;
import io.raftoral.workflow.annotation.SideEffectDefaults;
import io.raftoral.workflow.annotation.Signal;
import io.raftoral.workflow.annotation.Update;
import io.raftoral.workflow.annotation.WorkflowSchedule;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongConsumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.MDC;

/** The examples of docs/workflows.md and its topic pages. */
interface WorkflowsPage {

  record Parcel(String id) {}

  /** The methods of Kafka's class that the examples use; the build does not depend on Kafka. */
  interface ConsumerRecord<K, V> {
    String topic();

    int partition();

    long offset();

    K key();

    V value();
  }

  interface KafkaConsumer<K, V> {
    Iterable<ConsumerRecord<K, V>> poll(Duration timeout);

    void commitSync();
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

  @SuppressWarnings("LoopConditionChecker") // In the manual, running stands for a volatile field.
  default void consume(
      RaftoralClient client, KafkaConsumer<String, Order> consumer, boolean running) {
    while (running) {
      for (ConsumerRecord<String, Order> message : consumer.poll(Duration.ofSeconds(1))) {
        client.start(Fulfilment::run, "order-" + message.value().id(), message.value());
      }
      consumer.commitSync();
    }
  }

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
  class Dispatch {
    public void run(String orderId, Parcel parcel) {
      Workflow.find(Checkout.class, orderId).signal(Checkout::shipped, parcel);
    }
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

  @DistributedWorkflow(name = "ShippedCheckout")
  class Checkout {
    @Replicated private String parcelId = "";

    public String run() {
      Workflow.await(() -> !parcelId.isEmpty());
      return parcelId;
    }

    @Signal
    public void shipped(Parcel parcel) {
      parcelId = parcel.id();
    }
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

  default void schedule(RaftoralClient client, String input, Instant monday, Instant friday) {
    Schedules schedules = client.schedules();
    ScheduleOptions options = ScheduleOptions.DEFAULT.withRunTimeout(Duration.ofHours(4));
    schedules.put(
        "report",
        ScheduleTiming.cron("0 6 * * MON-FRI", ZoneId.of("Europe/Paris")),
        Report::run,
        input,
        options);
    schedules.put(
        "cleanup",
        ScheduleTiming.every(Duration.ofHours(6)),
        Cleanup::run,
        36,
        options.withOverlap(OverlapPolicy.SKIP));
    schedules.backfill("report", monday, friday);
    Instant start = Instant.parse("2027-01-04T09:00:00Z");
    schedules.put(
        "trial",
        ScheduleTiming.every(Duration.ofDays(7)),
        Report::run,
        input,
        options.withStart(start).withEnd(start.plus(Duration.ofDays(28))));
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

  default CompletableFuture<String> startAsynchronously(RaftoralClient client, Order order) {
    CompletableFuture<String> receipt =
        client
            .startAsync(Fulfilment::run, "order-42", order)
            .thenCompose(run -> run.resultAsync(Duration.ofMinutes(5)));
    return receipt;
  }

  final class Tenant {
    private static final ScopedValue<String> CURRENT = ScopedValue.newInstance();

    private Tenant() {}

    static String current() {
      return CURRENT.get();
    }

    static <T extends @Nullable Object> T with(@Nullable String tenant, Callable<T> code)
        throws Exception {
      return tenant == null ? code.call() : ScopedValue.where(CURRENT, tenant).call(code::call);
    }
  }

  @SuppressWarnings(
      "NullAway") // The page omits the nullness bounds, which applications do not need.
  final class Tenants implements ClientInterceptor, WorkflowInterceptor {
    @Override
    public <T> T intercept(ClientCall call, Supplier<T> next) {
      if (!call.headers().containsKey("tenant")) {
        call.header("tenant", Tenant.current());
      }
      return next.get();
    }

    @Override
    public <T> T effect(EffectContext effect, Callable<T> attempt) throws Exception {
      return Tenant.with(effect.headers().get("tenant"), attempt);
    }

    @Override
    public <T> T run(InterceptedRun run, Callable<T> code) throws Exception {
      MDC.put("workflow", run.workflowId());
      try {
        return code.call();
      } finally {
        MDC.remove("workflow");
      }
    }
  }

  default List<Object> intercept(Tenants tenants, List<String> addresses) {
    NodeBuilder builder = Raftoral.node("n1").interceptor(tenants).clientInterceptor(tenants);
    RaftoralClient client =
        RaftoralClient.connect(ClientOptions.of(addresses).withInterceptor(tenants));
    return List.of(builder, client);
  }

  @SideEffectDefaults(timeout = "30s", notOn = CardDeclinedException.class)
  interface Payments {
    @SideEffect
    String charge(String order);

    @SideEffect(timeout = "2m", finishOnCancel = false)
    String statement(String month);
  }
}
