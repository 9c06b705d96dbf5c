package io.raftoral.simulation.junit;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.ReplayReport;
import io.raftoral.workflow.Replayer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Records the journals of {@link UnhappyPaths} with a release's jars, and replays them with this
 * build. A failure means that a change needs a {@code RecordedRule}. {@code -Dshapes.count} and
 * {@code -Dshapes.seed} explore more values.
 */
class UnhappyPathsIT {
  static final String BACKUP = "runs.backup";
  private static final Path RECORDER = Path.of("src/test/resources/released/Recorder.java");
  private static final String FAILURES = "failures.txt";

  /** During an upgrade, a release also writes the format of its predecessor. */
  @ParameterizedTest
  @CsvSource({
    "0.6.0, 6",
    "0.7.0, 6",
    "0.7.0, 7",
    "0.8.0, 7",
    "0.8.0, 8",
    "0.9.0, 8",
    "0.9.0, 9",
    "0.10.0, 9",
    "0.10.0, 10"
  })
  @Timeout(value = 1, unit = TimeUnit.HOURS)
  void caughtFailuresReplayAsTheyRan(String release, String format, @TempDir Path directory)
      throws Exception {
    var _ = ClassShape.compileRandom(directory);
    new ReleasedJars("0.10.0").compile(RECORDER, directory);
    new ReleasedJars(release).run("Recorder", format, directory);

    assertThat(replay(directory, Integer.parseInt(format), false)).isEmpty();

    if (release.equals("0.6.0")) {
      // The control: 0.7.0 accepted the first value, and reworded the refusal of the second.
      // Its replay calls a method that today's RocksDB lacks.
      ReleasedJars.useLibrary("org.rocksdb:rocksdbjni:11.8.1", directory);
      new ReleasedJars("0.7.0").run("UnhappyPathsIT$ReleasedReplay", format, directory);
      List<String> failures = Files.readAllLines(directory.resolve(FAILURES));
      System.out.println("0.7.0 cannot replay " + failures.size() + " runs of 0.6.0");
      assertThat(failures)
          .anyMatch(each -> each.startsWith("edition2 ASSIGN_IN_HANDLER DefaultingGetter:"))
          .anyMatch(each -> each.startsWith("edition2 ASSIGN LostComparator:"));
    }
  }

  static int newestEdition(int format) {
    return format >= 9 ? 3 : 2;
  }

  private static List<String> replay(Path directory, int format, boolean onRelease)
      throws Exception {
    UnhappyPaths paths = new UnhappyPaths(UnhappyValues.load(directory), onRelease);
    Replayer replayer = Replayer.ofBackup(directory.resolve(BACKUP));
    paths.types(newestEdition(format)).forEach(replayer::register);
    ReplayReport report = replayer.replay();
    System.out.println(report.replayedRuns() + " runs replayed");
    assertThat(report.replayedRuns() + report.failedRuns())
        .isGreaterThan(paths.ids(newestEdition(format)).size());
    return report.failures().stream()
        .map(each -> each.workflowId() + ": " + each.problem().message().replace('\n', ' '))
        .toList();
  }

  static final class ReleasedReplay {
    private ReleasedReplay() {}

    public static void main(String[] args) throws Exception {
      Path directory = Path.of(args[1]);
      Files.write(directory.resolve(FAILURES), replay(directory, Integer.parseInt(args[0]), true));
    }
  }
}
