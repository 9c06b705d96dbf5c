package io.raftoral.simulation.junit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.ReplicatedVar;
import io.raftoral.workflow.TypeRef;
import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.WorkflowCancelledException;
import io.raftoral.workflow.WorkflowContext;
import io.raftoral.workflow.WorkflowHandle;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.annotation.AllowNondeterminism;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.Query;
import io.raftoral.workflow.annotation.Replicated;
import io.raftoral.workflow.annotation.Retry;
import io.raftoral.workflow.annotation.SideEffect;
import io.raftoral.workflow.annotation.Signal;
import io.raftoral.workflow.annotation.Update;
import io.raftoral.workflow.internal.base.OldRules;
import io.raftoral.workflow.internal.engine.read.QueryTask;
import io.raftoral.workflow.internal.wire.Answer;
import io.raftoral.workflow.internal.wire.Request;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests that a query reflects all earlier requests to its run, also in a stored {@code THREADS}
 * run. A query has "settled" once the run has processed those requests.
 */
@ParameterizedClass(name = "stored THREADS runs: {0}")
@ValueSource(booleans = {false, true})
class QueryFreshnessTest {
  record Cart(List<String> items) {}

  /** Continues as new after every second payment. */
  @DistributedWorkflow
  static class Account {
    @Replicated private String status = "NEW";
    @Replicated private int debit;
    @Replicated private int credit;
    @Replicated private Cart cart = new Cart(new ArrayList<>());
    private @Nullable String label;
    private boolean closed;

    @AllowNondeterminism(reason = "counts executions for the test")
    Account(AtomicInteger executions) {
      executions.incrementAndGet();
    }

    public int run(int balance) {
      debit = balance;
      credit = balance;
      label = "balance " + balance;
      status = "OPEN";
      Workflow.await(() -> closed || credit >= balance + 2);
      return closed ? credit : Workflow.<Integer>continueAsNew(credit);
    }

    @Signal
    void deposit() {
      pay();
    }

    @Update
    int payNow() {
      return pay();
    }

    private int pay() {
      debit++;
      label = "balance " + debit;
      return ++credit;
    }

    @Signal
    void add(String item) {
      cart.items().add(item);
    }

    @Signal
    void close() {
      closed = true;
    }

    @Query
    String status() {
      return status;
    }

    @Query
    int balance() {
      return debit == credit ? credit : -1;
    }

    @Query
    String label() {
      return String.valueOf(label);
    }

    @Query
    List<String> items() {
      return cart.items();
    }
  }

  @DistributedWorkflow
  static class Review {
    @Replicated private String status = "NEW";
    private final List<String> notes = new ArrayList<>();

    public void run() {
      try {
        status =
            Workflow.race(
                List.<Callable<String>>of(
                    () -> Workflow.receive("verdict", String.class), this::expire));
        notes.add(status);
        Workflow.sleep(Duration.ofDays(100));
      } catch (WorkflowCancelledException _) {
        status = "WITHDRAWN";
        Workflow.shielded(() -> Workflow.sleep(Duration.ofDays(1)));
      }
      notes.add("archived");
    }

    private String expire() {
      Workflow.sleep(Duration.ofDays(14));
      return "EXPIRED";
    }

    @Query
    String status() {
      return status;
    }

    @Query
    List<String> notes() {
      return notes;
    }

    @Query
    int scribble() {
      notes.add("scribble");
      return notes.size();
    }
  }

  @DistributedWorkflow(name = "Review")
  static class IncompatibleReview {
    @Replicated private String status = "NEW";
    private String notes = "";

    public void run() {
      notes = Workflow.randomUuid().toString();
    }

    @Query
    String status() {
      return status;
    }

    @Query
    String notes() {
      return notes;
    }
  }

  /** A workflow whose {@code charge} side effect succeeds only on its third attempt. */
  @DistributedWorkflow
  static class Billing {
    private int charges;

    public void run() {
      Workflow.await(() -> false);
    }

    @Signal
    void bill() {
      charges++;
      charge();
    }

    @SideEffect(timeout = "1h", retry = @Retry(attempts = 3))
    void charge() {
      if (Workflow.attempt() < 3) {
        throw new IllegalStateException("the bank is down");
      }
    }

    @Query
    int charges() {
      return charges;
    }
  }

  /** A workflow that runs side effects continuously, and so is never idle. */
  @DistributedWorkflow
  static class Import {
    @Replicated private int rows;
    @Replicated private int limit = Integer.MAX_VALUE;

    public int run(int branches) {
      while (rows < limit) {
        int loaded =
            branches == 0
                ? load()
                : Workflow.all(Collections.nCopies(branches, 0), 5, _ -> load()).size();
        rows += loaded;
      }
      return rows;
    }

