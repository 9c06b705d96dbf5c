package io.raftoral.workflow.internal.support;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/** Where class files come from. */
@FunctionalInterface
public interface ClassSource {
  /**
   * The bytes of a class file, or null if there is none.
   *
   * @param name with slashes, as in class files
   */
  byte @Nullable [] bytes(String name);

  /** Whether the classes come with Jackson modules that cannot be loaded yet, as in javac. */
  default boolean hasUnloadedJacksonModules() {
    return false;
  }

  /** Returns a source that falls back to {@code other}. */
  default ClassSource or(ClassSource other) {
    return name -> {
      byte[] found = bytes(name);
      return found != null ? found : other.bytes(name);
    };
  }

  /** The classes that {@code loader} can load; null is the loader of the JDK itself. */
  static ClassSource of(@Nullable ClassLoader loader) {
    return name -> {
      String file = name + ".class";
      try (InputStream in =
          loader == null
              ? ClassLoader.getSystemResourceAsStream(file)
              : supplierOf(file, loader).getResourceAsStream(file)) {
        return in == null ? null : in.readAllBytes();
      } catch (IOException e) {
        throw new UncheckedIOException("class file " + name + " cannot be read", e);
      }
    };
  }

  /** The classes below a directory. */
  static ClassSource of(Path directory) {
    return name -> {
      try {
        Path file = directory.resolve(name + ".class");
        return Files.isRegularFile(file) ? Files.readAllBytes(file) : null;
      } catch (IOException e) {
        throw new UncheckedIOException(
            "class file " + name + " below " + directory + " cannot be read", e);
      }
    };
  }

  /**
   * Returns the ancestor that supplies a file to a loader, or the loader itself.
   *
   * <p>Closing a {@link URLClassLoader} closes every jar that was read through it, including those
   * of its parents. The whole process shares these jars, so other readers would fail with "zip file
   * closed".
   */
  private static ClassLoader supplierOf(String file, ClassLoader loader) {
    ClassLoader parent = loader.getParent();
    if (parent == null || !(loader instanceof URLClassLoader)) {
      return loader;
    }
    URL inherited = parent.getResource(file);
    return inherited != null
            && inherited.toString().equals(String.valueOf(loader.getResource(file)))
        ? supplierOf(file, parent)
        : loader;
  }
}
