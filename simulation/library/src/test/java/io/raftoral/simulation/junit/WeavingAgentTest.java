package io.raftoral.simulation.junit;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.Replicated;
import io.raftoral.workflow.annotation.SideEffect;
import io.raftoral.workflow.internal.launch.AgentMain;
import io.raftoral.workflow.internal.weave.Twin;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.jar.JarOutputStream;
import java.util.jar.Manifest;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Checks that a process with the weaving agent records the same steps as one without it. */
@Timeout(300)
class WeavingAgentTest {
  @TempDir private Path directory;

  @Test
  void theAgentChangesNoJournal() throws Exception {
    Manifest manifest = new Manifest();
    manifest.getMainAttributes().putValue("Manifest-Version", "1.0");
    manifest.getMainAttributes().putValue("Premain-Class", AgentMain.class.getName());
    manifest.getMainAttributes().putValue("Can-Retransform-Classes", "true");
    Path agent = directory.resolve("agent.jar");
    new JarOutputStream(Files.newOutputStream(agent), manifest).close();
    Path log = directory.resolve("log");

    Process process =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:TieredStopAtLevel=1",
                "-XX:+UseSerialGC",
                "-javaagent:" + agent,
                "-cp",
                System.getProperty("java.class.path"),
                WeavingAgentTest.class.getName(),
                directory.toString())
            .redirectErrorStream(true)
            .redirectOutput(log.toFile())
            .start();
    try {
      List<String> expected = journals();
      assertThat(process.waitFor()).as(Files.readString(log)).isZero();

      assertThat(Files.readAllLines(directory.resolve("journals"))).isEqualTo(expected);
      assertThat(expected.get(0)).contains("inherited", "inner", "total", "charge", "shared");
      assertThat(expected.get(1)).contains("own", "charge", "shared");
      assertThat(Files.readAllLines(directory.resolve("copied"))).containsExactly("InnerException");
    } finally {
      process.destroyForcibly();
    }
  }

  public static void main(String[] args) throws IOException {
    // A superclass and a helper are loaded before their workflow class.
    var _ = List.of(Base.class, Helper.class);
    Files.write(Path.of(args[0], "journals"), journals());
    Files.write(
        Path.of(args[0], "copied"),
        workflows().filter(each -> Twin.of(each) != each).map(Class::getSimpleName).toList());
  }

  private static Stream<Class<?>> workflows() {
    return Stream.of(Invoice.class, Borrower.class, InnerException.class);
  }

  private static List<String> journals() {
    WorkflowType<?, ?>[] types =
        Stream.concat(
                workflows().map(each -> WorkflowType.of(each)),
                Stream.of(
                    WorkflowType.of("plain", 1, int.class, int.class, (_, _) -> Invoice.shared())))
            .toArray(WorkflowType<?, ?>[]::new);
    List<String> journals = new ArrayList<>();
    try (VirtualCluster cluster = VirtualCluster.of(1).register(types).open()) {
      for (WorkflowType<?, ?> type : types) {
        String result = cluster.client().start(type.name(), type.name(), "1").result();
        journals.add(
            result
                + cluster.client().describe(type.name()).journal().stream()
                    .map(each -> each.name())
                    .toList());
      }
    }
    return journals;
  }

  static class Payments {
    @SideEffect(timeout = "1h")
    int charge() {
      return 1;
    }
  }

  abstract static class Base {
    @SideEffect(timeout = "1h")
    int inherited() {
      return 10;
    }
  }

  static final class Helper {
    private Helper() {}

    static void add(Invoice workflow, int amount) {
      workflow.total += amount;
    }
  }

  @DistributedWorkflow
  static class Invoice extends Base {
    @Replicated int total = shared();

    class Inner {
      @SideEffect(timeout = "1h")
      int inner() {
        return total;
      }
    }

    public int run(int input) {
      Helper.add(this, input + inherited() + new Payments().charge());
      return new Inner().inner() + shared();
    }

    @SideEffect(timeout = "1h")
    static int shared() {
      return 100;
    }
  }

  /** Calls the side effects of a service and of another workflow class. */
  @DistributedWorkflow
  static class Borrower {
    @SideEffect(timeout = "1h")
    int own() {
      return 10;
    }

    public int run(int input) {
      return input + own() + new Payments().charge() + Invoice.shared();
    }
  }

  @DistributedWorkflow
  static class InnerException extends Base {
    @SuppressWarnings({"serial", "ClassCanBeStatic"})
    class Declined extends RuntimeException {}

    public String run(int input) {
      return inherited() + new Declined().getClass().getName();
    }
  }
}
