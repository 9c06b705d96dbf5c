package com.example.shop;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.http.HttpClient;
import java.nio.file.Path;
import java.util.List;
import java.util.jar.JarEntry;
import java.util.jar.JarFile;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs the service extracted from Spring Boot's executable jar, as in a container image. {@link
 * KubernetesIT} runs the jar itself.
 */
class PackagedIT {
  static final Path JAR = Path.of("target/shop.jar").toAbsolutePath();

  @TempDir private Path directory;

  @Test
  @EnabledOnOs(OS.LINUX)
  void theJarHasRocksDbOnlyForLinux() throws Exception {
    try (JarFile jar = new JarFile(JAR.toFile())) {
      assertThat(jar.stream().map(JarEntry::getName))
          .filteredOn(name -> name.contains("rocksdbjni"))
          .singleElement()
          .asString()
          .endsWith("-linux64.jar");
    }
  }

  @Test
  void theExtractedLayoutRuns() throws Exception {
    List<String> extract =
        List.of("-Djarmode=tools", "-jar", JAR.toString(), "extract", "--destination", "extracted");
    assertThat(Instance.java(directory, directory.resolve("extract.log"), extract).waitFor())
        .isZero();
    Path jar = directory.resolve("extracted/shop.jar");
    Instance service =
        Instance.start(
            jar,
            directory,
            Instance.freePorts(1).getFirst(),
            "--raftoral.peers.shop-0=127.0.0.1:0");
    try (HttpClient http = HttpClient.newHttpClient()) {
      service.awaitReady(http);
      assertThat(service.send(http, "PUT", "/orders/o-1?cents=4200").body()).endsWith(" L-o-1");
      checkLiveStatus(service, http);
    } finally {
      service.stop();
    }
  }

  private static void checkLiveStatus(Instance service, HttpClient http) throws Exception {
    assertThat(service.send(http, "GET", "/").body()).contains("EventSource");
    assertThat(service.send(http, "GET", "/orders/none/events").body())
        .contains("event:end", "UNKNOWN_WORKFLOW");
    assertThat(
            service
                .send(http, "PUT", "/orders/o-1?cents=4200", "Prefer", "respond-async")
                .statusCode())
        .isEqualTo(202);
    var stream = service.send(http, "GET", "/orders/o-1/events");
    assertThat(stream.headers().firstValue("X-Accel-Buffering")).contains("no");
    String events = stream.body();
    assertThat(events).containsSubsequence("PAID", "SHIPPED", "event:end");
    String cursor =
        events
            .lines()
            .filter(line -> line.startsWith("id:"))
            .findFirst()
            .orElseThrow()
            .substring(3);
    assertThat(service.send(http, "GET", "/orders/o-1/events", "Last-Event-ID", cursor).body())
        .contains("SHIPPED")
        .doesNotContain("PAID");
  }
}
