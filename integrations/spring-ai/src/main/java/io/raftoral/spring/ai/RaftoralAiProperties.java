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
 * @param attempts how often a workflow asks a model that fails, the first time included
 * @param backoff how long to wait after the first failure, and twice as long after each further one; longer if the provider says so
 * @param maxBackoff the longest wait, unless the provider asks for more
 * @param timeout how long an answer may take
 * @param repeatableTools names of tools of other beans that may run again if their node dies meanwhile; all others run at most once
 * @param stream whether all answers can be heard while they are given, and not only those to {@code stream()}
 * @param currency of all money here
 * @param prices of a million tokens, such as {@code prices.gpt-5-mini.input}, by the beginnings of the models' names
 * @param budget how much calls of models may take; a model that is asked when it is used up fails the run
 * @param media where images, audio and texts are kept that are too large for a journal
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
  private static final Set<String> PRICED = Set.of("input", "output", "cacheread", "cachewrite");

  /**
   * Of large media.
   *
   * @param directory which all nodes share; not used if the application has a bean of type MediaStore
   */
  record MediaSettings(@Nullable String directory) {}

  /**
   * How much calls of models may take.
   *
   * @param run each run
   * @param tenant all runs with the same header together
   */
  record BudgetSettings(@DefaultValue RunBudget run, @DefaultValue TenantSettings tenant) {}

  /**
   * Of a run.
   *
   * @param calls the most calls that are answered; 0 for any number
   * @param tokens the most tokens of requests and answers together; 0 for any number
   * @param cost the most money
   */
  record RunBudget(@DefaultValue("0") long calls, @DefaultValue("0") long tokens, @Nullable BigDecimal cost) {
    Budget limit() {
      return new Budget(calls, tokens, cost);
    }
  }

  /**
   * Of a tenant.
   *
   * @param calls the most calls that are answered; 0 for any number
   * @param tokens the most tokens of requests and answers together; 0 for any number
   * @param cost the most money
   * @param period after which it may take as much again, of UTC
   * @param header of the runs, that says whose they are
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

  /** Names of models may have dots: what is priced stands behind the last one. */
  Prices knownPrices() {
    Map<String, Map<String, BigDecimal>> models = new TreeMap<>();
    prices.forEach(
        (name, price) -> {
          int dot = name.lastIndexOf('.');
          String what = name.substring(dot + 1).replace("-", "").toLowerCase(Locale.ROOT);
          if (dot < 1 || !PRICED.contains(what)) {
            throw new ConfigurationException(
                "raftoral.ai.prices." + name + " is no price: it ends with .input, .output, .cache-read or .cache-write");
          }
          try {
            models.computeIfAbsent(name.substring(0, dot), any -> new HashMap<>()).put(what, new BigDecimal(price.strip()));
          } catch (NumberFormatException noNumber) {
            throw new ConfigurationException("raftoral.ai.prices." + name + " must be a number such as 0.25, and is \"" + price + "\"", noNumber);
          }
        });
    return new Prices(currency, models.entrySet().stream().collect(Collectors.toMap(Map.Entry::getKey, each -> price(each.getKey(), each.getValue()))));
  }

  private static Prices.Price price(String model, Map<String, BigDecimal> of) {
    BigDecimal input = of.get("input");
    BigDecimal output = of.get("output");
    if (input == null || output == null) {
      throw new ConfigurationException("raftoral.ai.prices." + model + " needs input and output, the prices of a million tokens each");
    }
    return new Prices.Price(input, output, of.get("cacheread"), of.get("cachewrite"));
  }
}
