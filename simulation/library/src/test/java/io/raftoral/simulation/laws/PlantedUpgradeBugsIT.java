package io.raftoral.simulation.laws;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Shows that the search of upgrades can fail. The pattern {@code laws.bugs} selects some of the
 * bugs.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class PlantedUpgradeBugsIT {
  private final ClassLoader loader;

  PlantedUpgradeBugsIT() throws ClassNotFoundException {
    loader = PlantedUpgradeBug.plantAll();
  }

  static Stream<String> bugs() {
    return Stream.of(PlantedUpgradeBug.values())
        .map(Enum::name)
        .filter(name -> name.matches(System.getProperty("laws.bugs", ".*")));
  }

  @ParameterizedTest
  @MethodSource("bugs")
  @Timeout(value = 20, unit = TimeUnit.MINUTES)
  void theSearchFindsTheBug(String bug, @TempDir Path directory)
      throws ReflectiveOperationException {
    String violation =
        (String)
            loader
                .loadClass(PlantedUpgradeBug.class.getName())
                .getMethod("find", String.class, Path.class)
                .invoke(null, bug, directory);
    System.out.println(bug + ": " + violation.lines().findFirst().orElse("not found"));
    // A broken patch would stop the run with a linkage error.
    assertThat(violation)
        .isNotEmpty()
        .doesNotContainPattern("(NoSuch\\w+|IllegalAccess|NoClassDefFound)Error");
  }
}
