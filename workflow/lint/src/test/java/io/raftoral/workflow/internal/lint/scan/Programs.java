package io.raftoral.workflow.internal.lint.scan;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.internal.analysis.PlainCode;
import io.raftoral.workflow.internal.bytecode.ClassIndex;
import io.raftoral.workflow.internal.support.ClassSource;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import javax.tools.Diagnostic;
import javax.tools.DiagnosticCollector;
import javax.tools.JavaCompiler;
import javax.tools.JavaFileObject;
import javax.tools.SimpleJavaFileObject;
import javax.tools.ToolProvider;

/**
 * Reads, compiles and scans the small programs that the lint tests use as input. In a resource
 * file, each program is a class body that follows a line starting with {@code ---}.
 */
public final class Programs {
  private static final String HEAD =
      """
      import io.raftoral.workflow.*; import io.raftoral.workflow.annotation.*;
      import io.raftoral.workflow.annotation.SideEffect;
      import java.io.*; import java.lang.ref.*; import java.math.*; import java.net.*; import java.net.http.*;
      import java.nio.charset.*; import java.nio.file.*; import java.security.SecureRandom; import java.time.*;
      import java.time.format.*; import java.util.*; import java.util.concurrent.*; import java.util.concurrent.atomic.*;
      import java.util.concurrent.locks.ReentrantLock; import java.util.function.*; import java.util.random.*;
      import java.util.regex.*; import java.util.stream.*;
      @DistributedWorkflow public class NAME {
      """;

  /** The number of generated lines before a program's body. */
  public static final int HEAD_LINES = (int) HEAD.lines().count();

  private static final Pattern SUPPRESSION =
      Pattern.compile("@AllowNondeterminism\\(reason = \"…\", rules = .*?\\)");

  private Programs() {}

  /** A test program, and the lint rules that it is expected to violate. */
  public record Program(String name, String rules, String body, String annotation) {
    public Program(String name, String rules, String body) {
      this(name, rules, body, "");
    }

    /** Returns a copy whose class has the suppression that an error message recommends. */
    public Program suppressedAsAdvised(String message) {
      Matcher advice = SUPPRESSION.matcher(message);
      assertThat(advice.find()).as(message).isTrue();
      return new Program(name, rules, body, advice.group() + " ");
    }

    String source() {
      // A program that uses the plain API must not be annotated as a workflow class.
      String head = isPlain() ? HEAD.replace("@DistributedWorkflow ", "") : HEAD;
      return head.replace("public class NAME", annotation + "public class " + name)
          + body.replaceAll("\\bW\\(", name + "(")
          + "\n}\n";
    }

    public boolean isPlain() {
      return body.contains("WorkflowType.of(");
    }

    @Override
    public String toString() {
      return name;
    }
  }

  static String text(String file) throws IOException {
    try (InputStream in =
        Objects.requireNonNull(Programs.class.getResourceAsStream("/lint/" + file))) {
      return new String(in.readAllBytes(), StandardCharsets.UTF_8);
    }
  }

  static List<Program> read(String file) throws IOException {
    List<Program> programs = new ArrayList<>();
    String[] parts = text(file).split("(?m)^---", -1);
    for (int i = 1; i < parts.length; i++) {
      int end = parts[i].indexOf('\n');
      String head = parts[i].substring(0, end).strip();
      // The separator line may give the expected lint rule, the class name, or both.
      String name = head.replaceAll("^[a-z-]+ ?", "");
      String rule = head.substring(0, head.length() - name.length()).strip();
      programs.add(
          new Program(name.isEmpty() ? "P" + i : name, rule, parts[i].substring(end + 1).strip()));
    }
    return programs;
  }

  /** Reads a file whose first paragraph lists, after one line, members that every program gets. */
  public static List<Program> readWithMembers(String file) throws IOException {
    String members = text(file).replaceFirst(".*", "").replaceFirst("(?s)\n(\n|---).*", "");
    // A line after a blank one is a heading.
    return read(file).stream()
        .map(each -> new Program(each.name(), "", each.body().replaceAll("\n\n.*", "") + members))
        .toList();
  }

  public static URLClassLoader loader(Path classes) throws IOException {
    return new URLClassLoader(new URL[] {classes.toUri().toURL()}, Programs.class.getClassLoader());
  }

  /** Compiles the programs, and returns the diagnostics of javac and its processors. */
  public static List<Diagnostic<? extends JavaFileObject>> compile(
      Path directory, List<Program> programs, List<String> options) {
    JavaCompiler javac = ToolProvider.getSystemJavaCompiler();
    DiagnosticCollector<JavaFileObject> diagnostics = new DiagnosticCollector<>();
    List<String> all =
        new ArrayList<>(List.of("-d", directory.toString(), "-g", "-cp", classPath()));
    all.addAll(options);
    List<JavaFileObject> sources = new ArrayList<>();
    for (Program program : programs) {
      sources.add(
          new SimpleJavaFileObject(
              URI.create("string:///" + program.name() + ".java"), JavaFileObject.Kind.SOURCE) {
            @Override
            public CharSequence getCharContent(boolean ignoreEncodingErrors) {
              return program.source();
            }
          });
    }
    javac.getTask(null, null, diagnostics, all, null, sources).call();
    return diagnostics.getDiagnostics();
  }

  private static String classPath() {
    return System.getProperty("java.class.path");
  }

  /** Scans a class that was compiled. */
  static List<Finding> scan(Path directory, String name) {
    ClassIndex index =
        new ClassIndex(
            ClassSource.of(directory).or(ClassSource.of(Programs.class.getClassLoader())));
    return Scan.of(
            index,
            Objects.requireNonNull(index.find(name)),
            each -> ClassSource.of(directory).bytes(each) != null,
            KnownCalls.SHIPPED)
        .findings();
  }

  /** The state lint of a class that was compiled. */
  static StateLint stateLint(Path directory, String name) {
    ClassIndex index =
        new ClassIndex(
            ClassSource.of(directory).or(ClassSource.of(Programs.class.getClassLoader())));
    return StateLint.of(
        index,
        Objects.requireNonNull(index.find(name)),
        each -> ClassSource.of(directory).bytes(each) != null);
  }

  /** Scans the plain-API workflows in a compiled class and its nested classes. */
  static List<Finding> scanPlain(Path directory, String name) throws IOException {
    ClassIndex index =
        new ClassIndex(
            ClassSource.of(directory).or(ClassSource.of(Programs.class.getClassLoader())));
    List<Finding> findings = new ArrayList<>();
    try (Stream<Path> files = Files.list(directory)) {
      for (String each :
          files
              .map(file -> file.getFileName().toString().replace(".class", ""))
              .sorted()
              .toList()) {
        if (each.equals(name) || each.startsWith(name + "$")) {
          for (PlainCode code : PlainCode.in(index, Objects.requireNonNull(index.find(each)))) {
            findings.addAll(
                Scan.of(
                    index,
                    code,
                    other -> ClassSource.of(directory).bytes(other) != null,
                    KnownCalls.SHIPPED));
          }
        }
      }
    }
    return findings;
  }

  public static void assertCompiles(List<Diagnostic<? extends JavaFileObject>> diagnostics) {
    assertThat(diagnostics).filteredOn(each -> each.getKind() == Diagnostic.Kind.ERROR).isEmpty();
  }
}
