package io.raftoral.cli.storm;

import io.raftoral.cli.storm.PaymentService.Payment;
import io.raftoral.workflow.QueueLimits;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;

/**
 * Checks the payment service's log against the queue's guarantees.
 *
 * @param orders the number of accepted orders
 * @param payments the number of calls received
 * @param mostAtATime the peak concurrency
 * @param mostWhileLowered the peak concurrency under the lowered limit
 * @param mostAfterwards the peak concurrency after the limit was restored
 * @param mostInASecond the most calls started in any one-second window
 * @param mostInTenSeconds the most calls started in any ten-second window
 * @param faults descriptions of the violations
 */
record SaleAudit(
    int orders,
    int payments,
    int mostAtATime,
    int mostWhileLowered,
    int mostAfterwards,
    int mostInASecond,
    int mostInTenSeconds,
    List<String> faults) {
  /**
   * The interval of a lowered limit. It starts after all calls admitted under the old limit have
   * finished.
   *
   * @param fromNanos a {@link System#nanoTime} value
   */
  record Lowered(int running, long fromNanos, long toNanos) {
    /** Whether a payment started in this interval. */
    boolean covers(Payment payment) {
      return payment.startedNanos() >= fromNanos && payment.startedNanos() < toNanos;
    }
  }

  /** Returns the workflow ID of a customer's order. Order numbers start at 0. */
  static String id(int customer, int number) {
    return "sale-" + customer + "-" + number;
  }

  /** Audits the log. */
  static SaleAudit of(
      int customers,
      int ordersPerCustomer,
      QueueLimits limits,
      Lowered lowered,
      List<Payment> log) {
    List<Payment> payments =
        log.stream().sorted(Comparator.comparingLong(Payment::startedNanos)).toList();
    List<String> faults = new ArrayList<>();
    int peak = peakConcurrency(payments, Long.MIN_VALUE, Long.MAX_VALUE);
    int peakWhileLowered = peakConcurrency(payments, lowered.fromNanos(), lowered.toNanos());
    if (limits.running() > 0 && peak > limits.running()) {
      faults.add(peak + " concurrent payments exceed the limit of " + limits.running());
    }
    if (lowered.running() > 0 && peakWhileLowered > lowered.running()) {
      faults.add(
          peakWhileLowered
              + " concurrent payments after the limit was lowered to "
              + lowered.running());
    }
    if (lowered.running() > 0 && payments.stream().noneMatch(lowered::covers)) {
      faults.add(
          "no payment started while the limit was "
              + lowered.running()
              + ", so the limit was not tested; if no orders were left, raise --orders");
    }
    int mostAfterwards = peakConcurrency(payments, lowered.toNanos(), Long.MAX_VALUE);
    if (lowered.running() < limits.running() && mostAfterwards <= lowered.running()) {
      faults.add(
          "at most "
              + mostAfterwards
              + " concurrent payments after the limit was restored to "
              + limits.running()
              + ", so the increase was not tested; if demand was too low, raise --customers, --orders or --latency");
    }
    int inASecond = checkRate(payments, limits, 1, faults);
    int inTenSeconds = checkRate(payments, limits, 10, faults);
    checkPaymentOrder(customers, ordersPerCustomer, payments, faults);
    checkNoOverlapPerCustomer(customers, ordersPerCustomer, payments, faults);
    return new SaleAudit(
        customers * ordersPerCustomer,
        payments.size(),
        peak,
        peakWhileLowered,
        mostAfterwards,
        inASecond,
        inTenSeconds,
        faults);
  }

  /**
   * Returns the bound from docs/schedules.md#queues on calls that start in a window: the permits
   * that the rate grants in it, plus earlier permits whose calls were delayed.
   */
  static long maxStarts(QueueLimits limits, int seconds) {
    return limits.burst()
        + limits.rate() * TimeUnit.SECONDS.toMillis(seconds) / limits.period().toMillis()
        + limits.running();
  }

  /** Checks the rate limit, and returns the most calls started in any window of this length. */
  private static int checkRate(
      List<Payment> payments, QueueLimits limits, int seconds, List<String> faults) {
    int peak = peakStarts(payments, TimeUnit.SECONDS.toNanos(seconds));
    if (limits.rate() > 0 && peak > maxStarts(limits, seconds)) {
      faults.add(
          peak
              + " payments started within "
              + seconds
              + " s, but the rate limit allows "
              + maxStarts(limits, seconds));
    }
    return peak;
  }

  /** Returns the peak concurrency in an interval. */
  private static int peakConcurrency(List<Payment> payments, long fromNanos, long toNanos) {
    long[] ends = payments.stream().mapToLong(Payment::endedNanos).sorted().toArray();
    int ended = 0;
    int peak = 0;
    for (int started = 0; started < payments.size(); started++) {
      long now = payments.get(started).startedNanos();
      while (ended < ends.length && ends[ended] <= now) {
        ended++;
      }
      if (now >= fromNanos && now < toNanos) {
        peak = Math.max(peak, started + 1 - ended);
      }
    }
    return peak;
  }

  /** Returns the most calls started in any window of this length. */
  private static int peakStarts(List<Payment> payments, long nanos) {
    int peak = 0;
    int first = 0;
    for (int last = 0; last < payments.size(); last++) {
      while (payments.get(last).startedNanos() - payments.get(first).startedNanos() >= nanos) {
        first++;
      }
      peak = Math.max(peak, last + 1 - first);
    }
    return peak;
  }

  /**
   * Checks that a customer's next order starts after the previous order's payment with the highest
   * fencing token has returned. A dead node's call may still be in flight, which the queue does not
   * rule out.
   */
  private static void checkNoOverlapPerCustomer(
      int customers, int ordersPerCustomer, List<Payment> payments, List<String> faults) {
    Map<String, Payment> first = new HashMap<>();
    Map<String, Payment> withHighestToken = new HashMap<>();
    for (Payment payment : payments) {
      first.putIfAbsent(payment.workflow(), payment);
      withHighestToken.merge(
          payment.workflow(),
          payment,
          (earlier, later) -> later.token() > earlier.token() ? later : earlier);
    }
    for (int customer = 0; customer < customers; customer++) {
      for (int number = 1; number < ordersPerCustomer; number++) {
        Payment before = withHighestToken.get(id(customer, number - 1));
        Payment next = first.get(id(customer, number));
        if (before != null
            && next != null
            && next.startedNanos() < before.endedNanos()
            && before.startedNanos() < next.endedNanos()) {
          faults.add(next.workflow() + " and " + before.workflow() + " were paid concurrently");
        }
      }
    }
  }

  /**
   * Checks that every order is paid, in sequence for each customer. A payment may be repeated after
   * a node failure, but not after the customer's next payment.
   */
  private static void checkPaymentOrder(
      int customers, int ordersPerCustomer, List<Payment> payments, List<String> faults) {
    Map<String, Integer> last = new HashMap<>();
    Set<String> paid = new HashSet<>();
    for (Payment payment : payments) {
      int dash = payment.workflow().lastIndexOf('-');
      String customer = payment.workflow().substring(0, dash);
      int number = Integer.parseInt(payment.workflow().substring(dash + 1));
      Integer before = last.put(customer, number);
      if (before != null && number < before) {
        faults.add(payment.workflow() + " was paid after number " + before);
      }
      paid.add(payment.workflow());
    }
    if (paid.size() != customers * ordersPerCustomer) {
      faults.add(paid.size() + " orders were paid, of " + customers * ordersPerCustomer);
    }
  }
}
