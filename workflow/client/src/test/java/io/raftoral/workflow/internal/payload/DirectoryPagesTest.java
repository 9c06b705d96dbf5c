package io.raftoral.workflow.internal.payload;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.ObjectStore;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DirectoryPagesTest {
  @Test
  void everyPageHasTheSmallestNamesAfterItsCursor(@TempDir Path directory) throws IOException {
    TreeSet<String> names = new TreeSet<>();
    // A dash sorts before the separator, and a digit after it.
    for (String folder : List.of("a", "a-", "a0", "b")) {
      Files.createDirectory(directory.resolve(folder));
      for (String suffix : List.of("/x", "/y", ".x", "z")) {
        Files.createFile(directory.resolve(folder + suffix));
        names.add(folder + suffix);
      }
    }
    for (String after : names) {
      for (int limit = 1; limit <= 5; limit++) {
        assertThat(ObjectStore.directory(directory).list("", after, limit))
            .isEqualTo(names.tailSet(after, false).stream().limit(limit).toList());
      }
    }
  }
}
