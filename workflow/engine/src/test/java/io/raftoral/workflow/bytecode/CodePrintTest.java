package io.raftoral.workflow.bytecode;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.InputStream;
import java.util.Objects;
import org.junit.jupiter.api.Test;

class CodePrintTest {
  /** What a workflow's code may be. */
  public static class Code {}

  /** Has loaded a class from a jar that was replaced since. */
  private static final class Replaced extends ClassLoader {
    final Object code;
    private final InputStream unreadable = InputStream.nullInputStream();

    Replaced(byte[] bytes) throws ReflectiveOperationException, IOException {
      super(CodePrintTest.class.getClassLoader());
      unreadable.close();
      code = defineClass(Code.class.getName(), bytes, 0, bytes.length).getConstructor().newInstance();
    }

    @Override
    public InputStream getResourceAsStream(String name) {
      return unreadable;
    }
  }

  private static byte[] bytes() {
    return Objects.requireNonNull(
        ClassSource.of(CodePrintTest.class.getClassLoader()).bytes(Code.class.getName().replace('.', '/')));
  }

  @Test
  void codeWhoseFilesCanBeReadNoMoreHasAnotherPrintAndRunsAllTheSame() throws Exception {
    assertThat(CodePrint.of(new Code())).isEqualTo(CodePrint.of(new Code()));
    assertThat(CodePrint.of(new Replaced(bytes()).code)).isNotEqualTo(CodePrint.of(new Code()));
  }
}
