package shop;

import io.raftoral.workflow.Delivery;
import io.raftoral.workflow.ReplicatedList;
import io.raftoral.workflow.ReplicatedMap;
import io.raftoral.workflow.Verified;
import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.annotation.AllowNondeterminism;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.Query;
import io.raftoral.workflow.annotation.Replicated;
import io.raftoral.workflow.annotation.Retry;
import io.raftoral.workflow.annotation.SideEffect;
import io.raftoral.workflow.annotation.SideEffectDefaults;
import io.raftoral.workflow.annotation.Signal;
import io.raftoral.workflow.annotation.Update;
import java.io.IOException;
import java.time.Duration;
import java.time.LocalDate;
import java.util.List;

/** A workflow in the annotated style. */
@DistributedWorkflow(name = "cart", version = 2)
@SideEffectDefaults(timeout = "2h", retry = @Retry(attempts = 1))
public class Cart {
  private final Till till;
  private final ReplicatedList<String> items = new ReplicatedList<>("items");
  private final ReplicatedMap<String, Integer> prices = new ReplicatedMap<>("prices");
  @Replicated private int changes;
  @Replicated private Parcel.Size size = Parcel.Size.SMALL;
  @Replicated private LocalDate due;
  @Replicated private boolean closed;

  public Cart(Till till) {
    this.till = till;
  }

  public List<String> run(String customer, LocalDate day) {
    due = day;
    changes++;
    String receipt = charge(customer);
    try {
      refuse();
    } catch (Till.ClosedException e) {
      receipt += ", " + e.getMessage();
    }
    // Only the runs of release 0.1.0, whose code lacked these steps, have this input and no
    // headers.
    if (!customer.equals("Ada") || !Workflow.headers().isEmpty()) {
      try {
        decline();
      } catch (Till.DeclinedException e) {
        receipt += ", " + e.code() + " for " + e.cards() + " since " + e.getCause().getMessage();
      }
      receipt += ", " + confirm();
    }
    Workflow.await(() -> closed, Duration.ofDays(3650));
    changes += 10;
    return List.of(
        receipt, String.join("+", items), prices.toString(), size + " " + due + " " + changes);
  }

  @SideEffect(name = "charge-card", retry = @Retry(attempts = 3, backoff = "10ms"), timeout = "10s")
  private String charge(String customer) {
    return till.charge(customer, Workflow.operationKey());
  }

  @SideEffect(delivery = Delivery.AT_MOST_ONCE)
  @AllowNondeterminism(reason = "shows that the annotation is read")
  private void refuse() throws Till.ClosedException {
    throw new Till.ClosedException("the till is closed");
  }

  @SideEffect
  private void decline() throws Till.DeclinedException {
    throw new Till.DeclinedException(402, List.of("4711"), new IOException("no bank"));
  }

  @SideEffect(
      delivery = Delivery.AT_MOST_ONCE,
      verify = "confirmed",
      totalTimeout = "3650d",
      heartbeatTimeout = "1m")
  private String confirm() {
    return "confirmed with " + Workflow.effect().headers();
  }

  Verified<String> confirmed() {
    return till.find(Workflow.idempotencyKey());
  }

  @Signal
  public void add(String item) {
    items.add(item);
    prices.put(item, item.length());
    size = Parcel.Size.LARGE;
    changes++;
  }

  @Signal(name = "finish")
  public void close(String word) {
    closed = true;
  }

  @Update(validator = "checkRemoval")
  public int remove(String item) {
    items.remove(item);
    return items.size();
  }

  void checkRemoval(String item) {
    if (!items.contains(item)) {
      throw new IllegalArgumentException("no " + item);
    }
  }

  @Query
  public int count() {
    return items.size();
  }
}
