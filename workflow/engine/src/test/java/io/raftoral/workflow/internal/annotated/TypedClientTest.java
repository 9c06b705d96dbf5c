package io.raftoral.workflow.internal.annotated;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.raftoral.workflow.ConfigurationException;
import io.raftoral.workflow.IdReuse;
import io.raftoral.workflow.ParentClosePolicy;
import io.raftoral.workflow.Raftoral;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RaftoralNode;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.ReplicatedList;
import io.raftoral.workflow.ReplicatedMap;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.ScheduleDescription;
import io.raftoral.workflow.ScheduleOptions;
import io.raftoral.workflow.ScheduleTiming;
import io.raftoral.workflow.Schedules;
import io.raftoral.workflow.StartOptions;
import io.raftoral.workflow.TypeRef;
import io.raftoral.workflow.TypedRun;
import io.raftoral.workflow.UpdateFailedException;
import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.WorkflowFailedException;
import io.raftoral.workflow.WorkflowRun;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.Query;
import io.raftoral.workflow.annotation.Replicated;
import io.raftoral.workflow.annotation.SideEffect;
import io.raftoral.workflow.annotation.Signal;
import io.raftoral.workflow.annotation.Update;
import io.raftoral.workflow.lint.LintPolicy;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests the typed client API on a real node, including run-time checks of what the compiler cannot
 * check.
 */
@Timeout(60)
class TypedClientTest {
  private static final Duration MAX_WAIT = Duration.ofSeconds(60);

  @TempDir private Path directory;

  record Order(String item, int cents) {}

  record Receipt(String item, int paid) {}

  /** An external service that is injected into the workflows. */
  interface Bank {
    int charge(int cents);
  }

  @DistributedWorkflow
  static class Checkout {
    private final Bank bank;
    @Replicated private int paid;

    Checkout(Bank bank) {
      this.bank = bank;
    }

    public Receipt run(Order order) {
      paid = charge(order.cents());
      if (paid < 0) {
        throw new IllegalStateException("no money");
      }
      return new Receipt(order.item(), paid);
    }

    @SideEffect(timeout = "10m")
    private int charge(int cents) {
      return bank.charge(cents);
    }
  }

  @DistributedWorkflow
  static class Several {
    public List<Receipt> run(List<Order> orders, int times) {
      return orders.stream()
          .map(order -> new Receipt(order.item(), order.cents() * times))
          .toList();
    }
  }

  @DistributedWorkflow
  static class Nothing {
    public void go() {}
  }

  /** A shopping basket with signals, updates and queries. */
  @DistributedWorkflow
  static class Basket {
    private final ReplicatedList<Order> orders = new ReplicatedList<>("orders");
    private final ReplicatedMap<String, List<Integer>> prices = new ReplicatedMap<>("prices");
    @Replicated private Optional<Receipt> last = Optional.empty();
    @Replicated private boolean closed;
    private final Bank bank;

    Basket(Bank bank) {
      this.bank = bank;
    }

    public void run() {
      Workflow.await(() -> closed);
    }

    @Update(validator = "check")
    int add(Order order) {
      orders.add(order);
      prices.put(order.item(), List.of(order.cents()));
      last = Optional.of(new Receipt(order.item(), 0));
      return orders.size();
    }

    void check(Order order) {
      if (order.cents() < 0) {
        throw new IllegalArgumentException(order.item() + " costs less than nothing");
      }
    }

    @Update
    void forget() {
      orders.clear();
    }

    @Signal
    void close() {
      closed = true;
    }

    @Query
    List<Order> dearerThan(int cents) {
      return orders.stream().filter(order -> order.cents() > cents).toList();
    }

    @Query(name = "summary")
    String shown() {
      return last.map(Receipt::item).orElse("nothing") + " " + prices + " " + closed;
    }

    @Query
    int charging() {
      return pay();
    }

    @Query
    boolean closing() {
      closed = true;
      return closed;
    }

    @SideEffect(timeout = "10m")
    private int pay() {
      return bank.charge(1);
    }
  }

