package io.raftoral.architecture;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.PathMatcher;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Every package of a published module is either in the published Javadoc or marked as internal. */
class ApiBoundaryTest {
  private static final Path ROOT = Path.of(System.getProperty("raftoral.root"));
  private static final Pattern JAVADOC_INCLUDE =
      Pattern.compile("<include>(io/raftoral/.*)</include>");

  /** Users' builds and charts name the one class of each, but applications do not call it. */
  private static final Set<String> MAIN_CLASS_PACKAGES =
      Set.of("io.raftoral.workflow.weave", "io.raftoral.workflow.node.kubernetes");

  @Test
  void packagesAreMarkedInternalUnlessTheirJavadocIsPublished() throws IOException {
    List<PathMatcher> published =
        JAVADOC_INCLUDE
            .matcher(Files.readString(ROOT.resolve("pom.xml")))
            .results()
            .map(include ->
                FileSystems.getDefault()
                    .getPathMatcher("glob:" + include.group(1).replace("**/*", "**")))
            .toList();
    List<Path> checked = new ArrayList<>();

    for (Path sources : publishedSourceRoots()) {
      try (Stream<Path> files = Files.walk(sources)) {
        for (Path file : files.filter(each -> each.endsWith("package-info.java")).toList()) {
          Path relative = sources.relativize(file);
          boolean isPublic = published.stream().anyMatch(include -> include.matches(relative));
          assertThat(Files.readString(file).contains("@ApiStatus.Internal"))
              .as("whether %s has @ApiStatus.Internal; pom.xml lists the public packages", relative)
              .isEqualTo(!isPublic);
          String name = String.valueOf(relative.getParent()).replace('/', '.');
          if (name.startsWith("io.raftoral.workflow") && !MAIN_CLASS_PACKAGES.contains(name)) {
            assertThat(name.contains(".internal."))
                .as("whether %s is internal", name)
                .isEqualTo(!isPublic);
          }
          checked.add(relative);
        }
      }
    }

    assertThat(checked).contains(Path.of("io/raftoral/workflow/internal/engine/package-info.java"));
  }

  /** The POM of {@code raftoral-workflow} enforces that only these modules have compile scope. */
  @Test
  void anApplicationCompilesAgainstAtMost220Types() throws IOException {
    List<Path> publicTypes = new ArrayList<>();
    for (String module : List.of("raft", "workflow/api", "workflow/artifacts/client")) {
      try (Stream<Path> files = Files.walk(ROOT.resolve(module).resolve("src/main/java"))) {
        for (Path file : files.filter(Files::isRegularFile).toList()) {
          if (Files.readString(file).contains("\npublic ")) {
            publicTypes.add(file.getFileName());
          }
        }
      }
    }

    assertThat(publicTypes).contains(Path.of("Workflow.java")).hasSizeLessThanOrEqualTo(220);
  }

  private static List<Path> publishedSourceRoots() throws IOException {
    try (Stream<Path> workflow = Files.list(ROOT.resolve("workflow"));
        Stream<Path> integrations = Files.list(ROOT.resolve("integrations"))) {
      Stream<Path> others =
          Stream.of(
                  "raft",
                  "proto",
                  "transport",
                  "storage",
                  "server",
                  "simulation/library",
                  "workflow/artifacts/client")
              .map(ROOT::resolve);
      return Stream.concat(others, Stream.concat(workflow, integrations))
          .map(module -> module.resolve("src/main/java"))
          .filter(Files::isDirectory)
          .toList();
    }
  }
}
