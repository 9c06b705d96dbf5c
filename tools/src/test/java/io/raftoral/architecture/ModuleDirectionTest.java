package io.raftoral.architecture;

import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAPackage;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.type;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.library.Architectures.layeredArchitecture;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;
import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.domain.JavaCodeUnit;
import com.tngtech.archunit.core.domain.JavaModifier;
import com.tngtech.archunit.core.domain.JavaPackage;
import io.raftoral.raft.BootstrapPolicy;
import io.raftoral.raft.RoleName;
import io.raftoral.workflow.ConfigurationException;
import io.raftoral.workflow.lint.LintPolicy;
import java.io.ObjectInputStream;
import java.io.ObjectOutputStream;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

/** Checks the module layering of docs/architecture.md, and the rules that apply to all modules. */
class ModuleDirectionTest {

  private final JavaClasses production = ProductionClasses.ALL;

  @Test
  void allModulesAreScanned() {
    for (String module :
        List.of(
            "raft",
            "proto",
            "transport",
            "storage",
            "node",
            "server",
            "workflow",
            "console",
            "transactions",
            "s3",
            "agents",
            "langchain4j",
            "spring",
            "simulation",
            "benchmarks",
            "examples",
            "cli",
            "cli.development")) {
      assertThat(production.containPackage("io.raftoral." + module))
          .as("classes of module %s", module)
          .isTrue();
    }
  }

  @Test
  void moduleDependenciesFollowTheLayering() {
    layeredArchitecture()
        .consideringOnlyDependenciesInAnyPackage("io.raftoral..")
        .ignoreDependency(resideInAPackage("io.raftoral.spring.."), type(BootstrapPolicy.class))
        .layer("raft")
        .definedBy("io.raftoral.raft..")
        .layer("proto")
        .definedBy("io.raftoral.proto", "io.raftoral.proto.v1..")
        .layer("log")
        .definedBy("io.raftoral.proto.log..", "io.raftoral.proto.files..")
        .layer("transport")
        .definedBy("io.raftoral.transport..")
        .layer("storage")
        .definedBy("io.raftoral.storage..")
        .layer("node")
        .definedBy("io.raftoral.node..")
        .layer("server")
        .definedBy("io.raftoral.server..")
        .layer("workflow")
        .definedBy("io.raftoral.workflow..")
        .layer("console")
        .definedBy("io.raftoral.console..")
        .layer("transactions")
        .definedBy("io.raftoral.transactions..")
        .layer("s3")
        .definedBy("io.raftoral.s3..")
        .layer("agents")
        .definedBy("io.raftoral.agents..")
        .layer("langchain4j")
        .definedBy("io.raftoral.langchain4j..")
        .layer("spring")
        .definedBy("io.raftoral.spring..")
        .layer("simulation")
        .definedBy("io.raftoral.simulation..")
        .layer("benchmarks")
        .definedBy("io.raftoral.benchmarks..")
        .layer("examples")
        .definedBy("io.raftoral.examples..")
        .layer("cli")
        .definedBy("io.raftoral.cli", "io.raftoral.cli.(command|text)..")
        .layer("tools")
        .definedBy("io.raftoral.cli.(demo|development|process|storm)..")
        .whereLayer("raft")
        .mayNotAccessAnyLayer()
        .whereLayer("proto")
        .mayOnlyAccessLayers("raft")
        .whereLayer("log")
        .mayNotAccessAnyLayer()
        .whereLayer("transport")
        .mayOnlyAccessLayers("log", "raft", "proto")
        .whereLayer("storage")
        .mayOnlyAccessLayers("log", "raft", "proto")
        .whereLayer("node")
        .mayOnlyAccessLayers("log", "raft", "proto", "transport", "storage")
        .whereLayer("server")
        .mayOnlyAccessLayers("log", "raft", "proto", "transport", "storage", "node")
        .whereLayer("workflow")
        .mayOnlyAccessLayers("log", "raft", "proto", "transport", "storage", "node")
        .whereLayer("console")
        .mayOnlyAccessLayers("log", "transport", "workflow")
        .whereLayer("simulation")
        .mayOnlyAccessLayers(
            "log", "raft", "proto", "transport", "storage", "node", "server", "workflow")
        .whereLayer("transactions")
        .mayOnlyAccessLayers("workflow")
        .whereLayer("s3")
        .mayOnlyAccessLayers("workflow")
        .whereLayer("agents")
        .mayOnlyAccessLayers("workflow")
        .whereLayer("langchain4j")
        .mayOnlyAccessLayers("workflow", "agents")
        .whereLayer("spring")
        .mayOnlyAccessLayers("workflow", "s3", "transactions", "agents", "simulation")
        .whereLayer("benchmarks")
        .mayOnlyAccessLayers(
            "log", "raft", "proto", "transport", "storage", "server", "workflow", "simulation")
        .whereLayer("examples")
        .mayOnlyAccessLayers("raft", "workflow")
        .whereLayer("cli")
        .mayOnlyAccessLayers(
            "log",
            "raft",
            "proto",
            "transport",
            "storage",
            "server",
            "workflow",
            "console",
            "transactions")
        .whereLayer("tools")
        .mayOnlyAccessLayers(
            "log",
            "raft",
            "proto",
            "transport",
            "storage",
            "server",
            "workflow",
            "console",
            "transactions",
            "simulation",
            "benchmarks",
            "examples",
            "cli")
        .check(production);
  }

