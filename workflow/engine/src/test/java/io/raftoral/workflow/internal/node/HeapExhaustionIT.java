package io.raftoral.workflow.internal.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.server.RaftServer;
import io.raftoral.server.RaftServerException;
import io.raftoral.server.RaftServerListener;
import io.raftoral.server.RaftStateMachine;
import io.raftoral.transport.testing.FreePorts;
import io.raftoral.workflow.NodeBuilder;
import io.raftoral.workflow.NodeListener;
import io.raftoral.workflow.Raftoral;
import io.raftoral.workflow.RaftoralNode;
import io.raftoral.workflow.WorkflowType;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** After its host has filled the heap, a node either reports its failure or works as before. */
class HeapExhaustionIT {
  @TempDir private Path directory;

  @ParameterizedTest
  @CsvSource({"node,Serial", "node,G1", "server,Serial", "server,G1"})
  void recoversOrReportsItsFailure(String kind, String collector) throws Exception {
    Path log = directory.resolve("output");
    Process process =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-Xmx64m",
                "-XX:+Use" + collector + "GC",
                "-XX:TieredStopAtLevel=1",
                "--enable-native-access=ALL-UNNAMED",
                "-Dio.raftoral.bootstrapWaitMs=0",
                "-cp",
                System.getProperty("java.class.path"),
                Host.class.getName(),
                kind,
                directory.resolve("data").toString(),
                "127.0.0.1:" + FreePorts.find(1).getFirst())
            .redirectErrorStream(true)
            .redirectOutput(log.toFile())
            .start();
    try {
      assertThat(process.waitFor(Duration.ofMinutes(2))).isTrue();
      assertThat(process.exitValue()).isZero();
    } finally {
      process.destroyForcibly().onExit().join();
      System.out.println(Files.readString(log));
    }
  }

  static final class Host {
    private static final WorkflowType<String, String> WAIT =
        WorkflowType.of(
            "wait",
            1,
            String.class,
            String.class,
            (context, input) -> input + context.receive("go", String.class));
    private static final CountDownLatch FAILED = new CountDownLatch(1);
    private static final Object NONE = new Object();
    private static volatile Object ballast = NONE;

    private Host() {}

    public static void main(String[] args) throws InterruptedException {
      Thread.currentThread()
          .setUncaughtExceptionHandler((_, e) -> {
            e.printStackTrace();
            System.exit(1);
          });
      if (args[0].equals("node")) {
        runNode(Path.of(args[1]), args[2]);
      } else {
        runServer(Path.of(args[1]), args[2]);
      }
      System.exit(0);
    }

    private static void runNode(Path data, String address) throws InterruptedException {
      NodeBuilder builder =
          Raftoral.node("n1")
              .listen(address)
              .peers("n1=" + address)
              .dataDir(data)
              .register(WAIT)
              .listener(
                  new NodeListener() {
                    @Override
                    public void failed(String node, Throwable cause) {
                      FAILED.countDown();
                    }
                  });
      RaftoralNode node = builder.start();
      var _ = node.client().start(WAIT, "w", "a");
      if (failsWhenTheHeapIsFull()) {
        assertThat(node.health().toString()).contains("must be restarted");
      } else {
        node.client().signal("w", "go", "request", "\"b\"");
        assertThat(node.client().start(WAIT, "w", "a").result()).isEqualTo("ab");
      }
      node.close();
    }

    private static void runServer(Path data, String address) throws InterruptedException {
      RaftServer server =
          RaftServer.builder("n1")
              .listen(address)
              .peers("n1=" + address)
              .dataDir(data)
              .stateMachine(new Echo())
              .listener(
                  new RaftServerListener() {
                    @Override
                    public void failed(RaftServerException cause) {
                      FAILED.countDown();
                    }
                  })
              .start();
      server.submit(new byte[1]).join();
      if (!failsWhenTheHeapIsFull()) {
        assertThat(server.submit(new byte[2]).join()).hasSize(2);
      }
      server.close();
    }

    private static boolean failsWhenTheHeapIsFull() throws InterruptedException {
      Set<String> threads = permanentThreads();
      for (int length = 1 << 16; length > 0; length /= 8) {
        fill(length);
      }
      for (long start = System.nanoTime(); System.nanoTime() - start < 1_500_000_000; ) {
        fill(1);
      }
      ballast = NONE;
      boolean failed = FAILED.await(15, TimeUnit.SECONDS);
      System.out.println(failed ? "The failure was reported" : "No failure was reported");
      if (!failed) {
        assertThat(permanentThreads()).containsAll(threads);
      }
      return failed;
    }

    private static void fill(int length) {
      try {
        while (true) {
          Object[] link = new Object[length];
          link[0] = ballast;
          ballast = link;
        }
      } catch (OutOfMemoryError expected) {
        // Nothing of this size fits any more.
      }
    }

    private static Set<String> permanentThreads() {
      // Linking this call later would need memory.
      var _ = System.nanoTime();
      return Thread.getAllStackTraces().keySet().stream()
          .map(Thread::getName)
          .filter(name -> name.matches(".*-(loop|log|timers?|disk|user-code|pauses|io-.*)"))
          .collect(Collectors.toSet());
    }
  }

  private static final class Echo implements RaftStateMachine {
    @Override
    public byte[] apply(byte[] command) {
      return command;
    }

    @Override
    public byte[] query(byte[] query) {
      return query;
    }

    @Override
    public void writeSnapshot(OutputStream out) {}

    @Override
    public void restore(InputStream in) {}
  }
}
