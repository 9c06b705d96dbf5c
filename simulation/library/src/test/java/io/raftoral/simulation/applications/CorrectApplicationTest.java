package io.raftoral.simulation.applications;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.simulation.applications.BuggyWorkflows.Bank;
import io.raftoral.simulation.junit.SimulatedCall;
import io.raftoral.simulation.junit.VirtualCluster;
import io.raftoral.workflow.Delivery;
import io.raftoral.workflow.OutcomeUnknownException;
import io.raftoral.workflow.Owners;
import io.raftoral.workflow.RetryPolicy;
import io.raftoral.workflow.SideEffectFailedException;
import io.raftoral.workflow.TaskType;
import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.Query;
import io.raftoral.workflow.annotation.SideEffect;
import io.raftoral.workflow.annotation.SideEffectDefaults;
import io.raftoral.workflow.annotation.Signal;
import io.raftoral.workflow.annotation.Update;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** No plan may fail correct code, whatever features it uses. */
class CorrectApplicationTest {
  private static final SimulatedCall REMOTE = SimulatedCall.taking(Duration.ofMillis(200));
  static final TaskType<Integer, Integer> PAY =
      TaskType.of("payOnAWorker", Integer.class, Integer.class)
          .withTimeout(Duration.ofDays(1))
          .withRetry(RetryPolicy.exponential(4, Duration.ofSeconds(1)));

  @DistributedWorkflow
  @SideEffectDefaults(timeout = "10s")
  public static class Account {
    private final Bank bank;
    private int paid;
    private boolean closed;

    public Account(Bank bank) {
      this.bank = bank;
    }

    public int run(int months) {
      if (months == 0) {
        return Workflow.task(PAY, 1).withTimeout(Duration.ofSeconds(10)).call();
      }
      boolean isInTime = Workflow.await(() -> closed, Duration.ofHours(1));
      for (int month = 0; month < months; month++) {
        Workflow.sleep(Duration.ofDays(30));
        String id = "child-" + month;
        Workflow.all(
            List.<Callable<Integer>>of(
                () -> pay(2), () -> Workflow.startChild(Account::run, id, 0).result()));
      }
      try {
        notifyOnce();
      } catch (OutcomeUnknownException
          | SideEffectFailedException
          | UncheckedIOException accepted) {
        Workflow.logger().debug("the customer may not have been notified");
      }
      return isInTime ? paid : -1;
    }

    @Update
    public int topUp(int cents) {
      paid = pay(cents);
      return paid;
    }

    @Signal
    public void close() {
      closed = true;
    }

    @Query
    public boolean isClosed() {
      return closed;
    }

    @SideEffect
    int pay(int cents) {
      return send(bank, cents, Workflow.idempotencyKey());
    }

    @SideEffect(delivery = Delivery.AT_MOST_ONCE)
    void notifyOnce() {
      send(bank, 0, null);
    }
  }

  static int send(Bank bank, int cents, @Nullable String key) {
    REMOTE.run(() -> bank.pay(cents, key));
    return cents;
  }

  @ParameterizedTest
  @CsvSource({"1, false", "2, false", "3, false", "3, true", "5, true"})
  @Tag("long")
  void passesUnderEveryPlan(int nodes, boolean everyNodeOwns) {
    BuggyApplicationsTest.plans(
            10 * BuggyApplicationsTest.SEED + nodes, BuggyApplicationsTest.TRIES_OF_CORRECT_CODE)
        .forEach(faults -> {
          Bank bank = new Bank();
          VirtualCluster.of(nodes)
              .owners(everyNodeOwns ? Owners.EVERY_NODE : Owners.LEADER)
              .register(Account.class, bank)
              .worker(worker ->
                  worker.handle(PAY, (cents, task) -> send(bank, cents, task.operationKey())))
              .faults(faults.with("worker"))
              .run(cluster -> use(cluster, bank));
        });
  }

  /** Has no deadline, and only steps that outlast an outage. */
  @DistributedWorkflow
  @SideEffectDefaults(timeout = "10s")
  public static class PatientAccount {
    private final Bank bank;
    private boolean closed;

    public PatientAccount(Bank bank) {
      this.bank = bank;
    }

    public int run(boolean isChild) {
      if (isChild) {
        return Workflow.task(PAY, 1)
            .withRetry(
                RetryPolicy.exponential(30, Duration.ofSeconds(1))
                    .withMaxBackoff(Duration.ofMinutes(15)))
            .withTimeout(Duration.ofSeconds(10))
            .call();
      }
      pay(3);
      Workflow.sleep(Duration.ofDays(1));
      Workflow.all(
          List.<Callable<Integer>>of(
              () -> pay(2),
              () -> Workflow.startChild(PatientAccount::run, "child", true).result()));
      Workflow.await(() -> closed);
      return pay(4);
    }

    @Signal
    public void close() {
      closed = true;
    }

    @Query
    public boolean isClosed() {
      return closed;
    }

    @SideEffect
    int pay(int cents) {
      return send(bank, cents, Workflow.idempotencyKey());
    }
  }

  @ParameterizedTest
  @CsvSource({"1, false", "3, false", "3, true"})
  void patientCodePassesUnderTheOptionalKinds(int nodes, boolean everyNodeOwns) {
    BuggyApplicationsTest.plans(
            10 * BuggyApplicationsTest.SEED + nodes, BuggyApplicationsTest.TRIES_OF_CORRECT_CODE)
        .forEach(faults -> {
          Bank bank = new Bank();
          VirtualCluster.of(nodes)
              .owners(everyNodeOwns ? Owners.EVERY_NODE : Owners.LEADER)
              .register(PatientAccount.class, bank)
              .worker(worker ->
                  worker.handle(PAY, (cents, task) -> send(bank, cents, task.operationKey())))
              .faults(faults.with("outage", "downtime", "worker"))
              .run(cluster -> usePatiently(cluster, bank));
        });
  }

  private static void usePatiently(VirtualCluster cluster, Bank bank) {
    var run = cluster.start(PatientAccount::run, "account", false);
    cluster.advanceUpTo(Duration.ofDays(2));
    assertThat(run.query(PatientAccount::isClosed)).isFalse();
    cluster.advanceUpTo(Duration.ofHours(1));
    cluster.deploy(PatientAccount.class, bank);
    assertThat(cluster.reliableClient().describe("account").problem()).isNull();
    run.signal(PatientAccount::close);
    assertThat(run.result()).isEqualTo(4);
    assertThat(bank.payments).containsExactlyInAnyOrder(1, 2, 3, 4);
  }

  private static void use(VirtualCluster cluster, Bank bank) {
    var run = cluster.start(Account::run, "account", 2);
    assertThat(run.update(Account::topUp, 7)).isEqualTo(7);
    run.signal(Account::close);
    assertThat(run.query(Account::isClosed)).isTrue();
    assertThat(run.describe().problem()).isNull();
    assertThat(run.result()).isEqualTo(7);
    assertThat(bank.payments)
        .filteredOn(cents -> cents > 0)
        .containsExactlyInAnyOrder(7, 1, 1, 2, 2);
    assertThat(bank.payments).filteredOn(cents -> cents == 0).hasSizeLessThanOrEqualTo(1);
  }
}
