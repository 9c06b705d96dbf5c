package io.raftoral.raft;

import static com.tngtech.archunit.base.DescribedPredicate.not;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAPackage;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAnyPackage;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;

import com.tngtech.archunit.base.DescribedPredicate;
import com.tngtech.archunit.core.domain.JavaCall;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import com.tngtech.archunit.lang.ArchRule;
import java.util.List;
import org.junit.jupiter.api.Test;

/** The core is a pure state machine, and its packages depend on each other in one direction. */
class PurityTest {
  private static final String ROOT = "io.raftoral.raft";
  private static final JavaClasses MODULE =
      new ClassFileImporter()
          .withImportOption(new ImportOption.DoNotIncludeTests())
          .importPackages(ROOT);
  private static final DescribedPredicate<JavaClass> CORE =
      resideInAPackage(ROOT + "..").and(not(resideInAPackage(ROOT + ".driver..")));

  /** Calls whose result, or whose iteration order, differs from one run to the next. */
  private static final List<String> NONDETERMINISTIC_CALLS =
      List.of(
          "java.lang.System.*",
          "java.lang.Math.random",
          "java.lang.Runtime.*",
          "java.util.Set.of",
          "java.util.Set.copyOf",
          "java.util.Map.of",
          "java.util.Map.ofEntries",
          "java.util.Map.copyOf",
          "java.util.UUID.randomUUID",
          "java.util.Collection.parallelStream",
          "java.util.stream.Collectors.toSet",
          "java.util.stream.Collectors.toMap",
          "java.util.stream.Collectors.groupingBy");

  @Test
  void theCoreTouchesNoClockNoThreadNoDiskNoNetworkAndNoRandomnessOfItsOwn() {
    check(
        noClasses()
            .that(CORE)
            .should()
            .dependOnClassesThat(
                resideInAnyPackage(
                        "java.util.concurrent..",
                        "java.io..",
                        "java.nio.file..",
                        "java.nio.channels..",
                        "java.net..",
                        "java.time..",
                        "java.security..",
                        "java.lang.foreign..")
                    .or(
                        named(
                            "java.lang.Thread",
                            "java.lang.ThreadLocal",
                            "java.util.Random",
                            "java.util.SplittableRandom",
                            "java.util.Timer",
                            "java.util.HashMap",
                            "java.util.HashSet",
                            "java.util.IdentityHashMap",
                            "java.util.WeakHashMap",
                            "java.util.Hashtable"))));
  }

  private static DescribedPredicate<JavaClass> named(String... names) {
    List<String> list = List.of(names);
    return DescribedPredicate.describe("one of " + list, type -> list.contains(type.getName()));
  }

  @Test
  void coreCallsNoNondeterministicMethods() {
    check(
        noClasses()
            .that(CORE)
            .should()
            .callMethodWhere(
                DescribedPredicate.<JavaCall<?>>describe(
                    "unrepeatable",
                    call ->
                        isNondeterministic(
                            call.getTargetOwner().getName(), call.getTarget().getName()))));
  }

  private static boolean isNondeterministic(String owner, String method) {
    return NONDETERMINISTIC_CALLS.contains(owner + "." + method)
        || NONDETERMINISTIC_CALLS.contains(owner + ".*");
  }

  @Test
  void theModuleNeedsNothingButTheJdk() {
    check(
        classes()
            .that(resideInAPackage(ROOT + ".."))
            .should()
            .onlyDependOnClassesThat(
                resideInAnyPackage("java..", "org.jspecify.annotations..", ROOT + "..")));
  }

  @Test
  void coreDoesNotDependOnTheDriver() {
    check(
        noClasses().that(CORE).should().dependOnClassesThat(resideInAPackage(ROOT + ".driver..")));
  }

  @Test
  void packagesDependInOneDirection() {
    assertDependsOnlyOn("membership", List.of());
    assertDependsOnlyOn("message", List.of("membership"));
    assertDependsOnlyOn("log", List.of("message", "membership"));
    assertDependsOnlyOn("trace", List.of("message", "membership"), ROOT + ".RoleName");
  }

  /**
   * Checks that {@code from} uses only the packages {@code to} and the public root classes {@code
   * rootClasses}.
   */
  private static void assertDependsOnlyOn(String from, List<String> to, String... rootClasses) {
    DescribedPredicate<JavaClass> inside = resideInAPackage(ROOT + "." + from);
    DescribedPredicate<JavaClass> allowedDependencies =
        inside.or(not(resideInAPackage(ROOT + ".."))).or(named(rootClasses));
    for (String other : to) {
      allowedDependencies = allowedDependencies.or(resideInAPackage(ROOT + "." + other));
    }
    check(
        classes()
            .that(inside)
            .should()
            .onlyDependOnClassesThat(allowedDependencies)
            .as(from + " depends only on its allowed packages"));
  }

  @Test
  void rulesDetectDeliberateViolations() {
    JavaClasses impure = new ClassFileImporter().importClasses(Impure.class);
    ArchRule rule = noClasses().should().dependOnClassesThat(named("java.util.HashMap"));
    org.assertj.core.api.Assertions.assertThat(rule.evaluate(impure).hasViolation()).isTrue();
    ArchRule calls =
        noClasses()
            .should()
            .callMethodWhere(
                DescribedPredicate.<JavaCall<?>>describe(
                    "unrepeatable",
                    call ->
                        isNondeterministic(
                            call.getTargetOwner().getName(), call.getTarget().getName())));
    org.assertj.core.api.Assertions.assertThat(calls.evaluate(impure).hasViolation()).isTrue();
  }

  /** Breaks the rules on purpose. */
  static final class Impure {
    final java.util.Map<String, Long> times = new java.util.HashMap<>();

    void note() {
      times.put("now", System.nanoTime());
    }
  }

  private static void check(ArchRule rule) {
    rule.check(MODULE);
  }
}
