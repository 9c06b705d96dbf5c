package io.raftoral.workflow.export;

import io.raftoral.workflow.FinishedRun;
import java.util.Objects;
import java.util.StringJoiner;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonGenerator;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.core.StreamReadConstraints;
import tools.jackson.core.StreamWriteFeature;
import tools.jackson.core.json.JsonFactory;
import tools.jackson.databind.json.JsonMapper;

/** Writes a finished run as JSON. Values are copied as text, so numbers keep all their digits. */
final class RunJson {
  static final JsonMapper MAPPER =
      JsonMapper.builder(
              JsonFactory.builder()
                  .streamReadConstraints(
                      StreamReadConstraints.builder()
                          .maxNestingDepth(1_000)
                          .maxNameLength(Integer.MAX_VALUE)
                          .build())
                  .build())
          .disable(StreamWriteFeature.AUTO_CLOSE_TARGET, StreamWriteFeature.FLUSH_PASSED_TO_STREAM)
          .build();

  /** PostgreSQL and most other readers fail on much larger exponents. */
  private static final int MAX_SCALE = 10_000;

  private RunJson() {}

  /** Writes all properties except the history into an open object. */
  static void writeProperties(FinishedRun run, JsonGenerator out) {
    out.writeStringProperty("key", run.key());
    out.writeStringProperty("cluster_id", run.clusterId());
    out.writeNumberProperty("run", run.run());
    out.writeStringProperty("workflow_id", run.workflowId());
    out.writeStringProperty("type", run.type());
    out.writeNumberProperty("version", run.version());
    out.writeStringProperty("status", run.status().name());
    out.writeStringProperty("started_at", run.startedAt().toString());
    out.writeStringProperty("ended_at", run.endedAt().toString());
    out.writePOJOProperty("parent_run", run.parentRun() == 0 ? null : run.parentRun());
    out.writePOJOProperty("previous_run", run.previousRun() == 0 ? null : run.previousRun());
    out.writeStringProperty("restored_from", run.restoredFrom());
    out.writeStringProperty("failure_type", run.failureType());
    out.writeStringProperty("failure_message", run.failureMessage());
    out.writePOJOProperty("headers", run.headers());
    out.writeName("variables").writeRawValue(variables(run));
    out.writeName("input").writeRawValue(value(run.inputJson()));
    out.writeName("result")
        .writeRawValue(value(Objects.requireNonNullElse(run.resultJson(), "null")));
  }

  static String variables(FinishedRun run) {
    StringJoiner object = new StringJoiner(",", "{", "}");
    run.variables()
        .forEach((name, json) -> object.add(MAPPER.writeValueAsString(name) + ":" + value(json)));
    return object.toString();
  }

  /**
   * Returns a value on one line. One that readers would reject becomes a string, so that a client
   * cannot stall the export with its input.
   */
  static String value(String json) {
    return isPortable(json)
        ? json.replace('\n', ' ').replace('\r', ' ')
        : MAPPER.writeValueAsString(json);
  }

  private static boolean isPortable(String json) {
    try (JsonParser parser = MAPPER.createParser(json)) {
      int values = 0;
      for (JsonToken token = parser.nextToken(); token != null; token = parser.nextToken()) {
        if (token == JsonToken.VALUE_NUMBER_FLOAT
            && Math.abs((long) parser.getDecimalValue().scale()) > MAX_SCALE) {
          return false;
        }
        values += parser.streamReadContext().inRoot() ? 1 : 0;
      }
      return values == 1;
    } catch (JacksonException | NumberFormatException unreadable) {
      return false;
    }
  }
}
