package io.raftoral.s3;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.raftoral.workflow.ObjectStore;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests that the S3 store and the directory store both satisfy the {@link ObjectStore} contract.
 */
class ObjectStoresIT {
  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  Path directory;

  @Test
  void aBucketKeepsObjectsAndDoesNotReportThemMissingWhenItFails() throws IOException {
    try (SeaweedFs server = SeaweedFs.start(directory.resolve("weed"));
        S3ObjectStore store = server.store("/some/folder");
        S3ObjectStore denied =
            S3ObjectStore.of(SeaweedFs.client(server.endpoint(), "wrong"), SeaweedFs.BUCKET, "")) {
      assertContract(store);
      assertUnavailable(denied);
      server.kill();
      assertUnavailable(store);
      server.restart();
      assertThat(store.get("a/2").orElseThrow()).containsExactly(2);
    }
  }

  @Test
  void aDirectoryKeepsObjectsAndIsUnavailableUntilItIsMounted() throws IOException {
    ObjectStore store = ObjectStore.directory(directory.resolve("mount"));
    assertUnavailable(store);
    Files.createDirectory(directory.resolve("mount"));
    assertContract(store);
    for (String name : List.of("../file", "a//b", "", "a\\b")) {
      assertThatIllegalArgumentException().isThrownBy(() -> store.get(name));
    }
  }

  private void assertContract(ObjectStore store) throws IOException {
    byte[] content = new byte[1_000_001];
    new Random(1).nextBytes(content);
    assertThat(store.list("a/", "", 10)).isEmpty();
    store.putFile("a/1", Files.write(directory.resolve("file"), content));
    store.put("a/1.unused-5", new byte[0]);
    store.put("a/2", content);
    store.put("a/2", new byte[] {2});
    store.put("a/day=1/3", content);
    store.put("ab", content);
    assertThat(store.get("a/1").orElseThrow()).isEqualTo(content);
    assertThat(store.get("a/1.unused-5").orElseThrow()).isEmpty();
    List<String> names = new ArrayList<>();
    for (List<String> page = store.list("a/", "", 1);
        !page.isEmpty();
        page = store.list("a/", page.getLast(), 1)) {
      assertThat(page).hasSize(1).doesNotContain(names.isEmpty() ? "" : names.getLast());
      names.addAll(page);
    }
    assertThat(names).containsExactly("a/1", "a/1.unused-5", "a/2", "a/day=1/3");
    store.delete("a/1");
    store.delete("a/1");
    assertThat(store.get("a/1")).isEmpty();
  }

  private static void assertUnavailable(ObjectStore store) {
    assertThatIOException().isThrownBy(() -> store.get("a/2"));
    assertThatIOException().isThrownBy(() -> store.put("a/2", new byte[1]));
    assertThatIOException().isThrownBy(() -> store.list("", "", 1));
    assertThatIOException().isThrownBy(() -> store.delete("a/2"));
  }
}
