package io.raftoral.workflow.internal.lint.scan;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.internal.lint.scan.Modules.Outcome;
import java.io.File;
import java.io.IOException;
import java.io.StringWriter;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import javax.annotation.processing.Processor;
import javax.tools.JavaCompiler;
import javax.tools.StandardJavaFileManager;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the lint on three modules that are compiled separately, and then incrementally. */
class IncrementalBuildTest {
  private static final String DETERMINISTIC_SOURCE =
      "package com.acme.text; public class Codes { public static String of(String s) { return s; } }";
  private static final String CLOCK_READING_SOURCE =
      """
      package com.acme.text;
      public class Codes {
        public static String of(String s) {
          return s + System.nanoTime();
        }
      }
      """;

  @TempDir private Path directory;
  private Modules modules;

  @BeforeEach
  void write() {
    modules = new Modules(directory);
    modules.write("text", "com/acme/text/Codes", DETERMINISTIC_SOURCE);
    modules.write(
        "orders",
        "com/acme/orders/Labels",
        "package com.acme.orders; public class Labels { public String label(String s) { return com.acme.text.Codes.of(s); } }");
    modules.write(
        "shop",
        "com/acme/shop/Checkout",
        """
        package com.acme.shop;
        import com.acme.orders.Labels;
        @io.raftoral.workflow.annotation.DistributedWorkflow
        public class Checkout {
          public String run(String order) {
            return new Labels().label(order);
          }
        }
        """);
    modules.write("shop", "com/acme/shop/Other", "package com.acme.shop; public class Other {}");
  }

  private Outcome compileAll() {
    assertThat(modules.compile("text", List.of())).isEqualTo(new Outcome(0, ""));
    assertThat(modules.compile("orders", List.of("text"))).isEqualTo(new Outcome(0, ""));
    return modules.compile("shop", List.of("orders", "text"));
  }

  @Test
  void deterministicModulesCompile() {
    assertThat(compileAll()).isEqualTo(new Outcome(0, ""));
  }

  @Test
  void aFindingInAnotherModuleIsAnErrorWithItsLocationInTheMessage() {
    modules.write("text", "com/acme/text/Codes", CLOCK_READING_SOURCE);

    Outcome shop = compileAll();

    assertThat(shop.output())
        .contains("[clock] System.nanoTime() in Codes.of (Codes.java:4)")
        .doesNotContain("Exception");
    assertThat(shop.code()).isEqualTo(1);
    assertThat(modules.classes("shop").resolve("com/acme/shop/Checkout.class")).doesNotExist();
  }

  @Test
  void aFindingInAClassThatAnIncrementalBuildLeavesOutIsAnError() {
    assertThat(compileAll().code()).isZero();
    modules.write("text", "com/acme/text/Codes", CLOCK_READING_SOURCE);
    assertThat(modules.compile("text", List.of()).code()).isZero();

    Outcome incrementalBuild =
        modules.compile("shop", List.of("orders", "text"), "com/acme/shop/Other");

    assertThat(incrementalBuild.output())
        .contains("[clock] System.nanoTime() in Codes.of (Codes.java:4)");
    assertThat(incrementalBuild.code()).isEqualTo(1);
    assertThat(Files.exists(modules.classes("shop").resolve("com/acme/shop/Other.class"))).isTrue();
  }

  @Test
  void rulesOfTheModuleAndItsDependenciesApply() throws IOException {
    for (String module : List.of("shop", "text")) {
      Path rules = modules.classes(module).resolve("META-INF/raftoral/lint.rules");
      Files.createDirectories(rules.getParent());
      Files.writeString(
          rules, module.equals("shop") ? "clock com.acme.text.Codes#of" : "pure com.acme.orders.*");
    }

    Outcome shop = compileAll();

    assertThat(shop.output())
        .contains("[clock] Codes.of() in Labels.label (Labels.java:1), called by Checkout.run");
    assertThat(shop.code()).isEqualTo(1);
  }

  @Test
  void theEarliestRuleFileOnTheProcessorPathWins() throws Exception {
    assertThat(compileAll().code()).isZero();
    List<URL> processorPath = new ArrayList<>();
    for (String rule : List.of("clock", "pure")) {
      Path rules = directory.resolve(rule).resolve(KnownCalls.FILE);
      Files.createDirectories(rules.getParent());
      Files.writeString(rules, rule + " com.acme.orders.Labels#label");
      processorPath.add(directory.resolve(rule).toUri().toURL());
    }
    String classPath = System.getProperty("java.class.path");
    for (String entry : classPath.split(File.pathSeparator, -1)) {
      processorPath.add(Path.of(entry).toUri().toURL());
    }
    JavaCompiler compiler = ToolProvider.getSystemJavaCompiler();
    StringWriter output = new StringWriter();

    // With -processorpath, javac would load the processor from this test's class loader.
    try (URLClassLoader loader =
            new URLClassLoader(
                processorPath.toArray(URL[]::new), ClassLoader.getPlatformClassLoader());
        StandardJavaFileManager files = compiler.getStandardFileManager(null, null, null)) {
      List<String> options =
          List.of(
              "-d",
              modules.classes("shop").toString(),
              "-cp",
              classPath + File.pathSeparator + modules.classes("orders"));
      Path source = directory.resolve("shop/src/com/acme/shop/Checkout.java");
      JavaCompiler.CompilationTask task =
          compiler.getTask(output, files, null, options, null, files.getJavaFileObjects(source));
      Class<?> processor =
          loader.loadClass("io.raftoral.workflow.internal.lint.javac.WorkflowProcessor");
      task.setProcessors(
          List.of(processor.asSubclass(Processor.class).getConstructor().newInstance()));
      assertThat(task.call()).isFalse();
    }
    assertThat(output.toString()).contains("[clock] Labels.label()");
  }
}
