package io.raftoral.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Test;

/** Tests how a member's responses change its replication progress. */
class ProgressTest {
  private static final RaftInvariantViolation.Place VIOLATIONS =
      (index, rule) -> new RaftInvariantViolation(1, 3, index, rule);

  private static Progress progress(long next) {
    return progress(next, 2, 0);
  }

  private static Progress progress(long next, int maxMessages, long maxBytes) {
    return new Progress(
        next, RaftConfig.defaults(1).withMaxInFlight(maxMessages, maxBytes), VIOLATIONS);
  }

  private static Progress replicating(long match) {
    Progress progress = progress(match + 1);
    progress.maybeUpdate(match);
    progress.becomeReplicate();
    return progress;
  }

  @Test
  void probingSendsOneAppendAndWaits() {
    Progress progress = progress(5);
    assertThat(progress.state()).isEqualTo(Status.Replication.PROBE);
    assertThat(progress.isPaused()).isFalse();
    progress.sentEntries(0, 0);
    assertThat(progress.isPaused()).as("an empty probe does not pause appends").isFalse();
    progress.sentEntries(3, 30);
    assertThat(progress.isPaused()).isTrue();
    assertThat(progress.next()).isEqualTo(5);
    progress.resume();
    assertThat(progress.isPaused()).isFalse();
  }

  @Test
  void aMemberThatAnswersOnlyHeartbeatsSoonGetsEmptyProbes() {
    Progress progress = progress(5);
    int sent = 0;
    for (int heartbeat = 0; heartbeat < 100; heartbeat++) {
      progress.resume();
      int entries = progress.acceptsEntries() ? 1 : 0;
      progress.sentEntries(entries, entries);
      sent += entries;
      assertThat(progress.isPaused()).isTrue();
    }
    assertThat(sent).isEqualTo(16);
    assertThat(progress.maybeDecrease(4, 2)).isTrue();
    assertThat(progress.acceptsEntries()).isTrue();
  }

  @Test
  void replicatingRunsAheadWithinTheWindow() {
    Progress progress = replicating(4);
    progress.sentEntries(3, 30);
    assertThat(progress.next()).isEqualTo(8);
    assertThat(progress.isPaused()).isFalse();
    progress.sentEntries(1, 10);
    assertThat(progress.isPaused()).isTrue();
    assertThat(progress.status(2, false).inFlightMessages()).isEqualTo(2);
    assertThat(progress.status(2, false).inFlightBytes()).isEqualTo(40);
    progress.maybeUpdate(7);
    progress.free(7);
    assertThat(progress.isPaused()).isFalse();
    assertThat(progress.status(2, false).inFlightMessages()).isEqualTo(1);
    progress.becomeProbe();
    assertThat(progress.next()).isEqualTo(8);
    assertThat(progress.status(2, false).inFlightMessages()).isZero();
  }

  @Test
  void appendOverAFullWindowThrowsWithNodeTermAndIndex() {
    Progress progress = replicating(4);
    progress.sentEntries(1, 1);
    progress.sentEntries(1, 1);
    assertThatThrownBy(() -> progress.sentEntries(1, 1))
        .isInstanceOf(RaftInvariantViolation.class)
        .hasMessage(
            "node 1, term 3, index 7: flow control: an append was sent although the window is full");
  }

  @Test
  void anEmptyAppendWithAFullWindowLeavesItPaused() {
    Progress progress = replicating(4);
    progress.sentEntries(1, 1);
    progress.sentEntries(1, 1);
    progress.resume();
    progress.sentEntries(0, 0);
    assertThat(progress.isPaused()).isTrue();
  }

  @Test
  void pendingSnapshotPausesAppends() {
    Progress progress = replicating(4);
    progress.becomeSnapshot(9);
    assertThat(progress.isPaused()).isTrue();
    assertThat(progress.status(2, false).pendingSnapshot()).isEqualTo(9);
    assertThat(progress.next()).isEqualTo(10);
    assertThatThrownBy(() -> progress.sentEntries(1, 1))
        .isInstanceOf(RaftInvariantViolation.class)
        .hasMessage(
            "node 1, term 3, index 10: flow control: an append was sent while a snapshot is in flight");
    progress.becomeProbe();
    assertThat(progress.next()).as("after a delivered snapshot").isEqualTo(10);
    assertThat(progress.status(2, false).pendingSnapshot()).isZero();
    progress.becomeSnapshot(20);
    progress.snapshotFailed();
    progress.becomeProbe();
    assertThat(progress.next()).as("after a failed snapshot").isEqualTo(5);
    progress.maybeUpdate(15);
    progress.becomeSnapshot(12);
    progress.becomeProbe();
    assertThat(progress.next()).as("an append overtook the snapshot").isEqualTo(16);
  }

