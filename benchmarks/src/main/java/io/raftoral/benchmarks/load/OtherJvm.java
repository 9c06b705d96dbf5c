package io.raftoral.benchmarks.load;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** Small JVMs with the classes of this one. */
public final class OtherJvm {
  private OtherJvm() {}

  /** The command that runs {@code main} in one. */
  public static List<String> command(int heapMib, Class<?> main, List<String> arguments) {
    return command(List.of("-Xmx" + heapMib + "m", "-XX:+UseSerialGC"), main.getName(), arguments);
  }

  /**
   * Returns the command for a JVM with the given flags. Its nodes bootstrap without waiting,
   * because their cluster is always new.
   */
  public static List<String> command(List<String> flags, String mainClass, List<String> arguments) {
    List<String> command = new ArrayList<>();
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.addAll(flags);
    command.addAll(
        List.of(
            "--enable-native-access=ALL-UNNAMED",
            "-Dio.raftoral.bootstrapWaitMs=0",
            "--sun-misc-unsafe-memory-access=allow",
            "-cp",
            System.getProperty("java.class.path"),
            mainClass));
    command.addAll(arguments);
    return command;
  }
}
