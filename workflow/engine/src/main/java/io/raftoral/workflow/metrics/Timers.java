package io.raftoral.workflow.metrics;

import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.Timer;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.engine.run.LatencyRecorder;
import java.time.Duration;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.LongStream;

/**
 * Writes down how long things took on a node, in timers with buckets: those of several nodes can be added, and quantiles be taken
 * of the sum.
 */
final class Timers implements LatencyRecorder {
  /** How many names of workflow types there may be. */
  static final int MAX_TYPES = 100;

  /** How many names the effects of one type may have: a type with too many takes none from the others. */
  static final int MAX_EFFECTS = 25;

  /** From the answer of a memory to a time-out. */
  private static final Duration[] SHORT =
      millis(1, 2, 5, 10, 20, 50, 100, 200, 500, 1_000, 2_000, 5_000, 10_000, 30_000, 60_000, 300_000);

  /** Of disks and networks. */
  private static final Duration[] TINY =
      LongStream.of(100, 200, 500, 1_000, 2_000, 5_000, 10_000, 20_000, 50_000, 100_000, 500_000, 2_000_000, 10_000_000)
          .mapToObj(micros -> Duration.ofNanos(1_000 * micros))
          .toArray(Duration[]::new);

  /** Workflows take milliseconds, or months. */
  private static final Duration[] LONG =
      millis(
          10, 50, 200, 1_000, 5_000, 20_000, 60_000, 300_000, 1_800_000, 10_800_000, 86_400_000, 604_800_000, 2_592_000_000L);

  private final MeterRegistry registry;
  private final Tags common;
  private final TagValues types = new TagValues(MAX_TYPES);
  private final Map<String, TagValues> effects = new ConcurrentHashMap<>();

  /** Looking one up in the registry costs more than writing it down. */
  private final Map<Key, Timer> timers = new ConcurrentHashMap<>();

  private final Set<String> queues = ConcurrentHashMap.newKeySet();
  private final Consumer<String> newQueue;
  private final Timer commands;
  private final Timer syncs;
  private final Timer pauses;

  /** What tells the timers of one name apart. */
  private record Key(String name, String first, String second, String third) {}

  /**
   * Timers without times.
   *
   * @param newQueue is told once of each queue
   */
  Timers(MeterRegistry registry, Tags common, Consumer<String> newQueue) {
    this.newQueue = newQueue;
    this.registry = registry;
    this.common = common;
    commands =
        timer("raftoral.raft.commit", "Commands, from their proposal here until they are applied here", TINY, Tags.empty());
    syncs = timer("raftoral.log.fsync", "Syncs of the log", TINY, Tags.empty());
    pauses = timer("raftoral.process.pause", "Times in which no thread of this process was run", SHORT, Tags.empty());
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
        .tags(common.and(tags))
        .register(registry);
  }

  /** As {@code computeIfAbsent}, which locks also for some keys that are there: effects share these maps with the node's threads. */
  private static <K, V> V of(Map<K, V> map, K key, Function<K, V> make) {
    V known = map.get(key);
    if (known != null) {
      return known;
    }
    V made = make.apply(key);
    return Objects.requireNonNullElse(map.putIfAbsent(key, made), made);
  }

  @Override
  public void effectEnded(String workflowType, String effect, EffectEnd end, long nanos) {
    String type = types.of(workflowType);
    String known = of(effects, type, _ -> new TagValues(MAX_EFFECTS)).of(effect);
    of(
            timers,
            new Key("effect", type, known, name(end)),
            key ->
                timer(
                    "raftoral.engine.effect", "Attempts of side effects that ran on this node", SHORT,
                    Tags.of("type", key.first(), "effect", key.second(), "outcome", key.third())))
        .record(nanos, TimeUnit.NANOSECONDS);
  }

  @Override
  public void runEnded(String workflowType, RunStatus status, long millis) {
    of(
            timers,
            new Key("run", types.of(workflowType), name(status), ""),
            key ->
                timer(
                    "raftoral.engine.run", "Runs that have ended while this node led, from their start", LONG,
                    Tags.of("type", key.first(), "status", key.second())))
        .record(millis, TimeUnit.MILLISECONDS);
  }

  @Override
  public void requestEnded(String operation, String outcome, long nanos) {
    of(
            timers,
            new Key("request", operation, outcome, ""),
            key ->
                timer(
                    "raftoral.client.request", "Requests of clients to this node, until their answer", SHORT,
                    Tags.of("operation", key.first(), "outcome", key.second())))
        .record(nanos, TimeUnit.NANOSECONDS);
  }

  @Override
  public void commandApplied(long nanos) {
    commands.record(nanos, TimeUnit.NANOSECONDS);
  }

  @Override
  public void synced(long nanos) {
    syncs.record(nanos, TimeUnit.NANOSECONDS);
  }

  @Override
  public void paused(long nanos) {
    pauses.record(nanos, TimeUnit.NANOSECONDS);
  }

  @Override
  public void queueSeen(String name) {
    if (!queues.contains(name) && queues.add(name)) {
      newQueue.accept(name);
    }
  }

  /**
   * Values of a tag that come from application code. Each makes time series that are kept for long, so there is a bound: an
   * id in the name of an effect costs the names that come later, and not the database.
   */
  static final class TagValues {
    /** Stands for what came after the last one that had room. */
    static final String OTHER = "other";

    private final int max;
    private final Set<String> known = ConcurrentHashMap.newKeySet();

    TagValues(int max) {
      this.max = max;
    }

    /** The value itself, or {@link #OTHER}. */
    String of(String value) {
      return known.contains(value) || known.size() < max && admit(value) ? value : OTHER;
    }

    private synchronized boolean admit(String value) {
      return known.contains(value) || known.size() < max && known.add(value);
    }
  }
}
