package io.raftoral.agents;

import io.raftoral.workflow.ConfigurationException;
import java.math.BigDecimal;
import org.jspecify.annotations.Nullable;

/**
 * Limits on the number, token usage and cost of model calls. A budget is checked before each call,
 * so calls in flight can exceed it.
 *
 * @param calls the maximum number of calls that return a response, or 0 for no limit
 * @param tokens the maximum number of input and output tokens combined, or 0 for no limit
 * @param cost the maximum cost in the currency of the {@link Prices}, or null for no limit
 */
public record Budget(long calls, long tokens, @Nullable BigDecimal cost) {
  /** A budget without limits. */
  public static final Budget UNLIMITED = new Budget(0, 0, null);

  /** Creates a budget. No limit may be negative, and a cost limit must not be zero. */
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

  /** Describes the exhausted limit, or returns null if there is none. */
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
