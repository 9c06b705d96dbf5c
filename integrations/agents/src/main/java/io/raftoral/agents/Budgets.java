package io.raftoral.agents;

import io.raftoral.workflow.EffectContext;
import io.raftoral.workflow.RaftoralException;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The prices of model calls and the budgets that limit them. Only the node that calls the model
 * evaluates these settings, so they may differ between nodes during a rollout.
 *
 * @param run the budget of each run
 * @param tenant the budget that all runs of a tenant share, or null for none
 */
public record Budgets(Prices prices, Budget run, @Nullable TenantBudget tenant) {
  /** No prices and no limits. */
  public static final Budgets NONE = new Budgets(Prices.NONE, Budget.UNLIMITED, null);

  /** The run's counter of responses that reported no token usage. */
  private static final String WITHOUT_USAGE = "model calls without token usage";

  /**
   * Checks the budgets on the node that is about to call a model.
   *
   * @param effect the calling side effect
   * @throws BudgetExceededException if a budget is exhausted
   */
  void check(EffectContext effect) {
    Map<String, Long> counts = effect.counts().sums();
    check(
        "workflow " + effect.workflowId(),
        "run",
        run,
        Spent.of(counts),
        counts.containsKey(WITHOUT_USAGE));
    if (tenant != null) {
      String name = tenant.name(effect);
      if (name != null) {
        Spent spent = tenant.spent(name);
        check(
            "tenant " + name,
            "tenant",
            tenant.budget(),
            spent,
            spent.calls() > 0 && spent.tokens() == 0);
      }
    }
  }

  private void check(
      String subject, String scope, Budget budget, Spent spent, boolean usageMissing) {
    String property = "raftoral.ai.budget." + scope;
    boolean costUnknown = budget.cost() != null && !spent.unpriced().isEmpty();
    String recovery =
        scope.equals("run")
            ? ", then restart the run from a position before that call"
            : ". The tenant stays blocked until the period ends or the limit is removed";
    if (usageMissing && (costUnknown || budget.tokens() > 0)) {
      throw new BudgetExceededException(
          subject
              + " received a model response without token usage, so "
              + property
              + " cannot be enforced. Make the provider report usage (for"
              + " OpenAI streams, stream_options.include_usage), or limit only "
              + property
              + ".calls"
              + recovery);
    }
    if (costUnknown) {
      throw new BudgetExceededException(
          subject
              + " has a cost budget and called model "
              + spent.unpriced()
              + ", whose price is not known. Set raftoral.ai.prices for it, or remove "
              + property
              + ".cost"
              + recovery);
    }
    String exhaustedLimit = budget.usedUp(spent);
    if (exhaustedLimit != null) {
      String currency = prices.currency().isEmpty() ? "" : " " + prices.currency();
      throw new BudgetExceededException(
          String.format(
              Locale.ROOT,
              "%s has exhausted its model budget (%s): it used %d calls, %d tokens and %s%s. Raise %s and restart the run, which"
                  + " resumes from this call, or catch this exception in workflow code and finish without the model",
              subject,
              exhaustedLimit,
              spent.calls(),
              spent.tokens(),
              spent.cost().toPlainString(),
              currency,
              property));
    }
  }

  /** Prices a response, and charges it to the run and its tenant. */
  ModelAnswer charge(EffectContext effect, ModelAnswer answer) {
    ModelAnswer priced = answer.at(prices.of(answer));
    Spent.of(priced).countIn(effect.counts());
    if (!answer.tokens().reported()) {
      effect.counts().add(WITHOUT_USAGE, 1);
    }
    if (tenant != null) {
      String name = tenant.name(effect);
      if (name != null) {
        tenant.add(
            name, answer.tokens().reported() ? Spent.of(priced) : estimate(tenant, name, priced));
      }
    }
    return priced;
  }

  /**
   * Charges a response without usage as the tenant's average call, so that one such response does
   * not block all of the tenant's runs for the rest of the period. Without an average or a price,
   * the response stays unpriced.
   */
  private Spent estimate(TenantBudget budget, String name, ModelAnswer answer) {
    Spent unestimatedUsage = Spent.of(answer);
    Spent usageSoFar;
    try {
      usageSoFar = budget.spent(name);
    } catch (RaftoralException unavailable) {
      return unestimatedUsage;
    }
    if (usageSoFar.tokens() == 0) {
      return unestimatedUsage;
    }
    Spent average = usageSoFar.averageCall();
    boolean estimateCost =
        answer.cost() == null
            && prices.priceOf(answer.model()) != null
            && average.cost().signum() > 0;
    return estimateCost
        ? average
        : new Spent(1, average.tokens(), unestimatedUsage.cost(), unestimatedUsage.unpriced());
  }
}
