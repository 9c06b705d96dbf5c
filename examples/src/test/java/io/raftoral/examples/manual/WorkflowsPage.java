package io.raftoral.examples.manual;

import io.raftoral.examples.samples.Cleanup;
import io.raftoral.workflow.ChildWorkflow;
import io.raftoral.workflow.ClientCall;
import io.raftoral.workflow.ClientInterceptor;
import io.raftoral.workflow.ClientOptions;
import io.raftoral.workflow.Delivery;
import io.raftoral.workflow.EffectContext;
import io.raftoral.workflow.InterceptedRun;
import io.raftoral.workflow.NodeBuilder;
import io.raftoral.workflow.OverlapPolicy;
import io.raftoral.workflow.Raftoral;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.ReplicatedVar;
import io.raftoral.workflow.RetryPolicy;
import io.raftoral.workflow.RunFilter;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.ScheduleOptions;
import io.raftoral.workflow.ScheduleTiming;
import io.raftoral.workflow.Schedules;
import io.raftoral.workflow.StartOptions;
import io.raftoral.workflow.TaskType;
import io.raftoral.workflow.VariableCondition.Comparison;
import io.raftoral.workflow.Verified;
import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.WorkflowContext;
import io.raftoral.workflow.WorkflowHandle;
import io.raftoral.workflow.WorkflowInterceptor;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.Replicated;
import io.raftoral.workflow.annotation.Signal;
import io.raftoral.workflow.annotation.Update;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongConsumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.MDC;

/** The examples of docs/workflows.md and its topic pages. */
interface WorkflowsPage {
  record Order(String id, int cents) {}

  record Decision(boolean approved) {}

  record Parcel(String id) {}

  interface Bank {
    String charge(String plan, String key);

    String transfer(Order order, String key);

    Optional<String> find(String key);
  }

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

  WorkflowType<Order, String> CHECKOUT =
      WorkflowType.of("checkout", 1, Order.class, String.class, (context, order) -> order.id())
          .withEdition(2);
  WorkflowType<String, String> TYPE =
      WorkflowType.of("echo", 1, String.class, String.class, (context, input) -> input)
          .withEdition(2);
  WorkflowType<String, String> CART = TYPE;
  WorkflowType<String, String> REPORT = TYPE;
  WorkflowType<String, String> POLL = TYPE;
  WorkflowType<Integer, String> PART =
      WorkflowType.of("part", 1, Integer.class, String.class, (context, n) -> "part " + n)
          .withEdition(2);

  long copy(Path source, long from, LongConsumer progress);

  String hotel(WorkflowContext context);

  String flight(WorkflowContext context);

  String bookHotel(WorkflowContext context);

  String bookFlight(WorkflowContext context);

  void cancelHotel(WorkflowContext context);

  void cancelFlight(WorkflowContext context);

  String check(WorkflowContext context);

  void use(String result);

  default String start(RaftoralClient client) {
    String receipt = client.start(CHECKOUT, "order-42", new Order("order-42", 1999)).result();
    return receipt;
  }

  default void consume(
      RaftoralClient client, KafkaConsumer<String, Order> consumer, boolean running) {
    while (running) {
      for (ConsumerRecord<String, Order> message : consumer.poll(Duration.ofSeconds(1))) {
        client.start(CHECKOUT, "order-" + message.value().id(), message.value());
      }
      consumer.commitSync();
    }
  }

  default void signalWithStart(RaftoralClient client, ConsumerRecord<String, Order> message) {
    String requestId = message.topic() + "-" + message.partition() + "-" + message.offset();
    client.start(
        CART,
        "cart-" + message.key(),
        message.key(),
        StartOptions.DEFAULT.withSignal("add", message.value()).withRequestId(requestId));
  }

  default void reportProgress(WorkflowContext context, Path source) {
    context
        .sideEffect(
            "copy",
            Long.class,
            effect -> {
              long from = effect.progress().last(Long.class).orElse(0L);
              return copy(source, from, done -> effect.progress().report(done));
            })
        .withHeartbeatTimeout(Duration.ofSeconds(30))
        .withRetry(RetryPolicy.exponential(5, Duration.ofSeconds(1)))
        .call();
  }

  default void verify(WorkflowContext context, Bank bank, Order order) {
    context
        .sideEffect(
            "transfer", String.class, effect -> bank.transfer(order, effect.idempotencyKey()))
        .withDelivery(Delivery.AT_MOST_ONCE)
        .withVerify(
            effect ->
                bank.find(effect.idempotencyKey())
                    .map(Verified::happened)
                    .orElse(Verified.unknown()))
        .call();
  }

  default Optional<Decision> receive(WorkflowContext context) {
    Optional<Decision> decision = context.receive("decision", Decision.class, Duration.ofDays(3));
    return decision;
  }

  default void signal(RaftoralClient client) {
    client.handle("order-42", String.class).signal("decision", "request-7", new Decision(true));
  }

