package com.example.keyvalue;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Runs the key-value server as a process, on its runtime class path. */
class PackagedIT {
  @Test
  void needsNeitherTheWorkflowEngineNorItsClient() throws IOException {
    try (Stream<Path> jars = Files.list(Path.of("target/lib"))) {
      assertFalse(
          jars.anyMatch(jar ->
              jar.getFileName().toString().matches("raftoral-(workflow|client).*|jackson.*")));
    }
  }

  @Test
  void valuesSurviveARestart() throws Exception {
    List<String> java = List.of(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    Path data = Files.createTempDirectory(Path.of("target"), "data");
    assertEquals(List.of("\"\"", "\"1\""), run(java, data, "put a 1\nput a two words\n"));
    assertEquals(List.of("\"two words\"", "\"\""), run(java, data, "get a\nget b\n"));
  }

  private List<String> run(List<String> java, Path data, String input) throws Exception {
    int port;
    try (ServerSocket free = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      port = free.getLocalPort();
    }
    List<String> command = new ArrayList<>(java);
    command.addAll(
        List.of(
            "--enable-native-access=ALL-UNNAMED",
            "-cp",
            "target/classes:target/lib/*",
            Main.class.getName(),
            "n1",
            "n1=127.0.0.1:" + port,
            data.toString()));
    Path log = Files.createTempFile(Path.of("target"), "server", ".log");
    Process process = new ProcessBuilder(command).redirectError(log.toFile()).start();
    try (OutputStream stdin = process.getOutputStream()) {
      stdin.write(input.getBytes(UTF_8));
    }
    List<String> output = process.inputReader(UTF_8).lines().toList();
    assertEquals(0, process.waitFor(), Files.readString(log));
    return output;
  }
}
