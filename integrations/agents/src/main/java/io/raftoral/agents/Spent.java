package io.raftoral.agents;

import io.raftoral.workflow.EffectCounts;
import io.raftoral.workflow.internal.base.Texts;
import java.math.BigDecimal;
import java.math.RoundingMode;
import java.util.Map;

/**
 * The accumulated usage and cost of model calls.
 *
 * @param calls the number of calls that returned a response
 * @param tokens the number of input and output tokens combined
 * @param cost the total cost of the calls that could be priced
 * @param unpriced the name of a model whose response could not be priced, or empty if there was
 *     none
 */
public record Spent(long calls, long tokens, BigDecimal cost, String unpriced) {
  /** Zero usage and cost. */
  public static final Spent NOTHING = new Spent(0, 0, BigDecimal.ZERO, "");

  // The names of the run's counters.
  private static final String CALLS = "model calls";
  private static final String TOKENS = "model tokens";
  private static final String COST = "model cost in billionths";
  private static final String UNPRICED = "model without price: ";

  /** Keeps counter names within their length limit. */
  private static final int MAX_NAME_CHARS = 100;

  static Spent of(ModelAnswer answer) {
    return new Spent(
        1,
        answer.tokens().input() + answer.tokens().billedOutput(),
        answer.cost() == null ? BigDecimal.ZERO : answer.cost().amount(),
        answer.cost() == null ? answer.displayName() : "");
  }

  /** Reads the usage from a run's counters. */
  static Spent of(Map<String, Long> counts) {
    return new Spent(
        counts.getOrDefault(CALLS, 0L),
        counts.getOrDefault(TOKENS, 0L),
        Prices.amount(BigDecimal.valueOf(counts.getOrDefault(COST, 0L), Prices.DIGITS)),
        counts.keySet().stream()
            .filter(each -> each.startsWith(UNPRICED))
            .findFirst()
            .map(each -> each.substring(UNPRICED.length()))
            .orElse(""));
  }

  /** Adds this usage to a run's counters. */
  void countIn(EffectCounts counts) {
    counts.add(CALLS, calls);
    counts.add(TOKENS, tokens);
    if (cost.signum() > 0) {
      counts.add(COST, cost.movePointRight(Prices.DIGITS).longValue());
    }
    // Record only the first unpriced model, to bound the number of counters.
    if (!unpriced.isEmpty() && of(counts.sums()).unpriced().isEmpty()) {
      counts.add(UNPRICED + Texts.start(unpriced, MAX_NAME_CHARS), 1);
    }
  }

  /** Returns the average usage of one call, rounded up. There must have been at least one call. */
  Spent averageCall() {
    return new Spent(
        1,
        Math.ceilDiv(tokens, calls),
        Prices.amount(cost.divide(BigDecimal.valueOf(calls), Prices.DIGITS, RoundingMode.UP)),
        "");
  }

  Spent plus(Spent more) {
    return new Spent(
        calls + more.calls,
        tokens + more.tokens,
        cost.add(more.cost),
        unpriced.isEmpty() ? more.unpriced : unpriced);
  }
}
