package io.raftoral.architecture;

import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaModifier;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Checks the API names in the manual's text, which its compiled examples do not all use. */
class DocumentedApiTest {
  private static final Path ROOT = Path.of(System.getProperty("raftoral.root"));
  private static final Pattern CODE = Pattern.compile("`[^`\n]+`");

  /** The lookahead lets {@code Outer.Inner.member} match twice. */
  private static final Pattern MEMBER = Pattern.compile("\\b([A-Z]\\w+)[.#](?=([A-Za-z]\\w*))");

  /** Pages that name the APIs of other systems, some of whose types have the same names as ours. */
  private static final Set<String> COMPARISONS = Set.of("compare-api.md");

  @Test
  void theManualNamesOnlyMembersThatExist() throws IOException {
    Map<String, Set<String>> members = membersOfPublicTypes();
    List<String> unknown = new ArrayList<>();
    List<String> checked = new ArrayList<>();

    for (Path page : manual()) {
      for (MatchResult code : CODE.matcher(Files.readString(page)).results().toList()) {
        for (MatchResult name : MEMBER.matcher(code.group()).results().toList()) {
          Set<String> declared = members.get(name.group(1));
          if (declared != null) {
            checked.add(name.group(1) + "." + name.group(2));
            if (!declared.contains(name.group(2))) {
              unknown.add(page.getFileName() + ": " + checked.getLast());
            }
          }
        }
      }
    }

    assertThat(unknown).as("members that the manual names, and that do not exist").isEmpty();
    assertThat(checked).contains("Workflow.sleep");
  }

  /** Returns the members and nested types by simple type name. Types with one name are merged. */
  private static Map<String, Set<String>> membersOfPublicTypes() {
    Map<String, Set<String>> members = new HashMap<>();
    for (JavaClass type : ProductionClasses.ALL) {
      if (type.getModifiers().contains(JavaModifier.PUBLIC)
          && !type.getPackageName().startsWith("io.raftoral.examples")) {
        Set<String> names = members.computeIfAbsent(type.getSimpleName(), _ -> new HashSet<>());
        names.addAll(List.of("class", "java", "tla")); // class literals and file names
        type.getAllMembers().forEach(member -> names.add(member.getName()));
        type.getEnclosingClass()
            .filter(outer -> outer.getModifiers().contains(JavaModifier.PUBLIC))
            .map(outer -> members.computeIfAbsent(outer.getSimpleName(), _ -> new HashSet<>()))
            .ifPresent(outer -> outer.add(type.getSimpleName()));
      }
    }
    return members;
  }

  private static List<Path> manual() throws IOException {
    try (Stream<Path> docs = Files.list(ROOT.resolve("docs"))) {
      return Stream.concat(docs, Stream.of(ROOT.resolve("README.md")))
          .filter(page -> page.toString().endsWith(".md"))
          .filter(page -> !COMPARISONS.contains(page.getFileName().toString()))
          .sorted()
          .toList();
    }
  }
}
