package io.raftoral.benchmarks.load;

import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;

/**
 * An adjustable delay for the disk syncs or the packets of any program. Needs Linux and a C
 * compiler, for {@code delay.c}.
 */
public final class InjectedDelay {
  private final Path program;
  private final Path setting;

  /** Creates a delay of zero, with its files in {@code directory}. */
  public InjectedDelay(Path directory) throws IOException, InterruptedException {
    program = directory.resolve("delay");
    if (!Files.exists(program)) {
      Path source = directory.resolve("delay.c");
      try (InputStream in = InjectedDelay.class.getResourceAsStream("delay.c")) {
        Files.copy(Objects.requireNonNull(in), source);
      }
      ChildProcess.run(
          directory, Duration.ofMinutes(1), List.of("cc", "-O", "-o", "" + program, "" + source));
    }
    setting = Files.createTempFile(directory, "delay-", ".ms");
    set(0);
  }

  /** Changes the delay, also for the syncs and packets that are already waiting. */
  public void set(int delayMs) throws IOException {
    ByteBuffer value = ByteBuffer.allocate(Integer.BYTES).order(ByteOrder.nativeOrder());
    // The file is memory-mapped, so it must not be truncated.
    Files.write(setting, value.putInt(delayMs).array(), StandardOpenOption.WRITE);
  }

  /**
   * Wraps a command so that its {@code fsync} and {@code fdatasync} calls, and its children's, are
   * delayed.
   */
  public List<String> wrapSyncs(List<String> command) {
    return Stream.concat(Stream.of("" + program, "" + setting, "syncs"), command.stream()).toList();
  }

  /** Returns the command that creates a TUN device and delays its packets. */
  List<String> packetCommand(String device) {
    return List.of("" + program, "" + setting, "packets", device);
  }
}
