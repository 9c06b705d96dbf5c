package io.raftoral.simulation.applications;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.simulation.applications.BuggyWorkflows.Bank;
import io.raftoral.simulation.junit.FaultPlan;
import io.raftoral.simulation.junit.ProcessLocal;
import io.raftoral.simulation.junit.SimulatedCall;
import io.raftoral.simulation.junit.VirtualCluster;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.RetryPolicy;
import io.raftoral.workflow.ScheduleOptions;
import io.raftoral.workflow.ScheduleTiming;
import io.raftoral.workflow.TaskType;
import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.Replicated;
import io.raftoral.workflow.annotation.Retry;
import io.raftoral.workflow.annotation.SideEffect;
import io.raftoral.workflow.annotation.SideEffectDefaults;
import io.raftoral.workflow.annotation.Signal;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;

/** Bugs that need a late step, a chosen moment or an optional kind of fault. */
final class HiddenBugs {
  private static final SimulatedCall REMOTE = SimulatedCall.taking(Duration.ofMillis(80));

  private HiddenBugs() {}

  /** One of 20 differently named steps has no key. */
  static BiConsumer<FaultPlan, Boolean> missingKeyAtStep(int buggy) {
    return (faults, fixed) -> {
      Bank bank = new Bank();
      var type =
          WorkflowType.of(
              "Onboarding",
              1,
              Integer.class,
              Integer.class,
              (context, steps) -> {
                for (int step = 1; step <= steps; step++) {
                  int cents = step;
                  context
                      .sideEffect(
                          "step" + step,
                          Integer.class,
                          effect -> {
                            bank.pay(
                                cents, cents == buggy && !fixed ? null : effect.operationKey());
                            return cents;
                          })
                      .withTimeout(Duration.ofSeconds(10))
                      .call();
                }
                return steps;
              });
      VirtualCluster.of(3)
          .register(type)
          .faults(faults)
          .run(cluster -> {
            cluster.start(type, "onboarding", 20).result();
            assertThat(bank.payments).hasSize(20);
          });
    };
  }

  @DistributedWorkflow
  @SideEffectDefaults(timeout = "10s")
  public static class Instalments {
    private final Bank bank;

    public Instalments(Bank bank) {
      this.bank = bank;
    }

    public void run(int monthWithoutKey) {
      for (int month = 1; month <= 24; month++) {
        Workflow.sleep(Duration.ofDays(30));
        charge(month, month != monthWithoutKey);
        remind();
      }
    }

    @SideEffect
    void charge(int month, boolean hasKey) {
      String key = hasKey ? Workflow.idempotencyKey() : null;
      REMOTE.run(() -> bank.pay(month, key));
    }

    @SideEffect
    void remind() {}
  }

  /** One of 24 iterations has no key. */
  static BiConsumer<FaultPlan, Boolean> missingKeyInIteration(int buggy) {
    return (faults, fixed) -> {
      Bank bank = new Bank();
      VirtualCluster.of(3)
          .register(Instalments.class, bank)
          .faults(faults)
          .run(cluster -> {
            cluster.start(Instalments::run, "instalments", fixed ? 0 : buggy).result();
            assertThat(bank.payments).hasSize(24);
          });
    };
  }

  static final class Seats {
    boolean isReleased;
  }

  @DistributedWorkflow
  @SideEffectDefaults(timeout = "10s")
  public static class Reservation {
    private final Seats seats;
    @Replicated private boolean paid;
    private boolean expired;

    public Reservation(Seats seats) {
      this.seats = seats;
    }

    /** Returns whether the payment was accepted. */
    public boolean run(boolean fixed) {
      hold();
      if (!Workflow.await(() -> paid, Duration.ofMinutes(15))) {
        // The bug: a payment that arrives during the release is still accepted.
        expired = fixed;
        release();
      }
      Workflow.sleep(Duration.ofMillis(1));
      return paid;
    }

    @Signal
    public void pay() {
      paid = !expired;
    }

    @SideEffect
    void hold() {
      REMOTE.run(() -> {});
    }

    @SideEffect
    void release() {
      REMOTE.run(() -> seats.isReleased = true);
    }
  }

  static void paymentDuringRelease(FaultPlan faults, boolean fixed) {
    Seats seats = new Seats();
    VirtualCluster.of(3)
        .register(Reservation.class, seats)
        .faults(faults)
        .run(cluster -> {
          var run = cluster.start(Reservation::run, "reservation", fixed);
          cluster.advanceUpTo(Duration.ofMinutes(20));
          try {
            run.signal(Reservation::pay);
          } catch (RefusedException tooLate) {
            assertThat(tooLate.code()).isEqualTo(RefusedException.Code.RUN_ENDED);
          }
          boolean isPaid = run.result();
          assertThat(seats.isReleased).as("the seat is released").isEqualTo(!isPaid);
        });
  }

