package io.raftoral.simulation.junit;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftoral.workflow.Owners;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.RunWarning;
import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.WorkflowCode;
import io.raftoral.workflow.WorkflowContext;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.Replicated;
import io.raftoral.workflow.annotation.SideEffect;
import io.raftoral.workflow.annotation.Signal;
import io.raftoral.workflow.annotation.Update;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.concurrent.Callable;
import java.util.function.Consumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A late message reaches a drain loop, but neither passes a deadline nor interrupts a cleanup. */
class LateMessageTest {
  private static WorkflowType<String, String> type(WorkflowCode<String, String> code) {
    return WorkflowType.of("w", 1, String.class, String.class, code);
  }

  private static String step(WorkflowContext context, int seconds) {
    return context
        .sideEffect(
            "step", String.class, _ -> SimulatedCall.taking(ofSeconds(seconds)).call(() -> ""))
        .withTimeout(ofMinutes(5))
        .call();
  }

  private static void inBothModes(SimulatedCluster.Builder builder, Consumer<VirtualCluster> test) {
    for (Owners owners : List.of(Owners.LEADER, Owners.EVERY_NODE)) {
      try (VirtualCluster cluster = builder.owners(owners).open()) {
        test.accept(cluster);
      }
    }
  }

  /** A slow handler delays the run from second 1 to 31. The items arrive in seconds 5 and 20. */
  private static void assertOutcome(
      SimulatedCluster.Builder builder, String result, String... warnings) {
    inBothModes(
        builder,
        cluster -> {
          cluster.client().start("w", "w", "null");
          var run = cluster.client().handle("w", String.class);
          cluster.advance(ofSeconds(1));
          run.signal("busy", "");
          cluster.advance(ofSeconds(4));
          run.signal("add", 1);
          cluster.advance(ofSeconds(15));
          run.signal("add", 2);
          cluster.restart(cluster.killOwner("w"));

          assertThat(run.result()).isEqualTo(result);
          assertThat(cluster.client().warnings("w", cluster.describe("w").summary().run()))
              .extracting(RunWarning::kind)
              .containsExactly(warnings);
        });
  }

  private static void assertOutcome(
      WorkflowCode<String, String> code, String result, String... warnings) {
    assertOutcome(VirtualCluster.of(3).register(type(code)), result, warnings);
  }

  private static List<Integer> handleItems(WorkflowContext context) {
    List<Integer> items = new ArrayList<>();
    context.onSignal("busy", String.class, _ -> step(context, 30));
    context.onSignal("add", Integer.class, items::add);
    return items;
  }

  @Test
  void aLoopThatEndsAfterASleepProcessesEveryItem() {
    assertOutcome(
        (context, _) -> {
          List<Integer> work = handleItems(context);
          List<Integer> done = new ArrayList<>();
          do {
            context.sleep(ofSeconds(10));
            while (!work.isEmpty()) {
              done.add(work.removeFirst());
            }
          } while (done.isEmpty() || !work.isEmpty());
          return done.toString();
        },
        "[1, 2]");
  }

  @Test
  void aLoopThatIsLeftByAReturnProcessesEveryItem() {
    assertOutcome(
        (context, _) -> {
          List<Integer> work = handleItems(context);
          List<Integer> done = new ArrayList<>();
          while (true) {
            context.sleep(ofSeconds(2));
            if (work.isEmpty()) {
              return done.toString();
            }
            done.add(work.removeFirst());
          }
        },
        "[1, 2]");
  }

  public abstract static class Busy {
    @Signal
    public void busy(String ignored) {
      pause();
    }

    @SideEffect(timeout = "5m")
    void pause() {
      SimulatedCall.taking(ofSeconds(30)).run(() -> {});
    }

    @SideEffect(timeout = "5m")
    int process(int item) {
      return item;
    }
  }

  @DistributedWorkflow(name = "w")
  public static class QueueDrain extends Busy {
    private final Queue<Integer> work = new ArrayDeque<>();

    public String run() {
      int total = 0;
      Workflow.sleep(ofSeconds(2));
      for (Integer item = work.poll(); item != null; item = work.poll()) {
        total += process(item);
      }
      return "" + total;
    }

    @Signal
    public void add(int item) {
      work.add(item);
    }
  }

  @DistributedWorkflow(name = "w")
  public static class CounterDrain extends Busy {
    @Replicated int pending;

    public String run() {
      int total = 0;
      Workflow.sleep(ofSeconds(2));
      while (pending > 0) {
        pending--;
        total += process(1);
        Workflow.sleep(ofSeconds(2));
      }
      return "" + total;
    }

    @Signal
    public void add(int items) {
      pending += items;
    }
  }

  @ParameterizedTest
  @ValueSource(classes = {QueueDrain.class, CounterDrain.class})
  void aClassDrainsItsFields(Class<?> workflow) {
    assertOutcome(VirtualCluster.of(3).register(workflow), "3");
  }

