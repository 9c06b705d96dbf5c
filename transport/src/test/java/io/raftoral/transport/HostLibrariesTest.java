package io.raftoral.transport;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class HostLibrariesTest {
  @ParameterizedTest
  @ValueSource(strings = {"MapFieldReflectionAccessor", "GeneratedMessageV3"})
  void aMissingProtobufClassMeansAnUnsupportedVersion(String name) throws Exception {
    assertThat(problemsWithout("com.google.protobuf." + name)).contains("protobuf-java 3.25.5");
  }

  @Test
  void anotherMissingClassIsReportedAsItself() {
    assertThatThrownBy(() -> problemsWithout("io.raftoral.proto."))
        .cause()
        .isInstanceOf(NoClassDefFoundError.class)
        .hasMessageContaining("io/raftoral/proto");
  }

  @Test
  void deniedUnsafeAccessNamesTheRemedy() throws Exception {
    Process jvm =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "--sun-misc-unsafe-memory-access=deny",
                "-cp",
                System.getProperty("java.class.path"),
                PrintProblems.class.getName())
            .redirectErrorStream(true)
            .start();

    assertThat(new String(jvm.getInputStream().readAllBytes(), StandardCharsets.UTF_8))
        .contains("--sun-misc-unsafe-memory-access=allow");
    assertThat(jvm.waitFor()).isZero();
  }

  static final class PrintProblems {
    public static void main(String[] args) {
      System.out.println(HostLibraries.message(HostLibraries.problems()));
    }
  }

  private static String problemsWithout(String prefix) throws ReflectiveOperationException {
    ClassLoader loader =
        new ClassLoader(ClassLoader.getPlatformClassLoader()) {
          @Override
          protected Class<?> findClass(String name) throws ClassNotFoundException {
            try (var file =
                HostLibraries.class.getResourceAsStream("/" + name.replace('.', '/') + ".class")) {
              if (file == null || name.startsWith(prefix)) {
                throw new ClassNotFoundException(name);
              }
              byte[] bytes = file.readAllBytes();
              return defineClass(name, bytes, 0, bytes.length);
            } catch (IOException e) {
              throw new ClassNotFoundException(name, e);
            }
          }
        };
    return String.valueOf(
        loader.loadClass(HostLibraries.class.getName()).getMethod("problems").invoke(null));
  }
}
