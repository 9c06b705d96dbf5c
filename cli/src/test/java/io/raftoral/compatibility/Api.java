package io.raftoral.compatibility;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.MalformedURLException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.jar.JarFile;
import java.util.stream.Stream;

/** Selects the public API classes. {@link ApiStubs} adds the types that their signatures expose. */
final class Api {
  private static final List<String> PACKAGES =
      List.of(
          "io/raftoral/workflow/",
          "io/raftoral/workflow/annotation/",
          "io/raftoral/workflow/metrics/",
          "io/raftoral/workflow/export/",
          "io/raftoral/workflow/tracing/",
          "io/raftoral/simulation/junit/",
          "io/raftoral/simulation/server/",
          "io/raftoral/server/",
          "io/raftoral/raft/",
          "io/raftoral/raft/driver/",
          "io/raftoral/raft/log/",
          "io/raftoral/raft/membership/",
          "io/raftoral/raft/message/",
          "io/raftoral/raft/trace/");

  private static final List<String> SPRING_PACKAGES =
      List.of("io/raftoral/spring/boot/", "io/raftoral/spring/boot/test/");

  private static final List<String> INTEGRATION_PACKAGES =
      List.of(
          "io/raftoral/transactions/",
          "io/raftoral/s3/",
          "io/raftoral/agents/",
          "io/raftoral/agents/scripted/",
          "io/raftoral/spring/ai/",
          "io/raftoral/langchain4j/");

  /**
   * Classes that are public only for Raftoral's other modules. Their nested classes are excluded
   * too.
   */
  private static final List<String> INTERNAL =
      List.of(
          "io/raftoral/server/ServerInspection",
          "io/raftoral/server/ServerReplica",
          "io/raftoral/transactions/OutboxInspection",
          "io/raftoral/transactions/RestoreReconciler",
          "io/raftoral/workflow/AnnotatedClasses",
          "io/raftoral/workflow/ClientProvider",
          "io/raftoral/workflow/ConsoleProvider",
          "io/raftoral/workflow/NodeProvider",
          "io/raftoral/workflow/NodeSettings");

  /** Internal classes that users' woven class files, command lines and build files refer to. */
  private static final List<String> USED_BY_BUILDS =
      List.of(
          "io/raftoral/workflow/weave/AssignmentHook",
          "io/raftoral/workflow/weave/Bootstraps",
          "io/raftoral/workflow/weave/EffectMethod",
          "io/raftoral/workflow/weave/FinallyHook",
          "io/raftoral/workflow/weave/Journaled",
          "io/raftoral/workflow/weave/ServiceHook",
          "io/raftoral/workflow/weave/WeaveMain",
          "io/raftoral/workflow/weave/Woven",
          "io/raftoral/workflow/weave/WovenClass",
          "io/raftoral/workflow/lint/javac/WorkflowProcessor");

  private Api() {}

  /** Returns the names of all checked packages. */
  static List<String> packages() {
    return Stream.of(PACKAGES, SPRING_PACKAGES, INTEGRATION_PACKAGES)
        .flatMap(List::stream)
        .map(path -> path.substring(0, path.length() - 1).replace('/', '.'))
        .toList();
  }

  /** Returns a jar of stubs of a release's core API. */
  static byte[] of(List<Path> jars) {
    return of(jars, USED_BY_BUILDS, PACKAGES);
  }

  /** Returns stubs of a release's Spring Boot API, which may be empty. */
  static byte[] forSpring(List<Path> jars) {
    return of(jars, List.of(), SPRING_PACKAGES);
  }

  /** Returns stubs of a release's other integration APIs, which may be empty. */
  static byte[] forIntegrations(List<Path> jars) {
    return of(jars, List.of(), INTEGRATION_PACKAGES);
  }

  private static byte[] of(List<Path> jars, List<String> extraClasses, List<String> packages) {
    List<String> names = new ArrayList<>(extraClasses);
    List<URL> urls = new ArrayList<>();
    for (Path jar : jars) {
      try (JarFile file = new JarFile(jar.toFile())) {
        urls.add(jar.toUri().toURL());
        file.stream()
            .map(entry -> entry.getName())
            .filter(
                name ->
                    name.endsWith(".class")
                        && packages.contains(name.substring(0, name.lastIndexOf('/') + 1)))
            .map(name -> name.substring(0, name.length() - ".class".length()))
            .filter(name -> !INTERNAL.contains(name.split("\\$", 2)[0]))
            .forEach(names::add);
      } catch (MalformedURLException e) {
        throw new IllegalArgumentException(jar.toString(), e);
      } catch (IOException e) {
        throw new UncheckedIOException("cannot read " + jar, e);
      }
    }
    try (URLClassLoader classes = new URLClassLoader(urls.toArray(URL[]::new), null)) {
      return ApiStubs.jar(classes, names);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Returns stubs of the current versions of the classes in an older stub jar. */
  static byte[] current(byte[] older) {
    return ApiStubs.jar(Api.class.getClassLoader(), StubJar.names(older));
  }
}
