package io.raftoral.simulation.applications;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.simulation.junit.FaultPlan;
import io.raftoral.simulation.junit.ProcessLocal;
import io.raftoral.simulation.junit.SimulatedCall;
import io.raftoral.simulation.junit.VirtualCluster;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.RequestOutcomeUnknownException;
import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.Retry;
import io.raftoral.workflow.annotation.SideEffect;
import io.raftoral.workflow.annotation.SideEffectDefaults;
import io.raftoral.workflow.annotation.Signal;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Each method tests a workflow as its author would, with its bug or with the fix. */
final class BuggyWorkflows {
  private static final SimulatedCall REMOTE = SimulatedCall.taking(Duration.ofMillis(50));

  private BuggyWorkflows() {}

  /** Books a payment once for each key, or on every call that has none. */
  static final class Bank {
    final List<Integer> payments = new ArrayList<>();
    private final Set<String> keys = new HashSet<>();

    void pay(int cents, @Nullable String key) {
      if (key == null || keys.add(key)) {
        payments.add(cents);
      }
    }
  }

  @DistributedWorkflow
  @SideEffectDefaults(timeout = "10s")
  public static class Subscription {
    private final Bank bank;

    public Subscription(Bank bank) {
      this.bank = bank;
    }

    public void run(boolean fixed) {
      Workflow.sleep(Duration.ofDays(30));
      charge(fixed);
      Workflow.sleep(Duration.ofDays(30));
    }

    @SideEffect
    void charge(boolean fixed) {
      bank.pay(1999, fixed ? Workflow.idempotencyKey() : null);
    }
  }

  static void chargeWithoutKey(FaultPlan faults, boolean fixed) {
    Bank bank = new Bank();
    VirtualCluster.of(3)
        .register(Subscription.class, bank)
        .faults(faults)
        .run(cluster -> {
          cluster.start(Subscription::run, "subscription", fixed).result();
          assertThat(bank.payments).containsExactly(1999);
        });
  }

  @DistributedWorkflow
  @SideEffectDefaults(timeout = "10s", notOn = IllegalArgumentException.class)
  public static class Order {
    private final Bank bank;

    public Order(Bank bank) {
      this.bank = bank;
    }

    public String run(boolean fixed) {
      try {
        return Workflow.saga(saga -> {
          charge();
          saga.compensateWith(() -> refund(fixed));
          return ship();
        });
      } catch (IllegalArgumentException undeliverable) {
        return "refunded";
      }
    }

    @SideEffect
    void charge() {
      bank.pay(1999, Workflow.idempotencyKey());
    }

    @SideEffect
    String ship() {
      throw new IllegalArgumentException("no such address");
    }

    @SideEffect
    void refund(boolean fixed) {
      bank.pay(-1999, fixed ? Workflow.idempotencyKey() : null);
    }
  }

  static void refundWithoutKey(FaultPlan faults, boolean fixed) {
    Bank bank = new Bank();
    VirtualCluster.of(3)
        .register(Order.class, bank)
        .faults(faults)
        .run(cluster -> {
          assertThat(cluster.start(Order::run, "order", fixed).result()).isEqualTo("refunded");
          assertThat(bank.payments).containsExactly(1999, -1999);
        });
  }

  /** Booking and cancelling are idempotent. Only the fix refuses to book a cancelled trip. */
  static final class Hotel {
    final Set<String> bookings = new HashSet<>();
    private final Set<String> cancelled = new HashSet<>();

    void book(String trip) {
      REMOTE.run(() -> {
        if (!cancelled.contains(trip)) {
          bookings.add(trip);
        }
      });
    }

    void cancel(String trip, boolean fixed) {
      REMOTE.run(() -> {
        bookings.remove(trip);
        if (fixed) {
          cancelled.add(trip);
        }
      });
    }
  }

  @DistributedWorkflow
  @SideEffectDefaults(timeout = "10s", notOn = IllegalArgumentException.class)
  public static class Trip {
    private final Hotel hotel;

    public Trip(Hotel hotel) {
      this.hotel = hotel;
    }

    public String run(boolean fixed) {
      try {
        return Workflow.saga(saga -> {
          saga.compensateWith(() -> cancelRoom(fixed));
          bookRoom();
          return bookFlight();
        });
      } catch (IllegalArgumentException soldOut) {
        return "cancelled";
      }
    }

    @SideEffect
    void bookRoom() {
      hotel.book(Workflow.id());
    }

    @SideEffect
    String bookFlight() {
      throw new IllegalArgumentException("sold out");
    }

    @SideEffect
    void cancelRoom(boolean fixed) {
      hotel.cancel(Workflow.id(), fixed);
    }
  }

