package io.raftoral.workflow.internal.payload;

import static org.assertj.core.api.Assertions.assertThat;

import java.math.BigDecimal;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** Tests the type descriptions from which the console builds input forms. */
class ShapesTest {
  enum Size {
    SMALL,
    LARGE
  }

  record Item(String name, int count, Size size, Optional<String> note) {}

  record Order(
      List<Item> items, Map<String, BigDecimal> prices, Instant due, boolean gift, Pay pay) {}

  sealed interface Pay {}

  record Card(String number) implements Pay {}

  record Bill(int days) implements Pay {}

  record Tree(String name, List<Tree> children) {}

  private static JsonNode shape(Class<?> type) {
    return JsonMapper.shared().readTree(Shapes.of(type));
  }

  @Test
  void recordsHaveTheirFieldsWithTypesAndConstants() {
    JsonNode shape = shape(Order.class);
    assertThat(shape.get("$ref").asString()).isEqualTo("#/$defs/Order");
    JsonNode order = shape.at("/$defs/Order/properties");
    assertThat(order.at("/items/items/$ref").asString()).isEqualTo("#/$defs/Item");
    assertThat(order.at("/prices/additionalProperties/type").asString()).isEqualTo("number");
    assertThat(order.at("/due/type").asString()).isEqualTo("string");
    assertThat(order.at("/gift/type").asString()).isEqualTo("boolean");
    JsonNode item = shape.at("/$defs/Item");
    assertThat(item.at("/properties/count/type").asString()).isEqualTo("integer");
    assertThat(item.at("/properties/size/enum").valueStream().map(JsonNode::asString))
        .containsExactly("SMALL", "LARGE");
    assertThat(item.at("/properties/note/oneOf")).hasSize(2);
    assertThat(item.get("required").valueStream().map(JsonNode::asString)).containsExactly("count");
  }

  @Test
  void permittedSubtypesAreIdentifiedByName() {
    JsonNode variants = shape(Order.class).at("/$defs/Pay/oneOf");
    assertThat(variants.valueStream().map(one -> one.at("/properties/@type/const").asString()))
        .containsExactly("Card", "Bill");
    assertThat(variants.at("/1/properties/days/type").asString()).isEqualTo("integer");
  }

  @Test
  void aTypeMayContainItself() {
    assertThat(shape(Tree.class).at("/$defs/Tree/properties/children/items/$ref").asString())
        .isEqualTo("#/$defs/Tree");
  }

  @Test
  void simpleTypesMapToTheirJsonTypes() {
    assertThat(Shapes.of(String.class)).isEqualTo("{\"type\":\"string\"}");
    assertThat(Shapes.of(Void.class)).isEqualTo("{\"type\":\"null\"}");
    assertThat(Shapes.of(Object.class)).isEqualTo("{}");
    assertThat(shape(int[].class).at("/items/type").asString()).isEqualTo("integer");
    assertThat(
            JsonMapper.shared()
                .readTree(Shapes.of(new Payloads.Parts(List.of(String.class, Item.class))))
                .get("prefixItems"))
        .hasSize(2);
  }
}
