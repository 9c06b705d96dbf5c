package io.raftoral.spring.boot;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.raftoral.workflow.Raftoral;
import io.raftoral.workflow.RaftoralNode;
import io.raftoral.workflow.WorkflowType;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;
import org.slf4j.MDC;

/** Tests the workflow context that is attached to a service's log lines. */
class LogsTest {
  private static final Logger BANK = (Logger) LoggerFactory.getLogger("bank");

  private static String log(String line) {
    BANK.info(line);
    return line;
  }

  private static String logAndLeakMdcEntry(String line) {
    MDC.put("customer", "c-1");
    return log(line);
  }

  private static final WorkflowType<String, String> ORDER =
      WorkflowType.of(
              "order",
              1,
              String.class,
              String.class,
              (run, input) -> {
                log("workflow");
                run.sideEffect("charge", String.class, call -> logAndLeakMdcEntry("effect"))
                    .withTimeout(Duration.ofMinutes(1))
                    .call();
                run.all(
                    List.<Callable<String>>of(() ->
                        run.sideEffect("ship", String.class, call -> log("beside"))
                            .withTimeout(Duration.ofMinutes(1))
                            .call()));
                return log("after");
              })
          .withQuery("state", String.class, (run, none) -> logAndLeakMdcEntry("query"));

  @Test
  void everyLogLineHasItsWorkflowInTheMdcAndNoStaleEntries(@TempDir Path directory) {
    ListAppender<ILoggingEvent> lines = new ListAppender<>();
    lines.start();
    BANK.addAppender(lines);
    try (RaftoralNode node =
        Raftoral.node("n1")
            .listen("127.0.0.1:0")
            .peers("n1=127.0.0.1:0")
            .dataDir(directory)
            .register(ORDER)
            .start()) {
      var _ = node.client().start(ORDER, "o-1", "").result();
      var _ = node.client().handle("o-1").query("state", String.class);
    } finally {
      BANK.detachAppender(lines);
    }

    Map<String, String> run = Map.of("workflowId", "o-1", "workflowType", "order");
    assertThat(context(lines, "workflow")).isEqualTo(run);
    assertThat(context(lines, "effect"))
        .containsAllEntriesOf(run)
        .containsAllEntriesOf(Map.of("effect", "charge", "attempt", "1", "customer", "c-1"));
    assertThat(context(lines, "beside")).containsAllEntriesOf(run).containsEntry("effect", "ship");
    assertThat(context(lines, "after")).isEqualTo(run);
    assertThat(context(lines, "query")).containsAllEntriesOf(run);
  }

  private static Map<String, String> context(ListAppender<ILoggingEvent> lines, String message) {
    return lines.list.stream()
        .filter(line -> line.getMessage().equals(message))
        .findFirst()
        .orElseThrow(() -> new AssertionError("nobody said " + message))
        .getMDCPropertyMap();
  }
}
