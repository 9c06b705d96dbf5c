package io.raftoral.workflow.lint.scan;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.lint.scan.Modules.Outcome;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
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
}
