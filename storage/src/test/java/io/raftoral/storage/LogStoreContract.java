package io.raftoral.storage;

import static io.raftoral.storage.LogWrites.GROUP;
import static io.raftoral.storage.LogWrites.append;
import static io.raftoral.storage.LogWrites.entries;
import static io.raftoral.storage.LogWrites.entry;
import static io.raftoral.storage.LogWrites.hardState;
import static io.raftoral.storage.LogWrites.snapshot;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftoral.raft.driver.LogStore;
import io.raftoral.raft.driver.LogStore.GroupLog;
import io.raftoral.raft.driver.LogStore.LogWrite;
import io.raftoral.raft.log.LogStorage;
import io.raftoral.raft.membership.ConfChange;
import io.raftoral.raft.membership.ConfState;
import io.raftoral.raft.message.Entry;
import io.raftoral.raft.message.HardState;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Test;

/** The contract that every log store implementation must satisfy. */
public abstract class LogStoreContract {
  private Harness harness;
  private LogStore store;
  private GroupLog log;

  /** Opens, closes and kills successive stores on the same data. */
  public interface Harness {
    /** Opens the store; the one before was closed or abandoned. */
    LogStore open();

    /** Closes it cleanly. */
    void close();

    /** Stops the store as a crash would. */
    void abandon();
  }

  /**
   * A harness for one test.
   *
   * @param tailCacheBytes how much of a log is kept in memory
   */
  protected abstract Harness newHarness(long tailCacheBytes);

  @BeforeEach
  void openStore() {
    harness = newHarness(1 << 20);
    store = harness.open();
    log = store.open(GROUP);
  }

  private void reopenWithCache(long tailCacheBytes) {
    harness.abandon();
    harness = newHarness(tailCacheBytes);
    reopen();
  }

  private void reopen() {
    store = harness.open();
    log = store.open(GROUP);
  }

  @AfterEach
  void closeStore() {
    harness.abandon();
  }

  private void write(LogWrite write) {
    WriteCompletion completion = new WriteCompletion();
    store.write(List.of(write), completion);
    completion.await();
    log.persisted(write);
  }

  private static List<Entry> all(GroupLog log) {
    return log.entries(log.firstIndex(), log.lastIndex() + 1, Long.MAX_VALUE);
  }

  @Nested
  class AnEmptyLog {
    @Test
    void hasNoEntriesAndAnEmptyHardState() {
      assertThat(log.firstIndex()).isEqualTo(1);
      assertThat(log.lastIndex()).isZero();
      assertThat(log.term(0)).isZero();
      assertThat(log.hardState()).isEqualTo(HardState.EMPTY);
      assertThat(log.confState()).isEqualTo(ConfState.EMPTY);
      assertThat(log.entries(1, 1, 100)).isEmpty();
    }

    @Test
    void refusesAGroupNumberThatIsNotPositive() {
      assertThatThrownBy(() -> store.open(0)).isInstanceOf(IllegalArgumentException.class);
    }

    @Test
    void reportsThatNoSnapshotIsAvailable() {
      assertThatThrownBy(log::snapshot).isInstanceOf(LogStorage.SnapshotUnavailableException.class);
    }
  }

  @Nested
  class Appending {
    @Test
    void entriesAreReadBackInOrder() {
      write(append(GROUP, 1, 1, 3));
      write(append(GROUP, 2, 4, 5));
      assertThat(log.lastIndex()).isEqualTo(5);
      assertThat(log.entries(2, 5, Long.MAX_VALUE))
          .containsExactly(entry(1, 2), entry(1, 3), entry(2, 4));
      assertThat(log.term(3)).isEqualTo(1);
      assertThat(log.term(4)).isEqualTo(2);
    }

    @Test
    void writesAreInvisibleUntilMarkedPersisted() {
      WriteCompletion completion = new WriteCompletion();
      LogWrite write = append(GROUP, 1, 1, 2);
      store.write(List.of(write), completion);
      completion.await();
      assertThat(log.lastIndex()).isZero();
      assertThat(log.hardState()).isEqualTo(HardState.EMPTY);
      assertThatThrownBy(() -> log.entries(1, 2, 100))
          .isInstanceOf(IndexOutOfBoundsException.class);
      log.persisted(write);
      assertThat(all(log)).isEqualTo(entries(1, 1, 2));
    }

    @Test
    void survivesBeingClosedAndBeingKilled() {
      write(append(GROUP, 1, 1, 3));
      harness.close();
      reopen();
      assertThat(all(log)).isEqualTo(entries(1, 1, 3));
      write(append(GROUP, 2, 4, 4));
      harness.abandon();
      log = harness.open().open(GROUP);
      assertThat(log.entries(1, 5, Long.MAX_VALUE)).hasSize(4).last().isEqualTo(entry(2, 4));
      assertThat(log.hardState()).isEqualTo(new HardState(2, 0, 0));
    }

