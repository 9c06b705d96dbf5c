package io.raftoral.storage.memory;

import io.raftoral.storage.wal.WalDirectory;
import io.raftoral.storage.wal.WalDirectory.Blocks;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Map;
import java.util.TreeMap;
import java.util.random.RandomGenerator;

/**
 * A simulated directory with a page cache. A {@linkplain #cutPower() power loss} discards any
 * subset of the unsynced writes. The directory outlives the processes that use it.
 *
 * <p>Sync failures follow Linux. A failed sync writes some pages, marks the rest clean, and reports
 * the error once. The next sync succeeds, and reads look correct until power is lost. As on ext4,
 * affected pages that were newly allocated never reach the disk, even if rewritten.
 *
 * <p>Not thread-safe.
 */
public final class MemoryFiles implements WalDirectory {
  private static final int SECTOR_BYTES = 512;
  private static final int PAGE_SECTORS = 8;

  /** On average, one write in this many is preceded by a background writeback of the file. */
  private static final int WRITES_PER_WRITE_BACK = 16;

  private final RandomGenerator random;
  private Map<String, Content> names = new TreeMap<>();

  /** The names that are durable, and their files. */
  private Map<String, Content> storedNames = new TreeMap<>();

  private boolean failNextWrite;
  private boolean failNextSync;
  private boolean failAfterRename;
  private boolean failDirectorySync;
  private boolean failed;
  private int processGeneration;

  /**
   * An empty directory.
   *
   * @param random decides which unsynced writes survive a power loss
   */
  public MemoryFiles(RandomGenerator random) {
    this.random = random;
  }

  /** Simulates a power loss, which also ends the process. */
  public void cutPower() {
    endProcess();
    if (random.nextBoolean()) {
      storedNames = new TreeMap<>(names);
    }
    names = new TreeMap<>(storedNames);
    names.values().forEach(Content::cutPower);
  }

  /** Simulates a process exit without a reboot. The process's open files become invalid. */
  public void endProcess() {
    processGeneration++;
    failed = false;
    repair();
    if (random.nextInt(4) == 0) {
      names.values().forEach(Content::dropClean);
    }
  }

  /** Makes the next write fail with a disk-full error. */
  public void failNextWrite() {
    failNextWrite = true;
  }

  /** The next sync of a file fails. */
  public void failNextSync() {
    failNextSync = true;
  }

  /** The directory's sync after the next rename fails. */
  public void failAfterRename() {
    failAfterRename = true;
  }

  /** Cancels pending write and sync faults. */
  public void repair() {
    failNextWrite = false;
    failNextSync = false;
    failAfterRename = false;
    failDirectorySync = false;
  }

  /** Whether the process that uses the directory has seen an operation fail. */
  public boolean failed() {
    return failed;
  }

  /** Flips a bit of a file, on the disk and in the cache. */
  public void flipBit(String file, int at, int bit) {
    Content content = names.get(file);
    if (content != null) {
      content.cached[at] ^= (byte) (1 << bit);
      if (at < content.stored.length) {
        content.stored[at] ^= (byte) (1 << bit);
      }
    }
  }

  @Override
  public Path path() {
    return Path.of("in-memory");
  }

  @Override
  public void create() {
    names.clear();
    storedNames.clear();
  }

  @Override
  public boolean exists(String file) {
    return names.containsKey(file);
  }

  private Content content(String file) throws IOException {
    Content content = names.get(file);
    if (content == null) {
      throw new NoSuchFileException(file);
    }
    return content;
  }

  @Override
  public byte[] read(String file, int maxBytes) throws IOException {
    Content content = content(file);
    return Arrays.copyOf(content.cached, Math.min(maxBytes, content.cached.length));
  }

  @Override
  public Blocks open(String file) throws IOException {
    return new FileHandle(content(file));
  }

  @Override
  public Blocks create(String file) {
    Content content = new Content();
    names.put(file, content);
    return new FileHandle(content);
  }

  @Override
  public void rename(String from, String to) throws IOException {
    names.put(to, content(from));
    names.remove(from);
    failDirectorySync = failAfterRename;
  }

  @Override
  public void sync() throws IOException {
    if (failDirectorySync) {
      repair();
      failed = true;
      throw new IOException("Input/output error");
    }
    storedNames = new TreeMap<>(names);
  }

  /** A file, in the page cache and on the disk. */
  private final class Content {
    private byte[] cached = {};
    private byte[] stored = {};

    /** Sectors awaiting writeback. */
    private final BitSet dirty = new BitSet();

    /** Pages that stay empty on the disk whatever is written to them. */
    private final BitSet unwritablePages = new BitSet();

