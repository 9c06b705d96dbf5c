package io.raftoral.simulation.laws;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The long search with slow and failing services, over the seeds in {@code laws.seeds}. */
class OutageSearchIT {
  @Test
  @Timeout(value = 6, unit = TimeUnit.HOURS)
  void generatedPaymentsAreRightOrReported(@TempDir Path directory) {
    List<String> failures = new ArrayList<>();
    new OutageSearch(directory)
        .violations(Programs.seeds("1..25").stream())
        .forEach(violation -> {
          System.out.println(violation);
          failures.add(violation.seed() + " " + violation.rule());
        });
    assertThat(failures).isEmpty();
  }
}
