package io.raftoral.workflow;

import java.util.Optional;
import java.util.ServiceLoader;
import org.jspecify.annotations.Nullable;

/** Finds the parts of the library that the API starts and does not depend on, each of them once. */
final class Providers {
  private static final Part<ClientProvider> CLIENTS =
      new Part<>(ClientProvider.class, "raftoral-client");
  private static final Part<AnnotatedClasses> ANNOTATED =
      new Part<>(AnnotatedClasses.class, "raftoral-client");
  private static final Part<NodeProvider> NODES =
      new Part<>(NodeProvider.class, "raftoral-workflow");
  private static final Part<ConsoleProvider> CONSOLES =
      new Part<>(ConsoleProvider.class, "raftoral-console");

  private Providers() {}

  static ClientProvider clients() {
    return CLIENTS.get();
  }

  static AnnotatedClasses annotated() {
    return ANNOTATED.get();
  }

  static NodeProvider nodes() {
    return NODES.get();
  }

  static ConsoleProvider consoles() {
    return CONSOLES.get();
  }

  /**
   * A part that is looked for when it is first needed. Not in a static initializer: what that
   * throws reaches the caller as an {@link ExceptionInInitializerError}, and the second time
   * without the reason.
   */
  static final class Part<T> {
    private final Class<T> type;
    private final String artifact;
    private volatile @Nullable T found;

    Part(Class<T> type, String artifact) {
      this.type = type;
      this.artifact = artifact;
    }

    T get() {
      T known = found;
      return known != null ? known : find();
    }

    private synchronized T find() {
      T known = found;
      if (known != null) {
        return known;
      }
      Optional<T> here = ServiceLoader.load(type, Providers.class.getClassLoader()).findFirst();
      T part =
          here.or(() -> ServiceLoader.load(type).findFirst())
              .orElseThrow(
                  () ->
                      new ConfigurationException(
                          "no service "
                              + type.getName()
                              + " was found: add the dependency io.raftoral:"
                              + artifact
                              + "; when shading jars, keep the META-INF/services files"));
      found = part;
      return part;
    }
  }
}
