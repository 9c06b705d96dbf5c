package com.example.libraries;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.raftoral.workflow.PayloadException;
import io.raftoral.workflow.internal.payload.Payloads;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/**
 * Checks that all Jackson versions write the same bytes, because replicas compare them during a
 * rolling upgrade. {@code -Dspelling=write} regenerates the expected bytes. Use it only to add
 * values. The lines of a format never change, and those of requests only with a new codec.
 */
class JsonStabilityTest {
  private static final Path EXPECTED_JSON = Path.of("src/test/resources/spelled.txt");

  @Test
  void everyReleaseOfJacksonWritesTheSameBytes() throws IOException {
    List<String> lines = new ArrayList<>();
    for (Values.Value each : Values.all()) {
      lines.add(each.name() + " in format 1: " + serialize(Payloads.of(1), each));
      lines.add(each.name() + " in format 2: " + serialize(Payloads.of(2), each));
      lines.add(each.name() + " in requests: " + serialize(Payloads.ofRequests(), each));
    }
    if (System.getProperty("spelling", "").equals("write")) {
      Files.write(EXPECTED_JSON, lines);
    }
    assertEquals(Files.readString(EXPECTED_JSON), String.join("\n", lines) + "\n");
  }

  private static String serialize(Payloads payloads, Values.Value each) {
    try {
      return new String(
          payloads.encodeStable("value", each.type(), each.value()), StandardCharsets.UTF_8);
    } catch (PayloadException e) {
      return "refused";
    }
  }
}
