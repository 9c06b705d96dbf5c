package io.raftoral.workflow.internal.payload;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.annotation.JsonFormat;
import com.fasterxml.jackson.annotation.JsonFormat.Shape;
import com.fasterxml.jackson.annotation.JsonInclude;
import io.raftoral.workflow.internal.payload.JsonShapes.Sample;
import io.raftoral.workflow.internal.payload.JsonShapes.TextMoney;
import java.io.IOException;
import java.math.BigDecimal;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Month;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests that replicas agree on values, whichever version of Jackson each of them has. */
class JacksonUpgradeTest {
  private static final Payloads PAYLOADS = Payloads.of(10);

  record Invoice(@JsonFormat(shape = Shape.STRING) Month month, TextMoney total) {}

  record Owner(@JsonInclude(JsonInclude.Include.NON_DEFAULT) UUID id) {}

  record Tags(Set<String> tags) {}

  /**
   * Release 0.10.0 wrote the file with Jackson 3.1.10, so its JSON must never change. A line has a
   * value, its container, positions ({@code *} for all others) and the JSON. The JSON is {@code -}
   * if that release could not read it back, and for an enum with a numeric shape, which it could
   * not read as an enum.
   */
  @Test
  @Tag("long")
  void writesTheBytesOfJackson31() throws IOException {
    Map<String, String> golden = new HashMap<>();
    for (String line : Files.readAllLines(Path.of("src/test/resources/jackson-3.1.tsv"))) {
      String[] columns = line.split("\t", -1);
      for (String position : columns[2].split(",", -1)) {
        golden.put(columns[0] + "/" + columns[1] + "/" + position, columns[3]);
      }
    }
    List<String> differences = new ArrayList<>();
    for (var value : JsonShapes.values().entrySet()) {
      for (var container : JsonShapes.containers().entrySet()) {
        String prefix = value.getKey() + "/" + container.getKey() + "/";
        String usual = Objects.requireNonNull(golden.get(prefix + "*"), prefix);
        for (var position : JsonShapes.positions().entrySet()) {
          String expected = golden.getOrDefault(prefix + position.getKey(), usual);
          if (expected.equals("-")) {
            continue;
          }
          Sample sample = container.getValue().andThen(position.getValue()).apply(value.getValue());
          String json = new String(PAYLOADS.encodeDecoded(sample.type(), sample.value()), UTF_8);
          if (!json.equals(expected)) {
            differences.add(prefix + position.getKey() + ": " + json + " instead of " + expected);
          }
        }
      }
    }
    assertThat(differences).isEmpty();
  }

  @Test
  void toleratesTheSpellingOfJackson33ButNoOtherValue() {
    Invoice invoice = new Invoice(Month.MAY, new TextMoney(new BigDecimal("19.90")));

    assertThat(tolerates(invoice, "{'month':5,'total':19.90}")).isTrue();
    assertThat(tolerates(invoice, "{'month':'MAY','total':'19.90'}")).isTrue();
    assertThat(tolerates(invoice, "{'month':'JUNE','total':'19.90'}")).isFalse();
    assertThat(tolerates(invoice, "{'month':'MAY','total':'19.9'}")).isFalse();
  }

  /** Jackson 3.1 writes the nil UUID, and 3.3 omits it as a default. */
  @Test
  void toleratesAPropertyThatOnlyOneVersionOmits() {
    Owner nobody = new Owner(new UUID(0, 0));

    assertThat(tolerates(nobody, "{}")).isTrue();
    assertThat(tolerates(nobody, "{'id':'" + new UUID(0, 0) + "'}")).isTrue();
    assertThat(tolerates(nobody, "{'id':'" + new UUID(0, 1) + "'}")).isFalse();
  }

  @Test
  void elementsThatDecodingDropsAreADifference() {
    assertThat(tolerates(new Tags(Set.of("a")), "{'tags':['a','a']}")).isFalse();
  }

  private static boolean tolerates(Object value, String recorded) {
    return new TypedValue(PAYLOADS, value.getClass(), value)
        .differsOnlyInProperties(
            PAYLOADS.encodeDecoded(value.getClass(), value),
            recorded.replace('\'', '"').getBytes(UTF_8));
  }
}
