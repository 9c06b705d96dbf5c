package io.raftoral.compatibility;

import java.io.IOException;
import java.lang.classfile.ClassFile;
import java.lang.classfile.constantpool.ClassEntry;
import java.lang.classfile.constantpool.PoolEntry;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.jar.JarFile;
import java.util.stream.Stream;

/**
 * Selects a release's compiled tests that use only its public API, for {@code
 * .ci/previous-release}.
 *
 * <p>A test harness that uses internal classes is left out too, so the tests find today's version
 * of it on the class path.
 */
final class PublicApiTests {
  /** This module's main classes are user programs, so they are copied along with its tests. */
  private static final String EXAMPLES = "examples";

  /** An internal class whose constants are part of the command line's interface. */
  private static final String EXIT_CODES = "ExitCode";

  private PublicApiTests() {}

  /** {@code FIXTURES RELEASE_CHECKOUT MODULE DESTINATION}. */
  public static void main(String[] args) throws IOException {
    Path checkout = Path.of(args[1]);
    String module = args[2];
    Path destination = Path.of(args[3]);
    Set<String> internal = productClasses(checkout);
    internal.removeAll(apiClasses(Path.of(args[0])));
    internal.removeIf(name -> name.endsWith("/" + EXIT_CODES));

    Path target = checkout.resolve(module).resolve("target");
    Path tests = target.resolve("test-classes");
    copyUnlessUsing(internal, tests, destination);
    if (module.equals(EXAMPLES)) {
      copyUnlessUsing(internal, target.resolve("classes"), destination);
    }
    System.out.printf(
        "%s: %d of %d test classes use only the public API%n",
        module, countTests(destination), countTests(tests));
  }

  /**
   * Copies all resources, and each top-level class unless it or a nested class uses one of {@code
   * internal}.
   */
  private static void copyUnlessUsing(Set<String> internal, Path from, Path to) throws IOException {
    Set<String> excluded = new HashSet<>();
    List<String> files = files(from);
    for (String file : files) {
      if (file.endsWith(".class") && usesAny(from.resolve(file), internal)) {
        excluded.add(topLevelClass(file));
      }
    }
    for (String file : files) {
      if (!excluded.contains(topLevelClass(file))) {
        Files.createDirectories(to.resolve(file).getParent());
        Files.write(to.resolve(file), Files.readAllBytes(from.resolve(file)));
      }
    }
  }

  private static boolean usesAny(Path classFile, Set<String> classes) throws IOException {
    for (PoolEntry entry : ClassFile.of().parse(classFile).constantPool()) {
      if (entry instanceof ClassEntry used
          && classes.contains(topLevelClass(used.asInternalName()))) {
        return true;
      }
    }
    return false;
  }

  private static Set<String> productClasses(Path checkout) throws IOException {
    Set<String> classes = new HashSet<>();
    for (String file : files(checkout)) {
      String[] parts = file.split("/target/classes/", 2);
      if (parts.length == 2 && !parts[0].equals(EXAMPLES) && file.endsWith(".class")) {
        classes.add(topLevelClass(parts[1]));
      }
    }
    return classes;
  }

  private static Set<String> apiClasses(Path fixtures) throws IOException {
    Set<String> classes = new HashSet<>();
    for (String stubs : List.of("api.jar", "spring.jar", "integrations.jar")) {
      try (JarFile jar = new JarFile(fixtures.resolve(stubs).toFile())) {
        jar.stream().forEach(entry -> classes.add(topLevelClass(entry.getName())));
      }
    }
    return classes;
  }

  private static String topLevelClass(String name) {
    return name.replaceFirst("(\\$.*|\\.class)$", "");
  }

  private static long countTests(Path directory) throws IOException {
    return files(directory).stream()
        .filter(file -> file.matches("[^$]*(Test|Properties)\\.class"))
        .count();
  }

  private static List<String> files(Path directory) throws IOException {
    try (Stream<Path> files = Files.walk(directory)) {
      return files
          .filter(Files::isRegularFile)
          .map(file -> directory.relativize(file).toString())
          .toList();
    }
  }
}
