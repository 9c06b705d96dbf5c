package io.raftoral.architecture;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Keeps the README's "Start here" pages short and complete, and the manual to one style. */
class LearningPathTest {
  private static final Path ROOT = Path.of(System.getProperty("raftoral.root"));
  private static final Pattern PAGE = Pattern.compile("\\(docs/([\\w-]+\\.md)\\)");

  /** The last page continues from this heading as a reference for the JVM's settings. */
  private static final String END_OF_PATH = "\n## Artifacts\n";

  @Test
  void thePathHasAtMostFivePagesAndSixThousandWordsIncludingCode() throws IOException {
    assertThat(path()).hasSizeLessThanOrEqualTo(5).endsWith("production.md");
    assertThat(textOfPath().split("\\s+").length).isLessThanOrEqualTo(6_000);
  }

  @Test
  void eachPageEndsWithALinkToTheNext() throws IOException {
    List<String> path = path();
    for (int i = 1; i < path.size(); i++) {
      assertThat(Files.readAllLines(ROOT.resolve("docs/" + path.get(i - 1))).getLast())
          .contains("(" + path.get(i) + ")");
    }
  }

  @Test
  void thePathShowsHowToWriteTestAndDeploy() throws IOException {
    assertThat(textOfPath())
        .contains("@Signal", "Workflow.saga(", "Workflow.startChild(", "Workflow.continueAsNew(")
        .contains("everyStepOf(", "Workflow.changed(", "Replayer.ofBackup(");
  }

  @Test
  void onlyItsReferencePageUsesThePlainApi() throws IOException {
    assertThat(
            pagesWith(
                "WorkflowType<|WorkflowHandle|\\bcontext\\.(?!time|sequence)[a-z]\\w*\\(|ctx\\.(sideEffect|replicated)"))
        .containsExactly("annotations.md");
  }

  @Test
  void noPageDescribesEditions() throws IOException {
    // A page may link to the upgrade step.
    assertThat(pagesWith("(?i)(?<!#remove-)\\bedition|(?-i:\\bTHREADS\\b)|scheduling = "))
        .isEmpty();
  }

  private static List<String> path() throws IOException {
    return Files.readAllLines(ROOT.resolve("README.md")).stream()
        .filter(line -> line.startsWith("| Start here |"))
        .flatMap(line -> PAGE.matcher(line).results())
        .map(link -> link.group(1))
        .toList();
  }

  private static String textOfPath() throws IOException {
    StringBuilder text = new StringBuilder();
    for (String page : path()) {
      text.append(Files.readString(ROOT.resolve("docs/" + page)));
    }
    return text.substring(0, text.lastIndexOf(END_OF_PATH));
  }

  private static List<String> pagesWith(String regex) throws IOException {
    Pattern pattern = Pattern.compile(regex);
    List<String> names = new ArrayList<>();
    try (Stream<Path> docs = Files.list(ROOT.resolve("docs"))) {
      for (Path page : Stream.concat(docs, Stream.of(ROOT.resolve("README.md"))).toList()) {
        if (page.toString().endsWith(".md") && pattern.matcher(Files.readString(page)).find()) {
          names.add(String.valueOf(page.getFileName()));
        }
      }
    }
    return names;
  }
}
