package io.raftoral.simulation.junit;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.ReplayReport;
import io.raftoral.workflow.Replayer;
import io.raftoral.workflow.StartOptions;
import io.raftoral.workflow.UpdateFailedException;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.internal.wire.Format;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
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
  private static final String BACKUP = "runs.backup";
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
    new ReleasedJars(release).run(Recorder.class, format, directory);

    assertThat(replay(directory, Integer.parseInt(format), false)).isEmpty();

    if (release.equals("0.6.0")) {
      // The control: 0.7.0 accepted the first value, and reworded the refusal of the second.
      new ReleasedJars("0.7.0").run(ReleasedReplay.class, format, directory);
      List<String> failures = Files.readAllLines(directory.resolve(FAILURES));
      System.out.println("0.7.0 cannot replay " + failures.size() + " runs of 0.6.0");
      assertThat(failures)
          .anyMatch(each -> each.startsWith("edition2 ASSIGN_IN_HANDLER DefaultingGetter:"))
          .anyMatch(each -> each.startsWith("edition2 ASSIGN LostComparator:"));
    }
  }

  private static int newestEdition(int format) {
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

  static final class Recorder {
    private Recorder() {}

    public static void main(String[] args) throws Exception {
      Path directory = Path.of(args[1]);
      int format = Integer.parseInt(args[0]);
      UnhappyPaths paths = new UnhappyPaths(UnhappyValues.load(directory), true);
      SimulatedCluster.Builder builder =
          SimulatedCluster.of(1)
              .register(paths.types(newestEdition(format)).toArray(WorkflowType<?, ?>[]::new));
      if (format < newestFormat()) {
        ClusterStepper.configure(builder, config -> config.withFormat(format));
      }
      try (VirtualCluster cluster = builder.open()) {
        var _ =
            cluster
                .client()
                .start(UnhappyPaths.SINK, UnhappyPaths.SINK, "\"\"", StartOptions.DEFAULT);
        for (String id : paths.ids(newestEdition(format))) {
          var _ = cluster.client().start(id.split(" ", 2)[0], id, "\"\"", StartOptions.DEFAULT);
          if (UnhappyPaths.needsUpdate(id)) {
            update(cluster, id);
          }
        }
        cluster.advance(Duration.ofMinutes(1));
        assertThat(cluster.engine(1).views().format()).isEqualTo(format);
        assertThat(paths.ids(newestEdition(format)).stream().map(cluster::describe))
            .noneMatch(run -> run.summary().status().ended());
        new ClusterStepper(cluster).backUp(directory.resolve(BACKUP));
      }
    }

    /** Uses reflection, because javac would inline this build's constant. */
    private static int newestFormat() throws ReflectiveOperationException {
      return Format.class.getField("NEWEST").getInt(null);
    }

    private static void update(VirtualCluster cluster, String id) {
      try {
        var _ = cluster.client().handle(id).update("update", Object.class, "");
      } catch (UpdateFailedException _) {
        // The journal has the failure.
      }
    }
  }

  static final class ReleasedReplay {
    private ReleasedReplay() {}

    public static void main(String[] args) throws Exception {
      Path directory = Path.of(args[1]);
      Files.write(directory.resolve(FAILURES), replay(directory, Integer.parseInt(args[0]), true));
    }
  }
}
