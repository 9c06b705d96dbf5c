package io.raftoral.workflow.internal.payload;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.annotation.JsonTypeInfo;
import io.raftoral.workflow.internal.wire.Format;
import java.lang.reflect.Type;
import java.math.BigDecimal;
import java.time.DayOfWeek;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import java.util.SequencedMap;
import java.util.Set;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.JsonNode;

@SuppressWarnings("NonApiType") // the declared classes are under test
class InsertionOrderTest {
  private static final Payloads RUNS = Payloads.of(Format.NEWEST).rejectingLoss();

  record Item(String name, Set<String> tags) {}

  record Everything(
      Map<String, Integer> map,
      Map<DayOfWeek, Integer> byEnum,
      HashMap<String, Integer> hashMap,
      SequencedMap<String, Integer> sequenced,
      Map<String, Object> untyped,
      Set<String> set,
      Set<DayOfWeek> enums,
      HashSet<String> hashSet,
      Set<Item> items,
      Optional<Map<String, Integer>> view,
      List<String> list) {}

  /** Has no setter, and no field with the name of its property. */
  static final class Bean {
    private final Map<String, Integer> entries = new LinkedHashMap<>();

    public Map<String, Integer> getPrices() {
      return Collections.unmodifiableMap(entries);
    }
  }

  record Annotated(@JsonTypeInfo(use = JsonTypeInfo.Id.CLASS) Map<String, Item> items) {}

  record Days(Set<DayOfWeek> set, Map<DayOfWeek, Integer> map) {}

  private static <T> LinkedHashSet<T> shuffled(Random random, List<T> elements) {
    List<T> copy = new ArrayList<>(elements);
    Collections.shuffle(copy, random);
    return new LinkedHashSet<>(copy);
  }

  private static <K, V> LinkedHashMap<K, V> shuffled(Random random, List<K> keys, V value) {
    LinkedHashMap<K, V> map = new LinkedHashMap<>();
    shuffled(random, keys).forEach(key -> map.put(key, value));
    return map;
  }

  private static Everything everything(int seed, String... list) {
    Random random = new Random(seed);
    List<String> names = List.of("a", "b", "c", "d", "e");
    List<DayOfWeek> days = List.of(DayOfWeek.values());
    return new Everything(
        shuffled(random, names, 1),
        shuffled(random, days, 2),
        shuffled(random, names, 3),
        shuffled(random, names, 4),
        shuffled(random, names, new BigDecimal("1.50")),
        shuffled(random, names),
        shuffled(random, days),
        shuffled(random, names),
        shuffled(
            random, names.stream().map(name -> new Item(name, shuffled(random, names))).toList()),
        Optional.of(Collections.unmodifiableMap(shuffled(random, names, 5))),
        List.of(list));
  }

  private static Object copy(Payloads writer, Type type, Object value) {
    return Objects.requireNonNull(RUNS.decode("it", type, writer.encodeStable("it", type, value)));
  }

  private static boolean areSame(Payloads payloads, Type type, Object one, Object other) {
    return new TypedValue(payloads, type, one)
        .isSameAs(payloads.encodeStable("it", type, one), payloads.encodeStable("it", type, other));
  }

  @Test
  void everyOrderSurvivesInRunsAndRequests() {
    for (int seed = 0; seed < 30; seed++) {
      Everything value = everything(seed);
      assertThat(copy(RUNS, Everything.class, value)).hasToString(value.toString());
      assertThat(copy(Payloads.ofRequests(), Everything.class, value))
          .hasToString(value.toString());
    }
  }

  @Test
  void replicasIgnoreTheOrderOfMapsAndSetsButNotOfLists() {
    for (int seed = 1; seed < 30; seed++) {
      Everything value = everything(seed, "x", "y");
      assertThat(areSame(RUNS, Everything.class, value, everything(0, "x", "y"))).isTrue();
      assertThat(areSame(RUNS, Object.class, value, everything(0, "x", "y"))).isTrue();
      assertThat(areSame(RUNS, Everything.class, value, everything(0, "y", "x"))).isFalse();
      assertThat(ValueFingerprint.of(value))
          .isEqualTo(ValueFingerprint.of(everything(0, "x", "y")));
    }
    assertThat(
            areSame(RUNS, Object.class, Set.of("a", "b"), new LinkedHashSet<>(List.of("b", "a"))))
        .isTrue();
    assertThat(areSame(RUNS, Object.class, Set.of("a", "b"), List.of("a", "a"))).isFalse();
    assertThat(areSame(RUNS, Object.class, Set.of(List.of(1, 2)), Set.of(List.of(2, 1)))).isFalse();
  }

