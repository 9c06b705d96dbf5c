package io.raftoral.benchmarks.command;

import java.util.LinkedHashMap;
import java.util.Map;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.node.ObjectNode;

/** One benchmark result, as a table row and as a JSON object with unrounded values. */
final class ResultRow {
  static final String WHOLE = "%,.0f";
  static final String TENTHS = "%,.1f";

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
