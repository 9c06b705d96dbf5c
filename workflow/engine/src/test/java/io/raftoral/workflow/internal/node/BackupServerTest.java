package io.raftoral.workflow.internal.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftoral.raft.driver.ImageView;
import io.raftoral.raft.driver.StateMachine.SnapshotView;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.internal.wire.Answer;
import org.junit.jupiter.api.Test;

/** Tests the limit on the snapshot views that a node keeps open for backups in progress. */
class BackupServerTest extends RequestServerFixture {
  private final BackupServer backups = new BackupServer(replica, members(), threads);

  /**
   * Returns a view with several parts, which therefore stays open after its first part has been
   * read.
   */
  private static SnapshotView largeView() {
    return new ImageView(FakeReplica.APPLIED, new byte[2 << 20]);
  }

  @Test
  void aViewThatIsStillBeingOpenedCountsTowardsTheLimit() {
    fillAllButOne();
    replica.onOpenView =
        () -> {
          // Another request arrives while the last view is being opened.
          replica.onOpenView = BackupServerTest::largeView;
          assertOverloaded();
          return largeView();
        };
    assertThat(backups.openBackup()).isInstanceOf(Answer.BackupPart.class);
    assertOverloaded();
  }

  @Test
  void aViewThatCannotBeOpenedUsesNoCapacity() {
    fillAllButOne();
    replica.onOpenView =
        () -> {
          throw new IllegalStateException("the disk failed");
        };
    assertThatThrownBy(backups::openBackup).hasMessage("the disk failed");
    replica.onOpenView = BackupServerTest::largeView;
    assertThat(backups.openBackup()).isInstanceOf(Answer.BackupPart.class);
    assertOverloaded();
  }

  @Test
  void fullyReadViewsAreReleasedForNewBackups() {
    for (int i = 0; i < 3 * BackupServer.MAX_OPEN_VIEWS; i++) {
      assertThat(backups.openBackup()).isInstanceOf(Answer.BackupPart.class);
    }
  }

  private void fillAllButOne() {
    replica.onOpenView = BackupServerTest::largeView;
    for (int i = 1; i < BackupServer.MAX_OPEN_VIEWS; i++) {
      var _ = backups.openBackup();
    }
  }

  private void assertOverloaded() {
    assertThatThrownBy(backups::openBackup)
        .isInstanceOfSatisfying(
            RefusedException.class,
            refused -> assertThat(refused.code()).isEqualTo(RefusedException.Code.OVERLOADED));
  }
}
