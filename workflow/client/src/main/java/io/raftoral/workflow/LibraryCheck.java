package io.raftoral.workflow;

import java.security.CodeSource;
import java.util.ArrayList;
import java.util.List;
import tools.jackson.core.Version;
import tools.jackson.databind.cfg.PackageVersion;
import tools.jackson.databind.json.JsonMapper;

/**
 * Detects libraries that an application's BOM has downgraded too far, as that of Spring Boot 3
 * does. They would otherwise cause a {@link NoClassDefFoundError} in the first request.
 *
 * <p>The check loads classes instead of comparing version numbers, because jars that bundle their
 * dependencies often have missing or wrong version metadata.
 */
final class LibraryCheck {
  /** Jackson 3.N uses jackson-annotations 2.(20 + N). */
  private static final int ANNOTATIONS_MINOR_OFFSET = 20;

  private record Probe(int value) {}

  private LibraryCheck() {}

  /**
   * Checks the Jackson annotations and Netty on the class path.
   *
   * @throws ConfigurationException if any is too old; the message names the required versions
   */
  static void run() {
    List<String> problems = new ArrayList<>();
    if (!jacksonLinks()) {
      Version databind = PackageVersion.VERSION;
      problems.add(
          "com.fasterxml.jackson.core:jackson-annotations 2."
              + (ANNOTATIONS_MINOR_OFFSET + databind.getMinorVersion())
              + " or newer is required by Jackson "
              + databind
              + found("com.fasterxml.jackson.annotation.JsonProperty"));
    }
    if (!exists("io.netty.channel.MultiThreadIoEventLoopGroup")) {
      problems.add(
          "io.netty:netty-bom 4.2.10.Final or newer is required"
              + found("io.netty.channel.Channel"));
    }
    if (!problems.isEmpty()) {
      throw new ConfigurationException(
          "libraries on the class path are too old:\n  "
              + String.join("\n  ", problems)
              + "\nPin these versions in your build's dependency management. A BOM such as Spring Boot 3's selects older ones.");
    }
  }

  private static boolean jacksonLinks() {
    try {
      // Jackson loads some annotations only when it first inspects a property.
      JsonMapper mapper = new JsonMapper();
      var ignored = mapper.readValue(mapper.writeValueAsString(new Probe(1)), Probe.class);
      return true;
    } catch (NoClassDefFoundError missingAnnotation) {
      return false;
    }
  }

  private static boolean exists(String className) {
    try {
      load(className);
      return true;
    } catch (ClassNotFoundException | NoClassDefFoundError missing) {
      return false;
    }
  }

  /** Says which jar provides a class that all versions of a library have. */
  private static String found(String className) {
    try {
      CodeSource source = load(className).getProtectionDomain().getCodeSource();
      return source == null ? "" : "; found " + source.getLocation();
    } catch (ClassNotFoundException | NoClassDefFoundError missing) {
      return "; found none";
    }
  }

  private static Class<?> load(String className) throws ClassNotFoundException {
    return Class.forName(className, false, LibraryCheck.class.getClassLoader());
  }
}
