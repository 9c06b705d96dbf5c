package io.raftoral.examples.orders;

import java.util.Collections;
import java.util.Map;
import java.util.TreeMap;

/**
 * The expected outcome of an order, which the demo compares with the actual one.
 *
 * @param status the final status
 * @param calls the number of effective calls (those with distinct idempotency keys) per side
 *     effect; absent for those that must not be called
 * @param checkpoints the number of checkpoints, including the start and the end
 */
public record Expectation(OrderStatus status, Map<String, Integer> calls, int checkpoints) {
  /** A sleep records its start and its end. */
  private static final int SLEEP_CHECKPOINTS = 2;

  /** Copies the map, sorted. */
  public Expectation {
    calls = Collections.unmodifiableMap(new TreeMap<>(calls));
  }

  /** Computes the expected outcome of {@code order}. */
  public static Expectation of(Order order) {
    int charges = Math.min(order.declines() + 1, OrderFulfilment.MAX_CHARGES);
    boolean paid = !order.refused() && order.declines() < OrderFulfilment.MAX_CHARGES;
    OrderStatus status = paid ? OrderStatus.SHIPPED : OrderStatus.CANCELLED;
    Map<String, Integer> calls = new TreeMap<>();
    calls.put(OrderFulfilment.RESERVE, 1);
    calls.put(OrderFulfilment.CHARGE, 1);
    calls.put(paid ? OrderFulfilment.SHIP : OrderFulfilment.RELEASE, 1);
    OrderStatus expected = order.expected() == null ? status : order.expected();
    return new Expectation(expected, calls, checkpoints(order, charges, paid));
  }

  private static int checkpoints(Order order, int charges, boolean paid) {
    int startAndEnd = 2;
    int reservation = 2; // the effect and the status
    int waiting = order.waitMs() > 0 ? SLEEP_CHECKPOINTS : 0;
    int payment = charges + (charges - 1) * SLEEP_CHECKPOINTS;
    // A paid order records PAID, the shipment and SHIPPED; any other, the release and CANCELLED.
    int settlement = paid ? 3 : 2;
    return startAndEnd + reservation + waiting + payment + settlement;
  }

  /** Returns the expected number of effective calls of {@code effect}. */
  public int calls(String effect) {
    return calls.getOrDefault(effect, 0);
  }
}
