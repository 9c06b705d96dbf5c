package io.raftoral.workflow.internal.bytecode;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.jar.JarEntry;
import java.util.jar.JarOutputStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests how {@link CodeRelease} detects an application's version from its jar. */
class CodeReleaseTest {
  /** Stands in for a workflow's code. */
  public static class Code {}

  @TempDir Path directory;

  /** Packs {@link Code} and {@code files} into a jar, and returns the release that is detected. */
  private String release(String jar, Map<String, String> files)
      throws IOException, ReflectiveOperationException {
    String file = Code.class.getName().replace('.', '/') + ".class";
    Path path = directory.resolve(jar);
    Map<String, byte[]> entries = new TreeMap<>();
    files.forEach((name, text) -> entries.put(name, text.getBytes(StandardCharsets.UTF_8)));
    try (InputStream bytes =
        Objects.requireNonNull(CodeReleaseTest.class.getClassLoader().getResourceAsStream(file))) {
      entries.put(file, bytes.readAllBytes());
    }
    ByteArrayOutputStream written = new ByteArrayOutputStream();
    try (JarOutputStream out = new JarOutputStream(written)) {
      for (Map.Entry<String, byte[]> entry : entries.entrySet()) {
        out.putNextEntry(new JarEntry(entry.getKey()));
        out.write(entry.getValue());
      }
    }
    Files.write(path, written.toByteArray());
    try (URLClassLoader loader =
        new URLClassLoader(
            new URL[] {path.toUri().toURL()}, ClassLoader.getPlatformClassLoader())) {
      return CodeRelease.of(loader.loadClass(Code.class.getName()).getConstructor().newInstance());
    }
  }

  private static Map<String, String> manifest(String version) {
    return Map.of(
        "META-INF/MANIFEST.MF",
        "Manifest-Version: 1.0\nImplementation-Version: " + version + "\n\n");
  }

  @Test
  void theReleaseIsReadFromSeveralKindsOfJarMetadata() throws Exception {
    assertThat(release("shop.jar", manifest("2.4.1"))).isEqualTo("2.4.1");
    assertThat(
            release(
                "shop-9.jar",
                Map.of("META-INF/maven/com.example/shop/pom.properties", "version=2.4.2\n")))
        .isEqualTo("2.4.2");
    assertThat(release("shop-web-2.4.3-SNAPSHOT.jar", Map.of())).isEqualTo("2.4.3-SNAPSHOT");
  }

  @Test
  void anUnversionedJarUsesTheCodeFingerprintAsItsRelease() throws Exception {
    Map<String, String> libraryMetadata =
        Map.of(
            "META-INF/maven/a/a/pom.properties",
            "version=1",
            "META-INF/maven/b/b/pom.properties",
            "version=2");
    assertThat(release("app.jar", libraryMetadata))
        .matches("code [0-9a-f]{8}")
        .isEqualTo(release("other.jar", Map.of()));
    assertThat(release("blank.jar", manifest(" "))).isEqualTo(release("other.jar", Map.of()));
    assertThat(CodeRelease.of(new Code())).matches("code [0-9a-f]{8}");
    Runnable lambda = () -> {};
    assertThat(CodeRelease.of(lambda)).matches("code [0-9a-f]{8}");
  }

  @Test
  void aLongReleaseNameIsTruncated() throws Exception {
    assertThat(release("long.jar", manifest("1." + "0".repeat(60) + "-and-more")))
        .hasSize(CodeRelease.MAX_CHARS);
  }
}
