package io.raftoral.raft.driver;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftoral.raft.RaftInvariantViolation;
import io.raftoral.raft.Ready;
import io.raftoral.raft.driver.DriverConfig.DriverLimits;
import io.raftoral.raft.driver.LogStore.LogWrite;
import io.raftoral.raft.membership.ConfState;
import io.raftoral.raft.message.Entry;
import io.raftoral.raft.message.HardState;
import io.raftoral.raft.message.Message;
import io.raftoral.raft.message.Snapshot;
import io.raftoral.raft.message.SnapshotMetadata;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

class PersistenceTest {
  private static final long SNAPSHOT_ID = HardState.foundedBy(5) | 7;
  private final TestDisk.LogImage log = new TestDisk.LogImage();
  private final Persistence persistence = open();

  private Persistence open() {
    log.persisted(new LogWrite(1, new HardState(1, 1, 0), null, List.of(), true));
    DriverConfig config =
        DriverConfig.defaults(1).withLimits(DriverLimits.DEFAULTS.withWrites(2, 10_000));
    return new Persistence(
        config, 1, log, SnapshotMetadata.EMPTY, 0, ConfState.EMPTY, false, 0, () -> null);
  }

  /**
   * A node that receives its first snapshot.
   *
   * @param ownId its bootstrap ID
   * @param isRival whether that ID excludes the snapshot's series of elections
   * @param entries the length of its log
   * @param isWriting whether its last write is still in flight
   */
  record Receiver(long ownId, boolean isRival, long entries, boolean isWriting) {}

  static List<Receiver> receivers() {
    List<Receiver> receivers = new ArrayList<>();
    for (long entries = 0; entries <= 2; entries++) {
      for (boolean isWriting : List.of(false, true)) {
        for (long id : List.of(SNAPSHOT_ID, 0L, HardState.foundedBy(5), HardState.foundedBy(6))) {
          receivers.add(new Receiver(id, false, entries, isWriting));
        }
        for (long ms : List.of(4L, 6L)) {
          long inSameSeries = HardState.foundedBy(ms) | 7;
          receivers.add(new Receiver(inSameSeries, false, entries, isWriting));
        }
        for (long id : List.of(SNAPSHOT_ID - 1, SNAPSHOT_ID + 1, HardState.foundedBy(4))) {
          receivers.add(new Receiver(id, true, entries, isWriting));
        }
      }
    }
    return receivers;
  }

  @ParameterizedTest
  @MethodSource("receivers")
  void aFirstSnapshotKeepsItsBootstrapIdAndLendsItToNoRivalsEntries(Receiver receiver) {
    prepareFirstSnapshot(receiver);

    assertThat(bootstrapIdWithStateAt(5, 3)).isEqualTo(SNAPSHOT_ID);
    assertThat(bootstrapIdWithStateAt(0, 0) != SNAPSHOT_ID)
        .isEqualTo(receiver.isRival && receiver.entries > 0);
    assertThat(bootstrapIdWithStateAt(0, 0)).isPositive();
  }

  /** A log store may reject a negative ID, and 0.7.0 stops if the ID is not its leader's. */
  @ParameterizedTest
  @MethodSource("receivers")
  void storesAFirstSnapshotsPlainBootstrapIdUnlessTheLogHasARivalsEntries(Receiver receiver) {
    prepareFirstSnapshot(receiver);

    long stored = log.hardState().founding();
    assertThat(stored).isPositive();
    assertThat(stored != SNAPSHOT_ID).isEqualTo(receiver.isRival && receiver.entries > 0);
  }

