package io.raftoral.workflow.internal.node;

import io.raftoral.proto.log.QueuedLog;
import io.raftoral.transport.Security;
import io.raftoral.transport.tls.TlsContext;
import io.raftoral.workflow.internal.engine.runtime.EngineRuntime;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Warns before this node's TLS certificate expires. After expiry, nodes and clients refuse to
 * connect to it.
 */
final class CertificateMonitor implements AutoCloseable {
  /** How long before expiry the warnings start. */
  static final Duration WARNING_PERIOD = Duration.ofDays(30);

  /**
   * A short-lived certificate is renewed automatically, so its warnings start only when the
   * remaining validity is below its lifetime divided by this value.
   */
  static final int LIFETIME_DIVISOR = 5;

  private static final Logger log = QueuedLog.of(CertificateMonitor.class);
  private static final Duration CHECK_INTERVAL = Duration.ofHours(1);
  private static final Duration WARNING_INTERVAL = Duration.ofDays(1);

  private final EngineRuntime runtime;
  private final String node;

  /** Null if TLS is off or this node cannot read the certificate. */
  private final @Nullable TlsContext tls;

  private volatile boolean closed;
  private long lastWarningMs = Long.MIN_VALUE / 2;

  CertificateMonitor(EngineRuntime runtime, String node, Security security) {
    this.runtime = runtime;
    this.node = node;
    tls =
        security instanceof Security.Tls protection && protection.context().identity() != null
            ? protection.context()
            : null;
  }

  void start() {
    if (tls != null) {
      checkPeriodically();
    }
  }

  private void checkPeriodically() {
    if (closed) {
      return;
    }
    // Runs on the background thread because it reads the disk: a replaced certificate is reloaded
    // before any warning.
    runtime.runInBackground(() -> {
      List<String> warnings = warnings();
      if (!warnings.isEmpty() && runtime.nowMs() - lastWarningMs >= WARNING_INTERVAL.toMillis()) {
        lastWarningMs = runtime.nowMs();
        log.warn("Node {}: {}", node, warnings.getFirst());
      }
    });
    var _ = runtime.schedule(CHECK_INTERVAL.toMillis(), this::checkPeriodically);
  }

  /** Returns the certificate's remaining validity; NaN if there is no certificate. */
  double remainingSeconds() {
    TlsContext context = tls;
    if (context == null) {
      return Double.NaN;
    }
    context.refreshLater();
    return (context.expiresAtMs() - runtime.nowMs()) / 1_000.0;
  }

  /** Returns the current warnings for operators. Reloads the certificate files. */
  List<String> warnings() {
    TlsContext context = tls;
    if (context == null) {
      return List.of();
    }
    context.refresh();
    long remainingMs = context.expiresAtMs() - runtime.nowMs();
    long warningPeriodMs =
        Math.min(
            WARNING_PERIOD.toMillis(),
            (context.expiresAtMs() - context.beginsAtMs()) / LIFETIME_DIVISOR);
    if (remainingMs > warningPeriodMs) {
      return List.of();
    }
    String end = Instant.ofEpochMilli(context.expiresAtMs()).toString();
    return List.of(
        remainingMs <= 0
            ? "its certificate expired on "
                + end
                + ": nodes and clients can no longer connect to it; replace it"
            : "its certificate expires on "
                + end
                + ", in "
                + formatDuration(Duration.ofMillis(remainingMs))
                + ": replace it; the node reloads it automatically");
  }

  private static String formatDuration(Duration duration) {
    return duration.toDays() >= 2 ? duration.toDays() + " days" : duration.toHours() + " hours";
  }

  @Override
  public void close() {
    closed = true;
  }
}
