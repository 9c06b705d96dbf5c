package io.raftoral.workflow.internal.metrics;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.Timer;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.RunWarning;
import io.raftoral.workflow.internal.engine.cluster.LatencyRecorder;
import java.time.Duration;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.LongStream;

/**
 * Records a node's latencies in Micrometer timers with histogram buckets. Buckets can be summed
 * across nodes to compute cluster-wide quantiles.
 */
final class LatencyTimers implements LatencyRecorder {
  /** The limit on distinct workflow types in tags. */
  static final int MAX_TYPES = 100;

  /**
   * The limit on distinct effect names in tags. It applies per type, so that one type cannot crowd
   * out the others.
   */
  static final int MAX_EFFECTS = 25;

  /** Buckets for requests, side effects and pauses: 1 ms to 5 minutes. */
  private static final Duration[] REQUEST_BUCKETS =
      millis(
          1, 2, 5, 10, 20, 50, 100, 200, 500, 1_000, 2_000, 5_000, 10_000, 30_000, 60_000, 300_000);

  /** Buckets for disk and network latencies: 0.1 ms to 10 seconds. */
  private static final Duration[] IO_BUCKETS =
      LongStream.of(
              100,
              200,
              500,
              1_000,
              2_000,
              5_000,
              10_000,
              20_000,
              50_000,
              100_000,
              500_000,
              2_000_000,
              10_000_000)
          .mapToObj(micros -> Duration.ofNanos(1_000 * micros))
          .toArray(Duration[]::new);

  /** Buckets for runs: 10 ms to 30 days. */
  private static final Duration[] RUN_BUCKETS =
      millis(
          10,
          50,
          200,
          1_000,
          5_000,
          20_000,
          60_000,
          300_000,
          1_800_000,
          10_800_000,
          86_400_000,
          604_800_000,
          2_592_000_000L);

  private final MeterRegistry registry;
  private final Tags commonTags;
  private final TagValues types = new TagValues(MAX_TYPES);
  private final Map<String, TagValues> effects = new ConcurrentHashMap<>();

  /** Caches the timers, because a registry lookup costs more than recording a value. */
  private final Map<Key, Timer> timers = new ConcurrentHashMap<>();

  private final Set<String> queues = ConcurrentHashMap.newKeySet();
  private final Consumer<String> onNewQueue;
  private final Set<String> tasks = ConcurrentHashMap.newKeySet();
  private final Consumer<String> onNewTask;
  private final Map<Tags, AtomicLong> lastWarnings = new ConcurrentHashMap<>();
  private final Set<Tags> failingSteps = ConcurrentHashMap.newKeySet();
  private Consumer<Tags> onNewFailingStep = _ -> {};
  private final Timer commands;
  private final Timer syncs;
  private final Timer pauses;

  /** Identifies a timer by its name and up to three tag values. */
  private record Key(String name, String first, String second, String third) {}

  /**
   * Registers the timers that have no variable tags.
   *
   * @param onNewQueue called once for each queue name
   */
  LatencyTimers(
      MeterRegistry registry,
      Tags commonTags,
      Consumer<String> onNewQueue,
      Consumer<String> onNewTask) {
    this.onNewQueue = onNewQueue;
    this.onNewTask = onNewTask;
    this.registry = registry;
    this.commonTags = commonTags;
    commands =
        timer(
            "raftoral.raft.commit",
            "Latency from proposing a command until this node applies it",
            IO_BUCKETS,
            Tags.empty());
    syncs = timer("raftoral.log.fsync", "Latency of log syncs", IO_BUCKETS, Tags.empty());
    pauses =
        timer(
            "raftoral.process.pause", "Duration of process pauses", REQUEST_BUCKETS, Tags.empty());
  }

  private static Duration[] millis(long... bounds) {
    return LongStream.of(bounds).mapToObj(Duration::ofMillis).toArray(Duration[]::new);
  }

  private static String name(Enum<?> constant) {
    return constant.name().toLowerCase(Locale.ROOT);
  }

  private Timer timer(String name, String description, Duration[] buckets, Tags tags) {
    return Timer.builder(name)
        .description(description)
        .serviceLevelObjectives(buckets)
        .tags(commonTags.and(tags))
        .register(registry);
  }

  /**
   * Replaces {@code computeIfAbsent}, which may lock even if the key is present. Side effects share
   * these maps with the node's own threads.
   */
  private static <K, V> V getOrCreate(Map<K, V> map, K key, Function<K, V> factory) {
    V existing = map.get(key);
    if (existing != null) {
      return existing;
    }
    V newValue = factory.apply(key);
    return Objects.requireNonNullElse(map.putIfAbsent(key, newValue), newValue);
  }