    @SideEffect(timeout = "1h")
    int load() {
      return 1;
    }

    @Signal
    void limitTo(int changed) {
      limit = changed;
    }

    @Query
    int limit() {
      return limit;
    }
  }

  private static final AtomicInteger executions = new AtomicInteger();

  private static final List<WorkflowType<?, ?>> TYPES =
      List.of(
          WorkflowType.of(Account.class, executions),
          WorkflowType.of(Review.class),
          WorkflowType.of(Import.class),
          WorkflowType.of("plain", 1, String.class, Integer.class, QueryFreshnessTest::collect)
              .withQuery(
                  "size",
                  Integer.class,
                  (run, _) -> run.variable("items", List.class, List.of()).size()));

  private static Integer collect(WorkflowContext context, String first) {
    ReplicatedVar<List<String>> items =
        context.replicated("items", new TypeRef<List<String>>() {}, new ArrayList<>());
    items.get().add(first);
    items.get().add(context.receive("a", String.class));
    items.get().add(context.receive("b", String.class));
    return context.receive("end", Integer.class);
  }

  @RegisterExtension final SimulatedCluster cluster;

  QueryFreshnessTest(boolean areStored) {
    SimulatedCluster.Builder builder = SimulatedCluster.of(3);
    TYPES.forEach(
        type -> builder.register(type.withOldRules(areStored ? OldRules.THREADS : OldRules.NONE)));
    cluster = builder.build();
  }

  /** Each request is followed by a query. The fault is injected between the two. */
  @Test
  @Tag("long")
  void queriesAreCurrentAfterACrashAtEveryStep() {
    for (Runnable crash :
        List.<Runnable>of(() -> cluster.restart(cluster.killLeader()), cluster::restartAll)) {
      int steps = runScenario(() -> {}, Integer.MAX_VALUE);
      assertThat(steps).isGreaterThan(15);
      for (int step = 1; step <= steps; step++) {
        runScenario(crash, step);
      }
    }
  }

  /** Returns the number of journal positions that the scenario has recorded. */
  private int runScenario(Runnable crash, int step) {
    cluster.close();
    cluster.open();
    boolean[] crashed = {false};
    Runnable crashIfDue =
        () -> {
          if (!crashed[0]
              && step < Integer.MAX_VALUE
              && cluster.session().runFor(Duration.ofMillis(100), () -> recordedSteps() >= step)) {
            crashed[0] = true;
            crash.run();
          }
        };
    var account = cluster.start(Account::run, "a", 1_729);
    crashIfDue.run();
    assertThat(account.query(Account::status)).isEqualTo("OPEN");
    account.signal(Account::deposit);
    crashIfDue.run();
    assertThat(account.query(Account::label)).isEqualTo("balance 1730");
    assertThat(account.update(Account::payNow)).isEqualTo(1_731);
    crashIfDue.run();
    assertThat(account.query(Account::balance)).isEqualTo(1_731);
    account.signal(Account::add, "tea");
    crashIfDue.run();
    assertThat(account.query(Account::items)).containsExactly("tea");
    account.signal(Account::deposit);
    crashIfDue.run();
    assertThat(account.query(Account::balance)).isEqualTo(1_732);
    assertThat(crashed[0]).isEqualTo(step < Integer.MAX_VALUE);
    return recordedSteps();
  }

  private int recordedSteps() {
    return cluster.session().steps(cluster.session().control().active()).size();
  }

  @Test
  void aSignalThatDecidesARaceIsVisible() {
    var review = cluster.start(Review::run, "r");
    review.signal("verdict", "APPROVED");
    assertThat(review.query(Review::status)).isEqualTo("APPROVED");
  }

  @Test
  void aQuerySeesAnEarlierCancellation() {
    var review = cluster.start(Review::run, "r");
    assertThat(review.query(Review::status)).isEqualTo("NEW");
    review.cancel("no longer needed");
    assertThat(review.query(Review::status)).isEqualTo("WITHDRAWN");
  }

  @Test
  void plainFieldsOfSleepingAndFinishedRunsAreCurrent() {
    var review = cluster.start(Review::run, "r");
    cluster.advance(Duration.ofDays(1));
    assertThat(review.query(Review::notes)).isEmpty();
    review.signal("verdict", "APPROVED");
    assertThat(review.query(Review::notes)).containsExactly("APPROVED");
    review.result();
    assertThat(review.query(Review::notes)).containsExactly("APPROVED", "archived");
  }

