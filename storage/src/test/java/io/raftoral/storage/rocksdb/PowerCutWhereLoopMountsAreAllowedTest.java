package io.raftoral.storage.rocksdb;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.storage.LogLayout;
import io.raftoral.storage.testing.LoopDisk;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/**
 * Simulates power loss under a real writer process, on a {@link LoopDisk} that loses unsynced data.
 * Skipped where loop mounts are unavailable; {@link DamagedFilesTest} truncates files instead.
 *
 * <p>{@code -Draftoral.storage.powerCuts=N} sets the number of power losses.
 */
@EnabledOnOs(OS.LINUX)
@Order(2)
@Tag("long")
class PowerCutWhereLoopMountsAreAllowedTest {
  private static final int CUTS = Integer.getInteger("raftoral.storage.powerCuts", 20);
  private static final long SEED = Long.getLong("raftoral.storage.seed", 1);

  @TempDir private Path temporary;

  @Test
  void acknowledgedWritesSurviveEveryPowerLoss() throws Exception {
    try (LoopDisk disk = LoopDisk.create(temporary.resolve("disk"), temporary.resolve("mounted"))) {
      CrashSequence sequence =
          new CrashSequence(
              new CrashProcesses(temporary),
              disk.path().resolve("data"),
              SEED,
              List.of(LogLayout.values()),
              process -> {
                LoopDisk.freeze(process.pid());
                disk.shutDown();
                CrashSequence.kill(process);
                disk.mountAgain();
              });
      for (int cut = 1; cut <= CUTS; cut++) {
        sequence.crashAndVerify(cut);
        if (cut % 50 == 0) {
          System.out.println(cut + " of " + CUTS + " power cuts");
        }
      }
      System.out.println(CUTS + " power cuts: " + sequence.survived() + " log operations survived");
      assertThat(sequence.survived()).isGreaterThan(CUTS);
    }
  }
}
