package io.raftoral.architecture;

import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAPackage;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.core.domain.JavaClasses;
import io.raftoral.workflow.internal.engine.state.model.OldLogRule;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Checks the package layering of the workflow modules, as defined in docs/architecture.md. */
class PackageLayeringTest {

  /** The engine's packages, from the lowest layer to the highest. */
  private static final List<String> ENGINE_LAYERS =
      Stream.of(
              ".runtime",
              ".state.model",
              ".state.codec",
              ".state.store",
              ".state.queue",
              ".state.apply",
              ".owners",
              ".cluster",
              ".quarantine",
              ".limiter",
              ".task",
              ".replica",
              ".operation",
              ".oldruns",
              ".lifecycle",
              ".deploy",
              ".schedule",
              ".export",
              ".index",
              ".request",
              ".read",
              "")
          .map("io.raftoral.workflow.internal.engine"::concat)
          .toList();

  private final JavaClasses workflow =
      ProductionClasses.ALL.that(resideInAPackage("io.raftoral.workflow.."));

  @Test
  void enginePackagesUseOnlyLowerLayers() {
    for (int layer = 0; layer < ENGINE_LAYERS.size() - 1; layer++) {
      noClasses()
          .that()
          .resideInAPackage(ENGINE_LAYERS.get(layer))
          .should()
          .dependOnClassesThat()
          .resideInAnyPackage(
              ENGINE_LAYERS.subList(layer + 1, ENGINE_LAYERS.size()).toArray(String[]::new))
          .check(workflow);
    }
  }

  @Test
  void onlyTheReplicatedStateKnowsHowOldEntriesAreApplied() {
    noClasses()
        .that()
        .resideOutsideOfPackage("io.raftoral.workflow.internal.engine.state..")
        .should()
        .dependOnClassesThat()
        .belongToAnyOf(OldLogRule.class)
        .check(ProductionClasses.ALL);
    assertThat(OldLogRule.values()).as("the table is frozen").hasSize(38);
  }

  @Test
  void everyEnginePackageIsALayer() {
    classes()
        .that()
        .resideInAPackage("io.raftoral.workflow.internal.engine..")
        .should()
        .resideInAnyPackage(ENGINE_LAYERS.toArray(String[]::new))
        .check(workflow);
  }

  @Test
  void clientsNeedNeitherEngineNorStore() {
    noClasses()
        .that()
        .resideInAPackage("io.raftoral.workflow..")
        .and()
        .resideOutsideOfPackages(
            "io.raftoral.workflow.internal.engine..",
            "io.raftoral.workflow.internal.node..",
            "io.raftoral.workflow.node.kubernetes",
            "io.raftoral.workflow.internal.metrics..")
        .should()
        .dependOnClassesThat()
        .resideInAnyPackage(
            "io.raftoral.workflow.internal.engine..",
            "io.raftoral.workflow.internal.node..",
            "io.raftoral.workflow.internal.metrics..",
            "io.raftoral.storage..")
        .check(workflow);
  }

  @Test
  void theEngineDoesNotDependOnTheNodePackage() {
    noClasses()
        .that()
        .resideInAPackage("io.raftoral.workflow.internal.engine..")
        .should()
        .dependOnClassesThat()
        .resideInAnyPackage(
            "io.raftoral.workflow.internal.node..",
            "io.raftoral.workflow.internal.client..",
            "io.raftoral.workflow.internal.annotated..",
            "io.raftoral.transport..")
        .check(workflow);
  }

  @Test
  void neitherTheEngineNorTheAnalysisDependsOnTheLint() {
    noClasses()
        .that()
        .resideInAnyPackage(
            "io.raftoral.workflow.internal.engine..", "io.raftoral.workflow.internal.analysis..")
        .should()
        .dependOnClassesThat()
        .resideInAnyPackage("io.raftoral.workflow.lint", "io.raftoral.workflow.internal.lint..")
        .check(workflow);
  }
}
