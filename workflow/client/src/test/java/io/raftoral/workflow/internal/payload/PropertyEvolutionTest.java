package io.raftoral.workflow.internal.payload;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.annotation.JsonAlias;
import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonInclude;
import io.raftoral.workflow.PayloadException;
import io.raftoral.workflow.internal.wire.Format;
import java.lang.reflect.Type;
import java.math.BigDecimal;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/**
 * Tests how values are compared, read and carried over when another build's classes have other
 * properties.
 */
class PropertyEvolutionTest {
  private static final Payloads PAYLOADS = Payloads.of(Format.NEWEST);

  sealed interface Payment {}

  record Card(String number) implements Payment {}

  record Cash() implements Payment {}

  record Line(String item) {}

  record Order(List<Line> lines, Map<String, Line> gifts, Payment payment) {}

  record Note(String id, @JsonInclude(JsonInclude.Include.NON_NULL) @Nullable String text) {}

  record Page(@JsonAlias("offset") int cursor) {}

  @JsonIgnoreProperties(ignoreUnknown = true)
  record Batch(int cursor, List<Line> lines) {}

  private static byte[] json(String text) {
    return text.replace('\'', '"').getBytes(StandardCharsets.UTF_8);
  }

  private static boolean tolerates(Type type, Object value, String recorded) {
    return new TypedValue(PAYLOADS, type, value)
        .differsOnlyInProperties(PAYLOADS.encodeStable("v", type, value), json(recorded));
  }

  private static boolean orderTolerates(String lines, String gifts, String payment) {
    Order order =
        new Order(List.of(new Line("tea")), Map.of("a/b", new Line("cup")), new Card("1"));
    return tolerates(
        Order.class,
        order,
        "{'gifts':" + gifts + ",'lines':" + lines + ",'payment':" + payment + "}");
  }

  @Test
  void propertiesMayDifferInListsMapValuesAndSealedTypes() {
    assertThat(
            orderTolerates(
                "[{'item':'tea','size':1}]", "{'a/b':{}}", "{'@type':'Card','number':'1','cvc':2}"))
        .isTrue();
    assertThat(
            tolerates(
                new Payloads.Parts(List.of(int.class, Line.class)),
                new Object[] {1, new Line("tea")},
                "[1,{}]"))
        .isTrue();
  }

  @Test
  void lengthsKeysTypesNamesAndValuesAreStrict() {
    String lines = "[{'item':'tea'}]";
    String gifts = "{'a/b':{'item':'cup'}}";
    String card = "{'@type':'Card','number':'1'}";
    assertThat(orderTolerates("[]", gifts, card)).isFalse();
    assertThat(orderTolerates(lines, "{}", card)).isFalse();
    assertThat(orderTolerates(lines, gifts, "{'@type':'Cash'}")).isFalse();
    assertThat(orderTolerates("[{'name':'tea'}]", gifts, card)).isFalse();
    assertThat(orderTolerates("[{'item':'milk','size':1}]", gifts, card)).isFalse();
    assertThat(tolerates(BigDecimal.class, new BigDecimal("1.0"), "1.00")).isFalse();
  }

  @Test
  void anOmittedNullIsNotARemovedProperty() {
    assertThat(tolerates(Note.class, new Note("n", null), "{'id':'n','text':'hello'}")).isFalse();
  }

  @Test
  void aResultWithARenamedPropertyNeedsAnAlias() {
    assertThatThrownBy(() -> PAYLOADS.decodeResult(() -> "v", Line.class, json("{'name':'tea'}")))
        .isInstanceOf(PayloadException.class)
        .hasMessageContaining("[name] instead of [item]");
    assertThat(PAYLOADS.decodeResult(() -> "v", Page.class, json("{'offset':3}")))
        .isEqualTo(new Page(3));
    assertThat(PAYLOADS.decodeResult(() -> "v", Line.class, json("{'item':'tea','size':1}")))
        .isEqualTo(new Line("tea"));
  }

  private static String carryOver(Type type, String previous, Object next) {
    byte[] merged =
        UnknownProperties.carryOver(
            PAYLOADS, type, json(previous), PAYLOADS.encode("v", type, next));
    return Payloads.text(merged).replace('"', '\'');
  }

  @Test
  void unknownPropertiesAreCarriedOverExactly() {
    String previous =
        "{'cursor':1,'lines':[{'item':'tea','size':2}],'rate':0.1000000000000000000010}";
    assertThat(carryOver(Batch.class, previous, new Batch(2, List.of(new Line("tea")))))
        .isEqualTo(previous.replace("'cursor':1", "'cursor':2"));
    assertThat(carryOver(Batch.class, previous, new Batch(2, List.of(new Line("milk")))))
        .isEqualTo("{'cursor':2,'lines':[{'item':'milk'}],'rate':0.1000000000000000000010}");
  }

  record Gift(String item) implements Comparable<Gift> {
    @Override
    public int compareTo(Gift other) {
      return item.compareTo(other.item);
    }
  }

  record Basket(Set<Gift> gifts) {}

  @Test
  void unknownPropertiesStayWithTheirElementsWhenASetIsSorted() {
    String previous = "{'gifts':[{'item':'tea','for':'Ann'},{'item':'cup','for':'Bob'}]}";
    assertThat(
            carryOver(Basket.class, previous, new Basket(Set.of(new Gift("tea"), new Gift("cup")))))
        .isEqualTo("{'gifts':[{'item':'cup','for':'Bob'},{'item':'tea','for':'Ann'}]}");
  }

  @Test
  void anAliasDoesNotOverwriteTheNextInput() {
    assertThat(carryOver(Page.class, "{'offset':3}", new Page(4))).isEqualTo("{'cursor':4}");
  }

  @Test
  void randomJsonSurvivesParsingAndWriting() {
    Random random = new Random(1);
    for (int i = 0; i < 500; i++) {
      byte[] json = json(randomJson(random, 4));
      assertThat(JsonTrees.write(JsonTrees.parse(json))).isEqualTo(json);
    }
  }

  private static String randomJson(Random random, int depth) {
    List<String> literals =
        List.of(
            "null",
            "true",
            "-0.0",
            "1E+400",
            "12345678901234567890123",
            "'null'",
            "'\\ud83d'",
            "''",
            "[]",
            "{}");
    return switch (depth == 0 ? 0 : random.nextInt(3)) {
      case 0 -> literals.get(random.nextInt(literals.size()));
      case 1 -> "[" + randomJson(random, depth - 1) + "," + randomJson(random, depth - 1) + "]";
      default ->
          "{'a':" + randomJson(random, depth - 1) + ",'b':" + randomJson(random, depth - 1) + "}";
    };
  }
}