  /** Completes the writes that precede the installation of the state. */
  private void prepareFirstSnapshot(Receiver receiver) {
    HardState own = new HardState(2, 1, 0, receiver.ownId);
    persistence.add(ready(1, own, null, entries(2, 1, receiver.entries), ack(1)));
    persistence.next();
    if (!receiver.isWriting) {
      persistence.written();
    }
    List<Long> idsAtInstall = new ArrayList<>();
    persistence.beforeInstall(SNAPSHOT_ID, () -> idsAtInstall.add(bootstrapIdWithStateAt(5, 3)));
    Snapshot snapshot = new Snapshot(new SnapshotMetadata(5, 3, ConfState.EMPTY), new byte[0]);
    persistence.add(ready(2, new HardState(3, 0, 5, SNAPSHOT_ID), snapshot, List.of()));
    if (persistence.hasNext()) {
      persistence.next();
      if (receiver.isWriting) {
        persistence.written();
      }
      persistence.written();
    }
    assertThat(idsAtInstall).containsExactly(SNAPSHOT_ID);
  }

  /** A group from a release without IDs has an ID without random bits. */
  @ParameterizedTest
  @ValueSource(longs = {0, 7})
  void keepsTheLeadersBootstrapIdAfterACrashDuringCatchUp(long randomBits) {
    long id = HardState.foundedBy(1) | randomBits;
    HardState state = new HardState(3, 0, 0, id).withAmnesia();
    log.persisted(new LogWrite(1, state, null, List.of(), true));

    assertThat(bootstrapIdWithStateAt(5, 3)).isEqualTo(id);
  }

  private long bootstrapIdWithStateAt(long index, long term) {
    SnapshotMetadata state = new SnapshotMetadata(index, term, ConfState.EMPTY);
    DriverConfig config = DriverConfig.defaults(1);
    return new Persistence(config, 1, log, state, 0, ConfState.EMPTY, true, 0, () -> null)
        .hardState()
        .founding();
  }

  @Test
  void mergesQueuedReadysIntoOneWrite() {
    assertThat(persistence.add(ready(1, new HardState(2, 1, 0), null, entries(2, 1, 2), ack(1))))
        .isFalse();
    assertThat(persistence.add(ready(2, null, null, entries(2, 3, 3), ack(2)))).isFalse();
    assertThat(persistence.add(ready(3, new HardState(3, 0, 1), null, List.of(), ack(3))))
        .isFalse();
    Persistence.Part part = persistence.next();
    assertThat(part.write.hardState()).isEqualTo(new HardState(3, 0, 1));
    assertThat(part.write.entries()).isEqualTo(entries(2, 1, 3));
    assertThat(part.write.sync()).isTrue();
    assertThat(part.number).isEqualTo(3);
    assertThat(part.messages).containsExactly(ack(1), ack(2), ack(3));
    assertThat(persistence.hasNext()).isFalse();
    assertThat(persistence.written()).isSameAs(part);
    assertThat(persistence.isIdle()).isTrue();
  }

  @Test
  void letsLaterEntriesReplaceEarlierOnes() {
    persistence.add(ready(1, null, null, entries(1, 5, 9)));
    persistence.add(ready(2, null, null, entries(2, 7, 7)));
    persistence.add(ready(3, null, null, entries(3, 8, 8)));
    List<Entry> written = persistence.next().write.entries();
    assertThat(written).extracting(Entry::index).containsExactly(5L, 6L, 7L, 8L);
    assertThat(written).extracting(Entry::term).containsExactly(1L, 1L, 2L, 3L);
    persistence.add(ready(4, null, null, entries(3, 9, 12)));
    persistence.add(ready(5, null, null, entries(4, 8, 8)));
    assertThat(persistence.next().write.entries()).isEqualTo(entries(4, 8, 8));
  }

  @Test
  void findsAGapBetweenEntries() {
    persistence.add(ready(1, null, null, entries(1, 1, 2)));
    persistence.add(ready(2, null, null, entries(1, 4, 4)));
    assertThatThrownBy(persistence::next)
        .isInstanceOf(RaftInvariantViolation.class)
        .hasMessageContaining("gap");
  }

