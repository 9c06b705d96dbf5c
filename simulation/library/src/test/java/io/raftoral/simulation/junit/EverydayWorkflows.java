package io.raftoral.simulation.junit;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;

import io.raftoral.workflow.ParentClosePolicy;
import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.Replicated;
import io.raftoral.workflow.annotation.SideEffect;
import io.raftoral.workflow.annotation.SideEffectDefaults;
import io.raftoral.workflow.annotation.Signal;
import io.raftoral.workflow.annotation.Update;
import java.util.List;
import java.util.concurrent.Callable;

/**
 * Twenty workflows as the manual teaches them, which declare only a timeout and {@code notOn}. A
 * child's ID is its parent's, a colon and a name.
 */
final class EverydayWorkflows {
  private EverydayWorkflows() {}

  static final class Declined extends RuntimeException {
    private static final long serialVersionUID = 1L;
  }

  /** The remote side. A thing named {@code a/b} is part of {@code a}, and is undone with it. */
  interface Provider {
    /** Returns the thing's name as its receipt. */
    String create(String thing, boolean mayDecline, String key);

    /** Does nothing if the thing does not exist. */
    void undo(String thing, String key);

    String read(String subject);
  }

  @SideEffectDefaults(timeout = "10s")
  static class Shop {
    private final Provider provider;

    Shop(Provider provider) {
      this.provider = provider;
    }

    @SideEffect(notOn = Declined.class)
    public String reserve(String item) {
      return provider.create(item, true, Workflow.idempotencyKey());
    }

    @SideEffect
    public void release(String reservation) {
      provider.undo(reservation, Workflow.idempotencyKey());
    }

    @SideEffect(notOn = Declined.class)
    public String charge(String account) {
      return provider.create(account, true, Workflow.idempotencyKey());
    }

    @SideEffect(notOn = Declined.class)
    public void confirm(String payment) {
      provider.create(payment + "/confirmed", true, Workflow.idempotencyKey());
    }

    @SideEffect
    public void refund(String payment) {
      provider.undo(payment, Workflow.idempotencyKey());
    }

    @SideEffect
    public String credit(String account) {
      return provider.create(account, false, Workflow.idempotencyKey());
    }

    @SideEffect(notOn = Declined.class)
    public String ship(String parcel) {
      return provider.create(parcel, true, Workflow.idempotencyKey());
    }

    @SideEffect
    public void recall(String parcel) {
      provider.undo(parcel, Workflow.idempotencyKey());
    }

    @SideEffect
    public String mail(String subject) {
      return provider.create(subject, false, Workflow.idempotencyKey());
    }

    @SideEffect
    public String lookUp(String subject) {
      return provider.read(subject);
    }
  }

  abstract static class WithShop {
    final Shop shop;

    WithShop(Shop shop) {
      this.shop = shop;
    }
  }

  /** Creates a payment, confirms it, and leaves a moment to cancel. */
  @DistributedWorkflow
  public static class Checkout extends WithShop {
    public Checkout(Shop shop) {
      super(shop);
    }

    public String run() {
      return Workflow.saga(saga -> {
        String payment = saga.step(() -> shop.charge("card"), shop::refund);
        saga.step(() -> shop.confirm(payment));
        Workflow.sleep(ofSeconds(1));
        return payment;
      });
    }
  }

  /** Ships last, because that cannot be undone. */
  @DistributedWorkflow
  public static class Order extends WithShop {
    public Order(Shop shop) {
      super(shop);
    }

    public String run() {
      return Workflow.saga(saga -> {
        saga.step(() -> shop.reserve("stock"), shop::release);
        saga.step(() -> shop.charge("card"), shop::refund);
        return saga.step(() -> shop.ship("parcel"));
      });
    }
  }

  /** Sends a mail after its saga. */
  @DistributedWorkflow
  public static class OrderWithReceipt extends WithShop {
    public OrderWithReceipt(Shop shop) {
      super(shop);
    }

    public String run() {
      Workflow.saga(saga -> {
        saga.step(() -> shop.charge("card"), shop::refund);
        return saga.step(() -> shop.ship("parcel"));
      });
      return shop.mail("receipt");
    }
  }

  /** Books in parallel, and then pays. */
  @DistributedWorkflow
  public static class Trip extends WithShop {
    public Trip(Shop shop) {
      super(shop);
    }

