package io.raftoral.storage;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftoral.proto.Directories;
import io.raftoral.storage.disk.DiskLogStore;
import io.raftoral.storage.rocksdb.RocksStateStore;
import io.raftoral.storage.testing.OddFileSystem;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.nio.file.attribute.FileAttribute;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** On file systems that lack a feature, a node either works without it or reports a clear error. */
class OddFileSystemsTest {
  private static final byte[] KEY = {1, 7};

  @TempDir private Path directory;

  /**
   * A file system on which hard links fail with {@code reason}. RocksDB's native links still work.
   */
  private static OddFileSystem withoutLinks(String reason) {
    return new OddFileSystem() {
      @Override
      public void createLink(Path link, Path existing) throws IOException {
        if (reason.isEmpty()) {
          throw new UnsupportedOperationException();
        }
        throw reason.equals("Permission denied")
            ? new AccessDeniedException(link.toString(), existing.toString(), null)
            : new FileSystemException(link.toString(), existing.toString(), reason);
      }
    };
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        "Operation not permitted",
        "Permission denied",
        "Too many links",
        "Invalid cross-device link",
        "Operation not supported"
      })
  void aReceivedStateIsInstalledWithoutHardLinks(String reason) {
    Path state = withoutLinks(reason).at(directory.resolve("state"));
    try (RocksStateStore store = RocksStateStore.open(state)) {
      try (StateStore.Replacement replacement = store.replace(new byte[] {1}, new byte[] {2})) {
        replacement.put(KEY, "new".getBytes(UTF_8));
        replacement.install();
      }
      assertThat(store.get(KEY)).isEqualTo("new".getBytes(UTF_8));
    }
    try (RocksStateStore store = RocksStateStore.open(state)) {
      assertThat(store.get(KEY)).isEqualTo("new".getBytes(UTF_8));
    }
    assertThat(directory.resolve("state.incoming")).isEmptyDirectory();
  }

  /** As on Windows: opening a directory fails with "access denied". */
  private static OddFileSystem withoutOpenDirectories() {
    return new OddFileSystem() {
      @Override
      public FileChannel newFileChannel(
          Path path, Set<? extends OpenOption> options, FileAttribute<?>... attributes)
          throws IOException {
        if (Files.isDirectory(path)) {
          throw new AccessDeniedException(path.toString());
        }
        return super.newFileChannel(path, options, attributes);
      }
    };
  }

  @Test
  void aNodeKeepsItsDataWithoutDirectorySync() {
    Path data = withoutOpenDirectories().at(directory.resolve("data"));
    Identity identity = new Identity("c", "n1", 1, new TreeMap<>(Map.of("n1", 1L)));
    for (int generation = 0; generation < 2; generation++) {
      try (DataDirectory opened = DataDirectory.open(data, identity);
          DiskLogStore log = DiskLogStore.open(opened.logPath(), LogLayout.SEGMENTS)) {
        assertThat(opened.identity()).isEqualTo(identity);
        assertThat(log.open(1).lastIndex()).isZero();
      }
    }
  }

  /** A disk with free space can still run out of inodes or quota. */
  @ParameterizedTest
  @ValueSource(strings = {"No space left on device", "Disk quota exceeded"})
  void reportsSpaceAndQuotaErrorsAsAFullDisk(String reason) {
    OddFileSystem full =
        new OddFileSystem() {
          @Override
          public FileChannel newFileChannel(
              Path path, Set<? extends OpenOption> options, FileAttribute<?>... attributes)
              throws IOException {
            throw new FileSystemException(path.toString(), null, reason);
          }
        };
    Identity identity = new Identity("c", "n1", 1, new TreeMap<>(Map.of("n1", 1L)));

    assertThatThrownBy(
            () -> DataDirectory.open(full.at(directory.resolve("data")), identity).close())
        .isInstanceOfSatisfying(
            StorageException.class, e -> assertThat(e.kind()).isEqualTo(StorageException.Kind.FULL))
        .hasMessageContaining("df -i");
  }

  /** The {@code /proc} file system rejects a sync with EINVAL. */
  @Test
  @EnabledOnOs(OS.LINUX)
  void ignoresEinvalFromADirectorySync() {
    assertThatCode(() -> Directories.sync(Path.of("/proc"))).doesNotThrowAnyException();
  }

  @Test
  void syncingAMissingDirectoryFails() {
    assertThatThrownBy(() -> Directories.sync(directory.resolve("missing")))
        .isInstanceOf(IOException.class);
    Path denied = withoutOpenDirectories().at(directory.resolve("missing"));
    assertThatThrownBy(() -> Directories.sync(denied)).isInstanceOf(IOException.class);
  }
}
