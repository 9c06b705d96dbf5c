package io.raftoral.workflow.internal.engine;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import com.fasterxml.jackson.annotation.JsonUnwrapped;
import io.raftoral.workflow.internal.payload.Payloads;
import java.math.BigDecimal;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.JsonNodeFactory;
import tools.jackson.databind.node.ObjectNode;

/** Decimals keep their values as map keys and in JSON trees. */
class DecimalValuesTest {
  private static final Payloads CODEC = Payloads.of(8).rejectingLoss();
  private static final Payloads OLDER = Payloads.of(7).rejectingLoss();

  record Taxes(Map<BigDecimal, Integer> centsByRate) {}

  @Test
  void keysThatDifferOnlyInScaleAreKept() {
    Taxes taxes = new Taxes(new HashMap<>());
    for (int scale = 1; scale <= 5; scale++) {
      taxes.centsByRate.put(new BigDecimal("0.2").setScale(scale), scale);
    }

    for (Payloads writer : List.of(CODEC, Payloads.ofRequests())) {
      assertThat(copy(writer, Taxes.class, taxes)).isEqualTo(taxes);
    }
    assertThat(copy(CODEC, Map.class, taxes.centsByRate).size()).isEqualTo(5);
    Map<BigDecimal, BigDecimal> totals =
        Map.of(new BigDecimal("0.2"), BigDecimal.ONE, new BigDecimal("0.20"), BigDecimal.TEN);
    assertThat(copy(CODEC, Map.class, totals).size()).isEqualTo(2);
    assertThat(copy(OLDER, Taxes.class, taxes).centsByRate).hasSize(1);
  }

  record Response(JsonNode body) {}

  @Test
  void aDecimalInATreeIsNotRounded() {
    for (int scale = 0; scale <= 60; scale++) {
      BigDecimal amount = BigDecimal.valueOf(1_234_567_890_123_456_789L, scale);
      ObjectNode body = JsonNodeFactory.instance.objectNode();
      body.putArray("amounts").add(amount);

      assertThat(copy(CODEC, JsonNode.class, body).at("/amounts/0").decimalValue())
          .isEqualByComparingTo(amount);
      assertThat(
              copy(Payloads.ofRequests(), Response.class, new Response(body))
                  .body
                  .at("/amounts/0")
                  .decimalValue())
          .isEqualByComparingTo(amount);
    }
  }

  record Attribute(Optional<Object> value) {}

  @Test
  void aDecimalInAnUntypedOptionalIsNotRounded() {
    for (int scale = 1; scale <= 60; scale++) {
      Attribute value =
          new Attribute(Optional.of(BigDecimal.valueOf(1_234_567_890_123_456_789L, scale)));
      assertThat(copy(CODEC, Attribute.class, value)).isEqualTo(value);
      assertThat(copy(Payloads.ofRequests(), Attribute.class, value)).isEqualTo(value);
    }
  }

  record Optionals(
      Optional<Object> price,
      List<Optional<BigDecimal>> declared,
      @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<Object> absent,
      @JsonUnwrapped Optional<Object> unwrapped,
      @JsonTypeInfo(use = JsonTypeInfo.Id.SIMPLE_NAME) Optional<Object> named) {}

  @Test
  void otherOptionalsKeepTheirJson() {
    Optional<Object> taxes = Optional.of(new Taxes(Map.of()));
    Optionals value =
        new Optionals(
            Optional.of(new BigDecimal("19.90")),
            List.of(Optional.of(new BigDecimal("1.234567890123456789"))),
            Optional.empty(),
            taxes,
            taxes);

    assertThat(Payloads.text(Payloads.of(8).encode("it", Optionals.class, value)))
        .isEqualTo(Payloads.text(Payloads.of(7).encode("it", Optionals.class, value)));
  }

  record Unaffected(
      ObjectNode body,
      @JsonUnwrapped ObjectNode extras,
      Map<BigDecimal, Integer> rates,
      @JsonTypeInfo(use = JsonTypeInfo.Id.SIMPLE_NAME) Map<BigDecimal, Taxes> tiers) {}

  @Test
  void valuesThatAlreadySurvivedKeepTheirJson() {
    ObjectNode body =
        JsonNodeFactory.instance
            .objectNode()
            .put("price", new BigDecimal("19.90"))
            .put("id", new BigDecimal("1234567890123456789"));
    Unaffected value =
        new Unaffected(
            body,
            body,
            Map.of(BigDecimal.TEN, 1, BigDecimal.TWO, 2),
            Map.of(BigDecimal.ONE, new Taxes(Map.of())));

    assertThat(Payloads.text(Payloads.of(8).encodeStable("a value", Unaffected.class, value)))
        .isEqualTo(Payloads.text(Payloads.of(7).encodeStable("a value", Unaffected.class, value)));
  }

  private static <T> T copy(Payloads writer, Class<T> type, T value) {
    return type.cast(
        Objects.requireNonNull(
            CODEC.decode("a value", type, writer.encodeStable("a value", type, value))));
  }
}
