package io.raftoral.simulation.laws;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The long search of simulated upgrades. The property {@code laws.seeds} selects its programs. */
class UpgradeSearchIT {
  @Test
  @Timeout(value = 2, unit = TimeUnit.HOURS)
  void storedRunsAreUnaffectedByAnUpgrade(@TempDir Path directory) {
    UpgradeSearch search = new UpgradeSearch(directory);
    List<String> failures = new ArrayList<>();
    search
        .violations(Programs.seeds("1..200").stream())
        .forEach(violation -> {
          System.out.println(violation);
          failures.add(violation.seed() + " " + violation.law());
        });
    System.out.println(search);
    assertThat(failures).isEmpty();
    assertThat(search.comparedUpgrades).as("%s", search).isGreaterThan(search.upgrades * 3 / 4);
  }
}
