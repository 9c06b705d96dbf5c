package io.raftoral.workflow.internal.engine;

import static io.raftoral.workflow.Delivery.AT_MOST_ONCE;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.ReplicatedVar;
import io.raftoral.workflow.RetryPolicy;
import io.raftoral.workflow.RunDescription;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.SideEffectFailedException;
import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.WorkflowContext;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.Replicated;
import io.raftoral.workflow.annotation.Retry;
import io.raftoral.workflow.annotation.SideEffect;
import io.raftoral.workflow.internal.annotated.Registration;
import io.raftoral.workflow.internal.engine.StyledPrograms.Approval;
import io.raftoral.workflow.internal.engine.StyledPrograms.Part;
import io.raftoral.workflow.internal.engine.StyledPrograms.Report;
import io.raftoral.workflow.internal.engine.StyledPrograms.Trip;
import io.raftoral.workflow.internal.payload.Payloads;
import io.raftoral.workflow.internal.wire.Request;
import io.raftoral.workflow.lint.LintPolicy;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * The annotated and plain versions of a workflow write the same journal, even under node failures.
 */
class ApiEquivalenceTest {

  /** The external service that both versions call. */
  static final class Bank {
    private int calls;

    int charge(int cents) throws IOException {
      calls++;
      if (calls % 2 == 1) {
        throw new IOException("line " + calls + " is down");
      }
      return cents;
    }
  }

  record Order(String item, int cents) {}

  enum Status {
    NEW,
    PAID,
    SHIPPED
  }

  @DistributedWorkflow(name = "checkout")
  static class Checkout {
    private final Bank bank;
    @Replicated private int attempts;
    @Replicated private Status status = Status.NEW;

    Checkout(Bank bank) {
      this.bank = bank;
    }

    public String run(Order order) throws IOException {
      int paid = 0;
      while (status != Status.PAID) {
        attempts++;
        try {
          paid = charge(order);
          status = Status.PAID;
        } catch (IOException e) {
          Workflow.sleep(Duration.ofMinutes(10));
        }
      }
      String parcel = ship(order);
      status = Status.SHIPPED;
      return parcel
          + " "
          + paid
          + " "
          + attempts
          + " "
          + Workflow.now().toEpochMilli() / 1_000_000_000_000_000L;
    }

    @SideEffect(delivery = AT_MOST_ONCE, timeout = "10s")
    private int charge(Order order) throws IOException {
      return bank.charge(order.cents());
    }

    @SideEffect(timeout = "1h", retry = @Retry(attempts = 3, backoff = "1s"))
    private String ship(Order order) throws IOException {
      return order.item() + bank.charge(1);
    }
  }

  static String checkout(WorkflowContext context, Order order, Bank bank) {
    ReplicatedVar<Integer> attempts = context.replicated("attempts", Integer.class, 0);
    ReplicatedVar<Status> status = context.replicated("status", Status.class, Status.NEW);
    int paid = 0;
    while (status.get() != Status.PAID) {
      attempts.update(n -> n + 1);
      try {
        paid =
            context
                .<Integer>sideEffect("charge", Integer.class, call -> bank.charge(order.cents()))
                .withDelivery(AT_MOST_ONCE)
                .withTimeout(Duration.ofSeconds(10))
                .call();
        status.set(Status.PAID);
      } catch (SideEffectFailedException e) {
        context.sleep(Duration.ofMinutes(10));
      }
    }
    String parcel =
        context
            .<String>sideEffect("ship", String.class, call -> order.item() + bank.charge(1))
            .withTimeout(Duration.ofHours(1))
            .withRetry(RetryPolicy.exponential(3, Duration.ofSeconds(1)))
            .call();
    status.set(Status.SHIPPED);
    return parcel
        + " "
        + paid
        + " "
        + attempts.get()
        + " "
        + context.now().toEpochMilli() / 1_000_000_000_000_000L;
  }

  /** An annotated or plain workflow type, followed by the types of its children. */
  record Program(WorkflowType<?, ?>... types) {
    static Program of(Class<?>... classes) {
      return new Program(
          Stream.of(classes)
              .map(each -> Registration.of(each, true, LintPolicy.DEFAULT))
              .toArray(WorkflowType<?, ?>[]::new));
    }
  }

  /** A signal or update that a client sends at the given minute. */
  record Message(int minute, String name, String json, boolean update) {}