  @Test
  void holdsASnapshotBackUntilTheStateMachineHasIt() {
    persistence.add(ready(1, null, null, entries(1, 1, 2)));
    persistence.add(ready(2, new HardState(2, 0, 50), snapshot(50), List.of(), ack(50)));
    persistence.add(ready(3, null, null, entries(2, 51, 52), ack(52)));
    Persistence.Part before = persistence.next();
    assertThat(before.number).isEqualTo(1);
    assertThat(before.write.snapshot()).isNull();
    assertThat(persistence.hasNext()).isFalse();
    persistence.restored(49);
    assertThat(persistence.hasNext()).isFalse();
    persistence.restored(50);
    Persistence.Part after = persistence.next();
    assertThat(after.number).isEqualTo(3);
    assertThat(after.write.snapshot()).isEqualTo(snapshot(50).metadata());
    assertThat(after.write.entries()).isEqualTo(entries(2, 51, 52));
    assertThat(after.messages).containsExactly(ack(50), ack(52));
  }

  @Test
  void includesTheCommitIndexInTheNextWrite() {
    log.persisted(new LogWrite(1, null, null, entries(1, 1, 7), true));
    assertThat(persistence.add(ready(1, new HardState(1, 1, 7), null, List.of()))).isTrue();
    assertThat(persistence.hasNext()).isFalse();
    persistence.add(ready(2, null, null, entries(1, 8, 8)));
    Persistence.Part part = persistence.next();
    assertThat(part.write.hardState()).isEqualTo(new HardState(1, 1, 7));
    persistence.written();
    assertThat(persistence.nextCommit()).isNull();
  }

  @Test
  void writesTheCommitIndexWithoutSyncWhenIdle() {
    persistence.add(ready(1, null, null, entries(1, 1, 1)));
    persistence.next();
    persistence.add(ready(2, new HardState(1, 1, 1), null, List.of()));
    assertThat(persistence.nextCommit()).as("while a write is in flight").isNull();
    persistence.written();
    Persistence.Part part = Objects.requireNonNull(persistence.nextCommit());
    assertThat(part.write)
        .isEqualTo(new LogWrite(1, new HardState(1, 1, 1), null, List.of(), false));
  }

  @Test
  void messagesWithoutAWriteWaitForInFlightWrites() {
    persistence.add(ready(1, null, null, entries(1, 1, 1), ack(1)));
    Persistence.Part part = persistence.next();
    assertThat(persistence.add(ready(2, null, null, List.of(), ack(2)))).isFalse();
    assertThat(persistence.hasNext()).isFalse();
    assertThat(part.number).isEqualTo(2);
    assertThat(part.messages).containsExactly(ack(1), ack(2));
    persistence.written();
    assertThat(persistence.add(ready(3, null, null, List.of(), ack(3))))
        .as("nothing to wait for")
        .isTrue();
  }

  @Test
  void splitsWritesAtTheSizeLimit() {
    for (int i = 1; i <= 4; i++) {
      persistence.add(ready(i, null, null, List.of(new Entry.Normal(1, i, new byte[4000]))));
    }
    persistence.add(ready(5, null, null, List.of(), ack(4)));
    Persistence.Part first = persistence.next();
    Persistence.Part second = persistence.next();
    assertThat(first.number).isEqualTo(2);
    assertThat(second.number).isEqualTo(5);
    assertThat(second.messages).containsExactly(ack(4));
    assertThat(persistence.hasNext()).isFalse();
  }

  @Test
  void writesTheCommitIndexNoLaterThanTheEntriesThatCameAfterIt() {
    persistence.add(ready(1, new HardState(1, 1, 7), null, List.of()));
    for (int i = 8; i <= 10; i++) {
      persistence.add(ready(i - 6, null, null, largeEntry(1, i)));
    }
    assertThat(persistence.next().write.hardState()).isEqualTo(new HardState(1, 1, 7));
    assertThat(persistence.next().write.hardState())
        .as("the hard state is already being written")
        .isNull();
  }

  @Test
  void storedCommitIndexNeverExceedsTheStoredLog() {
    for (int i = 1; i <= 5; i++) {
      persistence.add(
          ready(i, i == 1 ? new HardState(1, 1, 0) : null, null, largeEntry(1, i), ack(i)));
    }
    persistence.add(ready(6, new HardState(1, 1, 5), null, List.of()));
    assertThat(persistence.next().write.hardState()).isEqualTo(new HardState(1, 1, 2));
    assertThat(persistence.next().write.hardState()).isEqualTo(new HardState(1, 1, 4));
    assertThat(persistence.next().write.hardState()).isEqualTo(new HardState(1, 1, 5));
  }

