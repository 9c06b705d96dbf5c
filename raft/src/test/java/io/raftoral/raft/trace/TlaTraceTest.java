package io.raftoral.raft.trace;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.raft.RoleName;
import io.raftoral.raft.membership.ConfState;
import io.raftoral.raft.message.Entry;
import io.raftoral.raft.message.Message;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class TlaTraceTest {
  private static final ConfState JOINT =
      new ConfState(List.of(1L, 4L), List.of(), List.of(1L, 2L, 3L), List.of(), false);

  @Test
  void eventsAreWrittenAsTlaRecordsWithEntriesReducedToTerms() {
    List<String> records = new ArrayList<>();
    Message append =
        new Message.AppendRequest(
            1, 2, 3, 4, 2, 4, List.of(Entry.Normal.blank(2, 5), Entry.Normal.blank(3, 6)));
    TlaTrace trace = new TlaTrace(records::add);
    trace.trace(
        new TraceEvent(TraceEvent.Kind.SEND, 1, 3, 1, 4, RoleName.LEADER, 6, JOINT, append));
    trace.trace(
        new TraceEvent(TraceEvent.Kind.COMMIT, 1, 3, 1, 5, RoleName.LEADER, 6, JOINT, null));
    String state =
        "node |-> 1, term |-> 3, vote |-> 1, commit |-> %d, role |-> \"LEADER\", length |-> 6,"
            + " voters |-> {1, 4}, outgoing |-> {1, 2, 3}, message |-> ";
    assertThat(records)
        .containsExactly(
            "[kind |-> \"SEND\", "
                + state.formatted(4)
                + "[type |-> \"AppendRequest\", from |-> 1, to |-> 2, term |-> 3, prevIndex |-> 4, prevTerm |-> 2,"
                + " commit |-> 4, entries |-> <<2, 3>>]]",
            "[kind |-> \"COMMIT\", " + state.formatted(5) + "[type |-> \"Nothing\"]]");
  }
}