  @Test
  @Tag("long")
  void signalsUpdatesAndQueriesAreCalledByMethodReference() {
    Bank bank =
        cents -> {
          throw new IllegalStateException("nobody may charge");
        };
    try (RaftoralNode node =
        Raftoral.node("n1")
            .listen("127.0.0.1:0")
            .peers("n1=127.0.0.1:0")
            .dataDir(directory)
            // The lint would reject the queries that test the run-time checks.
            .lint(LintPolicy.NONE)
            .register(Basket.class, bank)
            .start()) {
      TypedRun<Basket, @Nullable Void> run = node.client().start(Basket::run, "b");

      int size = run.update(Basket::add, new Order("book", 5));
      assertThat(size).isEqualTo(1);
      assertThat(run.update(Basket::add, new Order("car", 500))).isEqualTo(2);
      assertThatThrownBy(() -> run.update(Basket::add, new Order("air", -1)))
          .isInstanceOf(UpdateFailedException.class)
          .hasMessageContaining("air costs less than nothing");

      List<Order> expensiveOrders = run.query(Basket::dearerThan, 10);
      assertThat(expensiveOrders).containsExactly(new Order("car", 500));
      assertThat(run.query(Basket::shown)).isEqualTo("car {book=[5], car=[500]} false");
      run.update(Basket::forget);
      assertThat(run.query(Basket::dearerThan, 0)).isEmpty();

      assertThatThrownBy(() -> run.query(Basket::charging))
          .hasMessageContaining("@Query charging called sideEffect()");
      assertThatThrownBy(() -> run.query(Basket::closing))
          .hasMessageContaining("@Query closing assigned closed");
      assertThatThrownBy(() -> run.query(Basket::hashCode))
          .hasMessageContaining("hashCode is not annotated as a @Query method");

      WorkflowRun<Basket> foundRun = node.client().find(Basket.class, "b");
      foundRun.signal(Basket::close);
      run.result(MAX_WAIT);
      assertThat(foundRun.query(Basket::shown))
          .as("a query after the run has finished")
          .endsWith("true");
      assertThatThrownBy(() -> foundRun.signal(Basket::close)).isInstanceOf(RefusedException.class);
    }
  }

  /** Counts its messages, to reveal duplicates. */
  @DistributedWorkflow
  static class Parcel {
    @Replicated private int seen;
    @Replicated private boolean closed;

    public int run() {
      Workflow.await(() -> closed);
      return seen;
    }

    @Signal
    void hook(String event) {
      seen += event.length();
    }

    @Signal
    void ping() {
      seen += 100;
    }

    @Update
    int add(int more) {
      seen += more;
      return seen;
    }

    @Update
    List<Integer> more() {
      seen += 10_000;
      return List.of(seen);
    }

    @Update
    void close() {
      closed = true;
    }
  }

  @Test
  void aRetryWithTheSameRequestIdTakesEffectOnce() {
    try (RaftoralNode node =
        Raftoral.node("n1")
            .listen("127.0.0.1:0")
            .peers("n1=127.0.0.1:0")
            .dataDir(directory)
            .register(Parcel.class)
            .start()) {
      TypedRun<Parcel, Integer> run = node.client().start(Parcel::run, "p");
      WorkflowRun<Parcel> foundRun = node.client().find(Parcel.class, "p");
      for (int i = 0; i < 3; i++) {
        run.signal(Parcel::hook, "event-17", "x");
        foundRun.signal(Parcel::ping, "event-18");
        assertThat(run.update(Parcel::add, "request-1", 1_000)).isEqualTo(1_101);
        assertThat(foundRun.update(Parcel::more, "request-2")).containsExactly(11_101);
        assertThat(run.update("more", "request-2", new TypeRef<List<Integer>>() {}, null))
            .containsExactly(11_101);
      }
      run.signal(Parcel::hook, "event-17");
      assertThat(run.update(Parcel::add, 0))
          .as("a signal whose value looks like a request id")
          .isEqualTo(11_109);

      assertThatThrownBy(() -> run.signal(Parcel::hook, "", "x"))
          .isInstanceOf(RefusedException.class)
          .hasMessageContaining("the id of a request must be a string of 1 to 256 bytes");
      assertThatThrownBy(() -> run.signal(Parcel::close, "event-19"))
          .hasMessageContaining("close is not annotated as a @Signal method");

      run.update(Parcel::close, "request-3");
      assertThat(run.result(MAX_WAIT)).isEqualTo(11_109);
      run.update(Parcel::close, "request-3");

      TypedRun<Parcel, Integer> other = node.client().start(Parcel::run, "q");
      other.cancel("changed my mind", "request-4");
      assertThatThrownBy(() -> other.result(MAX_WAIT)).hasMessageContaining("changed my mind");
      StartOptions reuseId = StartOptions.DEFAULT.withIdReuse(IdReuse.IF_ENDED);
      node.client().with(reuseId).start(Parcel::run, "q");
      node.client().find(Parcel.class, "q").cancel("changed my mind", "request-4");
      assertThat(other.update(Parcel::add, 1))
          .as("the repeated cancellation does not affect the next run")
          .isEqualTo(1);
      other.terminate("enough", "request-5");
      assertThat(other.describe().summary().status()).isEqualTo(RunStatus.TERMINATED);
    }
  }

