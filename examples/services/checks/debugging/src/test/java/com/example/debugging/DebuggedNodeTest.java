package com.example.debugging;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.File;
import java.io.IOException;
import java.io.PrintWriter;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.eclipse.jdt.core.compiler.batch.BatchCompiler;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Debugs the tutorial's node, compiled by the compiler of Eclipse and VS Code. */
class DebuggedNodeTest {
  private static final String CHECKOUT = "com.example.tutorial.Checkout";
  private static final Path SOURCES =
      Path.of(System.getProperty("projects"), "tutorial/src/main/java/com/example/tutorial");
  private static final String CLASS_PATH = System.getProperty("java.class.path");

  @TempDir private Path directory;
  private Path source;
  private String agent;
  private final List<String> addresses = new ArrayList<>();

  @BeforeEach
  void compileWithAnEnumSwitch() throws Exception {
    agent =
        "-javaagent:"
            + Stream.of(CLASS_PATH.split(File.pathSeparator))
                .filter(jar -> new File(jar).getName().startsWith("raftoral-client"))
                .findFirst()
                .orElseThrow();
    source = Files.copy(SOURCES.resolve("Checkout.java"), directory.resolve("Checkout.java"));
    edit(
        "ofSeconds(20)",
        "ofMillis(switch (java.time.Month.of(order.length())) { case MAY -> 1; default -> 2; })");
    addMember();
  }

  @Test
  void hotSwapChangesTheWorkflowAndItsSideEffect() throws Exception {
    try (var session = node(0, agent)) {
      session.type("order-1");
      session.runUntilOutput("shipped with payment-order-1");
      edit("shipped with", "sent with");
      edit("payment-", "invoice-");
      session.hotSwap(
          CHECKOUT, Files.readAllBytes(directory.resolve("com/example/tutorial/Checkout.class")));
      session.type("order-2");
      session.runUntilOutput("sent with invoice-order-2");
    }
  }

  @Test
  void stoppingAtABreakpointThreeTimesDoesNotQuarantineTheRun() throws Exception {
    for (int stops = 0; stops < 3; stops++) {
      try (var session = node(0, agent)) {
        session.type("order-1");
        var frame = session.runTo(CHECKOUT, source, "\"charging");
        assertEquals(
            "\"order-1\"", frame.getValue(frame.visibleVariableByName("order")).toString());
      }
    }
    try (var session = node(0, agent)) {
      session.type("order-1");
      session.runUntilOutput("shipped with payment-order-1");
    }
  }

  @Test
  void aNodeWithoutTheAgentPrintsTheFlagAndSharesTheCluster() throws Exception {
    addMember();
    try (var with = node(0, agent);
        var without = node(1)) {
      with.runUntilOutput("is up");
      without.runUntilOutput(agent);
      for (var session : List.of(with, without)) {
        session.type("order-1");
        session.runUntilOutput("shipped with payment-order-1");
      }
      assertFalse(with.output().contains("-javaagent"));
      assertFalse((with.output() + without.output()).contains("diverge"));
    }
  }

  private void edit(String before, String after) throws IOException {
    Files.writeString(source, Files.readString(source).replace(before, after));
    String[] arguments = {
      "-25",
      "-g",
      "-proc:none",
      "-nowarn",
      "-cp",
      CLASS_PATH,
      "-d",
      directory.toString(),
      source.toString(),
      SOURCES.resolve("Main.java").toString()
    };
    assertTrue(
        BatchCompiler.compile(
            arguments, new PrintWriter(System.out), new PrintWriter(System.err), null));
  }

  private void addMember() throws IOException {
    try (var free = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      addresses.add("127.0.0.1:" + free.getLocalPort());
    }
  }

  private DebugSession node(int number, String... options) throws Exception {
    String peers =
        addresses.stream()
            .map(each -> "n" + addresses.indexOf(each) + "=" + each)
            .collect(Collectors.joining(","));
    return new DebugSession(
        directory,
        jdwp -> {
          var java =
              new ProcessBuilder(
                  Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                  jdwp,
                  "-XX:TieredStopAtLevel=1",
                  "-XX:+UseSerialGC");
          java.command().addAll(List.of(options));
          java.command()
              .addAll(
                  List.of(
                      "-cp",
                      directory + File.pathSeparator + CLASS_PATH,
                      "com.example.tutorial.Main",
                      "n" + number,
                      addresses.get(number),
                      peers));
          return java;
        });
  }
}