  /**
   * The first two ignored dependencies are part of the released API, so they cannot be removed. The
   * API calls its service providers, whose methods take and return its types.
   */
  @Test
  void packagesHaveNoDependencyCycles() {
    slices()
        .matching("io.raftoral.(**)")
        .should()
        .beFreeOfCycles()
        .ignoreDependency(resideInAPackage("io.raftoral.raft.trace"), type(RoleName.class))
        .ignoreDependency(type(LintPolicy.class), type(ConfigurationException.class))
        .ignoreDependency(
            resideInAPackage("io.raftoral.workflow"),
            resideInAPackage("io.raftoral.workflow.internal.spi"))
        .check(production);
  }

  @Test
  void nettyStaysInTransportAndRocksDbInStorage() {
    noClasses()
        .that()
        .resideOutsideOfPackage("io.raftoral.transport..")
        .should()
        .dependOnClassesThat()
        .resideInAPackage("io.netty..")
        .check(production);
    noClasses()
        .that()
        .resideOutsideOfPackage("io.raftoral.storage..")
        .should()
        .dependOnClassesThat()
        .resideInAPackage("org.rocksdb..")
        .check(production);
  }

  /**
   * A logger can block indefinitely, which a node's threads must not. Registration, workflow code
   * and console requests are exempt, because they block only their own threads.
   */
  @Test
  void nodesLogWithoutBlocking() {
    noClasses()
        .that()
        .resideInAnyPackage(
            "io.raftoral.transport..",
            "io.raftoral.storage..",
            "io.raftoral.node..",
            "io.raftoral.server..",
            "io.raftoral.workflow..",
            "io.raftoral.console..")
        .and()
        .resideOutsideOfPackages(
            "io.raftoral.workflow.internal.annotated..", "io.raftoral.workflow.internal.weave..")
        .and()
        .doNotHaveSimpleName("WorkflowLog")
        .and()
        .doNotHaveSimpleName("Router")
        .and()
        .doNotHaveSimpleName("BatchRoutes")
        .and()
        // Must not drop entries, and blocks only its own thread: see NodeAccessTest.
        .doNotHaveSimpleName("NodeAudit")
        .should()
        .dependOnClassesThat()
        .areAssignableTo(LoggerFactory.class)
        .because("QueuedLog.of(…) gives a logger that makes no thread of a node wait")
        .check(production);
  }

  /**
   * The two classes that use it accept no bytes, and read only streams that they have just built.
   */
  @Test
  void storedAndReceivedDataNeverUsesJavaSerialization() {
    String stream = "io.raftoral.workflow.internal.payload.ExceptionStream";
    assertThat(production.get(stream).getCodeUnits())
        .filteredOn(each -> !each.getModifiers().contains(JavaModifier.PRIVATE))
        .extracting(JavaCodeUnit::getFullName)
        .containsExactlyInAnyOrder(
            stream + ".create(java.lang.Class, java.lang.Exception, java.util.Map)");
    String closed = "io.raftoral.workflow.internal.payload.ClosedFields";
    assertThat(production.get(closed).getCodeUnits())
        .filteredOn(each -> !each.getModifiers().contains(JavaModifier.PRIVATE))
        .extracting(JavaCodeUnit::getFullName)
        .containsExactlyInAnyOrder(closed + ".get(java.lang.reflect.Field, java.lang.Throwable)");
    noClasses()
        .that()
        .haveNameNotMatching("(" + stream + "|" + closed + ")(\\$.*)?")
        .should()
        .dependOnClassesThat()
        .areAssignableTo(ObjectInputStream.class)
        .orShould()
        .dependOnClassesThat()
        .areAssignableTo(ObjectOutputStream.class)
        .check(production);
  }

  @Test
  void librariesDoNotPrint() {
    noClasses()
        .that()
        .resideInAnyPackage(
            "io.raftoral.raft..",
            "io.raftoral.proto..",
            "io.raftoral.transport..",
            "io.raftoral.storage..",
            "io.raftoral.node..",
            "io.raftoral.server..",
            "io.raftoral.workflow..",
            "io.raftoral.console..",
            "io.raftoral.transactions..",
            "io.raftoral.agents..")
        .should()
        .accessField(System.class, "out")
        .orShould()
        .accessField(System.class, "err")
        .check(production);
  }

  /** Each of the four permitted duplicate names is an established term in two different areas. */
  @Test
  void noTwoClassesShareAName() {
    Map<String, List<String>> packagesByClassName =
        production.stream()
            .filter(each -> each.isTopLevelClass() && !each.getSimpleName().equals("package-info"))
            .filter(each ->
                !each.getPackageName()
                    .matches("io\\.raftoral\\.(proto\\.v1|examples.*|.*\\.jmh_generated)"))
            .collect(
                Collectors.groupingBy(
                    JavaClass::getSimpleName,
                    TreeMap::new,
                    Collectors.mapping(JavaClass::getPackageName, Collectors.toList())));
    packagesByClassName.keySet().removeAll(Set.of("Entry", "Json", "Operation", "Role"));
    packagesByClassName.values().removeIf(packages -> packages.size() == 1);
    assertThat(packagesByClassName).isEmpty();
  }

  @Test
  void everyPackageIsNullMarked() {
    List<String> unmarkedPackages = new ArrayList<>();
    for (JavaPackage each : production.getPackage("io.raftoral").getSubpackagesInTree()) {
      boolean generated =
          each.getName().startsWith("io.raftoral.proto.v1")
              || each.getName().endsWith(".jmh_generated");
      if (!generated && !each.getClasses().isEmpty() && !each.isAnnotatedWith(NullMarked.class)) {
        unmarkedPackages.add(each.getName());
      }
    }
    assertThat(unmarkedPackages).as("packages without a @NullMarked package-info").isEmpty();
  }
}
