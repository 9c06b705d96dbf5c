package io.raftoral.workflow.internal.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.ReplayCheck;
import io.raftoral.workflow.internal.engine.Refactoring.Harm;
import io.raftoral.workflow.internal.engine.RefactoringScenario.Stored;
import io.raftoral.workflow.internal.wire.Request;
import java.nio.file.Path;
import java.util.EnumSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * A refactored build is either stopped by the replay check during its rollout, or finishes every
 * run with the external calls that the old build would have made. Harmless builds pass. {@link
 * RefactoringIT} tries more workflows and combinations.
 */
class RefactoringTest {
  private static final Set<Stored> ALL = EnumSet.allOf(Stored.class);

  @TempDir static Path directory;
  private static Original original;

  /** The build before the refactoring, and the calls that it makes without a deployment. */
  record Original(GeneratedCheckout code, Class<?> build, Set<Stored> stored, List<String> calls) {
    static Original generate(Random random, Set<Stored> stored, Path directory) {
      GeneratedCheckout code = GeneratedCheckout.random(random);
      Class<?> build = code.compile(directory);
      return new Original(
          code, build, stored, new RefactoringScenario(build, OwnersMode.LEADER, stored).finish());
    }
  }

  @BeforeAll
  static void generate() {
    original = Original.generate(new Random(1), ALL, directory);
  }

  /**
   * Deploys one refactoring, combined with random harmless ones, and asserts that it harms no run.
   */
  static void check(Original original, Refactoring refactoring, Random random, Path directory) {
    GeneratedCheckout code = refactoring.applyTo(original.code());
    assertThat(code).isNotEqualTo(original.code());
    for (Refactoring other : Refactoring.values()) {
      // A property that is both moved and renamed cannot be traced.
      boolean overlaps =
          other == refactoring
              || refactoring == Refactoring.MOVE_PROPERTY && other == Refactoring.ALIAS_PROPERTY;
      if (other.harm == Harm.NONE && !overlaps && random.nextInt(5) == 0) {
        code = other.applyTo(code);
      }
    }
    Class<?> changed = code.compile(directory);
    OwnersMode owners = random.nextBoolean() ? OwnersMode.LEADER : OwnersMode.EVERY_NODE;
    RefactoringScenario scenario =
        new RefactoringScenario(original.build(), owners, original.stored());
    scenario.cluster.three.advance(random.nextBoolean() ? 0 : 30_000);

    String problem = scenario.rollOut(changed, ReplayCheck.ENFORCE);

    if (refactoring.harm == Harm.NONE) {
      assertThat(problem).isNull();
    } else if (original.stored().equals(ALL)) {
      // If a class also loses a property, either old name can belong to the renamed one.
      boolean isAmbiguous =
          refactoring == Refactoring.RENAME_INPUT_PROPERTY && !code.source().contains("unused");
      assertThat(problem)
          .contains(isAmbiguous ? "Order has [amount] instead" : refactoring.message);
    }
    scenario.assertFinishes(original.calls());
    if (refactoring.harm == Harm.VALUE) {
      RefactoringScenario unchecked =
          new RefactoringScenario(original.build(), owners, original.stored());
      assertThat(unchecked.rollOut(changed, ReplayCheck.OFF)).isNull();
      assertThat(unchecked.finish())
          .as("without the check")
          .isSubsetOf(original.calls())
          .hasSizeLessThanOrEqualTo(original.calls().size());
    }
  }

  @ParameterizedTest
  @EnumSource
  @Tag("long")
  void aBuildIsStoppedOrHarmsNoRun(Refactoring refactoring) {
    check(original, refactoring, new Random(refactoring.name().hashCode()), directory);
  }

  private static Class<?> compileWith(Refactoring refactoring) {
    return refactoring.applyTo(original.code()).compile(directory);
  }

  private static RefactoringScenario scenarioWith(Stored... stored) {
    return new RefactoringScenario(original.build(), OwnersMode.LEADER, Set.of(stored));
  }

