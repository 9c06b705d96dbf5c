package io.raftoral.simulation.mutation;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.JarURLConnection;
import java.net.URI;
import java.net.URL;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.TreeSet;
import java.util.jar.JarEntry;
import java.util.stream.Stream;

/**
 * Finds classes by abbreviated class or package names, such as {@code raft.log} or {@code
 * raft.Leader}.
 */
final class ProductionClasses {
  private static final String ROOT_PACKAGE = "io.raftoral.";

  private ProductionClasses() {}

  /**
   * Binary names, sorted: a class with the classes inside it, or all classes of a package.
   *
   * @throws IllegalArgumentException if there is nothing of that name
   */
  static List<String> named(String name) {
    String full = name.startsWith(ROOT_PACKAGE) ? name : ROOT_PACKAGE + name;
    String resource = "/" + full.replace('.', '/');
    URL asPackage = ProductionClasses.class.getResource(resource);
    URL asClass = ProductionClasses.class.getResource(resource + ".class");
    if (asClass == null && asPackage == null) {
      throw new IllegalArgumentException("no such class or package: " + full);
    }
    String packageName = asClass != null ? full.substring(0, full.lastIndexOf('.')) : full;
    TreeSet<String> names = new TreeSet<>();
    try {
      (asClass != null ? siblings(asClass) : files(asPackage))
          .stream()
              .filter(file -> file.endsWith(".class") && !file.equals("package-info.class"))
              .map(file -> packageName + "." + file.substring(0, file.length() - ".class".length()))
              .filter(
                  found -> asClass == null || found.equals(full) || found.startsWith(full + "$"))
              .forEach(names::add);
    } catch (IOException e) {
      throw new UncheckedIOException("cannot list the classes of " + packageName, e);
    }
    return List.copyOf(names);
  }

  private static List<String> siblings(URL file) throws IOException {
    String text = file.toString();
    return files(URI.create(text.substring(0, text.lastIndexOf('/'))).toURL());
  }

  /** The names of the files in a directory, or in a directory of a jar. */
  private static List<String> files(URL directory) throws IOException {
    if (directory.openConnection() instanceof JarURLConnection jar) {
      String inside = jar.getEntryName() + "/";
      return jar.getJarFile().stream()
          .map(JarEntry::getName)
          .filter(name -> name.startsWith(inside) && name.indexOf('/', inside.length()) < 0)
          .map(name -> name.substring(inside.length()))
          .toList();
    }
    try (Stream<Path> files = Files.list(Path.of(URI.create(directory.toString())))) {
      return files.map(file -> String.valueOf(file.getFileName())).toList();
    }
  }

  /** Returns the unmodified class file. */
  static byte[] bytes(String className) {
    try (InputStream in =
        ProductionClasses.class.getResourceAsStream("/" + className.replace('.', '/') + ".class")) {
      return Objects.requireNonNull(in, className).readAllBytes();
    } catch (IOException e) {
      throw new UncheckedIOException("cannot read class " + className, e);
    }
  }
}
