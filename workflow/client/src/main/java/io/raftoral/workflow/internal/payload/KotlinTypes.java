package io.raftoral.workflow.internal.payload;

import java.util.List;
import java.util.stream.Stream;
import tools.jackson.databind.JacksonModule;
import tools.jackson.databind.exc.InvalidDefinitionException;

/**
 * Loads Jackson's Kotlin module if the application provides it. Kotlin classes need it for
 * deserialization, and other classes are not affected.
 */
final class KotlinTypes {
  private static final String MODULE = "tools.jackson.module.kotlin.KotlinModule";

  /** The module, if it is there. */
  static final List<JacksonModule> MODULES = modules();

  private KotlinTypes() {}

  private static List<JacksonModule> modules() {
    try {
      Class<?> module = Class.forName(MODULE, true, KotlinTypes.class.getClassLoader());
      return List.of((JacksonModule) module.getConstructor().newInstance());
    } catch (ClassNotFoundException none) {
      return List.of();
    } catch (ReflectiveOperationException | LinkageError unusable) {
      throw new IllegalStateException(
          MODULE + " is incompatible with the versions of Jackson and Kotlin on the class path",
          unusable);
    }
  }

  /** Returns advice to append to the error for a Kotlin class; empty for other classes. */
  static String advice(InvalidDefinitionException unusable) {
    Class<?> type = unusable.getType() == null ? Object.class : unusable.getType().getRawClass();
    boolean isKotlin =
        Stream.of(type.getAnnotations())
            .anyMatch(each -> each.annotationType().getName().equals("kotlin.Metadata"));
    if (!isKotlin) {
      return "";
    }
    return MODULES.isEmpty()
        ? "; it is written in Kotlin: add tools.jackson.module:jackson-module-kotlin to the dependencies of nodes and clients"
        : "; it is written in Kotlin: kotlin-reflect on the class path must not be older than the compiler";
  }
}
