package io.raftoral.benchmarks.load;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** Builds the command lines of child JVMs. */
public final class ChildJvm {
  /** The class path of this JVM. */
  public static final String CLASS_PATH = System.getProperty("java.class.path");

  /** The flags without which a node prints warnings. */
  public static final List<String> ACCESS_FLAGS =
      List.of("--enable-native-access=ALL-UNNAMED", "--sun-misc-unsafe-memory-access=allow");

  private ChildJvm() {}

  /** Returns the flags of a JVM that starts quickly and is not measured. */
  public static List<String> quickStartFlags(int heapMib) {
    return List.of("-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-Xmx" + heapMib + "m");
  }

  /** Returns the command for a small JVM with this JVM's class path. */
  public static List<String> command(int heapMib, Class<?> main, List<String> arguments) {
    List<String> flags = List.of("-Xmx" + heapMib + "m", "-XX:+UseSerialGC");
    return command(flags, CLASS_PATH, main.getName(), arguments);
  }

  /** Returns the command for a JVM whose nodes bootstrap a new cluster without waiting. */
  public static List<String> command(
      List<String> flags, String classPath, String mainClass, List<String> arguments) {
    List<String> command = new ArrayList<>(List.of(tool("java")));
    command.addAll(ACCESS_FLAGS);
    command.add("-Dio.raftoral.bootstrapWaitMs=0");
    command.addAll(flags);
    command.addAll(List.of("-cp", classPath, mainClass));
    command.addAll(arguments);
    return command;
  }

  /** Returns the path of a program of this JDK. */
  public static String tool(String name) {
    return Path.of(System.getProperty("java.home"), "bin", name).toString();
  }
}