    @Test
    void everyKindOfEntryIsReadBackAsItWas() {
      List<Entry> kinds =
          List.of(
              Entry.Normal.blank(1, 1),
              new Entry.Normal(1, 2, new byte[100_000]),
              new Entry.Membership(1, 3, ConfChange.simple(ConfChange.Kind.ADD_LEARNER, 4)),
              new Entry.Membership(
                  1,
                  4,
                  new ConfChange(
                      ConfChange.Transition.JOINT_EXPLICIT,
                      List.of(
                          new ConfChange.Change(ConfChange.Kind.REMOVE, Long.MAX_VALUE),
                          new ConfChange.Change(ConfChange.Kind.ADD_VOTER, 9)))),
              new Entry.Membership(
                  1, 5, new ConfChange(ConfChange.Transition.JOINT_IMPLICIT, List.of())),
              new Entry.Membership(1, 6, ConfChange.leaveJoint()));
      write(new LogWrite(GROUP, new HardState(1, 2, 0), null, kinds, true));
      assertThat(all(log)).isEqualTo(kinds);
      harness.close();
      assertThat(all(harness.open().open(GROUP))).isEqualTo(kinds);
    }

    @Test
    void writesCompleteInSubmissionOrder() {
      List<Integer> order = Collections.synchronizedList(new ArrayList<>());
      List<WriteCompletion> completions = new ArrayList<>();
      for (int i = 1; i <= 200; i++) {
        int number = i;
        WriteCompletion completion = new WriteCompletion();
        completions.add(completion);
        store.write(
            List.of(
                new LogWrite(GROUP, new HardState(1, 0, 0), null, entries(1, i, i), i % 3 == 0)),
            new LogStore.Completion() {
              @Override
              public void written() {
                order.add(number);
                completion.written();
              }

              @Override
              public void failed(Throwable cause) {
                completion.failed(cause);
              }
            });
      }
      completions.forEach(WriteCompletion::await);
      assertThat(order).hasSize(200).isSorted();
    }

    @Test
    void rejectsNonContiguousEntries() {
      write(append(GROUP, 1, 1, 3));
      assertThatThrownBy(() -> store.write(List.of(append(GROUP, 1, 5, 6)), new WriteCompletion()))
          .isInstanceOf(IllegalArgumentException.class)
          .hasMessageContaining("entry 5");
      LogWrite writeWithGap =
          new LogWrite(GROUP, null, null, List.of(entry(1, 4), entry(1, 6)), true);
      assertThatThrownBy(() -> store.write(List.of(writeWithGap), new WriteCompletion()))
          .isInstanceOf(IllegalArgumentException.class)
          .hasMessageContaining("entry 6");
    }
  }

  @Nested
  class Overwriting {
    @Test
    void aConflictingTailIsReplacedAndWhatFollowsItIsGone() {
      write(append(GROUP, 1, 1, 10));
      write(append(GROUP, 2, 4, 5));
      assertThat(log.lastIndex()).isEqualTo(5);
      assertThat(log.term(5)).isEqualTo(2);
      assertThatThrownBy(() -> log.term(6)).isInstanceOf(IndexOutOfBoundsException.class);
      harness.abandon();
      GroupLog reopened = harness.open().open(GROUP);
      assertThat(reopened.lastIndex()).isEqualTo(5);
      assertThat(reopened.entries(3, 6, Long.MAX_VALUE))
          .containsExactly(entry(1, 3), entry(2, 4), entry(2, 5));
    }

    @Test
    void replacesALongConflictingTail() {
      write(append(GROUP, 1, 1, 5_000));
      write(append(GROUP, 2, 2, 3));
      write(append(GROUP, 2, 4, 100));
      harness.abandon();
      GroupLog reopened = harness.open().open(GROUP);
      assertThat(reopened.lastIndex()).isEqualTo(100);
      assertThat(reopened.entries(2, 101, Long.MAX_VALUE)).isEqualTo(entries(2, 2, 100));
    }

    @Test
    void overwritesInOneCallTakeEffectInOrder() {
      LogWrite first = append(GROUP, 1, 1, 6);
      LogWrite second = append(GROUP, 2, 3, 4);
      LogWrite third = append(GROUP, 3, 4, 5);
      WriteCompletion completion = new WriteCompletion();
      store.write(List.of(first, second, third), completion);
      completion.await();
      List.of(first, second, third).forEach(log::persisted);
      List<Entry> expected =
          List.of(entry(1, 1), entry(1, 2), entry(2, 3), entry(3, 4), entry(3, 5));
      assertThat(all(log)).isEqualTo(expected);
      harness.abandon();
      assertThat(all(harness.open().open(GROUP))).isEqualTo(expected);
    }
  }

