package io.raftoral.benchmarks.features;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.benchmarks.features.FeatureNode.Via;
import java.nio.file.Path;
import java.util.SplittableRandom;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@NullMarked
@Tag("long")
class FeatureTest {
  /** Each measurement checks its own results. The other interfaces need a complete build. */
  @Test
  void everyRowHasTheRightResultsInJavaAndOverHttp(@TempDir Path directory) throws Exception {
    SplittableRandom seeds = new SplittableRandom(1);
    try (FeatureNode node = new FeatureNode(Path.of(".."), directory)) {
      for (Feature feature : Feature.ALL) {
        for (Via via : feature.interfaces()) {
          if (via == Via.JAVA || via == Via.HTTP) {
            assertThat(feature.measure(node, via, 3, seeds.nextLong()))
                .as("%s via %s", feature.name(), via)
                .isPositive();
          }
        }
      }
    }
  }
}