  @Test
  void aLoopProcessesAnItemThatFollowsTheSignalWhichItReceived() {
    var type =
        type((context, _) -> {
          List<Integer> work = handleItems(context);
          String done = context.receive("close", String.class);
          while (!work.isEmpty()) {
            done += work.removeFirst() + step(context, 0);
          }
          return done;
        });
    inBothModes(
        VirtualCluster.of(3).register(type),
        cluster -> {
          var run = cluster.start(type, "w", "");
          run.signal("busy", "");
          run.signal("close", "");
          run.signal("add", 1);

          assertThat(run.result()).isEqualTo("1");
        });
  }

  @Test
  void roundsThatResetTheirBidsAreNoDrainLoop() {
    assertOutcome(
        (context, _) -> {
          List<Integer> bids = handleItems(context);
          List<Integer> winners = new ArrayList<>();
          for (int round = 0; round < 1; round++) {
            context.sleep(ofSeconds(10));
            if (!bids.isEmpty()) {
              winners.add(Collections.max(bids));
            }
            bids.clear();
          }
          return winners.toString();
        },
        "[1]",
        RunWarning.LATE_MESSAGE);
  }

  @Test
  void aDeadlineAfterADrainLoopIsFinal() {
    assertOutcome(
        (context, _) -> {
          List<Integer> bids = handleItems(context);
          while (!bids.isEmpty()) {
            step(context, bids.removeFirst());
          }
          context.sleep(ofSeconds(10));
          return bids.toString();
        },
        "[1]",
        RunWarning.LATE_MESSAGE);
  }

  @DistributedWorkflow(name = "w")
  public static class RefundsLosers extends Busy {
    private final Queue<Integer> bids = new PriorityQueue<>(Collections.reverseOrder());

    public String run() {
      Workflow.sleep(ofSeconds(10));
      int winner = bids.remove();
      while (!bids.isEmpty()) {
        process(bids.remove());
      }
      return "" + winner;
    }

    @Signal
    public void add(int bid) {
      bids.add(bid);
    }
  }

  @Test
  void anAuctionThatTakesItsWinnerBeforeItRefundsTheRestIsNoDrainLoop() {
    assertOutcome(VirtualCluster.of(3).register(RefundsLosers.class), "1", RunWarning.LATE_MESSAGE);
  }

  @DistributedWorkflow(name = "w")
  public static class ExtendedByFlag extends Busy {
    private int best;
    private boolean extended;

    public String run() {
      do {
        extended = false;
        Workflow.sleep(ofSeconds(10));
      } while (extended);
      return "" + best;
    }

    @Signal
    public void add(int bid) {
      best = bid;
      extended = bid > 1;
    }
  }

  @DistributedWorkflow(name = "w")
  public static class ExtendedByCount extends Busy {
    @Replicated int best;
    @Replicated int rounds = 1;

    public String run() {
      while (rounds > 0) {
        rounds--;
        Workflow.sleep(ofSeconds(10));
      }
      return "" + best;
    }

    @Signal
    public void add(int bid) {
      best = bid;
      rounds += bid - 1;
    }
  }

  @ParameterizedTest
  @ValueSource(classes = {ExtendedByFlag.class, ExtendedByCount.class})
  void aLateMessageCannotExtendALoopThatOnlyWaits(Class<?> workflow) {
    assertOutcome(VirtualCluster.of(3).register(workflow), "1", RunWarning.LATE_MESSAGE);
  }

  @Test
  void aCountdownThatPollsForAnotherSignalIsFinalForHandlers() {
    assertOutcome(
        (context, _) -> {
          List<Integer> bids = handleItems(context);
          for (int left = 1; left > 0 && context.poll("stop", String.class).isEmpty(); left--) {
            context.sleep(ofSeconds(10));
          }
          return bids.toString();
        },
        "[1]",
        RunWarning.LATE_MESSAGE);
  }

  // Polls

  private static String pollAll(WorkflowContext context) {
    String all = "";
    for (var next = context.poll("add", Integer.class);
        next.isPresent();
        next = context.poll("add", Integer.class)) {
      all += next.get();
    }
    return all;
  }

  @ParameterizedTest
  @CsvSource({"returns, 1", "race, 1", "step, 1 then 2"})
  @Tag("long")
  void aPollAfterAnOverdueSleepFindsOnlyTheSignalsThatCameInTime(String form, String result) {
    WorkflowCode<String, String> auction =
        (context, _) -> {
          context.onSignal("busy", String.class, _ -> step(context, 30));
          Callable<String> deadline =
              () -> {
                context.sleep(ofSeconds(10));
                return "";
              };
          var _ =
              form.equals("race")
                  ? context.race(List.of(deadline, () -> context.receive("stop", String.class)))
                  : deadline.call();
          String inTime = pollAll(context);
          return form.equals("step")
              ? inTime + step(context, 0) + " then " + pollAll(context)
              : inTime;
        };
    String[] warnings =
        form.equals("step") ? new String[0] : new String[] {RunWarning.UNHANDLED_MESSAGE};
    assertOutcome(auction, result, warnings);
  }

