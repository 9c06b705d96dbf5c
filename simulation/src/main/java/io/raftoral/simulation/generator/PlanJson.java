package io.raftoral.simulation.generator;

import io.raftoral.simulation.plan.Fault;
import io.raftoral.simulation.plan.SimPlan;
import io.raftoral.workflow.internal.payload.AbsentPrimitives;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.Map;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.SerializationFeature;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.node.ObjectNode;

/**
 * Reads and writes plans as JSON. Unknown fields are errors, because ignoring them would replay a
 * different run.
 */
public final class PlanJson {
  private static final JsonMapper MAPPER =
      JsonMapper.builder()
          .addModule(AbsentPrimitives.module())
          .enable(SerializationFeature.INDENT_OUTPUT)
          .enable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
          .enable(DeserializationFeature.FAIL_ON_NULL_FOR_PRIMITIVES)
          .build();

  private static final String DIRECTORY = "/regressions/";

  private PlanJson() {}

  /** The plan as text. */
  public static String write(SimPlan plan) {
    return MAPPER.writeValueAsString(plan) + "\n";
  }

  /**
   * The plan that {@code text} describes.
   *
   * @throws IllegalArgumentException if it is not a valid plan
   */
  public static SimPlan read(String text) {
    try {
      return MAPPER.readValue(text, SimPlan.class);
    } catch (JacksonException e) {
      throw new IllegalArgumentException("not a simulation plan: " + e.getOriginalMessage(), e);
    }
  }

  /**
   * Reads a plan file.
   *
   * @throws IllegalArgumentException if it holds no plan
   * @throws UncheckedIOException if it cannot be read
   */
  public static SimPlan read(Path file) {
    try {
      return MAPPER.readValue(Files.readAllBytes(file), SimPlan.class);
    } catch (JacksonException e) {
      throw new IllegalArgumentException("not a simulation plan: " + e.getOriginalMessage(), e);
    } catch (IOException e) {
      throw new UncheckedIOException("cannot read plan " + file + ": " + e.getMessage(), e);
    }
  }

  /** Writes a plan file. */
  public static void write(Path file, SimPlan plan) {
    try {
      Path parent = file.getParent();
      if (parent != null) {
        Files.createDirectories(parent);
      }
      Files.writeString(file, write(plan));
    } catch (IOException e) {
      throw new UncheckedIOException("cannot write plan " + file + ": " + e.getMessage(), e);
    }
  }

  /** Returns a copy of a fault with another duration. */
  static Fault lasting(Fault fault, long durationMs) {
    ObjectNode fields = MAPPER.valueToTree(fault);
    return MAPPER.treeToValue(fields.put("durationMs", durationMs), Fault.class);
  }

  /**
   * Returns the plans that once exposed a bug in the code or in a check, by file name. They are
   * resources of this module, {@code regressions/*.json}, named in {@code regressions/index.txt}.
   */
  public static Map<String, SimPlan> regressions() {
    Map<String, SimPlan> plans = new LinkedHashMap<>();
    resource("index.txt")
        .lines()
        .filter(line -> !line.isBlank())
        .forEach(name -> plans.put(name, read(resource(name))));
    return plans;
  }

  private static String resource(String name) {
    try (InputStream in = PlanJson.class.getResourceAsStream(DIRECTORY + name)) {
      if (in == null) {
        throw new IllegalStateException(
            "the regression plan " + name + " is not on the class path");
      }
      return new String(in.readAllBytes(), StandardCharsets.UTF_8);
    } catch (IOException e) {
      throw new UncheckedIOException("cannot read the regression plan " + name, e);
    }
  }
}
