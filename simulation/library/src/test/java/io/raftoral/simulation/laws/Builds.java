package io.raftoral.simulation.laws;

import io.raftoral.workflow.Workflow;
import java.io.File;
import java.io.IOException;
import java.io.StringWriter;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.tools.JavaFileObject;
import javax.tools.SimpleJavaFileObject;
import javax.tools.ToolProvider;
import org.jspecify.annotations.Nullable;

/** A compiled program: the build that starts its runs, and the one that a deployment installs. */
record Builds(Program program, Class<?> first, Class<?> next) {
  private static final String CLASS_PATH =
      Stream.of(Workflow.class, Ledger.class, Nullable.class)
          .map(type -> type.getProtectionDomain().getCodeSource().getLocation().toString())
          .map(location -> Path.of(URI.create(location)).toString())
          .collect(Collectors.joining(File.pathSeparator));

  /** Compiles the programs together, because starting javac costs more than compiling a class. */
  static List<Builds> of(List<Program> programs, Path directory) {
    List<Class<?>> first =
        compile(
            programs.stream().map(each -> ProgramSource.render(each, null)).toList(), directory);
    List<Class<?>> next =
        compile(
            programs.stream().map(each -> ProgramSource.render(each, each.change())).toList(),
            directory);
    List<Builds> builds = new ArrayList<>();
    for (int i = 0; i < programs.size(); i++) {
      builds.add(new Builds(programs.get(i), first.get(i), next.get(i)));
    }
    return builds;
  }

  static List<Class<?>> compile(List<String> sources, Path parent) {
    List<JavaFileObject> files = new ArrayList<>();
    for (String source : sources) {
      String name = "p" + files.size();
      files.add(
          SimpleJavaFileObject.forSource(
              URI.create("string:///" + name + "/Generated.java"),
              "package generated." + name + "; " + source));
    }
    try {
      Path directory = Files.createTempDirectory(parent, "build");
      List<String> options =
          List.of("-g", "-proc:none", "-cp", CLASS_PATH, "-d", directory.toString());
      StringWriter errors = new StringWriter();
      if (!ToolProvider.getSystemJavaCompiler()
          .getTask(errors, null, null, options, null, files)
          .call()) {
        throw new IllegalStateException("a generated program does not compile:\n" + errors);
      }
      ClassLoader loader =
          new URLClassLoader(new URL[] {directory.toUri().toURL()}, Builds.class.getClassLoader());
      List<Class<?>> classes = new ArrayList<>();
      for (int i = 0; i < sources.size(); i++) {
        classes.add(loader.loadClass("generated.p" + i + ".Generated"));
      }
      return classes;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    } catch (ClassNotFoundException e) {
      throw new IllegalStateException(e);
    }
  }
}
