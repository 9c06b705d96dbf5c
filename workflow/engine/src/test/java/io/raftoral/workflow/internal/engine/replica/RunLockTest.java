package io.raftoral.workflow.internal.engine.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.internal.engine.runtime.ShortLock;
import java.lang.classfile.ClassFile;
import java.lang.classfile.ClassModel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * Checks that {@code @GuardedByRun} fields are accessed only under the run's lock, which Error
 * Prone cannot verify.
 */
class RunLockTest {
  @Test
  void guardedFieldsAreUsedOnlyUnderTheLock() throws Exception {
    RunLockAnalysis analysis = analyze(RunHost.class, ".class");
    assertThat(analysis.guardedFieldCount()).isGreaterThan(50);
    assertThat(analysis.violations()).isEmpty();
  }

  @Test
  void reportsAccessAfterTheBlockAndInDeferredLambdas() throws Exception {
    assertThat(analyze(Faulty.class, "RunLockTest$Faulty.class").violations())
        .map(path -> path.replace("RunLockTest$Faulty.", ""))
        .containsExactlyInAnyOrder("afterTheBlock -> increment -> count", "reset -> count");
  }

  private static RunLockAnalysis analyze(Class<?> member, String suffix) throws Exception {
    List<ClassModel> classes = new ArrayList<>();
    try (Stream<Path> files =
        Files.walk(Path.of(member.getProtectionDomain().getCodeSource().getLocation().toURI()))) {
      for (Path file : files.filter(each -> each.toString().endsWith(suffix)).toList()) {
        classes.add(ClassFile.of().parse(file));
      }
    }
    return new RunLockAnalysis(classes);
  }

  static final class Faulty {
    @GuardedByRun int count;

    void correct(RunHost host) {
      try (ShortLock _ = host.hold()) {
        List.of(1, 2).forEach(_ -> increment());
      }
    }

    void afterTheBlock(RunHost host) {
      try (ShortLock _ = host.hold()) {
        reset();
      }
      increment();
    }

    void onAnotherThread(RunHost host, Executor executor) {
      try (ShortLock _ = host.hold()) {
        executor.execute(this::reset);
      }
    }

    private void increment() {
      count++;
    }

    private void reset() {
      count = 0;
    }
  }
}
