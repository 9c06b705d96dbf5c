package io.raftoral.transactions;

import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.TimeGauge;
import io.micrometer.core.instrument.binder.MeterBinder;
import java.util.concurrent.TimeUnit;

/**
 * Micrometer meters for the workflow starts in the transactional outbox. They are listed in {@code
 * docs/transactions.md}. Requires {@code io.micrometer:micrometer-core}.
 */
public final class StartMetrics implements MeterBinder {
  private final StartDispatcher starts;

  /**
   * Creates meters that report a dispatcher's {@linkplain StartDispatcher#counts counts}. Every
   * node of a service reports the same values.
   */
  public StartMetrics(StartDispatcher starts) {
    this.starts = starts;
  }

  @Override
  public void bindTo(MeterRegistry registry) {
    Gauge.builder(
            "raftoral.transactions.starts.waiting",
            starts,
            each -> each.hasCurrentCounts() ? (double) each.counts().waiting() : Double.NaN)
        .description("Transactional workflow starts not yet accepted by the cluster")
        .register(registry);
    Gauge.builder(
            "raftoral.transactions.starts.failed",
            starts,
            each -> each.hasCurrentCounts() ? (double) each.counts().failed() : Double.NaN)
        .description("Transactional workflow starts that the cluster rejected permanently")
        .register(registry);
    TimeGauge.builder(
            "raftoral.transactions.starts.oldest",
            starts,
            TimeUnit.MILLISECONDS,
            each -> each.counts().oldest().toMillis())
        .description("Age of the oldest pending workflow start")
        .register(registry);
  }
}
