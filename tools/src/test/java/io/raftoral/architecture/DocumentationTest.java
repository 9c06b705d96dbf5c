package io.raftoral.architecture;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** Checks that the files, headings, decision records and classes cited by docs and code exist. */
class DocumentationTest {
  private static final Path ROOT =
      Path.of(System.getProperty("raftoral.root")).toAbsolutePath().normalize();
  private static final Pattern FENCE = Pattern.compile("(?ms)^ {0,3}```.*?^ {0,3}```$");
  private static final Pattern CODE = Pattern.compile("`[^`\n]*`");
  private static final Pattern LINK = Pattern.compile("(?<!\\\\)\\[[^\\[\\]]*]\\(([^()\\s]+)\\)");
  private static final Pattern HEADING = Pattern.compile("(?m)^#{1,6} +(.+?) *$");
  private static final Pattern PAGE =
      Pattern.compile("\\b(?:docs|simulation|examples|benchmarks)/[\\w/-]+\\.md\\b");
  private static final Pattern RECORD = Pattern.compile("/decisions/(\\d{4})-[\\w-]+\\.md$");
  private static final Pattern DECISION = Pattern.compile("(?i)\\bdecisions?[ /](\\d{4})\\b");

  /** {@code RaftDriver}, or {@code log.RaftLog} with the last part of its package's name. */
  private static final Pattern CLASS = Pattern.compile("`(?:([a-z]+)\\.)?([A-Z]+[a-z]\\w*)");

  private static final Pattern NAME = Pattern.compile("\\b([A-Z]\\w+)");

  /** Pages that also name classes of other systems. */
  private static final Set<String> PAGES_WITH_EXTERNAL_CLASSES =
      Set.of("raft/comparison.md", "docs/compare-api.md", "docs/spec/README.md");

  private static final Pattern SOURCE = Pattern.compile("/(\\w+)/(\\w+)\\.java$");

  private static final Map<Path, String> PAGES = new TreeMap<>();
  private static final Map<Path, String> SOURCES = new TreeMap<>();

  @BeforeAll
  static void read() throws IOException {
    Files.walkFileTree(
        ROOT,
        new SimpleFileVisitor<>() {
          @Override
          public FileVisitResult preVisitDirectory(Path dir, BasicFileAttributes attributes) {
            String name = String.valueOf(dir.getFileName());
            boolean isIgnored =
                name.equals("target") || name.startsWith(".") || name.equals("node_modules");
            return isIgnored && !dir.equals(ROOT)
                ? FileVisitResult.SKIP_SUBTREE
                : FileVisitResult.CONTINUE;
          }

          @Override
          public FileVisitResult visitFile(Path file, BasicFileAttributes attributes)
              throws IOException {
            String name = file.toString();
            if (name.endsWith(".md")) {
              PAGES.put(file, FENCE.matcher(Files.readString(file)).replaceAll(""));
            } else if (name.matches(".*\\.(java|proto|xml|sh|tla)")) {
              SOURCES.put(file, Files.readString(file));
            }
            return FileVisitResult.CONTINUE;
          }
        });
  }

  @Test
  void linksPointToExistingFilesAndHeadings() {
    List<String> broken = new ArrayList<>();
    PAGES.forEach((page, text) -> {
      for (String link : groups(LINK, CODE.matcher(text).replaceAll("code"))) {
        if (!link.matches("[a-z]+:.*") && !targetExists(page, link)) {
          broken.add(ROOT.relativize(page) + ": " + link);
        }
      }
    });
    assertThat(broken).as("links to files or headings that are not there").isEmpty();
  }

  private static boolean targetExists(Path page, String link) {
    int hash = link.indexOf('#');
    String file = hash < 0 ? link : link.substring(0, hash);
    Path target = file.isEmpty() ? page : page.resolveSibling(file).normalize();
    return target.startsWith(ROOT)
        && Files.exists(target)
        && (hash < 0 || anchors(PAGES.getOrDefault(target, "")).contains(link.substring(hash + 1)));
  }

  /**
   * Returns the anchors that GitHub generates for the headings. Duplicates get a numeric suffix.
   */
  private static Set<String> anchors(String text) {
    Map<String, Integer> anchorCounts = new HashMap<>();
    Set<String> anchors = new HashSet<>();
    for (String heading : groups(HEADING, text)) {
      String words = heading.replaceAll("]\\([^)]*\\)", "").toLowerCase(Locale.ROOT);
      String anchor = words.replaceAll("[^\\p{L}\\p{N}_ -]", "").replace(' ', '-');
      int duplicateCount = anchorCounts.merge(anchor, 1, Integer::sum) - 1;
      anchors.add(duplicateCount == 0 ? anchor : anchor + "-" + duplicateCount);
    }
    return anchors;
  }

  @Test
  void sourcesCiteOnlyExistingPagesAndDecisions() {
    Set<String> decisions =
        PAGES.keySet().stream()
            .flatMap(page -> groups(RECORD, page.toString()).stream())
            .collect(Collectors.toSet());
    List<String> broken = new ArrayList<>();
    SOURCES.forEach((source, text) -> {
      for (MatchResult page : PAGE.matcher(text).results().toList()) {
        if (!Files.exists(ROOT.resolve(page.group())))
          broken.add(ROOT.relativize(source) + ": " + page.group());
      }
      for (String decision : groups(DECISION, text)) {
        if (!decisions.contains(decision))
          broken.add(ROOT.relativize(source) + ": decision " + decision);
      }
    });
    assertThat(broken).as("pages and decisions that are not there").isEmpty();
  }

  @Test
  void pagesNameClassesThatExist() {
    Map<String, Set<String>> packages = new HashMap<>();
    Set<String> words = new HashSet<>();
    SOURCES.forEach((source, text) -> {
      for (MatchResult file : SOURCE.matcher(source.toString()).results().toList()) {
        packages.computeIfAbsent(file.group(2), _ -> new HashSet<>()).add(file.group(1));
      }
      words.addAll(groups(NAME, text));
    });
    List<String> unknown = new ArrayList<>();
    PAGES.forEach((page, text) -> {
      for (MatchResult reference : CLASS.matcher(text).results().toList()) {
        boolean exists =
            reference.group(1) == null
                ? words.contains(reference.group(2))
                    || PAGES_WITH_EXTERNAL_CLASSES.contains(ROOT.relativize(page).toString())
                : packages.getOrDefault(reference.group(2), Set.of()).contains(reference.group(1));
        if (!exists) {
          unknown.add(ROOT.relativize(page) + ": " + reference.group().substring(1));
        }
      }
    });
    assertThat(unknown).as("classes that pages name, and that are gone or have moved").isEmpty();
  }

  private static List<String> groups(Pattern pattern, String text) {
    return pattern.matcher(text).results().map(match -> match.group(1)).toList();
  }
}
