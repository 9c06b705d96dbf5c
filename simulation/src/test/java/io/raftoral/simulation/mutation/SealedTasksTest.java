package io.raftoral.simulation.mutation;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.simulation.junit.VirtualCluster;
import io.raftoral.workflow.AesGcm;
import io.raftoral.workflow.EncryptionKeys;
import io.raftoral.workflow.RetryPolicy;
import io.raftoral.workflow.TaskType;
import io.raftoral.workflow.ValueCodec;
import io.raftoral.workflow.WorkflowType;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;

/**
 * Tests that task values are encrypted (sealed) between a node and a worker. Random simulations run
 * tasks without a codec, so this test itself injects the bug that skips encryption, to show that it
 * would be detected.
 */
class SealedTasksTest {
  private static final Patch PLAIN_INPUT =
      new Patch.Rewrites(
          "io.raftoral.workflow.internal.engine.operation.RemoteBody",
          "sealInput",
          "seal",
          (code, _) -> code.swap().pop());

  /**
   * Runs a task that reports progress, fails and succeeds. Returns what was decrypted, with the
   * side that did it.
   */
  public static final class Scenario implements Supplier<List<String>> {
    private static final TaskType<String, String> TASK =
        TaskType.of("task", String.class, String.class)
            .withTimeout(Duration.ofDays(1))
            .withRetry(RetryPolicy.exponential(2, Duration.ZERO));

    @Override
    public List<String> get() {
      List<String> decrypted = new ArrayList<>();
      ValueCodec aes = AesGcm.of(EncryptionKeys.NONE.withEncrypting("k1", new byte[32]));
      ValueCodec codec =
          new ValueCodec() {
            @Override
            public Encoded encode(byte[] value) {
              return aes.encode(value);
            }

            @Override
            public byte[] decode(Encoded value) {
              byte[] plain = aes.decode(value);
              String side =
                  isCalledBy("TaskRunner") ? "worker " : isCalledBy("RemoteBody") ? "node " : "";
              decrypted.add(side + new String(plain, StandardCharsets.UTF_8));
              return plain;
            }
          };
      WorkflowType<String, String> type =
          WorkflowType.of(
              "secret",
              1,
              String.class,
              String.class,
              (context, input) -> context.task(TASK, "input").call());
      try (VirtualCluster cluster =
          VirtualCluster.of(1)
              .register(type)
              .valueCodec(codec)
              .worker(worker ->
                  worker.handle(
                      TASK,
                      (input, effect) -> {
                        if (effect.attempt() == 1) {
                          effect.progress().report("progress");
                          throw new IOException("failure");
                        }
                        return "result";
                      }))
              .open()) {
        var _ = cluster.start(type, "w", "").result();
      }
      return decrypted;
    }

    private static boolean isCalledBy(String simpleName) {
      return StackWalker.getInstance()
          .walk(frames -> frames.anyMatch(frame -> frame.getClassName().endsWith(simpleName)));
    }
  }

  /** Loads the project's classes again, one of them patched. */
  private static final class PatchingLoader extends ClassLoader {
    PatchingLoader() {
      super(SealedTasksTest.class.getClassLoader());
    }

    @Override
    protected Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
      if (!name.startsWith("io.raftoral.workflow.")
          && !name.startsWith("io.raftoral.simulation.")) {
        return super.loadClass(name, resolve);
      }
      synchronized (getClassLoadingLock(name)) {
        Class<?> loaded = findLoadedClass(name);
        if (loaded != null) {
          return loaded;
        }
        byte[] original = ProductionClasses.bytes(name);
        byte[] bytes =
            name.equals(PLAIN_INPUT.className()) ? PLAIN_INPUT.apply(original) : original;
        return defineClass(name, bytes, 0, bytes.length);
      }
    }
  }

  @Test
  void inputsProgressFailuresAndResultsArriveEncrypted() {
    assertThat(new Scenario().get())
        .contains(
            "worker \"input\"",
            "node \"progress\"",
            "node failure",
            "worker \"progress\"",
            "node \"result\"");
  }

  @Test
  @SuppressWarnings("unchecked")
  void anUnencryptedTaskInputIsDetected() throws ReflectiveOperationException {
    Object scenario =
        new PatchingLoader().loadClass(Scenario.class.getName()).getConstructor().newInstance();
    assertThat(((Supplier<List<String>>) scenario).get())
        .contains("node \"result\"")
        .doesNotContain("worker \"input\"");
  }
}
