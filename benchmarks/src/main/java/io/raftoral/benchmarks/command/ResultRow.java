package io.raftoral.benchmarks.command;

import java.util.LinkedHashMap;
import java.util.Map;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.node.ObjectNode;

/** One benchmark result, as a table row and as a JSON object with unrounded values. */
final class ResultRow {
  static final String WHOLE = "%,.0f";
  static final String TENTHS = "%,.1f";
  static final String HUNDREDTHS = "%.2f";

  private final Map<String, String> cells = new LinkedHashMap<>();
  private final ObjectNode json = JsonMapper.shared().createObjectNode();

  ResultRow(String benchmark) {
    json.put("system", "raftoral").put("benchmark", benchmark);
  }

  /** Adds a value to the JSON object only. */
  ResultRow field(String name, Object value) {
    json.putPOJO(name, value);
    return this;
  }

  /** Adds a value to the table only. Spaces in the heading widen the column. */
  ResultRow cell(String heading, String text) {
    cells.put(heading, text);
    return this;
  }

  ResultRow cell(String heading, String format, Number value) {
    return cell(heading, format.formatted(value.doubleValue()));
  }

  /** Adds a value to both the table and the JSON object. */
  ResultRow add(String heading, String field, String text) {
    return cell(heading, text).field(field, text);
  }

  ResultRow add(String heading, String field, String format, Number value) {
    return cell(heading, format, value).field(field, value);
  }

  /** Adds a latency, in milliseconds to the table and in microseconds to the JSON object. */
  ResultRow latency(String heading, String field, double micros) {
    return cell(heading, TENTHS, micros / 1e3).field(field, micros);
  }

  /** Adds a size, in MiB to the table and in bytes to the JSON object. */
  ResultRow size(String heading, String field, String format, long bytes) {
    return cell(heading, format, (double) bytes / (1 << 20)).field(field, bytes);
  }

  String[] headings() {
    return cells.keySet().toArray(String[]::new);
  }

  String[] cells() {
    return cells.values().toArray(String[]::new);
  }

  ObjectNode json() {
    return json;
  }
}