  @Test
  void aRunWithoutHandlersPollsOnlyTheSignalsThatPrecedeTheEndOfItsSleep() {
    var type =
        type((context, _) -> {
          context.sleep(ofSeconds(10));
          return pollAll(context);
        });
    inBothModes(
        VirtualCluster.of(3).register(type),
        cluster -> {
          var run = cluster.start(type, "w", "");
          run.signal("add", 1);
          cluster.advance(ofMillis(9_700));
          cluster.killOwner("w");
          run.signal("add", 2);

          assertThat(run.result()).isEqualTo("1");
        });
  }

  @Test
  void aLoopThatPollsUntilItIsIdleGetsEverySignal() {
    assertOutcome(
        (context, _) -> {
          context.onSignal("busy", String.class, _ -> step(context, 30));
          String done = "";
          String batch;
          do {
            context.sleep(ofSeconds(2));
            batch = pollAll(context);
            done += batch;
          } while (!batch.isEmpty());
          return done;
        },
        "12");
  }

  // Updates

  @DistributedWorkflow(name = "w")
  public static class Seat {
    public String run(String form) {
      switch (form) {
        case "finally" -> {
          try {
            expire();
          } finally {
            Workflow.shielded(this::slowStep);
          }
        }
        case "fork" -> {
          try {
            expire();
          } finally {
            Workflow.shielded(() -> Workflow.all(List.of(1, 2), _ -> slowStep()));
          }
        }
        case "rethrows" -> {
          try {
            expire();
          } catch (IllegalStateException expired) {
            Workflow.shielded(this::slowStep);
            slowStep();
            throw expired;
          }
        }
        case "returns" -> {
          return release();
        }
        case "next step" -> {
          release();
          slowStep();
        }
        case "waits" -> {
          release();
          Workflow.sleep(ofSeconds(1));
        }
        case "long fallback" -> {
          try {
            expire();
          } catch (IllegalStateException _) {
            for (int item = 0; item < 110; item++) {
              slowStep();
            }
            return "";
          }
        }
        default -> {
          try {
            expire();
          } catch (IllegalStateException _) {
            slowStep();
          }
        }
      }
      return "";
    }

    private String release() {
      try {
        return expire();
      } catch (IllegalStateException _) {
        return slowStep();
      }
    }

    private static String expire() {
      Workflow.sleep(ofSeconds(10));
      throw new IllegalStateException("expired");
    }

    @SideEffect(timeout = "1m")
    String slowStep() {
      SimulatedCall.taking(ofSeconds(3)).run(() -> {});
      return "";
    }

    @Update
    public String confirm(String ignored) {
      return "confirmed";
    }
  }

  private static String confirmDuringCleanup(VirtualCluster cluster, String form) {
    cluster.client().start("w", "w", '"' + form + '"');
    cluster.advance(ofSeconds(11));
    cluster.restart(cluster.killOwner("w"));
    return cluster.client().handle("w").update("confirm", String.class, "");
  }

  private static void assertRefused(VirtualCluster cluster, String form) {
    assertThatThrownBy(() -> confirmDuringCleanup(cluster, form))
        .isInstanceOfSatisfying(
            RefusedException.class,
            refused -> assertThat(refused.code()).isEqualTo(RefusedException.Code.RUN_ENDED));
  }

  @ParameterizedTest
  @ValueSource(strings = {"finally", "fork", "rethrows", "returns"})
  void anUpdateIsRefusedIfTheRunEndsAfterItsCleanup(String form) {
    inBothModes(VirtualCluster.of(3).register(Seat.class), cluster -> assertRefused(cluster, form));
  }

  @ParameterizedTest
  @ValueSource(strings = {"next step", "waits", "recovers", "long fallback"})
  @Tag("long")
  void anUpdateRunsIfTheCodeCarriesOn(String form) {
    inBothModes(
        VirtualCluster.of(3).register(Seat.class),
        cluster -> assertThat(confirmDuringCleanup(cluster, form)).isEqualTo("confirmed"));
  }

  @Test
  void anUpdateWaitsForTheCleanupOfPlainCode() {
    var type =
        type((context, _) -> {
          context.<String, String>onUpdate(
              "confirm", String.class, String.class, _ -> {}, _ -> "confirmed");
          try {
            context.sleep(ofSeconds(10));
            throw new IllegalStateException("expired");
          } finally {
            context.shielded(() -> step(context, 3));
          }
        });
    inBothModes(VirtualCluster.of(3).register(type), cluster -> assertRefused(cluster, ""));
  }
}
