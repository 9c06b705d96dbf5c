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
 * What tokens cost.
 *
 * @param currency such as {@code USD}
 * @param models by the beginnings of their names: {@code gpt-5-mini} is the price of {@code gpt-5-mini-2027-01-31} too, unless there is a
 *     longer one that fits
 */
public record Prices(String currency, Map<String, Price> models) {
  /** Nobody knows what anything costs. */
  public static final Prices NONE = new Prices("", Map.of());

  private static final BigDecimal MILLION = BigDecimal.valueOf(1_000_000);

  /** Billionths are enough for any currency, and for a single token. */
  static final int DIGITS = 9;

  /**
   * Of a million tokens each.
   *
   * @param input of the request, but for those from and for the provider's cache
   * @param output of the answer
   * @param cacheRead null if they cost as much as others
   * @param cacheWrite null if they cost as much as others
   */
  public record Price(BigDecimal input, BigDecimal output, @Nullable BigDecimal cacheRead, @Nullable BigDecimal cacheWrite) {
    /** Refuses what costs less than nothing. */
    public Price {
      for (BigDecimal each : new @Nullable BigDecimal[] {input, output, cacheRead, cacheWrite}) {
        if (each != null && each.signum() < 0) {
          throw new ConfigurationException("a price must not be negative, but is " + each);
        }
      }
    }

    private boolean free() {
      return Stream.of(input, output, cacheRead, cacheWrite).allMatch(each -> each == null || each.signum() == 0);
    }

    private BigDecimal of(Tokens tokens) {
      BigDecimal fresh = BigDecimal.valueOf(Math.max(0, tokens.input() - tokens.cacheRead() - tokens.cacheWritten()));
      return fresh
          .multiply(input)
          .add(BigDecimal.valueOf(tokens.billedOutput()).multiply(output))
          .add(BigDecimal.valueOf(tokens.cacheRead()).multiply(cacheRead == null ? input : cacheRead))
          .add(BigDecimal.valueOf(tokens.cacheWritten()).multiply(cacheWrite == null ? input : cacheWrite));
    }
  }

  /** Copies the map. */
  public Prices {
    models = Map.copyOf(models);
  }

  /** Returns the cost of an answer; null if its model has no price, or if the model is not free and reported no token usage. */
  @Nullable Cost of(ModelAnswer answer) {
    Price price = priceOf(answer.model());
    if (price == null || !(answer.tokens().reported() || price.free())) {
      return null;
    }
    return new Cost(amount(price.of(answer.tokens()).divide(MILLION, DIGITS, RoundingMode.HALF_UP)), currency);
  }

  @Nullable Price priceOf(String model) {
    return models.entrySet().stream()
        .filter(each -> model.startsWith(each.getKey()))
        .max(Comparator.comparingInt(each -> each.getKey().length()))
        .map(Map.Entry::getValue)
        .orElse(null);
  }

  /** With as many digits as it needs, and none of them in an exponent. */
  static BigDecimal amount(BigDecimal exact) {
    BigDecimal amount = exact.stripTrailingZeros();
    return amount.scale() < 0 ? amount.setScale(0) : amount;
  }
}
