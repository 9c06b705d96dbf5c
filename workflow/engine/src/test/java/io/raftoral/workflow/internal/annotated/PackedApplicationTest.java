package io.raftoral.workflow.internal.annotated;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftoral.workflow.ConfigurationException;
import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.lint.LintPolicy;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.jar.JarEntry;
import java.util.jar.JarOutputStream;
import java.util.stream.Stream;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Registration reports the same lint findings however an application is packaged. */
class PackedApplicationTest {
  private static final String SHOP =
      """
      package com.acme;
      import io.raftoral.workflow.*;
      import java.time.Duration;
      @io.raftoral.workflow.annotation.DistributedWorkflow
      public class Shop {
        public String run(String in) {
          Workflow.sleep(Duration.ofHours(1));
          return Workflow.now() + org.vendor.Library.text(in) + com.acme.text.Codes.of(in);
        }
      }
      """;

  @TempDir private Path directory;

  /** A child-first class loader for one jar. */
  private static final class OneJar extends URLClassLoader {
    OneJar(Path jar) throws IOException {
      super(new URL[] {jar.toUri().toURL()}, Workflow.class.getClassLoader());
    }

    @Override
    public URL getResource(String name) {
      URL own = findResource(name);
      return own != null ? own : super.getResource(name);
    }
  }

  private void compile(String name, String source) throws IOException {
    Path file = directory.resolve("src/" + name + ".java");
    Files.createDirectories(file.getParent());
    Files.writeString(file, source);
    Path classes = Files.createDirectories(directory.resolve("classes"));
    ByteArrayOutputStream output = new ByteArrayOutputStream();
    int code =
        ToolProvider.getSystemJavaCompiler()
            .run(
                null,
                output,
                output,
                "-proc:none",
                "-d",
                classes.toString(),
                "-cp",
                System.getProperty("java.class.path") + java.io.File.pathSeparator + classes,
                file.toString());
    assertThat(code).as(output.toString(java.nio.charset.StandardCharsets.UTF_8)).isZero();
  }

  /** The application, a library, and Raftoral itself in one jar. */
  private Path buildShadedJar() throws IOException {
    Path jar = directory.resolve("all.jar");
    try (OutputStream file = Files.newOutputStream(jar);
        JarOutputStream out = new JarOutputStream(file)) {
      Path classes = directory.resolve("classes");
      try (Stream<Path> all = Files.walk(classes)) {
        for (Path each : all.filter(Files::isRegularFile).toList()) {
          out.putNextEntry(new JarEntry(classes.relativize(each).toString().replace('\\', '/')));
          Files.copy(each, out);
        }
      }
      for (String each : List.of("Workflow", "WorkflowContext", "internal/spi/Current")) {
        String name = "io/raftoral/workflow/" + each + ".class";
        try (InputStream in = Workflow.class.getClassLoader().getResourceAsStream(name)) {
          out.putNextEntry(new JarEntry(name));
          in.transferTo(out);
        }
      }
    }
    return jar;
  }

  private void register(String codesSource) throws IOException, ClassNotFoundException {
    compile(
        "org/vendor/Library",
        "package org.vendor; public class Library { static int calls; public static String text(String s) { calls++; return s; } }");
    compile("com/acme/text/Codes", codesSource);
    compile("com/acme/Shop", SHOP);
    try (OneJar loader = new OneJar(buildShadedJar())) {
      Registration.of(Class.forName("com.acme.Shop", false, loader), true, LintPolicy.DEFAULT);
    }
  }

  @Test
  @Tag("long")
  void librariesInTheSameJarAreNotTheApplicationsCode() throws Exception {
    register(
        "package com.acme.text; public class Codes { public static String of(String s) { return s; } }");
  }

  @Test
  @Tag("long")
  void applicationDefinedRulesApply() throws IOException {
    Path rules = directory.resolve("classes/META-INF/raftoral/lint.rules");
    Files.createDirectories(rules.getParent());
    Files.writeString(rules, "static-state org.vendor.Library#text(String)");

    assertThatThrownBy(() ->
            register(
                "package com.acme.text; public class Codes { public static String of(String s) { return s; } }"))
        .isInstanceOf(ConfigurationException.class)
        .hasMessageContaining("[static-state] Library.text() in Shop.run");
  }

  @Test
  void otherApplicationPackagesCountAsApplicationCode() {
    assertThatThrownBy(() ->
            register(
                "package com.acme.text; public class Codes { public static String of(String s) { return s + System.nanoTime(); } }"))
        .isInstanceOf(ConfigurationException.class)
        .hasMessageContaining("[clock] System.nanoTime() in Codes.of")
        .message()
        .doesNotContain("Library", "Workflow.sleep", "internal/spi/Current");
  }
}
