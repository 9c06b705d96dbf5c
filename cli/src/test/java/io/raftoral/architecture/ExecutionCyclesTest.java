package io.raftoral.architecture;

import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Limits how many of the classes that execute workflows can only be understood together. */
class ExecutionCyclesTest {
  @ParameterizedTest
  @CsvSource({"replica, 22", "operation, 17"})
  void theLargestClassCycleDoesNotGrow(String layer, int limit) {
    Map<String, Set<String>> reachable = new TreeMap<>();
    for (JavaClass each :
        new ClassFileImporter()
            .withImportOption(new ImportOption.DoNotIncludeTests())
            .importPackages("io.raftoral.workflow.engine." + layer)) {
      Set<String> targets = reachable.computeIfAbsent(topLevel(each), _ -> new TreeSet<>());
      each.getDirectDependenciesFromSelf()
          .forEach(use -> targets.add(topLevel(use.getTargetClass())));
    }
    // Warshall's transitive closure.
    reachable.forEach(
        (via, onward) ->
            reachable.values().stream()
                .filter(targets -> targets.contains(via))
                .forEach(targets -> targets.addAll(onward)));

    List<String> largest =
        reachable.entrySet().stream()
            .map(
                from ->
                    from.getValue().stream()
                        .filter(to -> reachable.getOrDefault(to, Set.of()).contains(from.getKey()))
                        .toList())
            .max(Comparator.comparingInt(List::size))
            .orElseThrow();

    assertThat(largest).hasSizeLessThanOrEqualTo(limit);
  }

  private static String topLevel(JavaClass type) {
    return type.getName().replaceFirst("[$].*", "");
  }
}