  @Test
  void collectionsWithoutAnOrderAreSorted() {
    Map<String, Object> value =
        new HashMap<>(Map.of("q", new BigDecimal("1.5"), "b", Set.of(3, 1, 2)));
    assertThat(Payloads.text(RUNS.encode("it", Object.class, value)))
        .isEqualTo("{\"b\":[1,2,3],\"q\":1.5e0}");
  }

  @Test
  void storedRunsOfOlderFormatsAndEditionsStillSort() {
    Object value = new LinkedHashSet<>(List.of("b", "a"));
    assertThat(
            List.of(Payloads.of(10).withNumbersOf(3), Payloads.of(11, 10), RUNS.withNumbersOf(2)))
        .flatMap(each -> List.of(each, each.forSignals()))
        .allSatisfy(each ->
            assertThat(Payloads.text(each.encode("it", Object.class, value)))
                .isEqualTo("[\"a\",\"b\"]"));
  }

  @Test
  void beansAndAnnotatedPropertiesKeepTheOrder() {
    Bean bean = new Bean();
    Map<String, Item> items = new LinkedHashMap<>();
    for (String name : List.of("z", "a")) {
      bean.entries.put(name, 1);
      items.put(name, new Item(name, Set.of()));
    }
    assertThat(((Bean) copy(RUNS, Bean.class, bean)).getPrices().keySet())
        .containsExactly("z", "a");
    assertThat(copy(RUNS, Annotated.class, new Annotated(items)))
        .hasToString(new Annotated(items).toString());
    assertThat(Payloads.text(RUNS.encode("it", Annotated.class, new Annotated(items))))
        .contains("@class");
  }

  record Cart(Bean bean, Set<String> tags) {}

  @Test
  void olderRunsReadARequestWhoseGetterHasNoFieldOfItsName() {
    Cart cart = new Cart(new Bean(), new LinkedHashSet<>(List.of("z", "a")));
    cart.bean.entries.put("z", 1);
    cart.bean.entries.put("a", 2);
    byte[] json = Payloads.ofRequests().rejectingLoss().encode("it", Cart.class, cart);

    assertThat(Payloads.text(json)).contains("\"tags\":[\"z\",\"a\"]");
    for (int format = 6; format <= Format.NEWEST; format++) {
      Cart read = (Cart) Objects.requireNonNull(Payloads.of(format).decode("it", Cart.class, json));
      assertThat(read.bean.getPrices()).isEqualTo(cart.bean.entries);
    }
  }

  static final class Copying {
    private final Set<String> names = new HashSet<>();

    public Set<String> getTags() {
      return Set.copyOf(names);
    }
  }

  @Test
  void aGetterThatCopiesItsFieldIsReadInAnyOrder() {
    Object read = RUNS.decode("it", Copying.class, Payloads.bytes("{\"tags\":[\"z\",\"a\"]}"));
    assertThat(((Copying) Objects.requireNonNull(read)).getTags()).containsOnly("a", "z");
  }

  @Test
  void emptyCollectionsOfEnumsCanStillBeCopied() {
    Days days = (Days) copy(RUNS, Days.class, new Days(Set.of(), Map.of()));
    assertThat(EnumSet.copyOf(days.set)).isEmpty();
    assertThat(new EnumMap<>(days.map)).isEmpty();
  }

  @Test
  void unknownPropertiesAreCarriedOverWithoutSortingTheInput() {
    String next = "{\"name\":\"n\",\"tags\":[\"z\",\"a\"]";
    byte[] previous = Payloads.bytes("{\"name\":\"p\",\"more\":{\"z\":1,\"a\":2}}");
    assertThat(
            Payloads.text(
                UnknownProperties.carryOver(
                    RUNS, Item.class, previous, Payloads.bytes(next + "}"))))
        .isEqualTo(next + ",\"more\":{\"z\":1,\"a\":2}}");
  }

  record Amount(Optional<Object> value) {}

  @Test
  void decimalsKeepTheirClassInOptionalsAndTheirDigitsInAClientsTrees() {
    for (String number : List.of("1.5", "19.90", "5")) {
      Amount amount = new Amount(Optional.of(new BigDecimal(number)));
      assertThat(copy(RUNS, Amount.class, amount)).isEqualTo(amount);
      assertThat(Payloads.ofRequests().decode("it", JsonNode.class, Payloads.bytes(number)))
          .hasToString(number);
    }
  }
}
