package io.raftoral.benchmarks.compare;

import io.raftoral.benchmarks.load.Machine;
import io.raftoral.workflow.internal.payload.AbsentPrimitives;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.node.ObjectNode;

/** Stores results as JSON lines, so that several runs can be combined into one report. */
public final class ResultFile {
  private static final String BENCHMARK = "compare";

  private static final JsonMapper MAPPER =
      JsonMapper.builder()
          .addModule(AbsentPrimitives.module())
          .disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
          .build();

  private ResultFile() {}

  public static ObjectNode json(RoundResult result) {
    return MAPPER
        .createObjectNode()
        .put("system", result.system().name())
        .put("benchmark", BENCHMARK)
        .setAll((ObjectNode) MAPPER.valueToTree(result.figures()));
  }

  /** The results in a file, and their machines. Only results from one machine are comparable. */
  public record Content(List<RoundResult> results, Set<String> machines) {}

  /** The results in {@code file}; lines of other benchmarks are skipped. */
  public static Content read(Path file) throws IOException {
    List<RoundResult> results = new ArrayList<>();
    Set<String> machines = new LinkedHashSet<>();
    for (String line : Files.readAllLines(file)) {
      JsonNode fields = MAPPER.readTree(line);
      if (fields.path("benchmark").asString("").equals(BENCHMARK)) {
        results.add(
            new RoundResult(
                SystemSetup.named(fields.path("system").asString()),
                MAPPER.treeToValue(fields, Figures.class)));
        if (fields.has("machine")) {
          machines.add(MAPPER.treeToValue(fields.path("machine"), Machine.class).summary());
        }
      }
    }
    return new Content(results, machines);
  }
}
