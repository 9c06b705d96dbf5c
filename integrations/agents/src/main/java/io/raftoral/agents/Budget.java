package io.raftoral.agents;

import io.raftoral.workflow.ConfigurationException;
import java.math.BigDecimal;
import org.jspecify.annotations.Nullable;

/**
 * How much calls of models may take. Looked at before each call, so those that are under way may
 * exceed it.
 *
 * @param calls the most that are answered; 0 for any number
 * @param tokens the most of requests and answers together; 0 for any number
 * @param cost the most money, in the currency of the {@link Prices}; null for any amount
 */
public record Budget(long calls, long tokens, @Nullable BigDecimal cost) {
  /** As much as it takes. */
  public static final Budget UNLIMITED = new Budget(0, 0, null);

  /** Checks the ranges. */
  public Budget {
    if (calls < 0 || tokens < 0 || cost != null && cost.signum() <= 0) {
      throw new ConfigurationException(
          "budget limits must not be negative, and a cost limit must not be zero: calls "
              + calls
              + ", tokens "
              + tokens
              + ", cost "
              + cost);
    }
  }

  /** What there is no more of, in words; null if all is left. */
  @Nullable String usedUp(Spent spent) {
    if (calls > 0 && spent.calls() >= calls) {
      return spent.calls() + " of " + calls + " calls";
    }
    if (tokens > 0 && spent.tokens() >= tokens) {
      return spent.tokens() + " of " + tokens + " tokens";
    }
    return cost != null && spent.cost().compareTo(cost) >= 0
        ? spent.cost().toPlainString() + " of " + cost.toPlainString()
        : null;
  }
}