  /** A turn-based game whose handlers take several arguments. */
  @DistributedWorkflow
  static class Turns {
    @Replicated private String whose = "ann";
    private final ReplicatedList<String> moves = new ReplicatedList<>("moves");

    public List<String> run(String first, int moved) {
      whose = first;
      Workflow.await(() -> moves.size() == (moved == 0 ? 4 : 1));
      if (moved == 0) {
        return Workflow.continueAsNew(whose, moves.size());
      }
      return List.copyOf(moves);
    }

    @Update(validator = "isTurn")
    String pass(String from, String to) {
      whose = to;
      moves.add(from + ">" + to);
      return to;
    }

    void isTurn(String from, String to) {
      if (!from.equals(whose)) {
        throw new IllegalArgumentException(
            "it is the turn of " + whose + ", so " + from + " cannot pass it to " + to);
      }
    }

    @Update
    void skip(String from, String over, String to) {
      whose = to;
      moves.add(from + ">" + over + ">" + to);
    }

    @Signal
    void shout(String who, int times) {
      moves.add(who.repeat(times));
    }

    @Query
    String between(int from, int to) {
      return String.join(",", moves.subList(from, to));
    }
  }

  @Test
  void handlersTakeAsManyArgumentsAsAStart() {
    try (RaftoralNode node =
        Raftoral.node("n1")
            .listen("127.0.0.1:0")
            .peers("n1=127.0.0.1:0")
            .dataDir(directory)
            .register(Turns.class)
            .start()) {
      TypedRun<Turns, List<String>> run = node.client().start(Turns::run, "t", "ann", 0);
      assertThat(run.update(Turns::pass, "ann", "bob")).isEqualTo("bob");
      assertThatThrownBy(() -> run.update(Turns::pass, "ann", "bob"))
          .hasMessageContaining("it is the turn of bob");
      for (int i = 0; i < 2; i++) {
        assertThat(run.update(Turns::pass, "request-1", "bob", "eve")).isEqualTo("eve");
        run.update(Turns::skip, "request-2", "eve", "ann", "bob");
      }
      assertThat(run.query(Turns::between, 1, 3)).isEqualTo("bob>eve,eve>ann>bob");

      WorkflowRun<Turns> foundRun = node.client().find(Turns.class, "t");
      foundRun.signal(Turns::shout, "hey", 2);
      await()
          .until(() ->
              run.query(Turns::between, 0, 0).isEmpty() && foundRun.describe().summary().run() > 1);
      foundRun.signal(Turns::shout, "event-1", "ho", 3);
      foundRun.signal(Turns::shout, "event-1", "ho", 3);
      assertThat(run.result(MAX_WAIT))
          .as("the result after continuing as new with two arguments")
          .containsExactly("hohoho");
    }
  }

