package io.raftoral.workflow.internal.lint.scan;

import java.io.ByteArrayOutputStream;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import javax.tools.ToolProvider;

/**
 * A multi-module application for lint tests. Each module has its own source and class directories,
 * and is compiled separately, as by a build tool.
 */
final class Modules {
  private final Path root;

  Modules(Path root) {
    this.root = root;
  }

  /** The result of javac. Exit code 0 is success, 1 is a compile error, and 4 is a crash. */
  record Outcome(int code, String output) {}

  /** Writes a source file: its name is that of its public class, with slashes. */
  void write(String module, String name, String source) {
    try {
      Path file = root.resolve(module + "/src/" + name + ".java");
      Files.createDirectories(file.getParent());
      Files.writeString(file, source);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  Path classes(String module) {
    return root.resolve(module + "/classes");
  }

  /**
   * Compiles some sources of a module, all if none is named, against its own classes and those of
   * other modules.
   */
  Outcome compile(String module, List<String> others, String... names) {
    try {
      Files.createDirectories(classes(module));
      List<String> arguments = new ArrayList<>();
      StringBuilder path = new StringBuilder(System.getProperty("java.class.path"));
      others.forEach(each -> path.append(File.pathSeparator).append(classes(each)));
      // An incremental build finds the omitted sources' classes on the class path.
      path.append(File.pathSeparator).append(classes(module));
      arguments.addAll(
          List.of(
              "-d", classes(module).toString(), "-g", "-cp", path.toString(), "-implicit:none"));
      arguments.addAll(
          List.of("-processor", "io.raftoral.workflow.internal.lint.javac.WorkflowProcessor"));
      Path sources = root.resolve(module + "/src");
      if (names.length == 0) {
        try (Stream<Path> all = Files.walk(sources)) {
          all.filter(each -> each.toString().endsWith(".java"))
              .sorted()
              .forEach(each -> arguments.add(each.toString()));
        }
      }
      for (String name : names) {
        arguments.add(sources.resolve(name + ".java").toString());
      }
      ByteArrayOutputStream compilerOutput = new ByteArrayOutputStream();
      int code =
          ToolProvider.getSystemJavaCompiler()
              .run(null, compilerOutput, compilerOutput, arguments.toArray(String[]::new));
      return new Outcome(code, compilerOutput.toString(StandardCharsets.UTF_8));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
