package io.raftoral.workflow;

import java.util.List;
import tools.jackson.databind.JacksonModule;

/**
 * Adds Jackson 3 modules to the JSON serialization of workflow values.
 *
 * <p>Name the implementing class in {@code META-INF/services/io.raftoral.workflow.JacksonModules},
 * or in a {@code provides} clause. It needs a public constructor without parameters. Its modules
 * then apply to every node, client, worker, {@link Replayer} and simulated cluster in the process,
 * so put it in the jar that has the value classes.
 *
 * <p>A module must write the same JSON for the same value on every node, and must be able to read
 * the values that open runs have stored.
 *
 * <p>With every version of Jackson, {@code JsonFormat} applies as in 3.1. A {@code Month} with the
 * shape {@code STRING} is its number, unless it has a pattern. For a {@code Duration}, {@code
 * LocalTime}, {@code LocalDateTime} or {@code OffsetTime}, {@code NUMBER_INT} means {@code NUMBER}.
 * The annotation is ignored on a {@code JsonValue} accessor. If a recorded value has other JSON
 * nevertheless, a replica reads it and writes it again before it reports a divergence.
 */
public interface JacksonModules {
  /**
   * Returns the modules. Providers are called once, in the order of their class names. If several
   * modules handle a type, the last one takes precedence.
   */
  List<JacksonModule> modules();
}
