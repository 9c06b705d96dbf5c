package io.raftoral.workflow.internal.engine.cluster;

import io.raftoral.proto.log.QueuedLog;
import io.raftoral.workflow.ConfigurationException;
import io.raftoral.workflow.TypeDescription;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.internal.base.OldRules;
import io.raftoral.workflow.internal.engine.runtime.Invariants;
import io.raftoral.workflow.internal.engine.state.model.Announcement;
import io.raftoral.workflow.internal.engine.state.model.RunInfo;
import io.raftoral.workflow.internal.engine.state.model.TypeTrait;
import io.raftoral.workflow.internal.payload.Shapes;
import io.raftoral.workflow.internal.support.SignalTypes;
import io.raftoral.workflow.internal.wire.CompletionToken;
import io.raftoral.workflow.internal.wire.TypeVersion;
import java.lang.reflect.Type;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/** The registry of the workflow types that a node can run. */
public final class WorkflowTypes {
  private static final Logger LOG = QueuedLog.of(WorkflowTypes.class);

  private final NavigableMap<String, NavigableMap<Integer, WorkflowType<?, ?>>> types =
      new TreeMap<>();

  /** The signals and updates observed at run time, for code that does not declare them. */
  private final Map<TypeVersion, SeenMessages> messages = new ConcurrentHashMap<>();

  private final Set<String> warnings = ConcurrentHashMap.newKeySet();

  /**
   * Creates a registry of the given types.
   *
   * @throws ConfigurationException if a type version is registered twice
   */
  public WorkflowTypes(List<WorkflowType<?, ?>> registered) {
    for (WorkflowType<?, ?> type : registered) {
      if (!Invariants.ENABLED && !type.oldRules().equals(OldRules.NONE)) {
        throw new ConfigurationException(
            "workflow type " + type.name() + ": withOldRules is only for Raftoral's own tests");
      }
      if (types.computeIfAbsent(type.name(), name -> new TreeMap<>()).put(type.version(), type)
          != null) {
        throw new ConfigurationException(
            "workflow type " + type.name() + " version " + type.version() + " is registered twice");
      }
    }
  }

  /** The type of this name and version, 0 for the newest; null if it is not registered. */
  public @Nullable WorkflowType<?, ?> find(String name, int version) {
    NavigableMap<Integer, WorkflowType<?, ?>> versions = types.get(name);
    if (versions == null) {
      return null;
    }
    return version == 0 ? versions.lastEntry().getValue() : versions.get(version);
  }

  /** Describes all types with the signals, updates and queries that they accept. */
  public List<TypeDescription> describe() {
    return types.entrySet().stream()
        .map(known -> {
          WorkflowType<?, ?> newest = known.getValue().lastEntry().getValue();
          Map<String, Type> signals = new TreeMap<>();
          Map<String, Type> updates = new TreeMap<>();
          if (newest.code() instanceof SignalTypes code) {
            signals.putAll(code.signals());
            updates.putAll(code.updates());
          } else {
            for (int version : known.getValue().keySet()) {
              SeenMessages seen = seenMessages(known.getKey(), version);
              signals.putAll(seen.signals());
              updates.putAll(seen.updates());
            }
          }
          signals.keySet().removeIf(CompletionToken::isResponse);
          Map<String, Type> queries = new TreeMap<>();
          newest.queries().forEach((name, query) -> queries.put(name, query.argumentType()));
          return new TypeDescription(
              known.getKey(),
              versions(known.getKey()),
              Shapes.of(newest.inputType()),
              shapes(signals),
              shapes(updates),
              shapes(queries),
              searchable(known.getKey()));
        })
        .toList();
  }

  /**
   * Returns the names of a type's searchable values. The newest version defines them for all
   * versions.
   */
  public List<String> searchable(String type) {
    WorkflowType<?, ?> newest = find(type, 0);
    return newest == null ? List.of() : newest.searchable();
  }

  /** Returns the names of the searchable values of all types. */
  public Set<String> searchable() {
    return types.keySet().stream()
        .flatMap(type -> searchable(type).stream())
        .collect(Collectors.toUnmodifiableSet());
  }

  private SeenMessages seenMessages(String type, int version) {
    return messages.computeIfAbsent(new TypeVersion(type, version), _ -> new SeenMessages());
  }

  /** Returns the collector for the signals and updates that a run's code awaits or handles. */
  public SeenMessages seenMessages(RunInfo run) {
    return seenMessages(run.type(), run.version());
  }

