package io.raftoral.architecture;

import static java.util.Comparator.comparing;
import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Every Java block of the manual is an excerpt of a source file that the build compiles. Whitespace
 * and comments are ignored. A blank line or a {@code // ...} line in a block may skip code.
 */
class JavaExamplesTest {
  private static final Path ROOT = Path.of(System.getProperty("raftoral.root"));
  private static final Pattern BLOCK = Pattern.compile("(?ms)^ *```java *$(.*?)^ *```");
  private static final Pattern GAP = Pattern.compile("(?m)^ *(// \\.\\.\\.)? *$");

  /** A comment, text block, string, character, word or symbol. */
  private static final Pattern TOKEN =
      Pattern.compile(
          "(?s)//[^\n]*|/\\*.*?\\*/|\"\"\".*?\"\"\"|\"(?:[^\"\\\\]|\\\\.)*+\"|'(?:[^'\\\\]|\\\\.)++'|\\w+|\\S");

  private static final String SOURCE =
      """
      class Shop {
        void order() {
          client.start( /* the type */ CHECKOUT,
              "http://shop/42");
          // client.cancel();
          audit();
          client.close();
        }
      }
      """;

  @Test
  void everyJavaBlockOfTheManualIsCompiled() throws IOException {
    List<String> sources = new ArrayList<>();
    List<String> pages = new ArrayList<>();
    List<String> files = filesUnder(ROOT);
    // Most blocks are in these sources, so searching them first saves time.
    files.sort(comparing(file -> !file.contains("/manual/") && !file.startsWith("examples/")));
    for (String file : files) {
      // The default build does not compile the benchmarks of other systems.
      if (file.matches("(?!benchmarks/peers/).*/src/(main|test)/java(25)?/.*\\.java")) {
        sources.add(tokens(Files.readString(ROOT.resolve(file))));
      } else if (file.matches("(?!docs/decisions/).*\\.md")) {
        pages.add(file);
      }
    }
    List<String> unmatched = new ArrayList<>();
    for (String page : pages) {
      for (int line : unmatchedBlocks(Files.readString(ROOT.resolve(page)), sources)) {
        unmatched.add(page + ":" + line);
      }
    }

    assertThat(pages).contains("README.md", "docs/workflows.md", "examples/python/README.md");
    assertThat(unmatched)
        .withFailMessage(
            """
            No compiled source contains the Java blocks at:
              %s
            Copy each block from a source file, or add its code to the page's class in a `manual` \
            test package (WorkflowsPage for docs/workflows.md). A blank line or a `// ...` line \
            may skip code; the pieces must be in one file, in the same order.\
            """,
            String.join("\n  ", unmatched))
        .isEmpty();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "client.start(CHECKOUT, \"http://shop/42\");   // a comment",
        "void order() {\n\n  client.close();\n}",
        "void order() {\n  // ...\n  client.close();\n}"
      })
  void anExcerptMatchesWhateverItsLayoutAndComments(String block) {
    assertThat(unmatchedBlocks(pageWith(block), List.of(tokens(SOURCE)))).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "client.start(CHECKOUT);",
        "client.start(CHECKOUT, \"http://shop/43\");",
        "client.start(…);",
        "client.cancel();",
        "ent.close();",
        "void order() {\n  client.close();\n}",
        "client.close();\n\naudit();",
        "audit();\n\nrefund();"
      })
  void aBlockThatNoSingleSourceContainsIsReportedWithItsLine(String block) {
    List<String> sources = List.of(tokens(SOURCE), tokens("class Bank { { refund(); } }"));

    assertThat(unmatchedBlocks(pageWith(block), sources)).containsExactly(3);
  }

  private static String pageWith(String block) {
    return "# Title\n\n```java\n" + block + "\n```\n\n```\nnot Java\n```\n";
  }

  /** Returns the line numbers of the Java blocks that none of the tokenized sources contains. */
  private static List<Integer> unmatchedBlocks(String page, List<String> sources) {
    List<Integer> lines = new ArrayList<>();
    for (MatchResult block : BLOCK.matcher(page).results().toList()) {
      List<String> pieces =
          GAP.splitAsStream(block.group(1)).map(JavaExamplesTest::tokens).toList();
      if (sources.stream().noneMatch(source -> containsInOrder(source, pieces))) {
        lines.add((int) page.substring(0, block.start()).lines().count() + 1);
      }
    }
    return lines;
  }

  private static boolean containsInOrder(String source, List<String> pieces) {
    int from = 0;
    for (String piece : pieces) {
      int found = source.indexOf(piece, from);
      if (found < 0) {
        return false;
      }
      from = found + piece.length();
    }
    return true;
  }

  /** Drops comments and layout, and brackets each token so that only whole tokens match. */
  private static String tokens(String code) {
    return TOKEN
        .matcher(code)
        .results()
        .map(MatchResult::group)
        .filter(token -> !token.startsWith("//") && !token.startsWith("/*"))
        .map(token -> '\t' + token + '\n')
        .collect(joining());
  }

  /** Returns paths relative to the repository, without build output and hidden directories. */
  private static List<String> filesUnder(Path directory) throws IOException {
    List<String> files = new ArrayList<>();
    try (Stream<Path> entries = Files.list(directory)) {
      for (Path entry : entries.sorted().toList()) {
        if (!Files.isDirectory(entry)) {
          files.add(ROOT.relativize(entry).toString().replace('\\', '/'));
        } else if (!String.valueOf(entry.getFileName()).matches("target|node_modules|\\..*")) {
          files.addAll(filesUnder(entry));
        }
      }
    }
    return files;
  }
}