  @Test
  void remembersTheCommitIndexWhenANewVoteFollows() {
    persistence.add(ready(1, null, null, largeEntry(1, 1)));
    persistence.add(ready(2, null, null, largeEntry(1, 2)));
    persistence.add(ready(3, null, null, largeEntry(1, 3)));
    persistence.add(ready(4, new HardState(1, 1, 3), null, List.of()));
    persistence.add(ready(5, new HardState(2, 3, 3), null, List.of(), ack(5)));
    assertThat(persistence.next().write.hardState())
        .as("the first write does not include the later vote")
        .isEqualTo(new HardState(1, 1, 2));
    assertThat(persistence.next().write.hardState()).isEqualTo(new HardState(2, 3, 3));
  }

  @Test
  void keepsTheNewestTermAndVoteWhenOnlyTheCommitIndexFollows() {
    persistence.add(ready(1, new HardState(1, 1, 0), null, largeEntry(1, 1), ack(1)));
    persistence.add(ready(2, new HardState(2, 3, 0), null, largeEntry(1, 2), ack(2)));
    persistence.add(ready(3, null, null, largeEntry(2, 3)));
    persistence.add(ready(4, new HardState(2, 3, 3), null, List.of()));
    assertThat(persistence.next().write.hardState()).isEqualTo(new HardState(2, 3, 2));
    assertThat(persistence.next().write.hardState()).isEqualTo(new HardState(2, 3, 3));
  }

  @Test
  void neverCommitsEntriesThatALaterWriteReplaces() {
    persistence.add(ready(1, new HardState(1, 1, 0), null, largeEntry(1, 1), ack(1)));
    persistence.add(ready(2, null, null, largeEntry(1, 2)));
    persistence.add(ready(3, new HardState(2, 3, 2), null, largeEntry(2, 2), ack(3)));
    assertThat(persistence.next().write.hardState())
        .as("entry 2 of term 1 is not committed")
        .isEqualTo(new HardState(1, 1, 1));
    assertThat(persistence.next().write.hardState()).isEqualTo(new HardState(2, 3, 2));
  }

  @Test
  void neverCommitsEntriesThatASnapshotReplaces() {
    persistence.add(ready(1, new HardState(1, 1, 3), null, entries(1, 1, 9), ack(9)));
    persistence.add(ready(2, new HardState(2, 0, 50), snapshot(50), List.of(), ack(50)));
    persistence.add(ready(3, new HardState(2, 0, 52), null, entries(2, 51, 52), ack(52)));
    assertThat(persistence.next().write.hardState()).isEqualTo(new HardState(1, 1, 3));
    persistence.restored(50);
    assertThat(persistence.next().write.hardState()).isEqualTo(new HardState(2, 0, 52));
  }

  /** Returns an entry so large that only two fit into one write. */
  private static List<Entry> largeEntry(long term, long index) {
    return List.of(new Entry.Normal(term, index, new byte[4000]));
  }

  private static Ready ready(
      long number,
      @Nullable HardState hardState,
      @Nullable Snapshot snapshot,
      List<Entry> entries,
      Message... after) {
    boolean voteChanged = hardState != null && (after.length > 0 || snapshot != null);
    boolean sync = snapshot != null || !entries.isEmpty() || voteChanged;
    return new Ready(
        number,
        null,
        hardState,
        entries,
        snapshot,
        sync,
        List.of(),
        List.of(),
        List.of(after),
        List.of());
  }

  private static List<Entry> entries(long term, long from, long to) {
    return LongStream.rangeClosed(from, to)
        .<Entry>mapToObj(i -> Entry.Normal.blank(term, i))
        .toList();
  }

  private static Snapshot snapshot(long index) {
    return new Snapshot(
        new SnapshotMetadata(index, 2, ConfState.ofVoters(List.of(1L, 2L))), new byte[0]);
  }

  private static Message ack(long index) {
    return new Message.AppendAccepted(1, 2, 2, index);
  }
}
