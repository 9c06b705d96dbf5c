package io.raftoral.transactions;

import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.TimeGauge;
import io.micrometer.core.instrument.binder.MeterBinder;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.ToLongFunction;

/**
 * Micrometer meters for the workflow starts in the transactional outbox. They are listed in {@code
 * docs/transactions.md}. Requires {@code io.micrometer:micrometer-core}.
 */
public final class StartMetrics implements MeterBinder {
  private final List<StartDispatcher> starts;

  /**
   * Creates meters that report a dispatcher's {@linkplain StartDispatcher#counts counts}. Every
   * node of a service reports the same values.
   */
  public StartMetrics(StartDispatcher starts) {
    this(List.of(starts));
  }

  /** Creates meters that report the totals of several databases, and their oldest start. */
  public StartMetrics(List<StartDispatcher> starts) {
    this.starts = List.copyOf(starts);
  }

  @Override
  public void bindTo(MeterRegistry registry) {
    Gauge.builder("raftoral.transactions.starts.waiting", () -> total(StartCounts::waiting))
        .description("Transactional workflow starts not yet accepted by the cluster")
        .register(registry);
    Gauge.builder("raftoral.transactions.starts.failed", () -> total(StartCounts::failed))
        .description("Transactional workflow starts that the cluster rejected permanently")
        .register(registry);
    TimeGauge.builder(
            "raftoral.transactions.starts.oldest",
            () ->
                starts.stream()
                    .mapToLong(each -> each.counts().oldest().toMillis())
                    .max()
                    .orElse(0),
            TimeUnit.MILLISECONDS)
        .description("Age of the oldest pending workflow start")
        .register(registry);
  }

  private double total(ToLongFunction<StartCounts> count) {
    return starts.stream()
        .mapToDouble(each ->
            each.hasCurrentCounts() ? (double) count.applyAsLong(each.counts()) : Double.NaN)
        .sum();
  }
}
