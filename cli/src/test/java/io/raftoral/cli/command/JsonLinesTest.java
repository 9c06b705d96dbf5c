package io.raftoral.cli.command;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_16BE;
import static java.nio.charset.StandardCharsets.UTF_16LE;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftoral.cli.command.JsonLines.Line;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class JsonLinesTest {
  @TempDir private Path directory;

  private String file(String text, Charset charset) throws IOException {
    return "@" + Files.writeString(directory.resolve("inputs.jsonl"), text, charset);
  }

  @Test
  void valuesRepeatAsSpelledWithTheirLineNumbers() throws IOException {
    List<String> values = List.of("1.50", "{\"a\": \"é😀\u2028\"}", '"' + "x".repeat(9_000) + '"');
    for (int seed = 0; seed < 100; seed++) {
      Random random = new Random(seed);
      String newline = random.nextBoolean() ? "\n" : "\r\n";
      List<String> lines = new ArrayList<>();
      List<Line> expected = new ArrayList<>();
      while (expected.isEmpty() || random.nextInt(5) > 0) {
        if (random.nextInt(3) == 0) {
          lines.add(" ".repeat(random.nextInt(2)));
        } else {
          lines.add(values.get(random.nextInt(values.size())));
          expected.add(new Line(lines.size(), lines.getLast()));
        }
      }
      String text = String.join(newline, lines) + newline.repeat(random.nextInt(2));
      try (JsonLines inputs = new JsonLines(file(text, UTF_8))) {
        for (int i = 0; i < 3 * expected.size(); i++) {
          assertThat(inputs.next())
              .as("seed %d", seed)
              .isEqualTo(expected.get(i % expected.size()));
        }
      }
    }
  }

  @Test
  void aBadLineIsReportedWithItsNumber() {
    assertThatThrownBy(() -> new JsonLines("1\n\n{\n2"))
        .hasMessageContaining("line 3 is not valid");
    assertThatThrownBy(() -> new JsonLines("1\n2 3")).hasMessageContaining("line 2 is not valid");
    assertThatThrownBy(() -> new JsonLines(file("1\n\"é\"\n", ISO_8859_1)))
        .hasMessageContaining("line 2 is not plain text");
    for (Charset charset : List.of(UTF_8, UTF_16LE, UTF_16BE)) {
      assertThatThrownBy(() -> new JsonLines(file("\ufeff1", charset)))
          .hasMessageContainingAll("line 1", "without a byte order mark");
    }
  }

  @Test
  void indentedJsonIsRejectedWithTheExpectedFormat() {
    assertThatThrownBy(() -> new JsonLines("{\n  \"a\": 1\n}"))
        .hasMessageContaining("line 1 is not valid")
        .hasMessageContaining("one JSON value per line");
  }

  @Test
  void onlyALineIsLimitedInSize() throws IOException {
    String line = " ".repeat(JsonLines.MAX_BYTES / 8);
    try (JsonLines inputs = new JsonLines(file((line + "\n").repeat(9) + "7", UTF_8))) {
      assertThat(inputs.next()).isEqualTo(new Line(10, "7"));
    }
    assertThatThrownBy(() -> new JsonLines(file("1\n" + line.repeat(9), UTF_8)))
        .hasMessageContaining("line 2 is longer than 16 MiB");
  }

  @Test
  void aSourceWithoutValuesIsRejected() throws IOException {
    assertThatThrownBy(() -> new JsonLines(" \n")).hasMessageContaining("is empty");
    assertThatThrownBy(() -> new JsonLines("@" + directory.resolve("missing")))
        .hasMessageContaining("cannot read");
    try (JsonLines inputs = new JsonLines(file("1", UTF_8))) {
      var _ = file("", UTF_8);
      assertThatThrownBy(inputs::next).hasMessageContaining("emptied");
    }
  }

  @Test
  void aSingleValueKeepsItsNumbersAndTextInEveryUnicodeEncoding() throws IOException {
    String json = "{\"a\":[1.50,-0.0,1e400,12345678901234567890.1],\"é\":\"😀\\uD800x\"}";
    for (Charset charset : List.of(UTF_8, UTF_16LE, UTF_16BE)) {
      for (String mark : List.of("", "\ufeff")) {
        String read = Json.argument("--input", file(mark + json, charset));
        assertThat(read).contains("[1.50,-0.0,1e400,12345678901234567890.1]");
        assertThat(Json.payload(read)).isEqualTo(Json.payload(json));
      }
    }
    for (String invalid : List.of("[\n\"é\"]", "1\n2", "[1", "")) {
      assertThatThrownBy(() -> Json.argument("--input", file(invalid, ISO_8859_1)))
          .isInstanceOf(UsageException.class);
    }
  }

  @Test
  @Tag("long")
  void anArgumentIsReadOnlyUpToTheRequestLimit() throws IOException {
    Path huge = directory.resolve("huge.json");
    try (RandomAccessFile sparse = new RandomAccessFile(huge.toFile(), "rw")) {
      sparse.setLength(3L << 30);
    }
    Path dense = Files.writeString(directory.resolve("dense"), "[" + "{},".repeat(2 << 20) + "1]");
    for (Path file : List.of(huge, dense)) {
      assertThatThrownBy(() -> Json.argument("--input", "@" + file))
          .isInstanceOf(UsageException.class)
          .hasMessageContaining("--input exceeds the request limit");
    }
    assertThatThrownBy(() -> WorkflowIdFile.lines(huge)).isInstanceOf(UsageException.class);

    Path padded = Files.writeString(directory.resolve("padded"), " ".repeat(5 << 20) + "[1]");
    assertThat(Json.argument("--input", "@" + padded)).isEqualTo("[1]");
  }
}