  @Nested
  class TheHardState {
    @Test
    void theLatestHardStateSurvivesARestart() {
      write(hardState(GROUP, 3, 2, 0));
      write(hardState(GROUP, 4, 1, 0));
      assertThat(log.hardState()).isEqualTo(new HardState(4, 1, 0));
      harness.abandon();
      assertThat(harness.open().open(GROUP).hardState()).isEqualTo(new HardState(4, 1, 0));
    }

    @Test
    void isUnchangedByAWriteWithoutHardState() {
      write(hardState(GROUP, 1, 2, 0));
      write(new LogWrite(GROUP, null, null, entries(1, 1, 1), true));
      assertThat(log.hardState()).isEqualTo(new HardState(1, 2, 0));
    }

    @Test
    void preservesTheBootstrapId() {
      HardState first = new HardState(1, 2, 0, 77);
      HardState second = new HardState(2, 1, 0, 77);
      write(new LogWrite(GROUP, first, null, entries(1, 1, 1), true));
      write(new LogWrite(GROUP, second, null, List.of(), true));
      harness.abandon();
      assertThat(harness.open().open(GROUP).hardState()).isEqualTo(second);
    }
  }

  @Nested
  class Reading {
    @Test
    void returnsEntriesUpToTheSizeLimitButAtLeastOne() {
      write(append(GROUP, 1, 1, 9));
      int size = entry(1, 1).sizeBytes();
      assertThat(log.entries(1, 10, 0)).isEqualTo(entries(1, 1, 1));
      assertThat(log.entries(1, 10, 3L * size)).isEqualTo(entries(1, 1, 3));
      assertThat(log.entries(1, 10, 3L * size + size - 1)).isEqualTo(entries(1, 1, 3));
    }

    @Test
    void readsEvictedEntriesFromDisk() {
      reopenWithCache(5L * entry(1, 1).sizeBytes());
      write(append(GROUP, 1, 1, 20));
      write(append(GROUP, 2, 21, 60));
      assertThat(all(log)).hasSize(60).startsWith(entry(1, 1)).endsWith(entry(2, 60));
      int size = entry(1, 1).sizeBytes();
      assertThat(log.entries(9, 61, 4L * size)).hasSizeBetween(3, 4).first().isEqualTo(entry(1, 9));
      assertThat(log.entries(50, 61, Long.MAX_VALUE)).isEqualTo(entries(2, 50, 60));
      write(append(GROUP, 3, 10, 12));
      assertThat(log.entries(8, 13, Long.MAX_VALUE))
          .containsExactly(entry(1, 8), entry(1, 9), entry(3, 10), entry(3, 11), entry(3, 12));
    }

    @Test
    void worksWithNoCacheAtAll() {
      reopenWithCache(0);
      for (int i = 1; i <= 30; i++) {
        write(append(GROUP, 1, i, i));
      }
      assertThat(all(log)).isEqualTo(entries(1, 1, 30));
    }
  }

  @Nested
  class Compacting {
    @Test
    void dropsTheEntriesButRemembersTheTermOfTheLast() {
      write(append(GROUP, 1, 1, 5));
      write(append(GROUP, 2, 6, 10));
      store.compact(GROUP, 7);
      assertThat(log.firstIndex()).isEqualTo(8);
      assertThat(log.term(7)).isEqualTo(2);
      assertThatThrownBy(() -> log.term(6)).isInstanceOf(LogStorage.CompactedException.class);
      assertThatThrownBy(() -> log.entries(7, 9, 100))
          .isInstanceOf(LogStorage.CompactedException.class);
      assertThat(all(log)).isEqualTo(entries(2, 8, 10));
      harness.close();
      GroupLog reopened = harness.open().open(GROUP);
      assertThat(reopened.firstIndex()).isEqualTo(8);
      assertThat(reopened.term(7)).isEqualTo(2);
      assertThat(all(reopened)).isEqualTo(entries(2, 8, 10));
    }

    @Test
    void allowsAppendsAfterCompactingTheWholeLog() {
      write(append(GROUP, 1, 1, 5));
      store.compact(GROUP, 5);
      assertThat(log.lastIndex()).isEqualTo(5);
      assertThat(log.firstIndex()).isEqualTo(6);
      write(append(GROUP, 1, 6, 7));
      harness.close();
      assertThat(all(harness.open().open(GROUP))).isEqualTo(entries(1, 6, 7));
    }

    @Test
    void ignoresAlreadyCompactedIndexes() {
      write(append(GROUP, 1, 1, 5));
      store.compact(GROUP, 3);
      store.compact(GROUP, 3);
      store.compact(GROUP, 1);
      assertThat(log.firstIndex()).isEqualTo(4);
    }

    @Test
    void compactionNeverPassesTheDurableIndex() {
      write(append(GROUP, 1, 1, 5));
      assertThatThrownBy(() -> store.compact(GROUP, 6))
          .isInstanceOf(IllegalArgumentException.class);
    }

