package io.raftoral.workflow.internal.support;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.InputStream;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;
import java.util.jar.JarEntry;
import java.util.jar.JarOutputStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ClassSourceTest {
  private static final String NAME = "shop/Order";
  private static final byte[] SHARED = {1, 2, 3};
  private static final byte[] OWN = {4, 5};

  @TempDir private Path directory;

  @Test
  void closingAnApplicationsLoaderLeavesItsParentsJarsOpen() throws IOException {
    try (URLClassLoader parent = new URLClassLoader(jar("shared.jar", SHARED), null);
        InputStream otherReader =
            Objects.requireNonNull(parent.getResourceAsStream(NAME + ".class"))) {
      try (URLClassLoader application = new URLClassLoader(new URL[0], parent)) {
        assertThat(ClassSource.of(application).bytes(NAME)).isEqualTo(SHARED);
      }

      assertThat(otherReader.readAllBytes()).isEqualTo(SHARED);
    }
  }

  @Test
  void aChildFirstLoaderSuppliesItsOwnVersionOfAClass() throws IOException {
    try (URLClassLoader parent = new URLClassLoader(jar("shared.jar", SHARED), null);
        URLClassLoader application =
            new URLClassLoader(jar("own.jar", OWN), parent) {
              @Override
              public URL getResource(String name) {
                return findResource(name);
              }
            }) {
      assertThat(ClassSource.of(application).bytes(NAME)).isEqualTo(OWN);
      assertThat(ClassSource.of(application).bytes("shop/Missing")).isNull();
    }
  }

  private URL[] jar(String name, byte[] content) throws IOException {
    Path jar = directory.resolve(name);
    try (JarOutputStream out = new JarOutputStream(Files.newOutputStream(jar))) {
      out.putNextEntry(new JarEntry(NAME + ".class"));
      out.write(content);
    }
    return new URL[] {jar.toUri().toURL()};
  }
}
