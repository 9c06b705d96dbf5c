package io.raftoral.simulation.junit;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.raft.driver.StateMachine;
import io.raftoral.workflow.Backup;
import io.raftoral.workflow.StartOptions;
import io.raftoral.workflow.UpdateFailedException;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.wire.Answer;
import io.raftoral.workflow.wire.BackupFile;
import io.raftoral.workflow.wire.Format;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/**
 * Records the runs of UnhappyPaths into a backup. It uses internal classes of releases 0.6.0 to
 * 0.10.0, so UnhappyPathsIT compiles it against the last of them.
 */
final class Recorder {
  private Recorder() {}

  public static void main(String[] args) throws Exception {
    int format = Integer.parseInt(args[0]);
    Path directory = Path.of(args[1]);
    int edition = UnhappyPathsIT.newestEdition(format);
    UnhappyPaths paths = new UnhappyPaths(UnhappyValues.load(directory), true);
    List<String> ids = paths.ids(edition);
    SimulatedCluster.Builder builder =
        SimulatedCluster.of(1).register(paths.types(edition).toArray(WorkflowType<?, ?>[]::new));
    // Uses reflection, because javac would inline the constant.
    if (format < Format.class.getField("NEWEST").getInt(null)) {
      builder.engineConfig = config -> config.withFormat(format);
    }
    try (VirtualCluster cluster = builder.open()) {
      cluster.client().start(UnhappyPaths.SINK, UnhappyPaths.SINK, "\"\"", StartOptions.DEFAULT);
      for (String id : ids) {
        cluster.client().start(id.split(" ", 2)[0], id, "\"\"", StartOptions.DEFAULT);
        if (UnhappyPaths.needsUpdate(id)) {
          update(cluster, id);
        }
      }
      cluster.advance(Duration.ofMinutes(1));
      assertThat(cluster.engine(1).views().format()).isEqualTo(format);
      assertThat(ids.stream().map(cluster::describe))
          .noneMatch(run -> run.summary().status().ended());
      backUp(cluster, directory.resolve(UnhappyPathsIT.BACKUP));
    }
  }

  private static void update(VirtualCluster cluster, String id) {
    try {
      cluster.client().handle(id).update("update", Object.class, "");
    } catch (UpdateFailedException _) {
      // The journal has the failure.
    }
  }

  private static void backUp(VirtualCluster cluster, Path file) {
    StateMachine.SnapshotView view = cluster.engine(1).backupView();
    long index = view.metadata().index();
    long term = view.metadata().term();
    byte[] header =
        BackupFile.header(
            new Backup(
                "backup", "simulated", "simulated", "n1", cluster.now(), index, term, term, 0));
    BackupFile.fetch(
        file,
        false,
        request -> {
          var part = view.read(request.cursor(), 1 << 20);
          return new Answer.BackupPart(
              "view", header, part.data(), part.last() ? new byte[0] : part.next());
        });
    view.close();
  }
}
