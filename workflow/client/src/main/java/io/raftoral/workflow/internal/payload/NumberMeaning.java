package io.raftoral.workflow.internal.payload;

import java.lang.reflect.Type;
import java.time.Duration;
import java.time.temporal.Temporal;
import java.util.Date;
import tools.jackson.databind.JavaType;

/** How a Java type reads a JSON number. Schemas store these constants by name. */
public enum NumberMeaning {
  NUMBER,
  /** The number is silently converted, in a unit that its writer may not have meant. */
  TIME_OR_BOOLEAN,
  OTHER;

  /** Classifies a type or, for a container, the type of its elements. */
  public static NumberMeaning of(Type type) {
    JavaType javaType = Mappers.FORMAT_6.constructType(type);
    Class<?> raw = (javaType.hasContentType() ? javaType.getContentType() : javaType).getRawClass();
    if (raw == boolean.class
        || raw == Boolean.class
        || raw == Duration.class
        || raw == Date.class
        || Temporal.class.isAssignableFrom(raw)) {
      return TIME_OR_BOOLEAN;
    }
    return raw.isPrimitive() || Number.class.isAssignableFrom(raw) ? NUMBER : OTHER;
  }
}
