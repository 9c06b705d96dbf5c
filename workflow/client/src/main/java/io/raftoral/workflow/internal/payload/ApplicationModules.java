package io.raftoral.workflow.internal.payload;

import io.raftoral.workflow.JacksonModules;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.ServiceLoader;
import java.util.TreeMap;
import java.util.stream.Stream;
import tools.jackson.databind.JacksonModule;
import tools.jackson.databind.ValueDeserializer;
import tools.jackson.databind.deser.AbstractDeserializer;
import tools.jackson.databind.deser.bean.BeanDeserializerBase;

/** The Jackson modules that the application provides through {@link JacksonModules}. */
public final class ApplicationModules {
  private static final List<JacksonModule> MODULES = load();

  private ApplicationModules() {}

  static List<JacksonModule> all() {
    return MODULES;
  }

  private static List<JacksonModule> load() {
    // Sorted, because the order of the class path may differ between nodes.
    Map<String, ServiceLoader.Provider<JacksonModules>> providers = new TreeMap<>();
    Stream.of(
            ServiceLoader.load(JacksonModules.class, JacksonModules.class.getClassLoader()),
            ServiceLoader.load(JacksonModules.class))
        .flatMap(ServiceLoader::stream)
        .forEach(provider -> providers.put(provider.type().getName(), provider));
    return providers.values().stream().flatMap(each -> each.get().modules().stream()).toList();
  }

  /** Whether a module reads the class of this binary name, so that its fields do not matter. */
  public static boolean reads(String className) {
    for (JacksonModule module : MODULES) {
      for (ClassLoader loader :
          Arrays.asList(
              module.getClass().getClassLoader(), Thread.currentThread().getContextClassLoader())) {
        try {
          return reads(Class.forName(className, false, loader));
        } catch (ClassNotFoundException | LinkageError notVisible) {
          // Another loader may have it.
        }
      }
    }
    return false;
  }

  static boolean reads(Class<?> type) {
    if (MODULES.isEmpty()) {
      return false;
    }
    ValueDeserializer<?> reader = Mappers.deserializer(Mappers.FORMAT_2, type);
    return reader != null
        && !(reader instanceof AbstractDeserializer)
        && !(reader instanceof BeanDeserializerBase && reader.handledType() == type);
  }
}