  @Test
  void aStartCanBeDelayed() {
    try (RaftoralNode node =
        Raftoral.node("n1")
            .listen("127.0.0.1:0")
            .peers("n1=127.0.0.1:0")
            .dataDir(directory)
            .register(Parcel.class)
            .start()) {
      StartOptions later = StartOptions.DEFAULT.withDelay(Duration.ofDays(1));
      TypedRun<Parcel, Integer> tomorrow = node.client().with(later).start(Parcel::run, "tomorrow");
      tomorrow.signal(Parcel::ping);
      await()
          .until(() ->
              String.valueOf(tomorrow.describe().summary().activity()).contains("kind=timer"));
      assertThat(tomorrow.describe().signals())
          .as("signals that are pending during the start delay")
          .containsExactly("ping");
      tomorrow.cancel("not needed");
      assertThatThrownBy(() -> tomorrow.result(MAX_WAIT)).hasMessageContaining("not needed");

      Instant before = Instant.now();
      StartOptions soon =
          StartOptions.DEFAULT.withDelay(Duration.ofMillis(300)).withSignal("ping", null);
      TypedRun<Parcel, Integer> run = node.client().with(soon).start(Parcel::run, "soon");
      run.update(Parcel::close);
      assertThat(run.result(MAX_WAIT)).isEqualTo(100);
      assertThat(Instant.now()).isAfterOrEqualTo(before.plusMillis(300));
      assertThatThrownBy(() -> later.withDelay(Duration.ofDays(-1)))
          .isInstanceOf(ConfigurationException.class);
      assertThatThrownBy(() -> later.withDelay(Duration.ofDays(9999)))
          .hasMessageContaining("must be 0 to 3653 days");
    }
  }

  /** Starts children with different numbers of arguments. */
  @DistributedWorkflow
  static class Parent {
    public String run() {
      List<Receipt> several =
          Workflow.startChild(Several::run, Workflow.id() + "-1", List.of(new Order("x", 2)), 3)
              .result();
      Workflow.startChild(Nothing::go, Workflow.id() + "-2").result();
      Workflow.startChild(Parcel::run, "left-open", ParentClosePolicy.ABANDON);
      Workflow.startChild(Parcel::run, "ended", ParentClosePolicy.TERMINATE);
      Workflow.startChild(Parcel::run, "ended-too");
      Workflow.startChild(Three::run, "three", "a", 2, 'c', ParentClosePolicy.ABANDON);
      return several
          + " "
          + Workflow.startChild(Three::run, Workflow.id() + "-3", "a", 2, 'c').result();
    }
  }

  @DistributedWorkflow
  static class Three {
    public String run(String first, int second, char third) {
      return Workflow.dueTime().map(time -> "due ").orElse("") + first + second + third;
    }
  }