    public String run() {
      return Workflow.saga(saga -> {
        Workflow.all(
            List.of("flight", "hotel", "car"),
            part -> saga.step(() -> shop.reserve(part), shop::release));
        return saga.step(() -> shop.charge("card"), shop::refund);
      });
    }
  }

  /** Books with the airline that answers first. */
  @DistributedWorkflow
  public static class FirstQuote extends WithShop {
    public FirstQuote(Shop shop) {
      super(shop);
    }

    public String run() {
      String airline =
          Workflow.any(
              List.<Callable<String>>of(() -> shop.lookUp("north"), () -> shop.lookUp("south")));
      return Workflow.saga(saga -> {
        saga.step(() -> shop.reserve(airline), shop::release);
        saga.step(() -> shop.charge("card"), shop::refund);
        return airline;
      });
    }
  }

  /** Gives the seat back if the payment takes too long. */
  @DistributedWorkflow
  public static class PaymentDeadline extends WithShop {
    public PaymentDeadline(Shop shop) {
      super(shop);
    }

    public String run() {
      return Workflow.saga(saga -> {
        saga.step(() -> shop.reserve("seat"), shop::release);
        return Workflow.race(
            List.<Callable<String>>of(
                () -> saga.step(() -> shop.charge("card"), shop::refund),
                () -> {
                  Workflow.sleep(ofSeconds(5));
                  throw new Declined();
                }));
      });
    }
  }

  /** Races a whole saga against a timer. */
  @DistributedWorkflow
  public static class FlashSale extends WithShop {
    public FlashSale(Shop shop) {
      super(shop);
    }

    public String run() {
      return Workflow.race(
          List.<Callable<String>>of(
              () ->
                  Workflow.saga(saga -> {
                    saga.step(() -> shop.reserve("stock"), shop::release);
                    return saga.step(() -> shop.charge("card"), shop::refund);
                  }),
              () -> {
                Workflow.sleep(ofMillis(700));
                return "expired";
              }));
    }
  }

  /** Holds a budget until a manager approves. */
  @DistributedWorkflow
  public static class Approval extends WithShop {
    @Replicated private boolean approved;

    public Approval(Shop shop) {
      super(shop);
    }

    public String run() {
      return Workflow.saga(saga -> {
        saga.step(() -> shop.reserve("budget"), shop::release);
        if (!Workflow.await(() -> approved, ofSeconds(20))) {
          throw new Declined();
        }
        return saga.step(() -> shop.credit("supplier"));
      });
    }

    @Signal
    public void approve() {
      approved = true;
    }
  }

  /** Registers its compensations first, and ships in a child. */
  @DistributedWorkflow
  public static class Fulfilment extends WithShop {
    public Fulfilment(Shop shop) {
      super(shop);
    }

    public String run() {
      return Workflow.saga(saga -> {
        saga.compensateWith(() -> shop.refund("card"));
        shop.charge("card");
        saga.compensateWith(() -> shop.recall("parcel"));
        return Workflow.startChild(Shipment::run, Workflow.id() + ":parcel", "parcel").result();
      });
    }
  }

  /** Ships each parcel in a child, and then pays. */
  @DistributedWorkflow
  public static class SplitOrder extends WithShop {
    public SplitOrder(Shop shop) {
      super(shop);
    }

    public String run() {
      return Workflow.saga(saga -> {
        Workflow.all(
            List.of("books", "toys"),
            parcel ->
                saga.step(
                    () ->
                        Workflow.startChild(Shipment::run, Workflow.id() + ":" + parcel, parcel)
                            .result(),
                    shop::recall));
        return saga.step(() -> shop.charge("card"), shop::refund);
      });
    }
  }

  /** Takes a fee, and leaves the rest to a child's own saga. */
  @DistributedWorkflow
  public static class Marketplace extends WithShop {
    public Marketplace(Shop shop) {
      super(shop);
    }

    public String run() {
      return Workflow.saga(saga -> {
        saga.step(() -> shop.charge("fee"), shop::refund);
        return saga.step(() -> Workflow.startChild(Order::run, Workflow.id() + ":order").result());
      });
    }
  }

  /** Leaves the invoice to a child that outlives it. */
  @DistributedWorkflow
  public static class InvoicedOrder extends WithShop {
    public InvoicedOrder(Shop shop) {
      super(shop);
    }