  @Override
  public void effectEnded(String workflowType, String effect, EffectEnd end, long nanos) {
    String type = types.bounded(workflowType);
    String effectTag = getOrCreate(effects, type, _ -> new TagValues(MAX_EFFECTS)).bounded(effect);
    getOrCreate(
            timers,
            new Key("effect", type, effectTag, name(end)),
            key ->
                timer(
                    "raftoral.engine.effect",
                    "Duration of side effect attempts on this node",
                    REQUEST_BUCKETS,
                    Tags.of("type", key.first(), "effect", key.second(), "outcome", key.third())))
        .record(nanos, TimeUnit.NANOSECONDS);
  }

  @Override
  public void runEnded(String workflowType, RunStatus status, long millis) {
    getOrCreate(
            timers,
            new Key("run", types.bounded(workflowType), name(status), ""),
            key ->
                timer(
                    "raftoral.engine.run",
                    "Duration of runs that ended while this node owned them",
                    RUN_BUCKETS,
                    Tags.of("type", key.first(), "status", key.second())))
        .record(millis, TimeUnit.MILLISECONDS);
  }

  @Override
  public void requestEnded(String operation, String outcome, long nanos) {
    getOrCreate(
            timers,
            new Key("request", operation, outcome, ""),
            key ->
                timer(
                    "raftoral.client.request",
                    "Latency of client requests to this node",
                    REQUEST_BUCKETS,
                    Tags.of("operation", key.first(), "outcome", key.second())))
        .record(nanos, TimeUnit.NANOSECONDS);
  }

  @Override
  public void commandApplied(long nanos) {
    commands.record(nanos, TimeUnit.NANOSECONDS);
  }

  @Override
  public void logSynced(long nanos) {
    syncs.record(nanos, TimeUnit.NANOSECONDS);
  }

  @Override
  public void processPaused(long nanos) {
    pauses.record(nanos, TimeUnit.NANOSECONDS);
  }

  @Override
  public void runWarned(String workflowType, RunWarning warning) {
    Tags tags = commonTags.and("type", types.bounded(workflowType), "kind", warning.kind());
    Counter.builder("raftoral.engine.run.warnings")
        .description("Warnings of runs that this node owned, such as unhandled messages")
        .tags(tags)
        .register(registry)
        .increment((double) warning.count());
    lastWarnings.computeIfAbsent(tags, this::registerLastWarning).set(nowSeconds());
  }

  /** A counter cannot show a warning that follows a restart and brings it to its old value. */
  private AtomicLong registerLastWarning(Tags tags) {
    String name = "raftoral.engine.run.warnings.last.timestamp";
    // The gauge of a node that was closed and opened again reads that node's value.
    registry.find(name).tags(tags).gauges().forEach(registry::remove);
    AtomicLong seconds = new AtomicLong(nowSeconds());
    Gauge.builder(name, seconds::get)
        .description("When a run that this node owned last had such a warning")
        .baseUnit("seconds")
        .tags(tags)
        .register(registry);
    return seconds;
  }

  private long nowSeconds() {
    return TimeUnit.MILLISECONDS.toSeconds(registry.config().clock().wallTime());
  }

  @Override
  public void failingStepSeen(String workflowType, String effect) {
    Tags tags = effectTags(workflowType, effect);
    if (failingSteps.add(tags)) {
      onNewFailingStep.accept(tags);
    }
  }

  /** Must be called before this recorder is registered. */
  void onNewFailingStep(Consumer<Tags> listener) {
    onNewFailingStep = listener;
  }

  Tags effectTags(String workflowType, String effect) {
    String type = types.bounded(workflowType);
    return Tags.of(
        "type",
        type,
        "effect",
        getOrCreate(effects, type, _ -> new TagValues(MAX_EFFECTS)).bounded(effect));
  }

  @Override
  public void queueSeen(String name) {
    if (!queues.contains(name) && queues.add(name)) {
      onNewQueue.accept(name);
    }
  }

  @Override
  public void taskSeen(String name) {
    if (tasks.add(name)) {
      onNewTask.accept(name);
    }
  }

  /**
   * Limits the cardinality of a tag whose values come from application code. Each value creates
   * long-lived time series. If effect names contain IDs, later names are lost instead of the
   * metrics database being overloaded.
   */
  static final class TagValues {
    /** Replaces all new values once the limit is reached. */
    static final String OTHER = "other";

    private final int max;
    private final Set<String> admittedValues = ConcurrentHashMap.newKeySet();

    TagValues(int max) {
      this.max = max;
    }

    /** Returns the value itself, or {@link #OTHER} if it exceeds the limit. */
    String bounded(String value) {
      return admittedValues.contains(value) || admittedValues.size() < max && admit(value)
          ? value
          : OTHER;
    }

    private synchronized boolean admit(String value) {
      return admittedValues.contains(value)
          || admittedValues.size() < max && admittedValues.add(value);
    }
  }
}
