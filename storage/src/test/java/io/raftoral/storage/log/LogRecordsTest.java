package io.raftoral.storage.log;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.raft.message.Entry;
import io.raftoral.raft.message.HardState;
import io.raftoral.storage.log.LogRecords.Change;
import io.raftoral.storage.table.RawBatch;
import java.nio.ByteBuffer;
import java.util.List;
import org.junit.jupiter.api.Test;

class LogRecordsTest {
  private static final long GROUP = 7;

  /** Describes a change. For an entry, includes the key found at its position. */
  private static String describe(Change change, byte[] stored, long place) {
    return switch (change) {
      case Change.Written entry -> {
        ByteBuffer key = ByteBuffer.wrap(stored).position((int) (entry.place() - place));
        yield "entry "
            + entry.group()
            + "/"
            + entry.index()
            + " at the key "
            + key.getLong()
            + "/"
            + key.getLong();
      }
      case Change.Cut cut -> "cut " + cut.group() + "/" + cut.from() + " to " + cut.to();
      case Change.Other record ->
          "record "
              + record.group()
              + "/"
              + record.kind()
              + " of "
              + record.value().length
              + " bytes";
    };
  }

  @Test
  void decodesEntryPositionsDeletionsAndMetadata() {
    RawBatch batch = new RawBatch();
    LogRecords.cut(batch, GROUP, 5, 6);
    LogRecords.putEntry(batch, GROUP, new Entry.Normal(2, 3, new byte[300]));
    LogRecords.putEntry(batch, GROUP, new Entry.Normal(2, 4, new byte[1]));
    LogRecords.cut(batch, GROUP, 1_000, 2_000);
    LogRecords.cut(batch, GROUP, 9, 9);
    LogRecords.putHardState(batch, GROUP, new HardState(2, 1, 3));
    byte[] stored = batch.toByteArray();

    List<Change> changes = LogRecords.changes(stored, stored.length, 10_000);

    assertThat(changes.stream().map(change -> describe(change, stored, 10_000)))
        .containsExactly(
            "cut 7/5 to 6",
            "entry 7/3 at the key 7/3",
            "entry 7/4 at the key 7/4",
            "cut 7/1000 to 2000",
            "record 7/1 of 29 bytes");
  }
}
