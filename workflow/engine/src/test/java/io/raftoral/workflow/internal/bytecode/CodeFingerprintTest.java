package io.raftoral.workflow.internal.bytecode;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.internal.bytecode.shipping.Carrier;
import io.raftoral.workflow.internal.bytecode.shipping.Shipment;
import io.raftoral.workflow.internal.bytecode.shipping.Speed;
import io.raftoral.workflow.internal.support.ClassSource;
import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/**
 * Tests {@link CodeFingerprint}, the hash that tells whether two nodes run the same workflow code.
 */
class CodeFingerprintTest {
  /** Stands in for a workflow's code. */
  public static class Code {}

  /** A class loader whose jar was replaced after it loaded a class. */
  private static final class ReplacedJarLoader extends ClassLoader {
    final Object code;
    private final InputStream unreadable = InputStream.nullInputStream();

    ReplacedJarLoader(byte[] bytes) throws ReflectiveOperationException, IOException {
      super(CodeFingerprintTest.class.getClassLoader());
      unreadable.close();
      code =
          defineClass(Code.class.getName(), bytes, 0, bytes.length).getConstructor().newInstance();
    }

    @Override
    public InputStream getResourceAsStream(String name) {
      return unreadable;
    }
  }

  private static byte[] bytes() {
    return Objects.requireNonNull(
        ClassSource.of(CodeFingerprintTest.class.getClassLoader())
            .bytes(Code.class.getName().replace('.', '/')));
  }

  @Test
  void codeWithUnreadableClassFilesGetsAnotherFingerprintAndStillRuns() throws Exception {
    assertThat(CodeFingerprint.of(new Code())).isEqualTo(CodeFingerprint.of(new Code()));
    assertThat(CodeFingerprint.of(new ReplacedJarLoader(bytes()).code))
        .isNotEqualTo(CodeFingerprint.of(new Code()));
  }

  @Test
  void codeInTheUnnamedPackageIncludesItsHelpersButNotTheJdkOrRaftoral() {
    assertThat(CodeFingerprint.applicationOf("Checkout"))
        .accepts("Checkout$Order", "Prices", "com/acme/Prices")
        .rejects("java/lang/String", "jdk/internal/misc/Unsafe", "io/raftoral/workflow/Workflow");
  }

  @Test
  void aTypeNamedOnlyInSignaturesChangesTheFingerprint() throws Exception {
    for (Class<?> changed : List.of(Shipment.class, Speed.class)) {
      String file = changed.getName().replace('.', '/') + ".class";
      ClassLoader otherBuild =
          new ClassLoader(getClass().getClassLoader()) {
            @Override
            public Class<?> findClass(String name) {
              byte[] bytes =
                  Objects.requireNonNull(ClassSource.of(getParent()).bytes(name.replace('.', '/')));
              return defineClass(name, bytes, 0, bytes.length);
            }

            @Override
            public Class<?> loadClass(String name) throws ClassNotFoundException {
              return name.equals(Carrier.class.getName()) ? findClass(name) : super.loadClass(name);
            }

            @Override
            public @Nullable InputStream getResourceAsStream(String name) {
              return super.getResourceAsStream(name.equals(file) ? "java/lang/Void.class" : name);
            }
          };
      assertThat(CodeFingerprint.ofClass(otherBuild.loadClass(Carrier.class.getName())))
          .as(changed.getSimpleName())
          .isNotEqualTo(CodeFingerprint.ofClass(Carrier.class));
    }
  }
}
