package io.raftoral.workflow.internal.payload;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.annotation.JsonAlias;
import com.fasterxml.jackson.annotation.JsonCreator;
import com.fasterxml.jackson.annotation.JsonFormat;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonUnwrapped;
import io.raftoral.workflow.PayloadException;
import java.lang.reflect.Field;
import java.math.BigDecimal;
import java.time.Instant;
import java.time.LocalDate;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import tools.jackson.databind.annotation.JsonDeserialize;

/** Beans whose properties have no setter, or whose fields have no property. */
@SuppressWarnings({"unused", "EffectivelyPrivate"}) // Jackson uses the members
class BeanValuesTest {
  private static final Payloads OLD = Payloads.of(5);
  private static final Payloads NEW = Payloads.of(6);
  private static final Payloads STRICT = NEW.rejectingLoss();

  private static <T> T read(Payloads payloads, Class<T> type, String json) {
    return type.cast(Objects.requireNonNull(payloads.decode("it", type, Payloads.bytes(json))));
  }

  private static <T> T copy(Class<T> type, T value) {
    return read(NEW, type, Payloads.text(STRICT.encode("it", type, value)));
  }

  static class Cart {
    @JsonAlias("costs")
    private final List<Integer> prices = new ArrayList<>(List.of(1));

    private final transient List<Integer> view = Collections.unmodifiableList(prices);

    public List<Integer> getPrices() {
      return view;
    }

    public int getCount() {
      return prices.size();
    }
  }

  @Test
  void aFinalListIsRefilledWithoutDuplicatingItsDefaults() {
    Cart cart = new Cart();
    assertThat(copy(Cart.class, cart).getPrices()).containsExactly(1);
    cart.prices.add(70);
    assertThat(copy(Cart.class, cart).getPrices()).containsExactly(1, 70);
    assertThat(read(NEW, Cart.class, "{\"costs\":[]}").getPrices()).isEmpty();
  }

  @Test
  void olderJournalsKeepReadingWhatTheyRead() {
    assertThat(read(OLD, Cart.class, "{\"prices\":[70]}").getPrices()).containsExactly(1);
    assertThat(read(Payloads.of(6, 5), Cart.class, "{\"prices\":[70]}").getPrices())
        .containsExactly(1);
  }

  @Test
  void invalidElementsAreRejectedWithTheirPath() {
    for (String json : List.of("{\"prices\":[1.5]}", "{\"prices\":\"x\"}")) {
      assertThatThrownBy(() -> read(NEW, Cart.class, json))
          .isInstanceOf(PayloadException.class)
          .hasMessageContaining("field prices");
    }
  }

  @Test
  void damagedJsonIsReadOrRejected() {
    String json = "{\"count\":{\"a\":[null]},\"prices\":[1,70]}";
    for (int i = 0; i < json.length(); i++) {
      for (String rest : List.of("", json.substring(i + 1))) {
        String damaged = json.substring(0, i) + rest;
        assertThat(
                org.assertj.core.api.Assertions.catchThrowable(
                    () -> read(NEW, Cart.class, damaged)))
            .satisfiesAnyOf(
                thrown -> assertThat(thrown).isNull(),
                thrown -> assertThat(thrown).isInstanceOf(PayloadException.class));
      }
    }
  }

  @Test
  void aRenamedFinalPropertyIsDetected() {
    String json = "{\"amounts\":[70]}";
    TypedValue decoded = new TypedValue(NEW, Cart.class, read(NEW, Cart.class, json));
    assertThat(DecodingLoss.find(decoded, Payloads.bytes(json), DecodingLoss.ALL_DECLARED))
        .contains("amounts", "prices");
  }

  static class Assorted {
    static final List<String> DEFAULTS = new ArrayList<>();
    public final List<String> shared;
    public final Set<String> sorted = new TreeSet<>(Comparator.reverseOrder());
    public final Map<String, Object> untyped = new HashMap<>();

    @JsonFormat(pattern = "dd.MM.yyyy")
    public final LocalDate day;

    @JsonUnwrapped(prefix = "cart_")
    public Cart cart = new Cart();

    @JsonCreator
    Assorted() {
      this(DEFAULTS, LocalDate.EPOCH);
    }

    private Assorted(List<String> shared, LocalDate day) {
      this.shared = shared;
      this.day = day;
    }
  }

  @Test
  void comparatorsFormatsDecimalsAndStaticDefaultsArePreserved() {
    Assorted value = new Assorted(List.of("own\ud800"), LocalDate.of(2020, 2, 3));
    value.sorted.addAll(List.of("a", "b"));
    value.untyped.putAll(Map.of("decimal", new BigDecimal("1.10"), "double", 1.5));
    value.cart.prices.add(2);
    Assorted copy = copy(Assorted.class, value);
    assertThat(copy).usingRecursiveComparison().isEqualTo(value);
    assertThat(copy.sorted).containsExactly("b", "a");
    assertThat(Assorted.DEFAULTS).isEmpty();
  }

  record Key(String name) {}