  default void handleSignal(WorkflowContext context, Bank bank, String plan) {
    ReplicatedVar<Boolean> cancelled = context.replicated("cancelled", Boolean.class, false);
    context.onSignal("unsubscribe", Void.class, none -> cancelled.set(true));
    while (!context.await(() -> cancelled.get(), Duration.ofDays(30))) {
      context
          .sideEffect("charge", String.class, effect -> bank.charge(plan, effect.operationKey()))
          .call();
    }
  }

  default void signalAnotherWorkflow(WorkflowContext context, String orderId, Parcel parcel) {
    context.signal(orderId, "shipped", parcel);
    context.cancel("reminder-" + orderId, "the order has shipped");
  }

  @DistributedWorkflow(edition = 2)
  class Shipment {
    public void run(String orderId, Parcel parcel) {
      Workflow.find(Checkout.class, orderId).signal(Checkout::shipped, parcel);
    }
  }

  @DistributedWorkflow(edition = 2)
  class Basket {
    @Replicated private int items;

    public void run(String customer) {
      Workflow.sleep(Duration.ofDays(1));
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

  String sendMail(String address, String key);

  default void jobs(NodeBuilder builder, RaftoralClient client, String address) {
    TaskType<String, String> welcome =
        TaskType.of("welcome", String.class, String.class)
            .withRetry(RetryPolicy.exponential(10, Duration.ofSeconds(1)));
    builder.register(welcome.asJob((to, effect) -> sendMail(to, effect.operationKey())));

    client.startJob(welcome, "welcome-" + address, address);
  }

  @DistributedWorkflow(name = "ShippedCheckout", edition = 2)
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

  default List<Object> query(WorkflowHandle<String> handle) {
    Integer sum = handle.query("sum", Integer.class);
    var type =
        TYPE.withQuery(
            "open", Boolean.class, (run, none) -> run.variable("sum", Integer.class, 0) < 3);
    return List.of(sum, type);
  }

  default void handleUpdate(WorkflowContext context, ReplicatedVar<Integer> sum) {
    context.<Integer, Integer>onUpdate(
        "add",
        Integer.class,
        Integer.class,
        n -> {
          if (n < 0) throw new IllegalArgumentException("negative");
        },
        n -> sum.update(before -> before + n));
  }

  default int update(WorkflowHandle<String> handle) {
    int now = handle.update("add", Integer.class, 5);
    return now;
  }

  default String branches(WorkflowContext context, Duration minute) {
    List<String> both = context.all(List.of(() -> hotel(context), () -> flight(context)));
    String first =
        context.race(
            List.of(
                () -> context.receive("answer", String.class),
                () -> {
                  context.sleep(minute);
                  return "";
                }));
    return both + first;
  }

  default void children(WorkflowContext context) {
    List<ChildWorkflow<String>> parts = new ArrayList<>();
    for (int i = 0; i < 1_000; i++)
      parts.add(context.startChild(PART, context.workflowId() + "-" + i, i));
    for (ChildWorkflow<String> part : parts) use(part.result());
  }

  default String saga(WorkflowContext context) {
    return context.saga(
        saga -> {
          saga.compensateWith(() -> cancelHotel(context));
          String hotel = bookHotel(context);
          saga.compensateWith(() -> cancelFlight(context));
          return hotel + bookFlight(context);
        });
  }

  default String continueAsNew(WorkflowContext context, String input) {
    String seen = check(context);
    if (seen.isEmpty()) {
      context.sleep(Duration.ofMinutes(5));
      return context.continueAsNew(input);
    }
    return seen;
  }

  default void schedule(
      RaftoralClient client,
      String input,
      ScheduleTiming timing,
      ScheduleOptions options,
      Instant monday,
      Instant friday) {
    Schedules schedules = client.schedules();
    schedules.put(
        "report",
        ScheduleTiming.cron("0 6 * * MON-FRI", ZoneId.of("Europe/Paris")),
        REPORT,
        input,
        ScheduleOptions.DEFAULT);
    schedules.put(
        "poll",
        ScheduleTiming.every(Duration.ofMinutes(5)),
        POLL,
        input,
        ScheduleOptions.DEFAULT.withOverlap(OverlapPolicy.BUFFER_ONE));
    schedules.put("cleanup", timing, Cleanup::run, 36, options);
    schedules.backfill("report", monday, friday);
  }

  default void list(RaftoralClient client) {
    client.list(
        RunFilter.ALL
            .withType("checkout")
            .where("cents", Comparison.AT_LEAST, "10000")
            .where("status", Comparison.NOT_EQUAL, "\"paid\""));
  }

  @DistributedWorkflow(
      edition = 2,
      searchable = {"customer", "cents", "tenant"})
  class Purchase {
    @Replicated private String customer = "";

    public String run(Order order) {
      customer = order.id();
      return customer;
    }
  }

  default void findStuckRuns(RaftoralClient client) {
    client.list(RunFilter.ALL.withStuckFor(Duration.ofMinutes(10)));
    client.threads("order-42");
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

  default void delete(RaftoralClient client) {
    client.delete("order-42");
    client.delete("order-42", 17);
  }

  default CompletableFuture<String> startAsynchronously(RaftoralClient client, Order order) {
    CompletableFuture<String> receipt =
        client
            .startAsync(CHECKOUT, "order-42", order)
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
      call.header("tenant", Tenant.current());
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
}
