package io.raftoral.simulation.laws;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** The long search. The simulator's README describes its {@code laws.*} system properties. */
class LawSearchIT {
  static Stream<Integer> editions() {
    return Stream.of(System.getProperty("laws.editions", "3,2,1").split(",")).map(Integer::valueOf);
  }

  @ParameterizedTest(name = "edition {0}")
  @MethodSource("editions")
  @Execution(ExecutionMode.CONCURRENT)
  @Timeout(value = 6, unit = TimeUnit.HOURS)
  void generatedProgramsKeepTheLaws(int edition, @TempDir Path directory) throws IOException {
    Path progress = Path.of(System.getProperty("laws.progress", directory + "/passed.txt"));
    LawSearch search =
        new LawSearch(
            edition,
            Integer.getInteger("laws.percent", 100),
            LawSearch.Scenarios.valueOf(System.getProperty("laws.scenarios", "ALL")),
            directory,
            progress);
    assertThat(search.run(Programs.seeds("1..25"))).isEmpty();
  }
}
