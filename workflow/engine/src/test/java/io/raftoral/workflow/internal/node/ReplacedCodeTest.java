package io.raftoral.workflow.internal.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.WorkflowCode;
import io.raftoral.workflow.WorkflowContext;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.internal.bytecode.CodeFingerprint;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A running node's class files are replaced before its first workflow starts. */
class ReplacedCodeTest {
  /** Stands in for a workflow's code. */
  public static class Code implements WorkflowCode<String, String> {
    @Override
    public String run(WorkflowContext context, String input) {
      return input;
    }
  }

  /**
   * Simulates a jar that is overwritten: once {@code replaced} is set, all class files read as
   * empty.
   */
  private static final class Loader extends ClassLoader {
    private volatile boolean replaced;

    Loader() {
      super(ReplacedCodeTest.class.getClassLoader());
    }

    @SuppressWarnings("unchecked") // it is this very class, loaded once more
    WorkflowCode<String, String> code() throws ReflectiveOperationException, IOException {
      String file = Code.class.getName().replace('.', '/') + ".class";
      try (InputStream in = Objects.requireNonNull(getParent().getResourceAsStream(file))) {
        byte[] bytes = in.readAllBytes();
        return (WorkflowCode<String, String>)
            defineClass(Code.class.getName(), bytes, 0, bytes.length)
                .getConstructor()
                .newInstance();
      }
    }

    @Override
    public @Nullable InputStream getResourceAsStream(String name) {
      return replaced ? InputStream.nullInputStream() : super.getResourceAsStream(name);
    }
  }

  @Test
  void codeFingerprintsAreComputedAtStartup(@TempDir Path directory) throws Exception {
    Loader loader = new Loader();
    WorkflowCode<String, String> code = loader.code();
    WorkflowType<String, String> type =
        WorkflowType.of("replaced", 1, String.class, String.class, code);
    try (TestCluster cluster = new TestCluster(directory, 1, type).startAll()) {
      loader.replaced = true;
      assertThat(cluster.node("n1").client().start(type, "w", "done").result()).isEqualTo("done");
      assertThat(CodeFingerprint.of(code)).isEqualTo(CodeFingerprint.of(new Code()));
    }
  }
}
