package io.raftoral.workflow.internal.spi;

import io.raftoral.workflow.ConfigurationException;
import java.util.Optional;
import java.util.ServiceLoader;
import org.jspecify.annotations.Nullable;

/**
 * Loads and caches the implementations of the API's service provider interfaces. They are found
 * with {@link ServiceLoader}, so that the API does not depend on them at compile time.
 */
public final class Providers {
  private static final Part<ClientProvider> CLIENTS =
      new Part<>(ClientProvider.class, "raftoral-client");
  private static final Part<AnnotatedClasses> ANNOTATED =
      new Part<>(AnnotatedClasses.class, "raftoral-client");
  private static final Part<NodeProvider> NODES =
      new Part<>(NodeProvider.class, "raftoral-workflow");
  private static final Part<ConsoleProvider> CONSOLES =
      new Part<>(ConsoleProvider.class, "raftoral-console");

  private Providers() {}

  public static ClientProvider clients() {
    return CLIENTS.get();
  }

  public static AnnotatedClasses annotated() {
    return ANNOTATED.get();
  }

  public static NodeProvider nodes() {
    return NODES.get();
  }

  public static ConsoleProvider consoles() {
    return CONSOLES.get();
  }

  /**
   * A provider that is loaded on first use. A static initializer would report a missing provider as
   * an {@link ExceptionInInitializerError}, and would omit the reason on later calls.
   */
  static final class Part<T> {
    private final Class<T> type;
    private final String artifact;
    private volatile @Nullable T instance;

    Part(Class<T> type, String artifact) {
      this.type = type;
      this.artifact = artifact;
    }

    T get() {
      T cachedInstance = instance;
      return cachedInstance != null ? cachedInstance : find();
    }

    private synchronized T find() {
      T cachedInstance = instance;
      if (cachedInstance != null) {
        return cachedInstance;
      }
      Optional<T> fromOwnLoader =
          ServiceLoader.load(type, Providers.class.getClassLoader()).findFirst();
      T provider =
          fromOwnLoader
              .or(() -> ServiceLoader.load(type).findFirst())
              .orElseThrow(() ->
                  new ConfigurationException(
                      "no service "
                          + type.getName()
                          + " was found: add the dependency io.raftoral:"
                          + artifact
                          + "; when shading jars, keep the META-INF/services files"));
      instance = provider;
      return provider;
    }
  }
}
