package io.raftoral.compatibility;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.server.RaftServer;
import io.raftoral.server.RaftServerBuilder.LogStorageType;
import java.io.IOException;
import java.nio.file.Path;
import java.util.stream.Stream;
import ledger.Ledger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** Opens the directories that each release's {@link RaftServer} left after a crash. */
class ServerDataTest {
  static Stream<Arguments> directories() {
    return Release.all().stream()
        .filter(Release::hasRaftServer)
        .flatMap(release ->
            Stream.of(LogStorageType.values()).map(store -> Arguments.of(release, store)));
  }

  @ParameterizedTest
  @MethodSource("directories")
  @Tag("long")
  void stateAndRequestIdsSurviveTheUpgrade(
      Release release, LogStorageType store, @TempDir Path directory) throws IOException {
    Zip.extract(release.serverDirectory(store), directory);

    // The second start reads what this release has added to the directory.
    for (int start = 0; start < 2; start++) {
      try (RaftServer server = Ledger.start(directory, store.name())) {
        assertThat(submit(server, "first")).isEqualTo("6");
        assertThat(submit(server, "last")).isEqualTo("21");
        assertThat(submit(server, "new")).isEqualTo("25");
        assertThat(server.read(new byte[0]).join())
            .asString(UTF_8)
            .isEqualTo("first,anonymous,last,new,");
      }
    }
  }

  private static String submit(RaftServer server, String requestId) {
    return new String(server.submit(requestId, (requestId + ",").getBytes(UTF_8)).join(), UTF_8);
  }
}
