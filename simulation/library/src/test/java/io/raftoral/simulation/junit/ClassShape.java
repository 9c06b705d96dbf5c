package io.raftoral.simulation.junit;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.annotation.JsonIgnore;
import java.io.IOException;
import java.net.URISyntaxException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;
import javax.tools.ToolProvider;

/** A generated value class with one field under test, named {@code data}. */
record ClassShape(
    String visibility,
    boolean isFinal,
    Content content,
    Getter getter,
    boolean hasSetter,
    Creator creator,
    Place place,
    Mark mark) {

  /** The field's type, its default, and the value that must survive. */
  enum Content {
    INT("int", "1", "7"),
    STRING("String", "null", "\"x\""),
    NULLED("String", "\"default\"", "null"),
    DECIMAL("java.math.BigDecimal", "null", "new java.math.BigDecimal(\"1.10\")"),
    ARRAY("long[]", "new long[1]", "new long[] {2, 3}"),
    LIST("List<Integer>", "new ArrayList<>()", "List.of(70)"),
    DEFAULT_ELEMENTS("List<Integer>", "new ArrayList<>(List.of(1))", "List.of(1, 2)"),
    UNCHANGED("List<Integer>", "new ArrayList<>(List.of(1))", "List.of(1)"),
    IMMUTABLE("List<Long>", "List.of()", "List.of(4L)"),
    SET("Set<String>", "new TreeSet<>()", "Set.of(\"a\")"),
    MAP("Map<Long, Part>", "new HashMap<>()", "Map.of(5L, Part.of(6))"),
    OPTIONAL("Optional<Part>", "Optional.empty()", "Optional.of(Part.of(8))"),
    BEAN("Part", "new Part()", "Part.of(9)"),
    // JSON cannot represent the remaining values.
    COMPARATOR(
        "SortedSet<String>", "new TreeSet<>()", "new TreeSet<>(Set.of(\"a\", \"b\")).reversed()"),
    INSERTION_ORDER(
        "LinkedHashSet<String>",
        "new LinkedHashSet<>()",
        "new LinkedHashSet<>(List.of(\"z\", \"a\"))"),
    NANOSECONDS(
        "java.sql.Timestamp",
        "null",
        "java.sql.Timestamp.from(java.time.Instant.ofEpochSecond(1, 5))"),
    GENERAL_NUMBER("List<Number>", "new ArrayList<>()", "List.of(5L)"),
    SUBCLASS("Part", "null", "new Part() { public String toString() { return \"\"; } }");

    final String type;
    final String initial;
    final String value;

    Content(String type, String initial, String value) {
      this.type = type;
      this.initial = initial;
      this.value = value;
    }
  }

  enum Getter {
    PUBLIC,
    OTHER_NAME,
    FLUENT,
    PACKAGE_PRIVATE,
    NONE
  }

  enum Creator {
    DEFAULT,
    PARAMETER_NAMES,
    ANNOTATED,
    BUILDER
  }

  enum Place {
    OWN,
    INHERITED,
    GENERIC_SUPERCLASS,
    IN_RECORD,
    IN_FINAL_LIST,
    SEALED
  }

  enum Mark {
    NONE(""),
    PROPERTY("@JsonProperty"),
    ALIAS("@JsonAlias(\"old\")"),
    NON_NULL("@JsonInclude(JsonInclude.Include.NON_NULL)"),
    READ_ONLY("@JsonProperty(access = JsonProperty.Access.READ_ONLY)"),
    WRITE_ONLY("@JsonProperty(access = JsonProperty.Access.WRITE_ONLY)"),
    IGNORE("@JsonIgnore"),
    TRANSIENT("transient");

    final String source;

    Mark(String source) {
      this.source = source;
    }
  }

  /** Compiles random shapes into the classes {@code Shape0}, {@code Shape1} and so on. */
  static List<ClassShape> compileRandom(Path directory) throws IOException, URISyntaxException {
    Random random = new Random(Long.getLong("shapes.seed", 1));
    List<ClassShape> shapes =
        Stream.generate(() -> random(random))
            .distinct()
            .limit(Integer.getInteger("shapes.count", 80))
            .toList();
    StringBuilder source = new StringBuilder(PREAMBLE);
    for (int i = 0; i < shapes.size(); i++) {
      source.append(shapes.get(i).source("Shape" + i));
    }
    Path file = Files.writeString(directory.resolve("Shapes.java"), source);
    Path annotations =
        Path.of(JsonIgnore.class.getProtectionDomain().getCodeSource().getLocation().toURI());
    assertThat(
            ToolProvider.getSystemJavaCompiler()
                .run(
                    null,
                    null,
                    null,
                    "-parameters",
                    "-proc:none",
                    "-cp",
                    annotations.toString(),
                    file.toString()))
        .isZero();
    return shapes;
  }

  static ClassShape random(Random random) {
    return new ClassShape(
        pick(random, new String[] {"private", "private", "protected", "", "public"}),
        random.nextBoolean(),
        pick(random, Content.values()),
        random.nextBoolean() ? Getter.PUBLIC : pick(random, Getter.values()),
        random.nextBoolean(),
        random.nextBoolean() ? Creator.DEFAULT : pick(random, Creator.values()),
        pick(random, Place.values()),
        random.nextBoolean() ? Mark.NONE : pick(random, Mark.values()));
  }

  private static <T> T pick(Random random, T[] choices) {
    return choices[random.nextInt(choices.length)];
  }

  /** Whether rejecting the value would be wrong: the JSON has the field, or it is exempt. */
  boolean mustRoundTrip() {
    if (content.compareTo(Content.COMPARATOR) >= 0) {
      return mark == Mark.IGNORE || mark == Mark.TRANSIENT;
    }
    return switch (mark) {
      case PROPERTY, IGNORE, TRANSIENT -> true;
      case NONE, ALIAS ->
          getter == Getter.PUBLIC || getter == Getter.OTHER_NAME || visibility.equals("public");
      case NON_NULL, READ_ONLY, WRITE_ONLY -> false;
    };
  }

  /** Returns a class whose static method {@code sample} declares and returns the value. */
  String source(String name) {
    boolean isGeneric = place == Place.GENERIC_SUPERCLASS && content != Content.INT;
    String type = isGeneric ? "T" : content.type;
    String members =
        String.join(" ", mark.source, visibility, isFinal ? "final" : "", type, "data;")
            + switch (getter) {
              case PUBLIC -> "public " + type + " getData() { return data; }";
              case OTHER_NAME -> "public " + type + " getContent() { return data; }";
              case FLUENT -> "public " + type + " data() { return data; }";
              case PACKAGE_PRIVATE -> type + " getData() { return data; }";
              case NONE -> "";
            }
            + (hasSetter && !isFinal ? "public void setData(" + type + " d) { data = d; }" : "");
    boolean inherits = place == Place.INHERITED || place == Place.GENERIC_SUPERCLASS;
    String creation =
        switch (creator) {
          case DEFAULT -> "public Bean() { this(null, INITIAL, 0); }";
          case PARAMETER_NAMES -> "public Bean(String id, TYPE data) { this(id, data, 0); }";
          case ANNOTATED ->
              "@JsonCreator Bean(@JsonProperty(\"id\") String id) { this(id, INITIAL, 0); }";
          case BUILDER ->
              """
              public static class Builder {
                private String i;
                private TYPE d = INITIAL;
                public Builder id(String id) { i = id; return this; }
                public Builder data(TYPE data) { d = data; return this; }
                public Bean build() { return new Bean(i, d, 0); }
              }\
              """;
        };
    String sample =
        switch (place) {
          case IN_RECORD ->
              "Pair sample() { return new Pair(bean(), 1); } record Pair(Bean bean, int n) {}";
          case IN_FINAL_LIST ->
              "Box sample() { Box b = new Box(); b.beans.add(bean()); return b; } static class Box { public final List<Bean> beans = new ArrayList<>(); }";
          case SEALED -> "Kind sample() { return bean(); } sealed interface Kind {}";
          default -> "Bean sample() { return bean(); }";
        };
    return """
    class %s {
      %s
      public static final class Bean %s {
        public String id;
        %s
        %s
        private Bean(String i, TYPE d, int unused) { %s; id = i; }
      }
      static Bean bean() { return new Bean("id", %s, 0); }
      static %s
    }
    """
        .formatted(
            name,
            inherits
                ? "public static class Base<T> { "
                    + members
                    + " Base("
                    + type
                    + " d) { data = d; } }"
                : "",
            inherits
                ? "extends Base<" + (isGeneric ? "TYPE" : "String") + ">"
                : place == Place.SEALED ? "implements Kind" : "",
            inherits ? "" : members,
            creation,
            inherits ? "super(d)" : "data = d",
            content.value,
            sample)
        .replace("TYPE", content.type)
        .replace("INITIAL", content.initial);
  }

  static final String PREAMBLE =
      """
      import com.fasterxml.jackson.annotation.*;
      import java.util.*;
      class Part {
        private final List<Integer> numbers = new ArrayList<>();
        public List<Integer> getNumbers() { return numbers; }
        static Part of(int n) { Part p = new Part(); p.numbers.add(n); return p; }
      }
      """;
}
