package com.example.boot3;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.Raftoral;
import io.raftoral.workflow.RaftoralNode;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs the {@link Invoices} service as a process, with Spring Boot's libraries and with older ones.
 */
class InvoicesIT {
  private static final String NEEDS_JACKSON =
      "com.fasterxml.jackson.core:jackson-annotations 2.21 or newer is required";
  private static final String NEEDS_NETTY = "io.netty:netty-bom 4.1.115.Final or newer is required";

  private static RaftoralNode node;

  @BeforeAll
  static void startNode(@TempDir Path directory) {
    node =
        Raftoral.node("n1")
            .cluster("invoices")
            .listen("127.0.0.1:0")
            .peers("n1=127.0.0.1:0")
            .dataDir(directory)
            .register(Invoices.Invoicing.class)
            .start();
  }

  @AfterAll
  static void stopNode() {
    node.close();
  }

  @Test
  void withSpringBootsVersionsTheServiceIsAClientAndAWorker() throws Exception {
    Run service = run(Invoices.class);

    assertThat(service.exitCode).as(service.output).isZero();
    assertThat(service.output)
        .contains(
            "invoice: {\"order_id\":\"order-42\",\"renderer\":\"Spring Boot 3.5.",
            "observed starts: 1");
    assertThat(node.client().handle("invoice-42").result()).contains("\"order_id\":\"order-42\"");
  }

  @Test
  void withOlderVersionsStartupFailsAndNamesTheRequiredOnes() throws Exception {
    Run service = run(Invoices.class, "jackson-annotations-2.19", "netty-");

    assertThat(service.exitCode).as(service.output).isOne();
    assertThat(service.output)
        .contains(
            "APPLICATION FAILED TO START",
            NEEDS_JACKSON,
            "jackson-annotations-2.19.2.jar",
            NEEDS_NETTY,
            "netty-handler-4.1.100",
            "Upgrade the libraries")
        .doesNotContain("NoClassDefFoundError", "\tat ");
  }

  @Test
  void withoutSpringOnlyTheOldAnnotationsAreReported() throws Exception {
    assertThat(run(Plain.class, "jackson-annotations-2.19").output.lines())
        .filteredOn(line -> line.contains("is required"))
        .hasSize(2)
        .allMatch(line -> line.contains(NEEDS_JACKSON));
  }

  @Test
  void withoutSpringOnlyTheOldNettyIsReported() throws Exception {
    assertThat(run(Plain.class, "netty-").output.lines())
        .filteredOn(line -> line.contains("is required"))
        .hasSize(2)
        .allMatch(line -> line.contains(NEEDS_NETTY));
  }

  private record Run(int exitCode, String output) {}

  /** Runs a program, with the old jars that match the prefixes instead of Spring Boot's. */
  private Run run(Class<?> main, String... oldJarPrefixes) throws Exception {
    List<String> classPath = new ArrayList<>(List.of("target/classes", "target/test-classes"));
    classPath.addAll(jars("target/lib", ""));
    for (String prefix : oldJarPrefixes) {
      String withoutVersion = prefix.replaceAll("[0-9.]", "");
      classPath.removeAll(jars("target/lib", withoutVersion));
      classPath.addAll(jars("target/old-lib", prefix));
    }
    Process process =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:TieredStopAtLevel=1",
                "-cp",
                String.join(File.pathSeparator, classPath),
                main.getName(),
                "--raftoral.client.addresses=" + node.address())
            .redirectErrorStream(true)
            .start();
    String output = new String(process.getInputStream().readAllBytes(), UTF_8);
    return new Run(process.waitFor(), output);
  }

  private static List<String> jars(String directory, String prefix) throws IOException {
    try (Stream<Path> files = Files.list(Path.of(directory))) {
      return files
          .filter(file -> file.getFileName().toString().startsWith(prefix))
          .map(Path::toString)
          .toList();
    }
  }
}