  static class Derived {
    private final List<String> index = new ArrayList<>();
    private final Comparable<Key> unreadable = new Ranking();
    private String name = "";

    public List<String> getIndex() {
      return index;
    }

    public Comparable<Key> getUnreadable() {
      return unreadable;
    }

    public String getName() {
      return name;
    }

    public void setName(String name) {
      this.name = name;
      index.add(name);
    }
  }

  @SuppressWarnings("ComparableType")
  static class Ranking implements Comparable<Key> {
    public int weight;

    @Override
    public int compareTo(Key other) {
      return weight;
    }
  }

  @Test
  void derivedPropertiesAreLeftAloneUnlessTheyHaveChanged() {
    Derived value = new Derived();
    value.setName("a");
    assertThat(copy(Derived.class, value).getIndex()).containsExactly("a");
    ((Ranking) value.unreadable).weight = 3;
    assertThatThrownBy(() -> copy(Derived.class, value)).hasMessageContaining("\"weight\"");
  }

  static class Account {
    public String id = "";
    private int balance;
  }

  record Guarded(@JsonProperty(access = JsonProperty.Access.READ_ONLY) String id, int n) {}

  @Test
  void aRecordWithAReadOnlyComponentIsReported() {
    assertThatThrownBy(() -> copy(Guarded.class, new Guarded("a", 1)))
        .hasMessageContaining("\"id\"");
  }

  static class Cursor {
    public int page;
    private final Iterator<String> rows = List.of("a").iterator();
  }

  @Test
  void theCheckDoesNotConsumeAnUnwrittenIterator() {
    Cursor cursor = new Cursor();
    NEW.encode("it", Cursor.class, cursor);
    assertThat(cursor.rows).hasNext();
  }

  @JsonDeserialize(as = PlainSku.class)
  interface Sku {}

  record PlainSku(String code) implements Sku {}

  @Test
  void aRecordThatIsWrittenAsItsInterfaceIsReported() {
    assertThatThrownBy(() -> copy(Sku.class, new PlainSku("a"))).hasMessageContaining("\"code\"");
  }

  record Sorted(Map<String, Integer> data) {}

  record Linked(LinkedHashSet<String> data) {}

  record Stamped(java.sql.Timestamp data) {}

  record Carts(List<Cart> data) {}

  static class EmptyCart extends Cart {
    @Override
    public int getCount() {
      return 0;
    }
  }

  @Test
  void lostComparatorsOrdersNanosecondsAndOverridesAreReported() {
    Map.of(
            "comparator", new Sorted(new TreeMap<>(String.CASE_INSENSITIVE_ORDER)),
            "insertion order", new Linked(new LinkedHashSet<>(List.of("z", "a"))),
            "Instant", new Stamped(java.sql.Timestamp.from(Instant.ofEpochSecond(1, 5))),
            "superclass", new Carts(List.of(new EmptyCart())))
        .forEach((cause, value) ->
            assertThatThrownBy(() -> STRICT.encode("it", value.getClass(), value))
                .hasMessageContainingAll("\"data\"", cause));
    for (Object intact :
        List.of(
            new Sorted(new TreeMap<>()),
            new Linked(new LinkedHashSet<>(List.of("a", "z"))),
            new Stamped(new java.sql.Timestamp(5)))) {
      assertThat(
              NEW.decode("it", intact.getClass(), STRICT.encode("it", intact.getClass(), intact)))
          .isEqualTo(intact);
    }
  }

  static class GiftCart extends Cart {}

  record Queued(Queue<Integer> data) {}

  record Timed(java.sql.Time data) {}

  record Size(String article, int number) {
    Size(String article) {
      this(article, 0);
    }

    @Override
    public String toString() {
      return article;
    }
  }

  record Stock(Map<Size, Integer> data) {}

  record Rounded(int data) {
    public int getData() {
      return data / 100 * 100;
    }
  }

  record Escaped(String data) {
    Escaped {
      data = data.replace("&", "&amp;");
    }
  }

  record Masked(String data) {
    @Override
    public String data() {
      return data.length() > 12 ? "****" : data;
    }
  }

  record Scaled(long unit, int data) {
    Scaled(long unit, int data) {
      this.unit = unit;
      this.data = data > 1000 ? data / 10 : data;
    }
  }

  record Form(List<Escaped> fields) {}

  record Normalized(String data, List<String> tags) {
    Normalized {
      data = data.strip();
      tags = List.copyOf(tags);
    }
  }

  @Test
  void aRecordThatNormalizesItsComponentsOnceIsAccepted() {
    Normalized value = new Normalized(" a ", new ArrayList<>(List.of("b")));
    assertThat(copy(Normalized.class, value)).isEqualTo(new Normalized("a", List.of("b")));
  }