  @Test
  void childrenAndSchedulesTakeAsManyArgumentsAsAStart() {
    try (RaftoralNode node =
        Raftoral.node("n1")
            .listen("127.0.0.1:0")
            .peers("n1=127.0.0.1:0")
            .dataDir(directory)
            .register(Parent.class)
            .register(Parcel.class)
            .register(Several.class)
            .register(Nothing.class)
            .register(Three.class)
            .start()) {
      RaftoralClient client = node.client();
      assertThat(client.start(Parent::run, "p").result(MAX_WAIT))
          .isEqualTo("[Receipt[item=x, paid=6]] a2c");
      assertThat(client.describe("ended").summary().status()).isEqualTo(RunStatus.TERMINATED);
      await()
          .atMost(MAX_WAIT)
          .until(() -> client.describe("ended-too").summary().status() == RunStatus.CANCELLED);
      assertThat(client.find(Three.class, "three").<String>result(MAX_WAIT)).isEqualTo("a2c");
      client.find(Parcel.class, "left-open").update(Parcel::close);
      assertThat(client.find(Parcel.class, "left-open").<Integer>result(MAX_WAIT)).isZero();

      Schedules schedules = client.schedules();
      ScheduleTiming yearly = ScheduleTiming.cron("0 0 1 1 *", ZoneOffset.UTC);
      Instant from = Instant.parse("2020-01-01T00:00:00Z");
      schedules.put("none", yearly, Nothing::go, ScheduleOptions.DEFAULT);
      schedules.put(
          "two", yearly, Several::run, List.of(new Order("x", 2)), 3, ScheduleOptions.DEFAULT);
      schedules.put("three", yearly, Three::run, "a", 1, 'c', ScheduleOptions.DEFAULT);
      schedules.put("three", yearly, Three::run, "b", 2, 'd', ScheduleOptions.DEFAULT);
      for (ScheduleDescription each : schedules.list()) {
        schedules.backfill(each.id(), from, from.plusSeconds(1));
      }
      client.find(Nothing.class, "none@" + from).result(MAX_WAIT);
      assertThat(client.find(Several.class, "two@" + from).<List<Receipt>>result(MAX_WAIT))
          .containsExactly(new Receipt("x", 6));
      assertThat(client.find(Three.class, "three@" + from).<String>result(MAX_WAIT))
          .isEqualTo("due b2d");
      assertThatThrownBy(
              () -> schedules.create("three", yearly, "Nothing", "null", ScheduleOptions.DEFAULT))
          .isInstanceOf(RefusedException.class)
          .hasMessageContaining("already exists; replace it");
      schedules.put("three", yearly, Nothing::go, ScheduleOptions.DEFAULT);
      assertThat(schedules.describe("three").type()).isEqualTo("Nothing");
    }
  }

  @Test
  void resultsAreTypedAndArgumentsChecked() {
    Bank bank = cents -> cents > 100 ? -1 : cents;
    try (RaftoralNode node =
        Raftoral.node("n1")
            .listen("127.0.0.1:0")
            .peers("n1=127.0.0.1:0")
            .dataDir(directory)
            .register(Checkout.class, bank)
            .register(Several.class)
            .register(Nothing.class)
            .start()) {
      RaftoralClient client = node.client();

      Receipt byClass = client.start(Checkout.class, "a", new Order("book", 5)).result();
      Receipt byMethod = client.start(Checkout::run, "b", new Order("pen", 7)).result(MAX_WAIT);
      Receipt wrapped =
          client
              .start((Checkout each, Order order) -> each.run(order), "b2", new Order("cap", 8))
              .result(MAX_WAIT);
      List<Receipt> several =
          client.start(Several::run, "c", List.of(new Order("x", 2)), 3).result(MAX_WAIT);
      client.start(Nothing.class, "d").result(MAX_WAIT);
      client.start(Nothing::go, "d2").result(MAX_WAIT);

      assertThat(byClass).isEqualTo(new Receipt("book", 5));
      assertThat(byMethod).isEqualTo(new Receipt("pen", 7));
      assertThat(wrapped).isEqualTo(new Receipt("cap", 8));
      assertThat(several).containsExactly(new Receipt("x", 6));
      assertThat(client.find(Checkout.class, "a").<Receipt>result(MAX_WAIT)).isEqualTo(byClass);
      assertThat(
              client.start("Several", "e", "[[{\"item\":\"y\",\"cents\":1}],2]").result(MAX_WAIT))
          .isEqualTo("[{\"item\":\"y\",\"paid\":2}]");

      assertThatThrownBy(() -> client.start(Checkout.class, "f", "book"))
          .isInstanceOf(ConfigurationException.class)
          .hasMessageContaining("Checkout.run(Order) was called with (String)");
      assertThatThrownBy(() -> client.start(Checkout.class, "f"))
          .hasMessageContaining("Checkout.run(Order) was called with ()");
      assertThatThrownBy(() ->
              client.start(
                  (Checkout each, Order order) -> each.run(new Order("y", 2)),
                  "f",
                  new Order("x", 1)))
          .hasMessageContaining("Checkout must be started by its entry method, Checkout::run");
      assertThatThrownBy(
              () -> client.start(Checkout::run, "g", new Order("car", 999)).result(MAX_WAIT))
          .isInstanceOf(WorkflowFailedException.class)
          .hasMessageContaining("no money");
    }
  }
}
