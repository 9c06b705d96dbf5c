package io.raftoral.agents;

import io.raftoral.agents.ModelAnswer.Cost;
import io.raftoral.agents.ModelAnswer.Tokens;
import io.raftoral.workflow.ConfigurationException;
import java.math.BigDecimal;
import java.math.RoundingMode;
import java.util.Comparator;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The token prices of models.
 *
 * @param currency the currency code, such as {@code USD}
 * @param models the prices by model name prefix, where the longest matching prefix applies; for
 *     example, {@code gpt-5-mini} also matches {@code gpt-5-mini-2027-01-31}
 */
public record Prices(String currency, Map<String, Price> models) {
  /** An empty price list, with which no call has a known cost. */
  public static final Prices NONE = new Prices("", Map.of());

  private static final BigDecimal MILLION = BigDecimal.valueOf(1_000_000);

  /**
   * The number of decimal places in a cost. Billionths are enough for any currency, and for a
   * single token.
   */
  static final int DIGITS = 9;

  /**
   * The prices of one model, per million tokens.
   *
   * @param input the price of input tokens that are neither read from nor written to the provider's
   *     prompt cache
   * @param output the price of output tokens
   * @param cacheRead the price of input tokens read from the cache, or null to use the input price
   * @param cacheWrite the price of input tokens written to the cache, or null to use the input
   *     price
   */
  public record Price(
      BigDecimal input,
      BigDecimal output,
      @Nullable BigDecimal cacheRead,
      @Nullable BigDecimal cacheWrite) {
    /** Creates a model's prices, none of which may be negative. */
    public Price {
      for (BigDecimal each : new @Nullable BigDecimal[] {input, output, cacheRead, cacheWrite}) {
        if (each != null && each.signum() < 0) {
          throw new ConfigurationException("a price must not be negative, but is " + each);
        }
      }
    }

    private boolean free() {
      return Stream.of(input, output, cacheRead, cacheWrite)
          .allMatch(each -> each == null || each.signum() == 0);
    }

    private BigDecimal of(Tokens tokens) {
      BigDecimal uncachedTokens =
          BigDecimal.valueOf(
              Math.max(0, tokens.input() - tokens.cacheRead() - tokens.cacheWritten()));
      return uncachedTokens
          .multiply(input)
          .add(BigDecimal.valueOf(tokens.billedOutput()).multiply(output))
          .add(
              BigDecimal.valueOf(tokens.cacheRead())
                  .multiply(cacheRead == null ? input : cacheRead))
          .add(
              BigDecimal.valueOf(tokens.cacheWritten())
                  .multiply(cacheWrite == null ? input : cacheWrite));
    }
  }

  /** Creates a price list with an immutable copy of the map. */
  public Prices {
    models = Map.copyOf(models);
  }

  /**
   * Returns the cost of an answer; null if its model has no price, or if the model is not free and
   * reported no token usage.
   */
  @Nullable Cost of(ModelAnswer answer) {
    Price price = priceOf(answer.model());
    if (price == null || !(answer.tokens().reported() || price.free())) {
      return null;
    }
    return new Cost(
        amount(price.of(answer.tokens()).divide(MILLION, DIGITS, RoundingMode.HALF_UP)), currency);
  }

  @Nullable Price priceOf(String model) {
    return models.entrySet().stream()
        .filter(each -> model.startsWith(each.getKey()))
        .max(Comparator.comparingInt(each -> each.getKey().length()))
        .map(Map.Entry::getValue)
        .orElse(null);
  }

  /** Removes trailing zeros, without switching to exponent notation. */
  static BigDecimal amount(BigDecimal exact) {
    BigDecimal amount = exact.stripTrailingZeros();
    return amount.scale() < 0 ? amount.setScale(0) : amount;
  }
}