  @Test
  void aTerminatedRunKeepsItsLastState() {
    var account = cluster.start(Account::run, "a", 1);
    assertThat(account.update(Account::payNow)).isEqualTo(2);
    cluster.client().handle("a").terminate("fraud");
    assertThat(account.query(Account::label)).isEqualTo("balance 2");
  }

  @Test
  void aQueryThatChangesTheObjectDoesNotAffectLaterQueries() {
    var review = cluster.start(Review::run, "r");
    assertThat(review.query(Review::scribble)).isEqualTo(1);
    assertThat(review.query(Review::notes)).isEmpty();
  }

  @Test
  void onlyQueriesThatNeedAReplayFailIfTheCodeHasChanged() {
    var review = cluster.start(Review::run, "r");
    review.result();
    cluster.deploy(IncompatibleReview.class);
    assertThat(review.query("status", String.class)).isEqualTo("EXPIRED");
    assertThatThrownBy(() -> review.query("notes", String.class))
        .isInstanceOf(RefusedException.class)
        .hasMessageContaining("cannot replay");
  }

  @Test
  void aRunThatIsNeverIdleStillAnswersQueries() {
    for (int branches : List.of(0, 40)) {
      var busy = cluster.start(Import::run, "i" + branches, branches);
      busy.signal(Import::limitTo, 1_000);
      assertThat(busy.query(Import::limit)).isEqualTo(1_000);
      busy.signal(Import::limitTo, 0);
      assertThat(busy.result()).isLessThan(1_000);
    }
  }

  @Test
  void aSignalThatIsNotAwaitedYetDoesNotDelayQueries() {
    cluster.start(
        WorkflowType.of("plain", 1, String.class, Integer.class, QueryFreshnessTest::collect),
        "p",
        "first");
    WorkflowHandle<?> run = cluster.client().handle("p");
    run.signal("b", "third");
    assertThat(run.query("size", Integer.class)).isEqualTo(1);
    run.signal("a", "second");
    assertThat(run.query("items", String[].class)).containsExactly("first", "second", "third");
  }

  @Test
  void repeatedQueriesShareOneReplayUntilItExpires() {
    var account = cluster.start(Account::run, "a", 0);
    assertThat(account.query(Account::items)).isEmpty();
    cluster.session().awaitCatchUp();
    cluster.advance(Duration.ofMillis(100));
    int before = executions.get();
    account.signal(Account::add, "tea");
    assertThat(account.query(Account::items)).containsExactly("tea");
    assertThat(executions).hasValue(before);

    cluster.session().runFor(Duration.ofSeconds(21), () -> false);
    assertThat(account.query(Account::items)).containsExactly("tea");
    assertThat(executions).hasValue(before + 1);
  }

  @Test
  void aQueryWaitsForASignalBehindAnExclusiveHandler() {
    cluster.deploy(Billing.class);
    var billing = cluster.start(Billing::run, "b");
    billing.signal(Billing::bill);
    assertThat(billing.query(Billing::charges)).isEqualTo(1);
    billing.signal(Billing::bill);
    assertThat(billing.query(Billing::charges)).isEqualTo(2);
  }

  @Test
  void aQueryIgnoresWhatIsAppliedAfterItHasSettled() {
    var account = cluster.start(Account::run, "a", 7);
    QueryTask task = beginQuery(cluster.ownerOf("a"));
    cluster.session().await("the run to settle", () -> task.advance() == QueryTask.Step.READY);
    assertThat(account.update(Account::payNow)).isEqualTo(8);
    assertThat(((Answer.Answered) task.execute()).json()).asString().isEqualTo("7");
  }

  @Test
  void aNodeDoesNotReadLocalStateIfTheOwnerRefusesTheRequest() {
    assertThat(cluster.start(Account::run, "a", 7).update(Account::payNow)).isEqualTo(8);
    cluster.session().awaitCatchUp();
    QueryTask task = beginQuery(cluster.ownerOf("a") % 3 + 1);
    task.onOwnerResponse(new Answer.Refused(Answer.Refusal.OVERLOADED, "try again"));
    assertThat(task.advance()).isEqualTo(QueryTask.Step.ASK_OWNER);
    assertThat(task.timeoutResponse().refusal()).isEqualTo(Answer.Refusal.UNAVAILABLE);

    task.onOwnerResponse(new Answer.Refused(Answer.Refusal.BAD_REQUEST, "no such query"));
    assertThat(task.advance()).isEqualTo(QueryTask.Step.ASK_OWNER);
  }

  private QueryTask beginQuery(int node) {
    return cluster.engine(node).views().beginQuery(new Request.Query("a", "credit", new byte[0]));
  }
}
