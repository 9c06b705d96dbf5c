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
      return payment.beganNanos() >= fromNanos && payment.beganNanos() < toNanos;
    }
  }

  /** Returns the workflow ID of a customer's order. Order numbers start at 0. */
  static String id(int customer, int number) {
    return "sale-" + customer + "-" + number;
  }

  /** Audits the log. */
  static SaleAudit of(
      int customers, int each, QueueLimits limits, Lowered lowered, List<Payment> log) {
    List<Payment> payments =
        log.stream().sorted(Comparator.comparingLong(Payment::beganNanos)).toList();
    List<String> faults = new ArrayList<>();
    int most = peakConcurrency(payments, Long.MIN_VALUE, Long.MAX_VALUE);
    int mostLowered = peakConcurrency(payments, lowered.fromNanos(), lowered.toNanos());
    if (limits.running() > 0 && most > limits.running()) {
      faults.add(most + " concurrent payments exceed the limit of " + limits.running());
    }
    if (lowered.running() > 0 && mostLowered > lowered.running()) {
      faults.add(
          mostLowered + " concurrent payments after the limit was lowered to " + lowered.running());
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
    int inASecond = rate(payments, limits, 1, faults);
    int inTenSeconds = rate(payments, limits, 10, faults);
    order(customers, each, payments, faults);
    oneAtATime(customers, each, payments, faults);
    return new SaleAudit(
        customers * each,
        payments.size(),
        most,
        mostLowered,
        mostAfterwards,
        inASecond,
        inTenSeconds,
        faults);
  }

  /**
   * Returns the bound from docs/queues.md on calls that start in a window: the permits that the
   * rate grants in it, plus earlier permits whose calls were delayed.
   */
  static long mayBegin(QueueLimits limits, int seconds) {
    return limits.burst()
        + limits.rate() * TimeUnit.SECONDS.toMillis(seconds) / limits.period().toMillis()
        + limits.running();
  }

  /** Checks the rate limit, and returns the most calls started in any window of this length. */
  private static int rate(
      List<Payment> payments, QueueLimits limits, int seconds, List<String> faults) {
    int most = within(payments, TimeUnit.SECONDS.toNanos(seconds));
    if (limits.rate() > 0 && most > mayBegin(limits, seconds)) {
      faults.add(
          most
              + " payments started within "
              + seconds
              + " s, but the rate limit allows "
              + mayBegin(limits, seconds));
    }
    return most;
  }

  /** Returns the peak concurrency in an interval. */
  private static int peakConcurrency(List<Payment> payments, long fromNanos, long toNanos) {
    long[] ends = payments.stream().mapToLong(Payment::endedNanos).sorted().toArray();
    int ended = 0;
    int most = 0;
    for (int begun = 0; begun < payments.size(); begun++) {
      long now = payments.get(begun).beganNanos();
      while (ended < ends.length && ends[ended] <= now) {
        ended++;
      }
      if (now >= fromNanos && now < toNanos) {
        most = Math.max(most, begun + 1 - ended);
      }
    }
    return most;
  }

  /** Returns the most calls started in any window of this length. */
  private static int within(List<Payment> payments, long nanos) {
    int most = 0;
    int first = 0;
    for (int last = 0; last < payments.size(); last++) {
      while (payments.get(last).beganNanos() - payments.get(first).beganNanos() >= nanos) {
        first++;
      }
      most = Math.max(most, last + 1 - first);
    }
    return most;
  }

  /**
   * Checks that a customer's next order starts after the previous order's payment with the highest
   * fencing token has returned. A dead node's call may still be in flight, which the queue does not
   * rule out.
   */
  private static void oneAtATime(
      int customers, int each, List<Payment> payments, List<String> faults) {
    Map<String, Payment> first = new HashMap<>();
    Map<String, Payment> counting = new HashMap<>();
    for (Payment payment : payments) {
      first.putIfAbsent(payment.workflow(), payment);
      counting.merge(
          payment.workflow(),
          payment,
          (earlier, later) -> later.token() > earlier.token() ? later : earlier);
    }
    for (int customer = 0; customer < customers; customer++) {
      for (int number = 1; number < each; number++) {
        Payment before = counting.get(id(customer, number - 1));
        Payment next = first.get(id(customer, number));
        if (before != null
            && next != null
            && next.beganNanos() < before.endedNanos()
            && before.beganNanos() < next.endedNanos()) {
          faults.add(next.workflow() + " and " + before.workflow() + " were paid concurrently");
        }
      }
    }
  }

  /**
   * Checks that every order is paid, in sequence for each customer. A payment may be repeated after
   * a node failure, but not after the customer's next payment.
   */
  private static void order(int customers, int each, List<Payment> payments, List<String> faults) {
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
    if (paid.size() != customers * each) {
      faults.add(paid.size() + " orders were paid, of " + customers * each);
    }
  }
}