    @Test
    void repeatedCompactionLeavesTheTailReadable() {
      for (int round = 0; round < 20; round++) {
        write(append(GROUP, 1, round * 500L + 1, round * 500L + 500));
        store.compact(GROUP, round * 500L + 400);
      }
      harness.close();
      GroupLog reopened = harness.open().open(GROUP);
      assertThat(all(reopened)).isEqualTo(entries(1, 9_901, 10_000));
    }
  }

  @Nested
  class ASnapshot {
    @Test
    void replacesTheWholeLog() {
      write(append(GROUP, 1, 1, 10));
      write(snapshot(GROUP, 5, 3, entries(3, 6, 7)));
      assertThat(log.firstIndex()).isEqualTo(6);
      assertThat(log.term(5)).isEqualTo(3);
      assertThat(log.confState()).isEqualTo(ConfState.ofVoters(List.of(1L, 2L, 3L)));
      assertThat(all(log)).isEqualTo(entries(3, 6, 7));
      harness.abandon();
      GroupLog reopened = harness.open().open(GROUP);
      assertThat(all(reopened)).isEqualTo(entries(3, 6, 7));
      assertThat(reopened.hardState().commit()).isEqualTo(5);
      assertThat(reopened.confState()).isEqualTo(ConfState.ofVoters(List.of(1L, 2L, 3L)));
    }

    @Test
    void aSnapshotIndexMayBeFarBeyondTheLog() {
      write(append(GROUP, 1, 1, 10));
      write(snapshot(GROUP, 1_000, 4, List.of()));
      assertThat(log.lastIndex()).isEqualTo(1_000);
      write(append(GROUP, 4, 1_001, 1_002));
      store.compact(GROUP, 900);
      assertThat(log.firstIndex()).isEqualTo(1_001);
      harness.abandon();
      assertThat(all(harness.open().open(GROUP))).isEqualTo(entries(4, 1_001, 1_002));
    }
  }

  @Nested
  class SeveralGroups {
    @Test
    void groupsAreIsolated() {
      GroupLog one = log;
      GroupLog two = store.open(2);
      LogWrite toOne = append(1, 1, 1, 5);
      LogWrite toTwo = append(2, 7, 1, 3);
      WriteCompletion completion = new WriteCompletion();
      store.write(List.of(toOne, toTwo), completion);
      completion.await();
      one.persisted(toOne);
      two.persisted(toTwo);
      store.compact(1, 4);
      harness.close();
      LogStore reopened = harness.open();
      assertThat(all(reopened.open(1))).isEqualTo(entries(1, 5, 5));
      assertThat(all(reopened.open(2))).isEqualTo(entries(7, 1, 3));
      assertThat(reopened.open(3).lastIndex()).isZero();
    }
  }

  @Nested
  class ClosingAndCrashing {
    @Test
    void writesAfterClosingAreRefused() {
      harness.close();
      WriteCompletion completion = new WriteCompletion();
      store.write(List.of(append(GROUP, 1, 1, 1)), completion);
      assertThat(completion.awaitFailure())
          .isInstanceOf(StorageException.class)
          .hasMessageContaining("closed");
    }

    @Test
    void closeCompletesQueuedWrites() {
      List<WriteCompletion> completions = new ArrayList<>();
      for (int i = 1; i <= 50; i++) {
        completions.add(new WriteCompletion());
        store.write(List.of(append(GROUP, 1, i, i)), completions.getLast());
      }
      harness.close();
      assertThat(completions).allMatch(WriteCompletion::isDone);
      completions.forEach(WriteCompletion::await);
      assertThat(harness.open().open(GROUP).lastIndex()).isEqualTo(50);
    }

    @Test
    void noWriteCompletesAfterAKill() {
      write(append(GROUP, 1, 1, 1));
      harness.abandon();
      WriteCompletion completion = new WriteCompletion();
      store.write(List.of(append(GROUP, 1, 2, 2)), completion);
      assertThat(completion.isDone()).isFalse();
      assertThat(harness.open().open(GROUP).lastIndex()).isEqualTo(1);
      assertThat(completion.isDone()).isFalse();
    }

    @Test
    void acknowledgedWritesSurviveAKill() {
      List<WriteCompletion> completions = new ArrayList<>();
      for (int i = 1; i <= 300; i++) {
        completions.add(new WriteCompletion());
        store.write(List.of(append(GROUP, 1, i, i)), completions.getLast());
      }
      harness.abandon();
      long completedCount = completions.stream().filter(WriteCompletion::isDone).count();
      assertThat(completions.subList(0, (int) completedCount)).allMatch(WriteCompletion::isDone);
      assertThat(harness.open().open(GROUP).lastIndex()).isGreaterThanOrEqualTo(completedCount);
    }
  }
}
