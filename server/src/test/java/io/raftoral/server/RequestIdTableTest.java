package io.raftoral.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.server.RequestIdTable.StoredRequest;
import io.raftoral.server.internal.ReplicaOptions;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;

class RequestIdTableTest {
  private static final ReplicatedSettings ONE_SECOND_RETENTION =
      new ReplicatedSettings(2, 1_000, ReplicaOptions.MAX_REQUEST_ID_BYTES);

  private RequestIdTable table = new RequestIdTable(List.of());

  private void store(String id, int resultBytes, long nowMs, ReplicatedSettings settings) {
    assertThat(table.makeSpace(id, nowMs, settings)).isTrue();
    table.store(new StoredRequest(id, 0, new byte[resultBytes], nowMs), settings);
  }

  @Test
  void legacyFormatEvictsByCountInTheSameOrderAfterASnapshot() {
    for (int i = 0; i < RequestIdTable.LEGACY_MAX_IDS; i++) {
      store("id" + i, 1, 0, ReplicatedSettings.LEGACY);
    }
    table = new RequestIdTable(table.entries());
    table.renew(Objects.requireNonNull(table.get("id0")), 0, ReplicatedSettings.LEGACY);
    store("one more", 1, 0, ReplicatedSettings.LEGACY);
    assertThat(table.get("id0")).isNull();
    assertThat(table.get("id1")).isNotNull();
  }

  @Test
  void legacyFormatEvictsByBytesButKeepsTheNewest() {
    store("small", 1, 0, ReplicatedSettings.LEGACY);
    store("huge", (int) RequestIdTable.LEGACY_MAX_BYTES, 0, ReplicatedSettings.LEGACY);
    assertThat(table.get("small")).isNull();
    assertThat(table.get("huge")).isNotNull();
  }

  @Test
  void expiredIdsAreEvictedOnlyBeyondTheLegacyCount() {
    for (int i = 0; i < RequestIdTable.LEGACY_MAX_IDS + 10; i++) {
      store("id" + i, 1, 0, ONE_SECOND_RETENTION);
    }
    store("just in time", 1, 1_000, ONE_SECOND_RETENTION);
    assertThat(table.get("id0")).isNotNull();
    store("late", 1, 1_001, ONE_SECOND_RETENTION);
    assertThat(table.get("id0")).isNull();
    assertThat(table.entries()).hasSize(RequestIdTable.LEGACY_MAX_IDS);
  }

  @Test
  void largeResultsDoNotDisplaceSmallOnes() {
    store("small", 8, 0, ONE_SECOND_RETENTION);
    store("large", 100, 0, ONE_SECOND_RETENTION);
    store("huge", 33 << 20, 0, ONE_SECOND_RETENTION);
    assertThat(table.entries())
        .extracting(StoredRequest::resultBytes)
        .containsExactly(8, 0, 33 << 20);
  }
}
