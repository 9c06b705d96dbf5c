package io.raftoral.spring.ai;

import io.raftoral.agents.Budget;
import io.raftoral.agents.Prices;
import io.raftoral.agents.TenantBudget.Period;
import io.raftoral.workflow.ConfigurationException;
import java.math.BigDecimal;
import java.time.Duration;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;

/**
 * Settings below {@code raftoral.ai}.
 *
 * @param attempts maximum attempts per model call, including the first
 * @param backoff delay after the first failure, doubled after each further one; longer if the
 *     provider requests it
 * @param maxBackoff maximum retry delay, unless the provider requests a longer one
 * @param timeout timeout of one model response
 * @param repeatableTools names of other beans' tools that may be executed again if their node
 *     fails; all others run at most once
 * @param stream whether all responses are streamed to listeners, not only those of {@code stream()}
 * @param currency currency of all prices and cost budgets
 * @param prices prices per million tokens by model name prefix, such as {@code
 *     prices.gpt-5-mini.input}
 * @param budget limits on model usage; a model call after the budget is exhausted fails the run
 * @param media storage for images, audio and text that are too large for the journal
 */
@ConfigurationProperties("raftoral.ai")
record RaftoralAiProperties(
    @DefaultValue("12") int attempts,
    @DefaultValue("1s") Duration backoff,
    @DefaultValue("5m") Duration maxBackoff,
    @DefaultValue("10m") Duration timeout,
    @DefaultValue Set<String> repeatableTools,
    @DefaultValue("false") boolean stream,
    @DefaultValue("USD") String currency,
    @DefaultValue Map<String, String> prices,
    @DefaultValue BudgetSettings budget,
    @DefaultValue MediaSettings media) {
  private static final Set<String> PRICE_KINDS =
      Set.of("input", "output", "cacheread", "cachewrite");

  /**
   * Storage for large media.
   *
   * @param directory media directory shared by all nodes; ignored if the application has a
   *     MediaStore bean
   */
  record MediaSettings(@Nullable String directory) {}

  /**
   * Limits on model usage.
   *
   * @param run budget of each run
   * @param tenant budget shared by all runs with the same tenant header
   */
  record BudgetSettings(@DefaultValue RunBudget run, @DefaultValue TenantSettings tenant) {}

  /**
   * The budget of each run.
   *
   * @param calls maximum number of answered model calls; 0 for unlimited
   * @param tokens maximum number of input and output tokens combined; 0 for unlimited
   * @param cost maximum cost
   */
  record RunBudget(
      @DefaultValue("0") long calls, @DefaultValue("0") long tokens, @Nullable BigDecimal cost) {
    Budget limit() {
      return new Budget(calls, tokens, cost);
    }
  }

  /**
   * The budget of each tenant.
   *
   * @param calls maximum number of answered model calls; 0 for unlimited
   * @param tokens maximum number of input and output tokens combined; 0 for unlimited
   * @param cost maximum cost
   * @param period period after which the budget is reset, in UTC
   * @param header name of the run header that identifies the tenant
   */
  record TenantSettings(
      @DefaultValue("0") long calls,
      @DefaultValue("0") long tokens,
      @Nullable BigDecimal cost,
      @DefaultValue("month") Period period,
      @DefaultValue("tenant") String header) {
    Budget limit() {
      return new Budget(calls, tokens, cost);
    }
  }

  /** Parses the prices. Model names may contain dots, so the price kind follows the last dot. */
  Prices knownPrices() {
    Map<String, Map<String, BigDecimal>> models = new TreeMap<>();
    prices.forEach((name, price) -> {
      int dot = name.lastIndexOf('.');
      String priceKind = name.substring(dot + 1).replace("-", "").toLowerCase(Locale.ROOT);
      if (dot < 1 || !PRICE_KINDS.contains(priceKind)) {
        throw new ConfigurationException(
            "raftoral.ai.prices."
                + name
                + " is not a price property: the name must end with .input, .output, .cache-read or .cache-write");
      }
      try {
        models
            .computeIfAbsent(name.substring(0, dot), any -> new HashMap<>())
            .put(priceKind, new BigDecimal(price.strip()));
      } catch (NumberFormatException noNumber) {
        throw new ConfigurationException(
            "raftoral.ai.prices."
                + name
                + " must be a number such as 0.25, and is \""
                + price
                + "\"",
            noNumber);
      }
    });
    return new Prices(
        currency,
        models.entrySet().stream()
            .collect(
                Collectors.toMap(
                    Map.Entry::getKey, each -> price(each.getKey(), each.getValue()))));
  }

  private static Prices.Price price(String model, Map<String, BigDecimal> pricesByKind) {
    BigDecimal input = pricesByKind.get("input");
    BigDecimal output = pricesByKind.get("output");
    if (input == null || output == null) {
      throw new ConfigurationException(
          "raftoral.ai.prices."
              + model
              + " needs both input and output, as prices per million tokens");
    }
    return new Prices.Price(
        input, output, pricesByKind.get("cacheread"), pricesByKind.get("cachewrite"));
  }
}