  static void callOvertakenByCompensation(FaultPlan faults, boolean fixed) {
    Hotel hotel = new Hotel();
    VirtualCluster.of(3)
        .register(Trip.class, hotel)
        .faults(faults)
        .run(cluster -> {
          assertThat(cluster.start(Trip::run, "trip", fixed).result()).isEqualTo("cancelled");
          assertThat(hotel.bookings).isEmpty();
        });
  }

  @DistributedWorkflow
  @SideEffectDefaults(timeout = "10s")
  public static class Payout {
    private final Bank bank;

    public Payout(Bank bank) {
      this.bank = bank;
    }

    public void run(boolean fixed) {
      payUnlessPaid(fixed);
    }

    @SideEffect
    void payUnlessPaid(boolean fixed) {
      if (REMOTE.call(bank.payments::isEmpty)) {
        REMOTE.run(() -> bank.pay(500, fixed ? Workflow.idempotencyKey() : null));
      }
    }
  }

  static void checkThenAct(FaultPlan faults, boolean fixed) {
    Bank bank = new Bank();
    VirtualCluster.of(3)
        .register(Payout.class, bank)
        .faults(faults)
        .run(cluster -> {
          cluster.start(Payout::run, "payout", fixed).result();
          assertThat(bank.payments).containsExactly(500);
        });
  }

  @DistributedWorkflow
  @SideEffectDefaults(timeout = "10s")
  public static class Purchase {
    private final Bank bank;

    public Purchase(Bank bank) {
      this.bank = bank;
    }

    public boolean run(boolean fixed) {
      reserve();
      try {
        charge();
        return true;
      } catch (Exception failed) {
        // The bug: a charge that has failed may still have been booked.
        if (fixed) {
          reverse();
        }
        return false;
      }
    }

    @SideEffect
    void reserve() {
      REMOTE.run(() -> {});
    }

    @SideEffect(retry = @Retry(attempts = 3))
    void charge() {
      REMOTE.run(() -> bank.pay(1999, "purchase"));
    }

    @SideEffect
    void reverse() {
      REMOTE.run(() -> {
        // Uses up the key, so that a late charge is ignored.
        bank.pay(0, "purchase");
        bank.payments.clear();
      });
    }
  }

  static void lastAttemptFails(FaultPlan faults, boolean fixed) {
    Bank bank = new Bank();
    VirtualCluster.of(3)
        .register(Purchase.class, bank)
        .faults(faults)
        .run(cluster -> {
          boolean isPaid = cluster.start(Purchase::run, "purchase", fixed).result();
          assertThat(bank.payments).hasSize(isPaid ? 1 : 0);
        });
  }

  static final class Quotes {
    final Map<String, Integer> cents = new HashMap<>();
  }

  @DistributedWorkflow
  @SideEffectDefaults(timeout = "10s")
  public static class Offer {
    private final Quotes quotes;

    public Offer(Quotes quotes) {
      this.quotes = quotes;
    }

    public int run(boolean fixed) {
      int quoted = quote();
      Workflow.sleep(Duration.ofHours(1));
      return invoice(fixed, quoted);
    }

    @SideEffect
    int quote() {
      return quotes.cents.computeIfAbsent(Workflow.id(), _ -> 1999);
    }

    @SideEffect
    int invoice(boolean fixed, int quoted) {
      return fixed ? quoted : quotes.cents.getOrDefault(Workflow.id(), 0);
    }
  }

  static void processMemory(FaultPlan faults, boolean fixed) {
    VirtualCluster.of(3)
        .register(Offer.class, ProcessLocal.of(Quotes::new))
        .faults(faults)
        .run(cluster ->
            assertThat(cluster.start(Offer::run, "offer", fixed).result()).isEqualTo(1999));
  }

  @DistributedWorkflow
  public static class Wallet {
    private int balance;

    public int run() {
      Workflow.sleep(Duration.ofDays(1));
      return balance;
    }

    @Signal
    public void deposit(int cents) {
      balance += cents;
    }
  }

  static void retryWithoutRequestId(FaultPlan faults, boolean fixed) {
    VirtualCluster.of(3)
        .register(Wallet.class)
        .faults(faults)
        .run(cluster -> {
          var run = cluster.start(Wallet::run, "wallet");
          var wallet = cluster.client().find(Wallet.class, "wallet");
          for (int attempt = 1; attempt <= 4; attempt++) {
            try {
              if (fixed) {
                wallet.signal(Wallet::deposit, "deposit-1", 500);
              } else {
                wallet.signal(Wallet::deposit, 500);
              }
              break;
            } catch (RefusedException | RequestOutcomeUnknownException retried) {
              assertThat(attempt).isLessThan(4);
            }
          }
          assertThat(run.result()).isEqualTo(500);
        });
  }
}