  @DistributedWorkflow
  @SideEffectDefaults(timeout = "10s")
  public static class Return {
    private final Bank bank;

    public Return(Bank bank) {
      this.bank = bank;
    }

    public void run(boolean fixed) {
      restock();
      if (fixed) {
        refund();
        return;
      }
      try {
        refundFiveTimes();
      } catch (Exception gaveUp) {
        Workflow.logger().warn("the refund has failed");
      }
    }

    @SideEffect
    void restock() {
      REMOTE.run(() -> {});
    }

    @SideEffect
    void refund() {
      REMOTE.run(() -> bank.pay(-1999, "refund"));
    }

    @SideEffect(retry = @Retry(attempts = 5))
    void refundFiveTimes() {
      REMOTE.run(() -> bank.pay(-1999, "refund"));
    }
  }

  static void refundGivesUp(FaultPlan faults, boolean fixed) {
    Bank bank = new Bank();
    VirtualCluster.of(3)
        .register(Return.class, bank)
        .faults(faults.with("outage", "downtime"))
        .run(cluster -> {
          cluster.start(Return::run, "return", fixed).result();
          assertThat(bank.payments).containsExactly(-1999);
        });
  }

  @DistributedWorkflow
  @SideEffectDefaults(timeout = "10s")
  public static class DailyReport {
    private final Map<String, String> daysByKey;

    public DailyReport(Map<String, String> daysByKey) {
      this.daysByKey = daysByKey;
    }

    public void run(boolean fixed) {
      Instant time = fixed ? Workflow.dueTime().orElseThrow() : Workflow.now();
      publish(LocalDate.ofInstant(time, ZoneOffset.UTC).toString());
    }

    @SideEffect
    void publish(String day) {
      REMOTE.run(() -> daysByKey.putIfAbsent(Workflow.idempotencyKey(), day));
    }
  }

  static void nowInsteadOfDueTime(FaultPlan faults, boolean fixed) {
    Map<String, String> daysByKey = new HashMap<>();
    VirtualCluster.of(3)
        .register(DailyReport.class, daysByKey)
        .faults(faults.with("downtime"))
        .run(cluster -> {
          cluster
              .reliableClient()
              .schedules()
              .put(
                  "report",
                  ScheduleTiming.cron("45 23 * * *", ZoneOffset.UTC),
                  DailyReport::run,
                  fixed,
                  ScheduleOptions.DEFAULT.withCatchUp(Duration.ofHours(6)));
          cluster.advance(Duration.ofDays(2));
          cluster.endFaults();
          cluster.advance(Duration.ofMinutes(30));
          assertThat(daysByKey.values()).containsExactlyInAnyOrder("2026-01-01", "2026-01-02");
        });
  }

  private static final TaskType<String, String> DOWNLOAD = task("download");
  private static final TaskType<String, String> CONVERT = task("convert");

  private static TaskType<String, String> task(String name) {
    return TaskType.of(name, String.class, String.class)
        .withRetry(RetryPolicy.exponential(4, Duration.ofSeconds(1)));
  }

  @DistributedWorkflow
  public static class Conversion {
    public String run() {
      String file = Workflow.task(DOWNLOAD, "video").withTimeout(Duration.ofMinutes(1)).call();
      return Workflow.task(CONVERT, file).withTimeout(Duration.ofMinutes(1)).call();
    }
  }

  static void fileLeftOnWorker(FaultPlan faults, boolean fixed) {
    List<String> bucket = new ArrayList<>();
    ProcessLocal<List<String>> disk = ProcessLocal.of(ArrayList::new);
    VirtualCluster.of(3)
        .register(Conversion.class)
        .worker(worker ->
            worker
                .handle(
                    DOWNLOAD,
                    (file, _) -> {
                      REMOTE.run(() -> {});
                      (fixed ? bucket : disk.get()).add(file);
                      return file;
                    })
                .handle(
                    CONVERT,
                    (file, _) ->
                        (fixed ? bucket : disk.get()).contains(file) ? "converted" : "missing"))
        .faults(faults.with("worker"))
        .run(cluster ->
            assertThat(cluster.start(Conversion::run, "conversion").result())
                .isEqualTo("converted"));
  }
}