  @ParameterizedTest
  @EnumSource(names = {"RENAME_ENUM_CONSTANT", "RENAME_INPUT_PROPERTY"})
  void aScheduleAloneStopsABuild(Refactoring refactoring) {
    assertThat(
            scenarioWith(Stored.SCHEDULED).rollOut(compileWith(refactoring), ReplayCheck.ENFORCE))
        .contains("schedule yearly", refactoring.message);
  }

  @Test
  @Tag("long")
  void aPendingSignalAloneStopsTheRenameOfItsHandler() {
    assertThat(
            scenarioWith(Stored.QUEUED)
                .rollOut(compileWith(Refactoring.RENAME_SIGNAL_HANDLER), ReplayCheck.ENFORCE))
        .contains("@Signal(name = \"withdraw\")");
  }

  @Test
  void runsThatStartAfterAParameterSwapUseTheNewOrder() {
    Class<?> swapped = compileWith(Refactoring.SWAP_PARAMETERS);
    RefactoringScenario scenario = scenarioWith();
    assertThat(scenario.rollOut(swapped, ReplayCheck.ENFORCE)).contains("type checkout");
    assertThat(scenario.rollOut(swapped, ReplayCheck.OFF)).isNull();

    scenario.cluster.start("new", RefactoringScenario.INPUT);

    scenario.cluster.assertNeverBlocked();
  }

  @Test
  void requestsWithOldNamesAreRejectedAfterARollout() {
    RefactoringScenario scenario = scenarioWith();
    Class<?> renamed =
        Refactoring.RENAME_SIGNAL_HANDLER
            .applyTo(Refactoring.RENAME_INPUT_PROPERTY.applyTo(original.code()))
            .compile(directory);
    assertThat(scenario.rollOut(renamed, ReplayCheck.ENFORCE)).isNull();
    DeployedCluster cluster = scenario.cluster;
    cluster.start("new", RefactoringScenario.INPUT.replace("cents", "amount"));

    assertThat(
            cluster
                .send(
                    new Request.Start(
                        "checkout", 0, "old", DeployedCluster.json(RefactoringScenario.INPUT)))
                .exceptionNow())
        .hasMessageContaining("@JsonAlias(\"cents\")");
    assertThat(
            cluster
                .send(new Request.Signal("new", "s", "withdraw", DeployedCluster.json("{}"), false))
                .exceptionNow())
        .hasMessageContaining("an earlier build handled");
    // No build has declared this name, so it is only an unknown property.
    cluster.start("unknown", RefactoringScenario.INPUT.replace("cents", "other"));
    cluster.assertNeverBlocked();
  }

  @Test
  void anInsertedCallBlocksBeforeItRepeatsTheRecordedOne() {
    GeneratedCheckout paysLast =
        new GeneratedCheckout(
            original
                .code()
                .source()
                .replace("pay(\"seller\");", "")
                .replace("/*last*/", "pay(\"seller\");"));
    Class<?> taxed = Refactoring.INSERT_CALL.applyTo(paysLast).compile(directory);
    RefactoringScenario scenario =
        new RefactoringScenario(
            paysLast.compile(directory), OwnersMode.LEADER, Set.of(Stored.OPEN));

    assertThat(scenario.rollOut(taxed, ReplayCheck.ENFORCE)).contains("another call");
    assertThat(scenario.rollOut(taxed, ReplayCheck.OFF)).isNull();

    assertThat(scenario.finish()).containsOnlyOnce("open-2 pay seller");
  }

  @Test
  void aPendingSignalStopsABuildWhoseHandlerGainsAParameter() {
    RefactoringScenario scenario = scenarioWith(Stored.QUEUED);
    scenario.cluster.signal("queued", "advance", "null");
    GeneratedCheckout changed =
        new GeneratedCheckout(original.code().source().replace("advance()", "advance(String by)"));

    assertThat(scenario.rollOut(changed.compile(directory), ReplayCheck.ENFORCE))
        .contains("had no parameter");
  }
}
