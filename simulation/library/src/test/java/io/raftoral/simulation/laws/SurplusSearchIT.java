package io.raftoral.simulation.laws;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The long search for missing and needless warnings, over the seeds in {@code laws.seeds}. */
class SurplusSearchIT {
  @Test
  @Timeout(value = 6, unit = TimeUnit.HOURS)
  void warningsAreCompleteAndJustified(@TempDir Path directory) {
    List<String> failures = new ArrayList<>();
    new SurplusSearch(directory)
        .violations(Programs.seeds("1..25").stream())
        .forEach(violation -> {
          System.out.println(violation);
          failures.add(violation.seed() + " " + violation.law());
        });
    assertThat(failures).isEmpty();
  }
}
