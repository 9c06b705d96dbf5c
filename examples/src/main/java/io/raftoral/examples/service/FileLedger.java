package io.raftoral.examples.service;

import java.io.FileOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import tools.jackson.databind.json.JsonMapper;

/**
 * Appends each call to a file as one line of JSON. A line is written atomically, and survives a
 * process crash once {@link #record} returns. It is not synced, so a power failure may lose it. The
 * first call creates the file.
 */
public final class FileLedger implements Ledger {
  private static final Logger LOG = LoggerFactory.getLogger(FileLedger.class);

  private final Path path;

  /**
   * A stream instead of a channel, because interrupting one writer would close a channel for all
   * writers.
   */
  private @Nullable FileOutputStream file;

  private boolean closed;

  /** Creates a ledger that appends to {@code path}. */
  public FileLedger(Path path) {
    this.path = path;
  }

  @Override
  public synchronized void record(ServiceCall call) throws IOException {
    byte[] line =
        (JsonMapper.shared().writeValueAsString(call) + "\n").getBytes(StandardCharsets.UTF_8);
    ensureOpen().write(line);
  }

  private FileOutputStream ensureOpen() throws IOException {
    if (closed) {
      throw new IOException("ledger " + path + " is closed");
    }
    if (file == null) {
      file = new FileOutputStream(path.toFile(), true);
    }
    return file;
  }

  @Override
  public synchronized void close() {
    closed = true;
    try {
      if (file != null) {
        file.close();
      }
    } catch (IOException e) {
      LOG.warn("ledger {} was not closed properly: {}", path, e.toString());
    }
  }
}
