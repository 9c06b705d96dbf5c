package io.raftoral.workflow.internal.lint.scan;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.internal.analysis.CodeAnalysis;
import io.raftoral.workflow.internal.bytecode.ClassIndex;
import io.raftoral.workflow.internal.lint.scan.Programs.Program;
import io.raftoral.workflow.internal.support.ClassSource;
import io.raftoral.workflow.internal.weave.ShapeReader;
import io.raftoral.workflow.internal.weave.Twin;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.lang.classfile.ClassModel;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.assertj.core.api.SoftAssertions;
import org.eclipse.jdt.core.compiler.batch.BatchCompiler;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Checks that ordinary code is accepted, whether javac or the Eclipse compiler has compiled it. */
class IdiomsTest {
  @TempDir private Path directory;

  @ParameterizedTest
  @ValueSource(strings = {"javac", "ecj"})
  void onlyWrongProgramsHaveFindings(String compiler) throws Exception {
    List<Program> programs = Programs.read("idioms.txt");
    if (compiler.equals("ecj")) {
      compileWithEcj(directory, programs);
    } else {
      Programs.assertCompiles(Programs.compile(directory, programs, List.of("-proc:none")));
    }
    ClassSource compiled = ClassSource.of(directory);
    ClassIndex index =
        new ClassIndex(compiled.or(ClassSource.of(IdiomsTest.class.getClassLoader())));
    SoftAssertions softly = new SoftAssertions();
    for (Program program : programs) {
      String name = program.name();
      ClassModel model = Objects.requireNonNull(index.find(name));
      String expected = program.body().lines().findFirst().orElseThrow().substring(2).strip();
      var findings = softly.assertThat(findings(directory, name)).as(name);
      if (expected.isEmpty()) {
        findings.isEmpty();
      } else {
        findings.isNotEmpty().allMatch(each -> each.contains(expected));
      }
      softly.assertThat(ShapeReader.read(index, model).problems()).isEmpty();
      softly
          .assertThat(
              CodeAnalysis.of(index, model, each -> compiled.bytes(each) != null)
                  .queryNeedsReplay("q"))
          .as(name + " needs a replay")
          .isEqualTo(program.rules().equals("replay"));
      softly
          .assertThatCode(() -> weaveAndVerify(directory, name))
          .as(name)
          .doesNotThrowAnyException();
    }
    softly.assertAll();
  }

  static List<String> findings(Path directory, String name) {
    StateLint state = Programs.stateLint(directory, name);
    return Stream.concat(
            state.withoutSafeSharing(Programs.scan(directory, name)).stream().map(Finding::message),
            state.advisories().stream().map(LintMessage::message))
        .toList();
  }

  static void weaveAndVerify(Path directory, String name)
      throws IOException, ClassNotFoundException {
    try (var loader =
        new URLClassLoader(
            new URL[] {directory.toUri().toURL()}, IdiomsTest.class.getClassLoader())) {
      Class.forName(Twin.of(loader.loadClass(name)).getName(), true, loader);
    }
  }

  static void compileWithEcj(Path directory, List<Program> programs) throws IOException {
    Path sources = Files.createDirectory(directory.resolve("sources"));
    for (Program program : programs) {
      Files.writeString(sources.resolve(program.name() + ".java"), program.source());
    }
    StringWriter output = new StringWriter();
    String[] arguments = {
      "-25",
      "-g",
      "-proc:none",
      "-nowarn",
      "-cp",
      System.getProperty("java.class.path"),
      "-d",
      directory.toString(),
      sources.toString()
    };
    assertThat(
            BatchCompiler.compile(
                arguments, new PrintWriter(output), new PrintWriter(output), null))
        .as("%s", output)
        .isTrue();
  }
}