  static Stream<Arguments> valuesThatJsonChanges() {
    return Stream.of(
        Arguments.of(new Escaped("x&y"), "constructor or accessor"),
        Arguments.of(new Form(List.of(new Escaped("x&y"))), "constructor or accessor"),
        Arguments.of(new Masked("4111111111111111"), "constructor or accessor"),
        Arguments.of(new Scaled(1, 50_000), "constructor or accessor"),
        Arguments.of(new Carts(List.of(new GiftCart())), "superclass"),
        Arguments.of(new Queued(new PriorityQueue<>(List.of(1, 5, 2))), "PriorityQueue"),
        Arguments.of(new Timed(new java.sql.Time(3_600_123)), "LocalTime"),
        Arguments.of(new Stock(Map.of(new Size("boot", 44), 1)), "@JsonKey"),
        Arguments.of(new Rounded(199), "changes when it is read back"));
  }

  @ParameterizedTest
  @MethodSource("valuesThatJsonChanges")
  void aChangedClassOrderTimeKeyOrComponentIsReported(Object value, String remedy) {
    assertThatThrownBy(() -> STRICT.encode("it", value.getClass(), value))
        .hasMessageContainingAll("\"data\"", remedy);
  }

  record Prioritized(PriorityQueue<Integer> data) {}

  @Test
  void queuesTimesKeysAndGettersThatKeepTheirValuesAreAccepted() {
    Prioritized queue = new Prioritized(new PriorityQueue<>(List.of(5, 1, 2)));
    assertThat(copy(Prioritized.class, queue).data()).containsExactlyElementsOf(queue.data());
    Timed time = new Timed(java.sql.Time.valueOf("10:15:30"));
    assertThat(copy(Timed.class, time)).isEqualTo(time);
    Stock stock = new Stock(Map.of(new Size("boot"), 1));
    assertThat(copy(Stock.class, stock)).isEqualTo(stock);
    assertThat(copy(Rounded.class, new Rounded(200))).isEqualTo(new Rounded(200));
  }

  @Test
  void aKeyWithoutAnOrderNamesARemedyThatTheApplicationCanApply() {
    assertThat(NEW.roundTrip(Stock.class))
        .contains("implement Comparable")
        .doesNotContain("SerializationFeature");
  }

  /** The shape that Lombok's {@code @SuperBuilder} generates. */
  public static class Point {
    public final int b;

    protected Point(PointBuilder b) {
      this.b = b.value;
    }

    public abstract static class PointBuilder {
      private int value;

      public PointBuilder b(int b) {
        value = b;
        return this;
      }
    }

    private static final class PointBuilderImpl extends PointBuilder {
      public Point build() {
        return new Point(this);
      }
    }
  }

  @Test
  void aConstructorThatTakesTheBuilderIsNotACreator() {
    assertThat(read(NEW, Point.class, "{\"b\":4}").b).isEqualTo(4);
  }

  record Holder(Map<String, Object> values) {}

  @Test
  void unwrittenStateIsRejectedWhereverItIsNestedExceptInStoredEdition1Runs() {
    Account account = new Account();
    account.balance = 4711;
    for (Object value :
        List.of(
            account,
            new HashSet<>(Set.of(account)),
            new Account[] {account},
            new Holder(Map.of("a", Optional.of(account))))) {
      assertThat(NEW.encode("it", value.getClass(), value))
          .isEqualTo(OLD.encode("it", value.getClass(), value));
      assertThatThrownBy(() -> STRICT.encode("it", value.getClass(), value))
          .isInstanceOf(PayloadException.class)
          .hasMessageContainingAll("\"balance\"", "transient")
          .hasMessageNotContaining("4711");
    }
    assertThat(NEW.unreadable(Account[].class)).isNull();
    assertThat(STRICT.unreadable(Account[].class)).contains("\"balance\"");
  }

  @SuppressWarnings("serial")
  static class Page extends ArrayList<String> {
    public int total;
  }

  @Test
  void theFieldsOfACollectionSubclassAreReported() {
    Page page = new Page();
    page.total = 3;
    assertThatThrownBy(() -> copy(Page.class, page)).hasMessageContaining("\"total\"");
  }

  @SuppressWarnings("serial")
  static class Declined extends java.sql.SQLException {
    final int code = Integer.parseInt("51");
    final Instant at = Instant.EPOCH;
    final List<Key> keys = List.of(new Key("a"));
    final Cart cart = new Cart();
    final Cart sameCart = cart;
    final @Nullable String none = null;
  }

  @Test
  void theFieldsOfAnExceptionAreReadWithoutReflectiveAccess() throws Exception {
    Declined thrown = new Declined();
    for (Field field : Declined.class.getDeclaredFields()) {
      if (!field.isSynthetic()) {
        assertThat(ClosedFields.get(field, thrown)).isEqualTo(field.get(thrown));
      }
    }
  }

  @Test
  void aBeanInAnExceptionKeepsItsFinalList() {
    Declined thrown = new Declined();
    thrown.cart.prices.add(70);
    assertThat(ExceptionFields.make(Declined.class, "", ExceptionFields.of(thrown), NEW))
        .isInstanceOfSatisfying(
            Declined.class, rebuilt -> assertThat(rebuilt.cart.prices).containsExactly(1, 70));
  }
}
