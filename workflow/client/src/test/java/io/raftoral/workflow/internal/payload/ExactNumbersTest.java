package io.raftoral.workflow.internal.payload;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.annotation.JsonUnwrapped;
import io.raftoral.workflow.PayloadException;
import io.raftoral.workflow.TypeRef;
import java.lang.reflect.Type;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import tools.jackson.databind.JsonNode;

/** Untyped numbers keep their digits. */
class ExactNumbersTest {
  private static final Payloads SECOND = Payloads.of(9).withNumbersOf(2);
  private static final Payloads THIRD = Payloads.of(9).withNumbersOf(3);
  private static final String LONG = "1.000000000000000011";

  sealed interface Event permits Paid {}

  record Paid(Object amount, byte flags) implements Event {}

  static class Flat {
    @JsonUnwrapped public Inner inner = new Inner();
  }

  static class Inner {
    public Object amount = "";
  }

  static class Setterless {
    private final Map<String, Object> all = new LinkedHashMap<>();

    public Map<String, Object> getAll() {
      return all;
    }
  }

  record Small(
      byte one,
      List<Byte> list,
      byte[] array,
      Map<Byte, String> keys,
      float single,
      float[] singles,
      Double twice,
      Event event) {}

  private static Object decode(Payloads codec, Type type, String json) {
    return Objects.requireNonNull(
        codec.decode("it", type, Payloads.bytes(json.replace('\'', '"'))));
  }

  @ParameterizedTest
  @CsvSource({
    "10.5,true",
    "10.0,true",
    "-0.0,true",
    "1e-07,true",
    "1e+16,true",
    "10000000.0,true",
    "0.30000000000000004,true",
    "19.90,false",
    "0.00,false",
    "1.000000000000000011,false",
    "1e999,false",
    "1e-999999999,false"
  })
  void aFractionIsADoubleOnlyIfThatKeepsItsDigits(String json, boolean isDouble) {
    assertThat(decode(THIRD, Object.class, json))
        .isEqualTo(isDouble ? Double.valueOf(json) : (Object) new BigDecimal(json));
    assertThat(decode(SECOND, Object.class, json)).isEqualTo(Double.valueOf(json));
  }

  @Test
  void generatedNumbersKeepTheirValueAndJavaNumbersTheirClass() {
    Random random = new Random(1);
    for (int i = 0; i < 2_000; i++) {
      BigDecimal decimal =
          new BigDecimal(new BigInteger(1 + random.nextInt(90), random), random.nextInt(60) - 20);
      Object read = decode(THIRD, Object.class, decimal.toString());
      assertThat(new BigDecimal(read.toString())).isEqualByComparingTo(decimal);
      double any = Double.longBitsToDouble(random.nextLong());
      for (Object value : List.of(decimal, read, Double.isFinite(any) ? any : 0.5)) {
        assertThat(THIRD.decode("it", Object.class, THIRD.encode("it", Object.class, value)))
            .isEqualTo(value);
      }
    }
  }

  @Test
  void everyUntypedPositionKeepsTheDigitsAlsoWhenItIsStoredAgain() {
    Map<Type, String> values =
        Map.of(
            Number.class,
            "#",
            Object[].class,
            "[#]",
            JsonNode.class,
            "{'a':[#]}",
            new TypeRef<Optional<Object>>() {}.type(),
            "#",
            new TypeRef<Map<String, List<Number>>>() {}.type(),
            "{'a':[#]}",
            Event.class,
            "{'amount':#,'@type':'Paid'}",
            Flat.class,
            "{'amount':#}",
            Setterless.class,
            "{'all':{'a':#}}",
            new Payloads.Parts(List.of(int.class, Object.class)),
            "[1,#]");
    for (Payloads codec : List.of(THIRD, THIRD.withEnumOrders(Map.of()), THIRD.trusted())) {
      for (String number : List.of(LONG, "19.90")) {
        values.forEach((type, json) -> {
          byte[] stored =
              codec.reencode(
                  type, codec.encode("it", type, decode(codec, type, json.replace("#", number))));
          assertThat(Payloads.text(stored)).as(json).contains(number);
        });
      }
    }
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      value = {
        "{'one':#}|200|127",
        "{'one':'#'}|128|-128",
        "{'list':[1,#]}|255|-1",
        "{'array':[1,#]}|200|100",
        "{'keys':{'#':''}}|200|-56",
        "{'event':{'flags':#,'@type':'Paid'}}|200|0",
        "{'single':#}|1e39|3.4028235E38",
        "{'singles':[#]}|-1e39|'Infinity'",
        "{'twice':#}|1e309|'-Infinity'"
      })
  void aNumberThatDoesNotFitIsRejected(String json, String tooLarge, String fitting) {
    assertThatThrownBy(() -> decode(THIRD, Small.class, json.replace("#", tooLarge)))
        .isInstanceOf(PayloadException.class)
        .hasMessageContaining(tooLarge + " does not fit a");
    assertThat(decode(THIRD, Small.class, json.replace("#", fitting))).isNotNull();
    assertThat(decode(SECOND, Small.class, json.replace("#", tooLarge))).isNotNull();
  }

  @Test
  void base64AndAbsentPrimitivesAreReadAsBefore() {
    Small small = (Small) decode(THIRD, Small.class, "{'array':'2000'}");
    assertThat(small.array()).hasSize(3);
    assertThat(small.one()).isZero();
  }

  @Test
  void anExponentThatNoDecimalHasIsRejected() {
    assertThatThrownBy(() -> decode(THIRD, Object.class, "1e99999999999"))
        .isInstanceOf(PayloadException.class);
  }
}
