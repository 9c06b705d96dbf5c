package io.raftoral.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.proto.v1.ServerProto;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import org.junit.jupiter.api.Test;

class DeduplicationTest {
  private Deduplication tables = new Deduplication();

  private boolean advance(long session, long sequence, long oldestPending) {
    return tables.advance(new LogCommand(1, session, sequence, oldestPending, null, 0));
  }

  @Test
  void skipsDuplicatesAndCommandsBehindAGapUntilTheSenderGivesTheGapUp() {
    assertThat(advance(7, 1, 1)).isTrue();
    assertThat(advance(7, 1, 1)).as("duplicate").isFalse();
    assertThat(advance(7, 3, 2)).as("2 is still pending").isFalse();
    assertThat(advance(7, 3, 3)).as("2 has timed out").isTrue();
    assertThat(advance(7, 2, 2)).as("2 arrives late").isFalse();
    assertThat(advance(8, 1, 1)).as("a restarted process").isTrue();
    assertThat(advance(7, 3, 3)).as("a late duplicate from the former process").isFalse();
  }

  @Test
  void evictsTheOldestSessionOfANode() {
    for (long session = 0; session <= Deduplication.MAX_SESSIONS_PER_NODE; session++) {
      assertThat(advance(session, 1, 1)).isTrue();
    }
    assertThat(tables.lastSequence(1, 0)).isZero();
    assertThat(tables.lastSequence(1, 1)).isOne();
  }

  @Test
  void evictsRequestIdsByCountInTheSameOrderAfterASnapshot() throws IOException {
    assertThat(advance(7, 1, 1)).isTrue();
    for (int i = 0; i < Deduplication.MAX_REQUESTS; i++) {
      tables.store("id" + i, new Deduplication.StoredResult(i, new byte[1]));
    }
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    tables.write(ServerProto.SnapshotHeader.newBuilder(), out);
    InputStream in = new ByteArrayInputStream(out.toByteArray());
    tables = Deduplication.read(ServerProto.SnapshotHeader.parseDelimitedFrom(in), in);

    assertThat(advance(7, 1, 1)).isFalse();
    assertThat(tables.result("id0")).isNotNull();
    tables.store("one more", new Deduplication.StoredResult(0, new byte[1]));
    assertThat(tables.result("id0")).isNull();
    assertThat(tables.result("id1")).isNotNull();
  }

  @Test
  void evictsRequestIdsByBytesButKeepsTheNewest() {
    tables.store("small", new Deduplication.StoredResult(0, new byte[1]));
    tables.store("huge", new Deduplication.StoredResult(0, new byte[(int) Deduplication.MAX_REQUEST_BYTES]));
    assertThat(tables.result("small")).isNull();
    assertThat(tables.result("huge")).isNotNull();
  }
}
