package io.raftoral.workflow.node;

import io.raftoral.proto.log.QueuedLog;
import io.raftoral.transport.Security;
import io.raftoral.transport.tls.TlsContext;
import io.raftoral.workflow.engine.runtime.EngineRuntime;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/** Says in time that this node's certificate ends. After that no other node or client talks to it. */
final class CertificateWatch implements AutoCloseable {
  /** How long before its end a certificate should have been replaced. */
  static final Duration SOON = Duration.ofDays(30);

  /** One that lives for a short time is renewed by a machine, which should have come before this part of it is left. */
  static final int SOON_PART = 5;

  private static final Logger log = QueuedLog.of(CertificateWatch.class);
  private static final Duration LOOK = Duration.ofHours(1);
  private static final Duration SAY_AGAIN = Duration.ofDays(1);

  private final EngineRuntime runtime;
  private final String node;

  /** Null if connections are not protected, or if the certificate is not readable here. */
  private final @Nullable TlsContext tls;

  private volatile boolean closed;
  private long saidMs = Long.MIN_VALUE / 2;

  CertificateWatch(EngineRuntime runtime, String node, Security security) {
    this.runtime = runtime;
    this.node = node;
    tls = security instanceof Security.Tls protection && protection.context().identity() != null ? protection.context() : null;
  }

  void begin() {
    if (tls != null) {
      look();
    }
  }

  private void look() {
    if (closed) {
      return;
    }
    // On the thread for what blocks on the disk: a certificate that was replaced is read again before anything is said.
    runtime.background(
        () -> {
          List<String> warnings = warnings();
          if (!warnings.isEmpty() && runtime.nowMs() - saidMs >= SAY_AGAIN.toMillis()) {
            saidMs = runtime.nowMs();
            log.warn("Node {}: {}", node, warnings.getFirst());
          }
        });
    var _ = runtime.schedule(LOOK.toMillis(), this::look);
  }

  /** For how long the certificate is valid; not a number if there is none. */
  double leftSeconds() {
    TlsContext context = tls;
    if (context == null) {
      return Double.NaN;
    }
    context.refreshLater();
    return (context.expiresAtMs() - runtime.nowMs()) / 1_000.0;
  }

  /** What an operator should know, empty if all is well. Reads the files. */
  List<String> warnings() {
    TlsContext context = tls;
    if (context == null) {
      return List.of();
    }
    context.refresh();
    long leftMs = context.expiresAtMs() - runtime.nowMs();
    long soonMs = Math.min(SOON.toMillis(), (context.expiresAtMs() - context.beginsAtMs()) / SOON_PART);
    if (leftMs > soonMs) {
      return List.of();
    }
    String end = Instant.ofEpochMilli(context.expiresAtMs()).toString();
    return List.of(
        leftMs <= 0
            ? "its certificate ended on " + end + ": nobody connects to it any more; replace it"
            : "its certificate ends on " + end + ", in " + text(Duration.ofMillis(leftMs))
                + ": replace it; the node takes the new one by itself");
  }

  private static String text(Duration left) {
    return left.toDays() >= 2 ? left.toDays() + " days" : left.toHours() + " hours";
  }

  @Override
  public void close() {
    closed = true;
  }
}