  @Test
  void matchIndexIsMonotonicAndAdvancesTheNextIndex() {
    Progress progress = progress(5);
    assertThat(progress.maybeUpdate(7)).isTrue();
    assertThat(progress.next()).isEqualTo(8);
    assertThat(progress.maybeUpdate(7)).isFalse();
    assertThat(progress.maybeUpdate(3)).isFalse();
    assertThat(progress.match()).isEqualTo(7);
    Progress ahead = replicating(4);
    ahead.sentEntries(6, 1);
    ahead.maybeUpdate(5);
    assertThat(ahead.next()).isEqualTo(11);
  }

  @Test
  void rejectionWhileReplicatingResetsToTheMatchIndexUnlessStale() {
    Progress progress = replicating(4);
    progress.sentEntries(6, 1);
    assertThat(progress.maybeDecrease(4, 1)).isFalse();
    assertThat(progress.next()).isEqualTo(11);
    assertThat(progress.maybeDecrease(5, 1)).isTrue();
    assertThat(progress.next()).isEqualTo(5);
  }

  @Test
  void rejectionWhileProbingFollowsTheHintDownToTheMatchIndex() {
    Progress progress = progress(10);
    progress.sentEntries(1, 1);
    assertThat(progress.maybeDecrease(7, 3))
        .as("the rejection is not for the probe in flight")
        .isFalse();
    assertThat(progress.isPaused()).isTrue();
    assertThat(progress.maybeDecrease(9, 4)).isTrue();
    assertThat(progress.next()).isEqualTo(5);
    assertThat(progress.isPaused()).isFalse();
    progress.maybeUpdate(3);
    assertThat(progress.maybeDecrease(4, 1)).isTrue();
    assertThat(progress.next()).isEqualTo(4);
    Progress high = progress(10);
    assertThat(high.maybeDecrease(9, 30)).isTrue();
    assertThat(high.next()).as("a hint never raises the next index").isEqualTo(9);
  }

  @Test
  void commitIndexIsSentOnceAndOnlyForEntriesAlreadySent() {
    Progress progress = replicating(4);
    assertThat(progress.canBumpCommit(1)).isTrue();
    progress.sentCommit(3);
    assertThat(progress.canBumpCommit(3)).isFalse();
    assertThat(progress.canBumpCommit(4)).isTrue();
    progress.sentCommit(4);
    assertThat(progress.canBumpCommit(9))
        .as("the member was sent no entry after index 4")
        .isFalse();
    progress.sentEntries(5, 1);
    assertThat(progress.canBumpCommit(9)).isTrue();
    progress.sentCommit(9);
    progress.maybeDecrease(9, 4);
    progress.becomeProbe();
    progress.maybeUpdate(8);
    assertThat(progress.canBumpCommit(8))
        .as("the commit index sent earlier may have been lost")
        .isTrue();
  }

  @Test
  void backtrackingLowersTheSentCommitIndex() {
    Progress probing = replicating(4);
    probing.sentEntries(5, 1);
    probing.sentCommit(9);
    probing.becomeProbe();
    probing.maybeUpdate(5);
    assertThat(probing.canBumpCommit(5)).isTrue();
    Progress refused = replicating(4);
    refused.sentEntries(5, 1);
    refused.sentCommit(9);
    refused.maybeDecrease(9, 0);
    refused.maybeUpdate(5);
    assertThat(refused.canBumpCommit(5)).isTrue();
    Progress probeRefused = progress(10);
    probeRefused.sentCommit(9);
    probeRefused.maybeDecrease(9, 4);
    probeRefused.maybeUpdate(5);
    assertThat(probeRefused.canBumpCommit(5)).isTrue();
  }

  @Test
  void roundsAndActivityAreRemembered() {
    Progress progress = progress(1);
    progress.confirmRound(5);
    progress.confirmRound(3);
    assertThat(progress.confirmedRound()).isEqualTo(5);
    assertThat(progress.recentlyActive()).isFalse();
    progress.recentlyActive(true);
    assertThat(progress.recentlyActive()).isTrue();
    progress.pause();
    assertThat(progress.isPaused()).isTrue();
    assertThatThrownBy(() -> progress(0))
        .isInstanceOf(RaftInvariantViolation.class)
        .hasMessage("node 1, term 3, index 0: flow control: the next index must be at least 1");
  }

  @Test
  void theWindowIsBoundedByCount() {
    Progress progress = progress(1, 20, 0);
    progress.becomeReplicate();
    for (int sent = 0; sent < 20; sent++) {
      assertThat(progress.isWindowFull()).isFalse();
      progress.sentEntries(1, 1);
    }
    assertThat(progress.isWindowFull()).isTrue();
    progress.free(1);
    assertThat(progress.isWindowFull()).isFalse();
  }

  @Test
  void theWindowIsBoundedByBytesToo() {
    Progress progress = progress(1, 100, 50);
    progress.becomeReplicate();
    progress.sentEntries(1, 49);
    assertThat(progress.isWindowFull()).isFalse();
    progress.sentEntries(1, 1);
    assertThat(progress.isWindowFull()).isTrue();
    progress.free(1);
    assertThat(progress.isWindowFull()).isFalse();
  }
}
