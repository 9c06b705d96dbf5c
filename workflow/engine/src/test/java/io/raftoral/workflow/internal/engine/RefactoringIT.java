package io.raftoral.workflow.internal.engine;

import io.raftoral.workflow.internal.engine.RefactoringScenario.Stored;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Checks that a refactored build is either rejected or harms no run, as {@link RefactoringTest}
 * does, but for random workflows, refactorings and stored data.
 */
class RefactoringIT {
  static IntStream seeds() {
    return IntStream.rangeClosed(1, Integer.getInteger("refactoring.seeds", 300));
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void aBuildIsStoppedOrHarmsNoRun(int seed, @TempDir Path directory) {
    Random random = new Random(seed);
    Refactoring refactoring = List.of(Refactoring.values()).get(seed % Refactoring.values().length);
    Set<Stored> stored =
        EnumSet.of(
            refactoring.harm == Refactoring.Harm.FLOW
                ? Stored.OPEN
                : List.of(Stored.values()).get(random.nextInt(3)));
    Arrays.stream(Stored.values()).filter(_ -> random.nextInt(3) == 0).forEach(stored::add);

    RefactoringTest.check(
        RefactoringTest.Original.generate(random, stored, directory),
        refactoring,
        random,
        directory);
  }
}
