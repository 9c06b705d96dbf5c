package io.raftoral.simulation.laws;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.simulation.laws.Program.Topology;
import io.raftoral.simulation.laws.UpgradeCase.Era;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class UpgradeLawsTest {
  private static final List<Long> SAMPLE = LongStream.rangeClosed(55, 62).boxed().toList();

  @Test
  @Tag("long")
  void sampledStoredRunsAreUnaffectedByAnUpgrade(@TempDir Path directory) {
    UpgradeSearch search = new UpgradeSearch(directory);

    assertThat(search.violations(SAMPLE.stream())).isEmpty();
    assertThat(List.of(search.comparedUpgrades, search.killsInFlight, search.killsInBackoff))
        .as("%s", search)
        .doesNotContain(0);
  }

  @Test
  void theSampleHasEveryEraAndTopology() {
    List<UpgradeCase> cases = SAMPLE.stream().map(UpgradeCase::of).toList();

    assertThat(cases).map(UpgradeCase::era).containsOnly(Era.values());
    assertThat(cases).map(each -> each.program().topology()).containsOnly(Topology.values());
  }

  @Test
  void thePlantedBugsStillApply() throws ClassNotFoundException {
    assertThat(PlantedUpgradeBug.plantAll()).isNotNull();
  }
}
