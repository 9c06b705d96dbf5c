package io.raftoral.cli.process;

import io.raftoral.benchmarks.load.ScratchDirectories;
import io.raftoral.cli.command.UsageException;
import io.raftoral.cli.text.Screen;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * The parent directory of the nodes' data. It is either temporary, or supplied by the user and
 * never deleted.
 */
public final class Workspace implements AutoCloseable {
  private final Path directory;
  private final boolean temporary;
  private final Thread shutdownHook;
  private boolean deleteOnClose;

  private Workspace(Path directory, boolean temporary, Screen screen) {
    this.directory = directory;
    this.temporary = temporary;
    shutdownHook =
        new Thread(() ->
            screen.err().println("raftoral: interrupted; the nodes' data is left in " + directory));
    Runtime.getRuntime().addShutdownHook(shutdownHook);
  }

  /**
   * Opens the given directory, or creates a temporary one if it is null.
   *
   * @param command the name of the command that uses it
   */
  public static Workspace open(String command, @Nullable Path given, Screen screen) {
    if (given != null && Files.exists(given) && !Files.isDirectory(given)) {
      throw new UsageException("--data " + given + ": is not a directory");
    }
    try {
      return given == null
          ? new Workspace(Files.createTempDirectory("raftoral-" + command + "-"), true, screen)
          : new Workspace(Files.createDirectories(given), false, screen);
    } catch (IOException e) {
      String what = given == null ? "a temporary directory" : "--data " + given;
      throw new UsageException(what + ": cannot be created (" + e.getClass().getSimpleName() + ")");
    }
  }

  /** Returns the directory for data and logs. */
  public Path directory() {
    return directory;
  }

  /** Allows a temporary directory to be deleted on close. */
  public void deleteOnClose() {
    deleteOnClose = true;
  }

  @Override
  public void close() throws IOException {
    Runtime.getRuntime().removeShutdownHook(shutdownHook);
    if (temporary && deleteOnClose) {
      ScratchDirectories.delete(directory);
    }
  }
}
