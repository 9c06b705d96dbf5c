package io.raftoral.raft.driver;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.raft.driver.StateMachine.Committed;
import io.raftoral.raft.membership.ConfState;
import io.raftoral.raft.message.Message;
import java.util.List;
import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.IntRange;
import net.jqwik.api.constraints.Size;

/** Tests that checksums conflict exactly if their logs have forked. */
class LogChecksumProperties {
  private static LogChecksum extend(LogChecksum from, long term, int entries, int content) {
    LogChecksum sum = from;
    for (int i = 0; i < entries; i++) {
      sum =
          sum.append(
              new Committed.Commands(
                  sum.isEmpty() ? 5 : sum.summary().index() + 1,
                  term,
                  i == 0 ? List.of() : List.of(new byte[] {(byte) content})));
    }
    return LogChecksum.decode(sum.encodeHead(), sum.encodeSamples());
  }

  private static boolean conflict(LogChecksum one, LogChecksum other) {
    return one.conflictsWith(other.summary()) || other.conflictsWith(one.summary());
  }

  @Property(tries = 300, seed = "1")
  void forksConflictAndPrefixesDoNot(
      @ForAll @IntRange(min = 1, max = 70) int shared,
      @ForAll @IntRange(min = 2, max = 70) int lost,
      @ForAll @IntRange(min = 1, max = 3) int lostTerm,
      @ForAll @IntRange(min = 2, max = 70) int later) {
    LogChecksum prefix = extend(LogChecksum.EMPTY, 1, shared, 0);
    LogChecksum one = extend(prefix, lostTerm, lost, 1);
    LogChecksum other = extend(prefix, 2, later, 2);
    assertThat(conflict(one, other)).isTrue();
    assertThat(conflict(one, extend(other, 4, 100, 2))).isTrue();
    assertThat(List.of(prefix, one, other)).noneMatch(each -> conflict(prefix, each));
  }

  @Example
  void samplesAreBoundedAndAMissingOneIsNoConflict() {
    LogChecksum sum = LogChecksum.EMPTY;
    for (int term = 1; term <= LogChecksum.MAX_SAMPLES; term++) {
      sum = extend(sum, term, 2, 0);
    }
    assertThat(sum.encodeSamples()).hasSize(16 * LogChecksum.MAX_SAMPLES);
    assertThat(conflict(sum, extend(LogChecksum.EMPTY, 1, 9, 1))).isFalse();
    assertThat(LogChecksum.EMPTY.conflictsWith(sum.summary())).isFalse();
  }

  /** Members of different releases compare these values. */
  @Example
  void theValueIsPartOfTheFormat() {
    assertThat(
            extend(LogChecksum.EMPTY, 1, 3, 7)
                .append(new Committed.Configuration(8, 2, ConfState.ofVoters(List.of(1L, 2L))))
                .summary()
                .value())
        .isEqualTo(7569761805239565465L);
  }

  @Property(tries = 300, seed = "1")
  void arbitraryMessagesAreIgnoredOrSurviveARoundTrip(
      @ForAll @Size(min = 70, max = 100) byte[] bytes) {
    ChecksumMessage decoded =
        ChecksumMessage.decode(new Message.SnapshotRequest(1, 2, (1L << 56) - 1, 1, bytes));
    assertThat(decoded == null ? null : ChecksumMessage.decode(decoded.encode(1, 2)))
        .isEqualTo(decoded);
  }
}