    void write(ByteBuffer bytes, int at) {
      if (!dirty.isEmpty() && random.nextInt(WRITES_PER_WRITE_BACK) == 0) {
        writeBack();
      }
      int end = at + bytes.remaining();
      if (end > cached.length) {
        cached = Arrays.copyOf(cached, end);
      }
      bytes.get(cached, at, end - at);
      dirty.set(at / SECTOR_BYTES, (end - 1) / SECTOR_BYTES + 1);
    }

    void truncate(int size) {
      cached = Arrays.copyOf(cached, size);
      stored = Arrays.copyOf(stored, Math.min(size, stored.length));
      dirty.clear(Math.ceilDiv(size, SECTOR_BYTES), Integer.MAX_VALUE);
      unwritablePages.clear(Math.ceilDiv(size, PAGE_SECTORS * SECTOR_BYTES), Integer.MAX_VALUE);
    }

    void writeBack() {
      if (stored.length < cached.length) {
        stored = Arrays.copyOf(stored, cached.length);
      }
      for (int sector = dirty.nextSetBit(0); sector >= 0; sector = dirty.nextSetBit(sector + 1)) {
        store(sector);
      }
      dirty.clear();
    }

    private void store(int sector) {
      int at = sector * SECTOR_BYTES;
      if (!unwritablePages.get(sector / PAGE_SECTORS) && at < stored.length) {
        System.arraycopy(cached, at, stored, at, Math.min(SECTOR_BYTES, stored.length - at));
      }
    }

    /** Simulates a failed writeback: only some pages reach the disk, but all are marked clean. */
    void failToWriteBack() {
      int newPage =
          (stored.length + PAGE_SECTORS * SECTOR_BYTES - 1) / (PAGE_SECTORS * SECTOR_BYTES);
      int page = -1;
      boolean written = false;
      stored = Arrays.copyOf(stored, Math.max(stored.length, cached.length));
      for (int sector = dirty.nextSetBit(0); sector >= 0; sector = dirty.nextSetBit(sector + 1)) {
        if (sector / PAGE_SECTORS != page) {
          page = sector / PAGE_SECTORS;
          written = random.nextInt(4) == 0;
          if (!written && page >= newPage) {
            unwritablePages.set(page);
          }
        }
        if (written) {
          store(sector);
        }
      }
      dirty.clear();
    }

    /** Evicts random clean pages, so that their content is reloaded from the disk. */
    void dropClean() {
      for (int sector = 0; sector * SECTOR_BYTES < cached.length; sector += PAGE_SECTORS) {
        int next = dirty.nextSetBit(sector);
        if ((next < 0 || next >= sector + PAGE_SECTORS) && random.nextBoolean()) {
          int at = sector * SECTOR_BYTES;
          System.arraycopy(
              stored, at, cached, at, Math.min(PAGE_SECTORS * SECTOR_BYTES, cached.length - at));
        }
      }
    }

    void cutPower() {
      if (random.nextBoolean()) {
        stored = Arrays.copyOf(stored, Math.max(stored.length, cached.length));
      }
      for (int sector = dirty.nextSetBit(0); sector >= 0; sector = dirty.nextSetBit(sector + 1)) {
        if (random.nextBoolean()) {
          store(sector);
        }
      }
      dirty.clear();
      unwritablePages.clear();
      cached = stored.clone();
    }
  }

  /** A process's handle to a file. */
  private final class FileHandle implements Blocks {
    private final Content content;
    private final int owner = processGeneration;

    FileHandle(Content content) {
      this.content = content;
    }

    private void requireAlive() throws IOException {
      if (owner != processGeneration) {
        throw new IOException("the process that opened this file is gone");
      }
    }

    @Override
    public long size() {
      return content.cached.length;
    }

    @Override
    public int write(ByteBuffer bytes, long at) throws IOException {
      requireAlive();
      if (failNextWrite) {
        failNextWrite = false;
        failed = true;
        throw new IOException("No space left on device");
      }
      int count = bytes.remaining();
      content.write(bytes, Math.toIntExact(at));
      return count;
    }

    @Override
    public int read(ByteBuffer into, long at) throws IOException {
      requireAlive();
      int count = (int) Math.min(into.remaining(), content.cached.length - at);
      if (count <= 0) {
        return -1;
      }
      into.put(content.cached, (int) at, count);
      return count;
    }

    @Override
    public void truncate(long size) throws IOException {
      requireAlive();
      content.truncate(Math.toIntExact(size));
    }

    @Override
    public void force() throws IOException {
      requireAlive();
      if (failNextSync) {
        failNextSync = false;
        failed = true;
        content.failToWriteBack();
        throw new IOException("Input/output error");
      }
      content.writeBack();
    }

    @Override
    public void close() {}
  }
}