  static Stream<Arguments> programs() {
    return Stream.of(
        Arguments.of(
            "checkout",
            "{\"item\":\"book\",\"cents\":1200}",
            List.of(),
            new Program(Registration.of(Checkout.class, true, LintPolicy.NONE, new Bank())),
            new Program(plainCheckout())),
        Arguments.of(
            "approval",
            "100",
            List.of(
                new Message(1, "raise", "50", true),
                new Message(5, "raise", "150", true),
                new Message(9, "decide", "{\"by\":\"Ann\",\"approved\":true}", false)),
            Program.of(Approval.class),
            new Program(StyledPrograms.APPROVAL)),
        Arguments.of(
            "approval that is late",
            "100",
            List.of(new Message(130, "decide", "{\"by\":\"Ann\",\"approved\":false}", false)),
            Program.of(Approval.class),
            new Program(StyledPrograms.APPROVAL)),
        Arguments.of(
            "trip",
            "[\"Rome\",\"Oslo\"]",
            List.of(),
            Program.of(Trip.class),
            new Program(StyledPrograms.TRIP)),
        Arguments.of(
            "report",
            "7",
            List.of(),
            Program.of(Report.class, Part.class),
            new Program(StyledPrograms.REPORT, StyledPrograms.PART)));
  }

  private static WorkflowType<Order, String> plainCheckout() {
    Bank bank = new Bank();
    return WorkflowType.of(
        "checkout",
        1,
        Order.class,
        String.class,
        (context, order) -> checkout(context, order, bank));
  }

  @ParameterizedTest(name = "{0}")
  @MethodSource("programs")
  void theJournalIsTheSame(
      String name, String input, List<Message> messages, Program annotated, Program plain) {
    assertThat(journalWithoutFaults(annotated, input, messages))
        .isEqualTo(journalWithoutFaults(plain, input, messages))
        .hasSizeGreaterThan(3);
  }

  @ParameterizedTest(name = "{0}")
  @MethodSource("programs")
  @Tag("long")
  void theJournalIsTheSameAfterEveryNodeHasDied(
      String name, String input, List<Message> messages, Program annotated, Program plain) {
    assertThat(journalAfterCrashes(annotated, input, messages))
        .isEqualTo(journalAfterCrashes(plain, input, messages))
        .hasSizeGreaterThan(3);
  }

  private static List<String> journalWithoutFaults(
      Program program, String input, List<Message> messages) {
    TestCluster cluster = started(program, input);
    advance(cluster, 0, 240, messages);
    return journals(cluster, 3);
  }

  private static List<String> journalAfterCrashes(
      Program program, String input, List<Message> messages) {
    TestCluster cluster = started(program, input);
    cluster.crash(1);
    cluster.elect(2);
    advance(cluster, 0, 7, messages);
    cluster.crash(2);
    cluster.crash(3);
    cluster.restart(3);
    cluster.restart(1);
    cluster.restart(2);
    cluster.elect(3);
    advance(cluster, 7, 240, messages);
    return journals(cluster, 3);
  }

  private static void advance(TestCluster cluster, int from, int to, List<Message> messages) {
    int minute = from;
    for (Message each : messages) {
      if (each.minute() >= from && each.minute() < to) {
        cluster.advance((each.minute() - minute) * 60_000L);
        minute = each.minute();
        var accepted =
            cluster
                .engine(cluster.leader())
                .requests()
                .execute(
                    new Request.Signal(
                        "w",
                        each.toString(),
                        each.name(),
                        each.json().getBytes(StandardCharsets.UTF_8),
                        each.update()));
        cluster.settle();
        assertThat(accepted).isCompleted();
      }
    }
    cluster.advance((to - minute) * 60_000L);
  }

  private static TestCluster started(Program program, String input) {
    TestCluster cluster = TestCluster.of(3, program.types());
    cluster.elect(1);
    cluster.settle();
    cluster.submit(program.types()[0].name(), "w", input);
    cluster.settle();
    return cluster;
  }

  /** Returns the journal and the outcome, after checking that all nodes agree. */
  private static List<String> journals(TestCluster cluster, int nodes) {
    List<String> first = List.of();
    for (int node = 1; node <= nodes; node++) {
      RunDescription run = cluster.describe(node, "w");
      List<String> lines = new ArrayList<>();
      run.journal()
          .forEach(each ->
              lines.add(each.kind() + " " + each.name() + " " + withoutFrames(each.value())));
      lines.add(run.summary().status() + " " + run.result() + " " + run.variables());
      if (run.summary().type().equals("approval")) {
        byte[] none = "null".getBytes(StandardCharsets.UTF_8);
        lines.add(
            Payloads.text(
                Objects.requireNonNull(cluster.engine(node).views().query("w", "summary", none))));
      }
      assertThat(cluster.node(node).blocked).isEmpty();
      assertThat(run.summary().status()).isEqualTo(RunStatus.COMPLETED);
      if (node > 1) {
        assertThat(lines).isEqualTo(first);
      }
      first = lines;
    }
    return first;
  }

  /** The two versions throw their exceptions from different methods. */
  private static String withoutFrames(String value) {
    return value.replaceAll("\\R\\tat .*", "");
  }
}
