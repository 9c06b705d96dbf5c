package io.raftoral.raft.driver;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import io.raftoral.raft.message.Entry;
import io.raftoral.raft.message.Message;
import java.util.List;
import org.junit.jupiter.api.Test;

class CommitNotificationsTest {
  private static final Message HEARTBEAT = new Message.Heartbeat(1, 2, 5, 7, 1);

  private static final long ENTRY_INTERVAL_NANOS = 700_000;

  private final ManualClockHost clock = new ManualClockHost();
  private final CommitNotifications commitNotifications = new CommitNotifications(clock);

  private static Message append(long to, long commit, Entry... entries) {
    return new Message.AppendRequest(1, to, 5, 9, 5, commit, List.of(entries));
  }

  private static Entry entry() {
    return new Entry.Normal(5, 10, new byte[3]);
  }

  /** Sends entries at intervals of {@code gapNanos}. */
  private void entriesEvery(long gapNanos) {
    for (int i = 0; i < 100; i++) {
      clock.nanos += gapNanos;
      commitNotifications.filterOutgoing(List.of(append(4, 7, entry())));
    }
  }

  @Test
  void commitNotificationIsSentImmediatelyWhenEntriesAreRare() {
    assertThat(commitNotifications.filterOutgoing(List.of(append(2, 8))))
        .containsExactly(append(2, 8));
    entriesEvery(ENTRY_INTERVAL_NANOS);
    entriesEvery(CommitNotifications.MAX_HELD_NANOS);
    assertThat(commitNotifications.filterOutgoing(List.of(append(2, 8))))
        .containsExactly(append(2, 8));
    assertThat(commitNotifications.hasDelayed()).isFalse();
  }

  @Test
  void commitNotificationIsDelayedWhenEntriesAreFrequent() {
    entriesEvery(ENTRY_INTERVAL_NANOS);
    assertThat(commitNotifications.filterOutgoing(List.of(append(2, 8), HEARTBEAT, append(3, 8))))
        .containsExactly(HEARTBEAT);
    assertThat(commitNotifications.due()).isEmpty();
    assertThat(clock.wakesWithinNanos).isCloseTo(2 * ENTRY_INTERVAL_NANOS, within(10L));
    clock.nanos += clock.wakesWithinNanos;
    assertThat(commitNotifications.due()).containsExactly(append(2, 8), append(3, 8));
    assertThat(commitNotifications.hasDelayed()).isFalse();
  }

  @Test
  void newerNotificationReplacesTheOlderWithoutExtendingTheDelay() {
    entriesEvery(ENTRY_INTERVAL_NANOS);
    assertThat(commitNotifications.filterOutgoing(List.of(append(2, 7)))).isEmpty();
    assertThat(commitNotifications.due()).isEmpty();
    clock.nanos += clock.wakesWithinNanos - 1;
    assertThat(commitNotifications.filterOutgoing(List.of(append(2, 8)))).isEmpty();
    clock.nanos++;
    assertThat(commitNotifications.due()).containsExactly(append(2, 8));
  }

  @Test
  void onlyAWaitingFollowerIsNotifiedImmediately() {
    entriesEvery(ENTRY_INTERVAL_NANOS);
    commitNotifications.await(2, 8);
    commitNotifications.await(2, 10);
    assertThat(commitNotifications.filterOutgoing(List.of(append(2, 7), append(3, 7))))
        .as("no follower waits for index 7")
        .isEmpty();
    assertThat(commitNotifications.filterOutgoing(List.of(append(2, 8), append(3, 8))))
        .containsExactly(append(2, 8));
    assertThat(commitNotifications.filterOutgoing(List.of(append(2, 10), append(3, 10))))
        .containsExactly(append(2, 10));
    assertThat(commitNotifications.filterOutgoing(List.of(append(2, 11))))
        .as("node 2 has been notified of every commit that it waited for")
        .isEmpty();
    clock.nanos += CommitNotifications.MAX_HELD_NANOS;
    assertThat(commitNotifications.due()).containsExactly(append(2, 11), append(3, 10));
  }

  @Test
  void followerStopsWaitingAfterAnAppendReportsTheCommitOrTheTermChanges() {
    entriesEvery(ENTRY_INTERVAL_NANOS);
    commitNotifications.await(2, 8);
    assertThat(commitNotifications.filterOutgoing(List.of(append(2, 8, entry())))).hasSize(1);
    assertThat(commitNotifications.filterOutgoing(List.of(append(2, 9)))).isEmpty();
    commitNotifications.await(3, 9);
    commitNotifications.reset();
    assertThat(commitNotifications.filterOutgoing(List.of(append(3, 9)))).isEmpty();
  }

  @Test
  void appendSupersedesTheFollowersDelayedNotification() {
    entriesEvery(ENTRY_INTERVAL_NANOS);
    assertThat(commitNotifications.filterOutgoing(List.of(append(2, 8), append(3, 8)))).isEmpty();
    Message entries = append(2, 8, entry());
    assertThat(commitNotifications.filterOutgoing(List.of(entries))).containsExactly(entries);
    clock.nanos += CommitNotifications.MAX_HELD_NANOS;
    assertThat(commitNotifications.due()).containsExactly(append(3, 8));
  }

  @Test
  void aSlowClusterDelaysNotificationsUntilTheyAreExpedited() {
    entriesEvery(6_000_000);
    assertThat(commitNotifications.filterOutgoing(List.of(append(2, 8)))).isEmpty();
    clock.nanos += 6_000_000;
    assertThat(commitNotifications.due()).isEmpty();
    assertThat(commitNotifications.isDelayLong()).isTrue();

    commitNotifications.expedite();

    assertThat(commitNotifications.due()).containsExactly(append(2, 8));
    assertThat(commitNotifications.filterOutgoing(List.of(append(3, 8), append(2, 9))))
        .as("a slower follower learns of the same commit at once")
        .containsExactly(append(3, 8));
  }

  @Test
  void aFollowersReadEndsALongDelay() {
    entriesEvery(6_000_000);
    Message read = new Message.ReadIndexResponse(1, 2, 5, 1, 8);

    assertThat(commitNotifications.filterOutgoing(List.of(append(2, 8), read)))
        .containsExactly(read);
    assertThat(commitNotifications.due()).containsExactly(append(2, 8));
  }
}
