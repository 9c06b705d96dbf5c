package io.raftoral.workflow.internal.engine;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.annotation.JsonAlias;
import io.raftoral.workflow.Workflow;
import java.io.ByteArrayOutputStream;
import java.io.File;
import java.io.IOException;
import java.net.URI;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.tools.ToolProvider;
import org.jspecify.annotations.Nullable;

/**
 * The source of a random workflow class and a library, which a {@link Refactoring} edits as an IDE
 * would.
 */
record GeneratedCheckout(String source) {
  /**
   * The number of {@code advance} signals that a run needs. All shuffled steps precede the last
   * one.
   */
  static final int STAGES = 3;

  @SuppressWarnings("InlineFormatString") // too long to read inline
  private static final String TEMPLATE =
      """
      package shop.app;
      import com.fasterxml.jackson.annotation.*;
      import io.raftoral.workflow.*;
      import io.raftoral.workflow.annotation.*;
      import java.util.*;

      @DistributedWorkflow(name = "checkout")
      @SideEffectDefaults(timeout = "1m")
      public class Checkout {
        public enum Speed { FAST, SLOW }
        public record Item(String sku) {}
        public record Buyer(String name, String phone) {}
        public record Order(Long cents, Speed speed, List<Item> items, Buyer buyer, String unused) {}
        @JsonIgnoreProperties(ignoreUnknown = true)
        public record Quote(Long price, double rate) {}
        @JsonIgnoreProperties("footer")
        public record Letter(@JsonAlias("heading") String subject) {}
        public record Note(String text) {}
        public record Address(String city) {}

        private final List<String> world;
        @Replicated private Order kept;
        @Replicated private int stage;
        private String log = "";

        public Checkout(List<String> world) { this.world = world; }

        public String run(String payer, String payee, Order order) {
          Quote quote;
          %s
          /*last*/ Workflow.await(() -> stage >= 3); /*end*/
          Address address = Workflow.receive("address", Address.class);
          finish(payer + ">" + payee + " " + order.cents() + " " + order.speed().ordinal() + " "
              + order.items().getFirst().sku() + " " + order.buyer().name() + " " + quote.price()
              + " " + quote.rate() + " " + address.city() + log);
          return "done";
        }

        @Signal public void advance() { stage++; }
        @Signal public void withdraw(Note note) { log += " " + note.text(); }
        @Signal public void move(String here, String there) { log += " " + here + ">" + there; }
        @Update(validator = "check") public int tip(int tip) { log += " " + tip; return tip; }
        void check(int tip) { if (tip > 50) throw new IllegalArgumentException(); }
        @Query public String progress() { return stage + " " + (kept == null ? "" : kept.cents()); }

        @SideEffect Quote quote(Order order) { call("quote"); return new Quote(70L, 1.5); }
        @SideEffect void pay(String whom) { call("pay " + whom); }
        @SideEffect void book(String what) { call("book " + what); }
        @SideEffect void mail(Letter letter) { call("mail"); }
        @SideEffect void finish(String summary) { call("finish " + summary); }
        private void call(String what) { world.add(Workflow.effect().workflowId() + " " + what); }
        /*members*/
      }
      ---
      package vendor.rules;
      public class Rules { public static int reminders() { return 2; } }
      """;

  static GeneratedCheckout random(Random random) {
    List<String> steps =
        new ArrayList<>(
            List.of(
                "quote = quote(order);",
                "kept = order;",
                "book(\"hotel\"); book(\"car\");",
                "for (int i = 0; i < vendor.rules.Rules.reminders(); i++) mail(new Letter(\"Hello\"));",
                "Workflow.sleep(java.time.Duration.ofMillis(10));",
                "Workflow.await(() -> stage >= 1);",
                "Workflow.await(() -> stage >= 2);"));
    steps.add(
        List.of(
                "%s",
                "Workflow.saga(saga -> { %s return 0; });",
                "Workflow.all(List.of(1), 1, item -> { %s return 0; });")
            .get(random.nextInt(3))
            .formatted("pay(\"seller\");"));
    Collections.shuffle(steps, random);
    return new GeneratedCheckout(TEMPLATE.formatted(String.join("\n    ", steps)));
  }

  /** Compiles the source as Maven does by default, and loads it as a build of its own. */
  Class<?> compile(Path parent) {
    try {
      Path directory = Files.createTempDirectory(parent, "build");
      String[] files = source.split("---", -1);
      ByteArrayOutputStream errors = new ByteArrayOutputStream();
      String classPath =
          Stream.of(Workflow.class, JsonAlias.class, Nullable.class)
              .map(type ->
                  Path.of(
                          URI.create(
                              type.getProtectionDomain().getCodeSource().getLocation().toString()))
                      .toString())
              .collect(Collectors.joining(File.pathSeparator));
      int status =
          ToolProvider.getSystemJavaCompiler()
              .run(
                  null,
                  errors,
                  errors,
                  "-g",
                  "-proc:none",
                  "-cp",
                  classPath,
                  "-d",
                  directory.toString(),
                  Files.writeString(directory.resolve("Checkout.java"), files[0]).toString(),
                  Files.writeString(directory.resolve("Rules.java"), files[1]).toString());
      assertThat(status).as(errors.toString(StandardCharsets.UTF_8)).isZero();
      return new URLClassLoader(new URL[] {directory.toUri().toURL()}, getClass().getClassLoader())
          .loadClass("shop.app.Checkout");
    } catch (IOException | ClassNotFoundException e) {
      throw new IllegalStateException(e);
    }
  }
}
