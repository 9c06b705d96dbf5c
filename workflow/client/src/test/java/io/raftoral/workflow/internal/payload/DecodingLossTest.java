package io.raftoral.workflow.internal.payload;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.annotation.JsonAlias;
import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonInclude;
import io.raftoral.workflow.internal.wire.Format;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Tests the detection of stored properties that a changed class would drop. */
class DecodingLossTest {
  record Price(@Nullable Long amount) {}

  @JsonInclude(JsonInclude.Include.NON_NULL)
  record Sparse(@Nullable Long amount) {}

  @JsonIgnoreProperties("cents")
  record Replaced(@Nullable Long amount) {}

  record Aliased(@JsonAlias("cents") @Nullable Long amount, @Nullable String added) {}

  static final class Bean {
    public long amount;
  }

  sealed interface Payment {}

  record Card(@Nullable Long amount) implements Payment {}

  record Prices(Map<String, Optional<Price>> byItem) {}

  private static @Nullable String loss(Class<?> type, String text) {
    Payloads payloads = Payloads.of(Format.NEWEST);
    byte[] json = text.replace('\'', '"').getBytes(StandardCharsets.UTF_8);
    return DecodingLoss.find(
        new TypedValue(payloads, type, payloads.decode("v", type, json)),
        json,
        DecodingLoss.ALL_DECLARED);
  }

  @Test
  void findsARenameInEveryKindOfClass() {
    assertThat(loss(Price.class, "{'cents':5}")).contains("cents", "amount");
    assertThat(loss(Sparse.class, "{'cents':5}")).contains("Sparse");
    assertThat(loss(Bean.class, "{'cents':5}")).contains("Bean");
    assertThat(loss(Payment.class, "{'@type':'Card','cents':5}")).contains("Card");
    assertThat(loss(Prices.class, "{'byItem':{'tea':{'cents':5}}}")).contains("Price");
  }

  @Test
  void acceptsChangesThatLoseNothingUnintended() {
    assertThat(loss(Price.class, "{}")).isNull();
    assertThat(loss(Price.class, "{'amount':5.0,'removed':1}")).isNull();
    assertThat(loss(Price.class, "{'cents':null}")).isNull();
    assertThat(loss(Replaced.class, "{'cents':5}")).isNull();
    assertThat(loss(Aliased.class, "{'cents':5}")).isNull();
  }

  @Test
  void aSchemaIncludesSubtypesAndContents() {
    assertThat(BeanProperties.reachableFrom(List.of(Payment.class, Prices.class)))
        .containsOnlyKeys(Card.class.getName(), Price.class.getName(), Prices.class.getName());
  }
}