  /**
   * Returns the type as which runs on this node have decoded a signal or update; null if none has,
   * or if a signal was decoded as different types.
   */
  public @Nullable Type seenMessageType(String type, int version, String name, boolean update) {
    SeenMessages seen = messages.get(new TypeVersion(type, version));
    return seen == null ? null : seen.unambiguousType(CompletionToken.withoutId(name), update);
  }

  private static Map<String, String> shapes(Map<String, Type> types) {
    Map<String, String> shapes = new TreeMap<>();
    types.forEach((name, type) -> shapes.put(name, Shapes.of(type)));
    return shapes;
  }

  /** The versions of a type, newest first. */
  public List<Integer> versions(String name) {
    NavigableMap<Integer, WorkflowType<?, ?>> versions = types.get(name);
    return versions == null ? List.of() : List.copyOf(versions.descendingKeySet());
  }

  /** Returns all type versions, sorted by name and version. */
  public List<TypeVersion> all() {
    return types.entrySet().stream()
        .flatMap(type ->
            type.getValue().keySet().stream()
                .map(version -> new TypeVersion(type.getKey(), version)))
        .toList();
  }

  /** Returns the {@link TypeTrait} entries that this node announces. */
  public Stream<TypeVersion> traitAnnouncements() {
    List<TypeVersion> entries = new ArrayList<>();
    for (WorkflowType<?, ?> type : registered()) {
      TypeVersion key = new TypeVersion(type.name(), type.version());
      OldRules rules = type.oldRules();
      if (rules.cooperative()) {
        entries.add(Announcement.traitEntry(key, TypeTrait.COOPERATIVE));
      }
      TypeTrait.ofEdition(rules.edition(), rules.format())
          .forEach(trait -> entries.add(Announcement.traitEntry(key, trait)));
      if (rules.limitsFormat()) {
        entries.add(Announcement.oldFormatEntry(key, rules.format()));
      }
    }
    return entries.stream();
  }

  /** Logs a problem of a type's code for the first run that has it. */
  public void warnOnce(RunInfo run, String problem) {
    warnOnce(run, problem, problem);
  }

  /** Logs the first problem of each kind in a type's code. */
  public void warnOnce(RunInfo run, String kind, String problem) {
    if (warnings.add(run.type() + " " + run.version() + " " + kind)) {
      LOG.warn("workflow {} of type {} {}", run.workflowId(), run.type(), problem);
    }
  }

  /** Returns the registered definitions, sorted by name and version. */
  List<WorkflowType<?, ?>> registered() {
    return types.values().stream()
        .<WorkflowType<?, ?>>flatMap(versions -> versions.values().stream())
        .toList();
  }

  /** Returns the type names, sorted. */
  public List<String> names() {
    return List.copyOf(types.keySet());
  }

  /**
   * The signals and updates that runs of one type have awaited or handled on this node, with their
   * value types. Code without annotations reveals them only at run time. They are offered to users
   * who compose a message. Thread-safe.
   */
  public static final class SeenMessages {
    /**
     * The maximum number of signal names, and of update names. Code may compute any number of them.
     */
    private static final int MAX_NAMES = 100;

    private final Map<String, Type> signals = new ConcurrentHashMap<>();
    private final Map<String, Type> updates = new ConcurrentHashMap<>();

    /** Signals that different call sites have decoded as different types. */
    private final Set<String> ambiguous = ConcurrentHashMap.newKeySet();

    public void recordSignal(String signal, Type type) {
      String name = CompletionToken.withoutId(signal);
      Type known = signals.get(name);
      if (known != null && !known.equals(type)) {
        ambiguous.add(name);
      }
      add(signals, name, type);
    }

    public void recordUpdate(String name, Type type) {
      add(updates, name, type);
    }

    private static void add(Map<String, Type> known, String name, Type type) {
      if (!type.equals(known.get(name)) && (known.size() < MAX_NAMES || known.containsKey(name))) {
        known.put(name, type);
      }
    }

    /** Returns the value type of a signal or update, or null if it is unknown or ambiguous. */
    @Nullable Type unambiguousType(String name, boolean update) {
      return update ? updates.get(name) : ambiguous.contains(name) ? null : signals.get(name);
    }

    Map<String, Type> signals() {
      return signals;
    }

    Map<String, Type> updates() {
      return updates;
    }
  }
}
