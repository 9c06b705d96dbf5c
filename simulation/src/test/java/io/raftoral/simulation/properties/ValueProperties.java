package io.raftoral.simulation.properties;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.simulation.junit.SimulatedCluster;
import io.raftoral.workflow.TypeRef;
import io.raftoral.workflow.WorkflowContext;
import io.raftoral.workflow.WorkflowHandle;
import io.raftoral.workflow.WorkflowType;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.Type;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.OffsetDateTime;
import java.time.ZoneId;
import java.time.ZonedDateTime;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.Function;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.Combinators;
import net.jqwik.api.EdgeCasesMode;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;
import net.jqwik.api.lifecycle.AddLifecycleHook;
import org.jspecify.annotations.Nullable;

/** Values survive a round trip through every input, recorded outcome and output of a workflow. */
@AddLifecycleHook(Tries.class)
class ValueProperties {
  private static final int DEPTH = 2;

  enum Room {
    SINGLE("a room"),
    DOUBLE("a room");

    private final String text;

    Room(String text) {
      this.text = text;
    }

    @Override
    public String toString() {
      return text;
    }
  }

  enum Sign {
    PLUS {
      @Override
      int apply(int number) {
        return number;
      }
    },
    MINUS {
      @Override
      int apply(int number) {
        return -number;
      }
    };

    abstract int apply(int number);
  }

  sealed interface Shape {
    record Dot() implements Shape {}

    record Circle(double radius) implements Shape {}

    record Drawing(List<Shape> parts, @Nullable Shape frame) implements Shape {}
  }

  record Person(
      String name,
      @Nullable Integer age,
      Optional<String> mail,
      Room room,
      Map<Sign, Long> votes) {}

  record Box<T extends @Nullable Object>(T content, List<T> more) {}

  /** A type and a generator of its values. */
  record Kind(Type type, Arbitrary<Object> values) {}

  /** A value and its declared type. */
  record Sample(Type type, Object value) {}

  @Property(tries = 60, edgeCases = EdgeCasesMode.NONE)
  void valuesSurviveARoundTripThroughAWorkflow(@ForAll("samples") Sample sample) {
    TypeRef<Object> type = TypeRef.of(sample.type());
    Object original = sample.value();
    WorkflowType<Object, Object> childType =
        WorkflowType.of("part", 1, type, type, (context, input) -> input);
    WorkflowType<Object, Object> parentType =
        WorkflowType.of(
                "whole",
                1,
                type,
                type,
                (context, input) ->
                    passThroughOperations(context, childType, type, input, original))
            .withQuery("echo", type, type, (run, argument) -> argument);
    try (SimulatedCluster cluster =
        SimulatedCluster.of(3).register(childType, parentType).build().open()) {
      WorkflowHandle<Object> run = cluster.client().start(parentType, "w", original);
      cluster.advance(Duration.ofSeconds(1));

      assertThat(run.query("seen", type, null)).as("a variable").isEqualTo(original);
      assertThat(run.query("echo", type, original))
          .as("the argument of a query")
          .isEqualTo(original);
      assertThat(run.update("echo", type, original))
          .as("the argument of an update")
          .isEqualTo(original);
      // Restart all nodes to replay everything that was recorded.
      cluster.nodes().forEach(cluster::kill);
      cluster.restartAll();
      run.signal("last", original);
      assertThat(run.result()).as("a signal, and the result").isEqualTo(original);
    }
  }

  private static Object passThroughOperations(
      WorkflowContext context,
      WorkflowType<Object, Object> childType,
      TypeRef<Object> type,
      Object input,
      Object original) {
    require("the input", input, original);
    context.onUpdate("echo", type, type, argument -> {}, argument -> argument);
    var seen = context.replicated("seen", type, input);
    seen.set(
        context
            .sideEffect("effect", type, call -> original)
            .withTimeout(Duration.ofMinutes(1))
            .call());
    require("the outcome of an effect", seen.get(), original);
    require("a computed value", context.compute("value", type, () -> original), original);
    require(
        "the result of a child", context.startChild(childType, "child", input).result(), original);
    return context.receive("last", type);
  }

  private static void require(String what, Object value, Object original) {
    if (!value.equals(original)) {
      throw new IllegalStateException(what + " is " + value + " and not " + original);
    }
  }

  @Provide
  Arbitrary<Sample> samples() {
    return kinds(DEPTH).flatMap(kind -> kind.values().map(value -> new Sample(kind.type(), value)));
  }

  private static Arbitrary<Kind> kinds(int depth) {
    Arbitrary<Kind> plain = Arbitraries.of(PLAIN);
    if (depth == 0) {
      return plain;
    }
    Arbitrary<Kind> inner = kinds(depth - 1);
    return Arbitraries.oneOf(
        plain,
        inner.map(kind -> of(List.class, lists(kind), kind.type())),
        inner.map(kind -> of(Set.class, lists(kind).map(HashSet::new), kind.type())),
        inner.map(kind -> of(Map.class, maps(kind), String.class, kind.type())),
        inner.map(kind ->
            of(
                Box.class,
                Combinators.combine(kind.values(), lists(kind)).as(Box::new),
                kind.type())));
  }

