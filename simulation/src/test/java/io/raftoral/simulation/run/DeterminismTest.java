package io.raftoral.simulation.run;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.simulation.generator.PlanGenerator;
import io.raftoral.simulation.plan.SimPlan;
import io.raftoral.simulation.plan.SimPlan.Profile;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class DeterminismTest {
  private static final List<Long> SEEDS = List.of(1L, 2L, 3L, 4L, 5L, 6L);

  /** The hash of each seed's first run. */
  private static final List<String> HASHES = SEEDS.stream().map(DeterminismTest::hash).toList();

  private static String hash(long seed) {
    return String.format("%016x", Simulation.run(plan(seed)).hash());
  }

  private static SimPlan plan(long seed) {
    return PlanGenerator.generate(
        seed, seed % 3 == 0 ? Profile.WORKFLOW : seed % 3 == 1 ? Profile.OWNERS : Profile.SWARM, 0);
  }

  /** Prints the hashes of the seeds. The test runs this in another JVM. */
  public static void main(String[] args) {
    HASHES.forEach(System.out::println);
  }

  @Test
  @Tag("long")
  void sameSeedGivesTheSameRunInOneJvm() {
    for (int i = 0; i < SEEDS.size(); i++) {
      long seed = SEEDS.get(i);
      assertThat(hash(seed))
          .as(() -> FailureReport.firstDifference(plan(seed)))
          .isEqualTo(HASHES.get(i));
    }
  }

  @Test
  @Tag("long")
  void sameSeedGivesTheSameRunInAnotherJvmWithAnotherCollector()
      throws IOException, InterruptedException {
    Process other =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:+UseParallelGC",
                "-XX:+UnlockExperimentalVMOptions",
                "-XX:hashCode=2",
                "-cp",
                System.getProperty("java.class.path"),
                DeterminismTest.class.getName())
            .redirectError(ProcessBuilder.Redirect.DISCARD)
            .start();
    List<String> otherJvmHashes = new ArrayList<>();
    try (BufferedReader lines =
        new BufferedReader(new InputStreamReader(other.getInputStream(), StandardCharsets.UTF_8))) {
      lines.lines().forEach(otherJvmHashes::add);
    }
    assertThat(other.waitFor(60, TimeUnit.SECONDS)).isTrue();
    assertThat(otherJvmHashes).containsExactlyElementsOf(HASHES);
  }

  @Test
  void differentSeedsGiveDifferentRuns() {
    assertThat(HASHES).doesNotHaveDuplicates();
  }
}