    public String run() {
      return Workflow.saga(saga -> {
        saga.step(() -> shop.charge("card"), shop::refund);
        String parcel = saga.step(() -> shop.ship("parcel"), shop::recall);
        Workflow.startChild(Invoice::run, Workflow.id() + ":invoice", ParentClosePolicy.ABANDON);
        return parcel;
      });
    }
  }

  /** Credits last. */
  @DistributedWorkflow
  public static class Transfer extends WithShop {
    public Transfer(Shop shop) {
      super(shop);
    }

    public String run() {
      return Workflow.saga(saga -> {
        saga.step(() -> shop.charge("sender"), shop::refund);
        return saga.step(() -> shop.credit("recipient"));
      });
    }
  }

  /** Shields both halves of a transfer. */
  @DistributedWorkflow
  public static class Payout extends WithShop {
    public Payout(Shop shop) {
      super(shop);
    }

    public String run() {
      return Workflow.shielded(() -> {
        shop.charge("sender");
        return shop.credit("recipient");
      });
    }
  }

  /** Bills three periods, each in a run of its own. */
  @DistributedWorkflow
  public static class Subscription extends WithShop {
    public Subscription(Shop shop) {
      super(shop);
    }

    public String run(int period) {
      shop.charge("period " + period);
      Workflow.sleep(ofSeconds(1));
      return period == 3 ? "ended" : Workflow.continueAsNew(period + 1);
    }
  }

  /** Releases its machine whatever happens. */
  @DistributedWorkflow
  public static class Rental extends WithShop {
    public Rental(Shop shop) {
      super(shop);
    }

    public String run() {
      String machine = shop.reserve("machine");
      try {
        Workflow.sleep(ofMillis(500));
        return shop.lookUp("report");
      } finally {
        Workflow.shielded(() -> shop.release(machine));
      }
    }
  }

  /** Reserves two items at a time. */
  @DistributedWorkflow
  public static class Basket extends WithShop {
    public Basket(Shop shop) {
      super(shop);
    }

    public String run() {
      return Workflow.saga(saga -> {
        Workflow.all(
            List.of("tea", "milk", "rice", "salt"),
            2,
            item -> saga.step(() -> shop.reserve(item), shop::release));
        saga.step(() -> shop.charge("card"), shop::refund);
        return saga.step(() -> shop.ship("parcel"));
      });
    }
  }

  /** Falls back to another account. */
  @DistributedWorkflow
  public static class SecondCard extends WithShop {
    public SecondCard(Shop shop) {
      super(shop);
    }

    public String run() {
      return Workflow.saga(saga -> {
        try {
          saga.step(() -> shop.charge("card"), shop::refund);
        } catch (Declined _) {
          saga.step(() -> shop.charge("wallet"), shop::refund);
        }
        return saga.step(() -> shop.ship("parcel"));
      });
    }
  }

  /** Sends reminders until a signal reports the payment. */
  @DistributedWorkflow
  public static class Dunning extends WithShop {
    @Replicated private boolean paid;

    public Dunning(Shop shop) {
      super(shop);
    }

    public String run() {
      for (int sent = 0; sent < 3 && !Workflow.await(() -> paid, ofMillis(600)); sent++) {
        shop.mail("reminder " + sent);
      }
      return paid ? "paid" : "unpaid";
    }

    @Signal
    public void pay() {
      paid = true;
    }
  }

  /** Credits its holder in an update handler. */
  @DistributedWorkflow
  public static class Voucher extends WithShop {
    @Replicated private boolean redeemed;

    public Voucher(Shop shop) {
      super(shop);
    }

    public String run() {
      return Workflow.await(() -> redeemed, ofSeconds(20)) ? "redeemed" : "expired";
    }

    @Update
    public void redeem() {
      Workflow.shielded(() -> shop.credit("holder"));
      redeemed = true;
    }
  }

  /** A child. */
  @DistributedWorkflow
  public static class Shipment extends WithShop {
    public Shipment(Shop shop) {
      super(shop);
    }

    public String run(String parcel) {
      return shop.ship(parcel);
    }
  }

  /** A child. */
  @DistributedWorkflow
  public static class Invoice extends WithShop {
    public Invoice(Shop shop) {
      super(shop);
    }

    public String run() {
      return shop.mail("invoice");
    }
  }
}