  private static Arbitrary<List<Object>> lists(Kind kind) {
    return kind.values().list().ofMaxSize(3);
  }

  private static Arbitrary<Map<String, Object>> maps(Kind kind) {
    return Combinators.combine(
            KEYS.list().ofSize(2).uniqueElements(), kind.values().list().ofSize(2))
        .as((keys, values) -> {
          Map<String, Object> map = new LinkedHashMap<>();
          for (int i = 0; i < keys.size(); i++) {
            map.put(keys.get(i), values.get(i));
          }
          return map;
        });
  }

  /** Arbitrary Unicode strings, and malformed ones with unpaired surrogates. */
  private static final Arbitrary<String> TEXTS =
      Arbitraries.oneOf(
          Arbitraries.strings().ofMaxLength(8),
          Arbitraries.of(
              "",
              "\"quoted\"",
              "\ud83d\ude00",
              "half \ud83d",
              "\u0000\u2028",
              "null",
              "1999",
              "{}"));

  /** Excludes unpaired surrogates: such a map key is rejected with an error that names it. */
  private static final Arbitrary<String> KEYS =
      TEXTS.filter(text -> UTF_8.newEncoder().canEncode(text));

  private static final Arbitrary<BigDecimal> DECIMALS =
      Combinators.combine(Arbitraries.bigIntegers(), Arbitraries.integers().between(-40, 40))
          .as(BigDecimal::new);

  private static final Arbitrary<Instant> INSTANTS =
      Combinators.combine(
              Arbitraries.longs().between(-10_000_000_000L, 250_000_000_000L),
              Arbitraries.integers().between(0, 999_999_999))
          .as(Instant::ofEpochSecond);

  private static final Arbitrary<ZoneId> ZONES =
      Arbitraries.of("Europe/Paris", "America/St_Johns", "UTC", "Z", "+05:45").map(ZoneId::of);

  private static final Arbitrary<Shape> SHAPES =
      Arbitraries.lazyOf(
          () -> Arbitraries.of(new Shape.Dot()),
          () -> Arbitraries.doubles().map(Shape.Circle::new),
          () ->
              Combinators.combine(shapes().list().ofMaxSize(2), shapes().injectNull(0.5))
                  .as(Shape.Drawing::new));

  private static Arbitrary<Shape> shapes() {
    return SHAPES;
  }

  private static final Arbitrary<Person> PERSONS =
      Combinators.combine(
              TEXTS,
              Arbitraries.integers().injectNull(0.3),
              TEXTS.optional(),
              Arbitraries.of(Room.class),
              Arbitraries.maps(Arbitraries.of(Sign.class), Arbitraries.longs()))
          .as(Person::new);

  private static final List<Kind> PLAIN =
      List.of(
          kind(String.class, TEXTS),
          kind(Integer.class, Arbitraries.integers()),
          kind(Long.class, Arbitraries.longs()),
          kind(Double.class, Arbitraries.doubles()),
          kind(Boolean.class, Arbitraries.of(true, false)),
          kind(BigDecimal.class, DECIMALS),
          kind(BigInteger.class, Arbitraries.bigIntegers().map(number -> number.pow(30))),
          kind(UUID.class, Arbitraries.create(UUID::randomUUID)),
          kind(Instant.class, INSTANTS),
          kind(
              LocalDate.class,
              Arbitraries.longs().between(-900_000, 900_000).map(LocalDate::ofEpochDay)),
          kind(Duration.class, Arbitraries.longs().map(Duration::ofNanos)),
          kind(
              ZonedDateTime.class,
              Combinators.combine(INSTANTS, ZONES).as(ZonedDateTime::ofInstant)),
          kind(
              OffsetDateTime.class,
              INSTANTS.map(instant -> instant.atZone(ZoneId.of("+05:45")).toOffsetDateTime())),
          kind(Room.class, Arbitraries.of(Room.class)),
          kind(Sign.class, Arbitraries.of(Sign.class)),
          kind(Shape.class, SHAPES),
          kind(Person.class, PERSONS));

  private static Kind kind(Type type, Arbitrary<?> values) {
    return new Kind(type, values.map(Function.identity()));
  }

  private static Kind of(Class<?> raw, Arbitrary<?> values, Type... arguments) {
    return kind(new Generic(raw, List.of(arguments)), values);
  }

  /** A class with type arguments. */
  private record Generic(Class<?> getRawType, List<Type> arguments) implements ParameterizedType {
    @Override
    public Type[] getActualTypeArguments() {
      return arguments.toArray(Type[]::new);
    }

    @Override
    public @Nullable Type getOwnerType() {
      return getRawType.getDeclaringClass();
    }

    @Override
    public String getTypeName() {
      return getRawType.getTypeName() + new ArrayList<>(Arrays.asList(getActualTypeArguments()));
    }
  }
}
