package io.raftoral.benchmarks.load;

import java.io.IOException;
import java.lang.ProcessBuilder.Redirect;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;

/** Another JVM with the classes of this one, in a {@link ProcessorShare} of its own. */
public final class CappedProcess implements AutoCloseable {
  private static final int HEAP_MIB = 512;

  private final ProcessorShare share;
  private final Process process;

  private CappedProcess(ProcessorShare share, Process process) {
    this.share = share;
    this.process = process;
  }

  /** Starts it without a cap; {@code name} tells it from the others of this process. */
  public static CappedProcess start(String name, Class<?> main, List<String> arguments, Redirect output) throws IOException {
    List<String> command = OtherJvm.command(HEAP_MIB, main, arguments);
    ProcessorShare share = ProcessorShare.of(name + "-" + ProcessHandle.current().pid());
    try {
      return new CappedProcess(share, new ProcessBuilder(share.around(command)).redirectErrorStream(true).redirectOutput(output).start());
    } catch (IOException failed) {
      share.close();
      throw failed;
    }
  }

  /** From now on it gets this part of the time of one core. */
  public void cap(double cores) throws IOException {
    share.cap(cores);
  }

  /** From now on it gets what it wants. */
  public void uncap() throws IOException {
    share.uncap();
  }

  /** Whether other processes, this one included, leave the processor to it. They do at first. */
  public void favor(boolean favored) throws IOException {
    share.favor(favored);
  }

  /** How much processor it has taken. */
  public double cpuSeconds() {
    return process.info().totalCpuDuration().orElse(Duration.ZERO).toNanos() / 1e9;
  }

  /** The last line that it has printed into a pipe, when it has ended. */
  public String lastLine() throws IOException {
    return new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8).lines().reduce("", (_, later) -> later);
  }

  @Override
  public void close() throws IOException {
    process.destroyForcibly().onExit().join();
    share.close();
  }
}
