package io.raftoral.workflow;

import io.raftoral.transport.HostLibraries;
import java.util.ArrayList;
import java.util.List;
import tools.jackson.core.Version;
import tools.jackson.databind.cfg.PackageVersion;
import tools.jackson.databind.json.JsonMapper;

/**
 * Checks, when a node or client is created, that the libraries on the class path are recent enough.
 * This class checks Jackson, and {@link HostLibraries} checks Netty and protobuf.
 */
final class LibraryCheck {
  /** Jackson 3.N uses jackson-annotations 2.(20 + N). */
  private static final int ANNOTATIONS_MINOR_OFFSET = 20;

  private record Probe(int value) {}

  private LibraryCheck() {}

  /**
   * Checks the libraries on the class path.
   *
   * @throws ConfigurationException if any is too old; the message names the required versions
   */
  static void run() {
    checkModules();
    List<String> problems = new ArrayList<>();
    if (!jacksonLinks()) {
      if (ModuleLayer.boot().findModule("java.xml").isEmpty()) {
        throw new ConfigurationException(
            "Jackson requires the JDK module java.xml: pass it to --add-modules of jlink or java");
      }
      Version databind = PackageVersion.VERSION;
      problems.add(
          "com.fasterxml.jackson.core:jackson-annotations 2."
              + (ANNOTATIONS_MINOR_OFFSET + databind.getMinorVersion())
              + " or newer is required by Jackson "
              + databind
              + HostLibraries.found("com.fasterxml.jackson.annotation.JsonProperty"));
    }
    problems.addAll(HostLibraries.problems());
    if (!problems.isEmpty()) {
      throw new ConfigurationException(HostLibraries.message(problems));
    }
  }

  /** Raftoral's jars are automatic modules, which cannot require the modules that they use. */
  private static void checkModules() {
    if (!LibraryCheck.class.getModule().isNamed()) {
      return;
    }
    StringBuilder missing = new StringBuilder();
    for (String type :
        List.of(
            "io.netty.handler.ssl.SslHandler",
            "org.slf4j.Logger",
            "tools.jackson.databind.JsonNode")) {
      try {
        Class.forName(type, false, LibraryCheck.class.getClassLoader());
      } catch (ClassNotFoundException unresolved) {
        missing.append("\n  requires ").append(type.replaceFirst("(\\.ssl)?\\.\\w+$", ";"));
      }
    }
    if (!missing.isEmpty()) {
      throw new ConfigurationException(
          "modules that Raftoral uses are not resolved. Run java with --add-modules ALL-MODULE-PATH, or add to module-info.java:"
              + missing);
    }
  }

  private static boolean jacksonLinks() {
    try {
      // Jackson loads some annotations only when it first inspects a property.
      JsonMapper mapper = new JsonMapper();
      var ignored = mapper.readValue(mapper.writeValueAsString(new Probe(1)), Probe.class);
      return true;
    } catch (LinkageError missingAnnotation) {
      return false;
    }
  }
}
