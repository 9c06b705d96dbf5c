package io.raftoral.workflow.engine.cluster;

import io.raftoral.workflow.ConfigurationException;
import io.raftoral.workflow.SignalTypes;
import io.raftoral.workflow.TypeDescription;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.engine.state.model.RunInfo;
import io.raftoral.workflow.payload.Payloads;
import io.raftoral.workflow.payload.Shapes;
import io.raftoral.workflow.wire.Format;
import io.raftoral.workflow.wire.TypeVersion;
import java.lang.reflect.Type;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** The workflow types that a node can run. */
public final class WorkflowTypes {
  /** So many variables are remembered: their names may be computed. */
  private static final int MAX_VARIABLES = 10_000;

  private final NavigableMap<String, NavigableMap<Integer, WorkflowType<?, ?>>> types = new TreeMap<>();

  /** As what variables are written, for which it matters to clients of release 0.1.0. */
  private final Map<VariableName, Type> variables = new ConcurrentHashMap<>();

  /** What came of plain code while it ran. */
  private final Map<TypeVersion, SeenMessages> messages = new ConcurrentHashMap<>();

  /** A variable of all runs of a type. */
  private record VariableName(String type, int version, String variable) {}

  /**
   * Registers types.
   *
   * @throws ConfigurationException if one is there twice
   */
  public WorkflowTypes(List<WorkflowType<?, ?>> registered) {
    for (WorkflowType<?, ?> type : registered) {
      if (types.computeIfAbsent(type.name(), name -> new TreeMap<>()).put(type.version(), type) != null) {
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

  /** All of them, with what their runs can be sent. */
  public List<TypeDescription> describe() {
    return types.entrySet().stream()
        .map(
            known -> {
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

  /** What the runs of a type are found by besides their ids: the newest version says it for all. */
  public List<String> searchable(String type) {
    WorkflowType<?, ?> newest = find(type, 0);
    return newest == null ? List.of() : newest.searchable();
  }

  /** The same of all types. */
  public Set<String> searchable() {
    return types.keySet().stream().flatMap(type -> searchable(type).stream()).collect(Collectors.toUnmodifiableSet());
  }

  private SeenMessages seenMessages(String type, int version) {
    return messages.computeIfAbsent(new TypeVersion(type, version), _ -> new SeenMessages());
  }

  /** To be told what the code of a run waits for and handles. */
  public SeenMessages seenMessages(RunInfo run) {
    return seenMessages(run.type(), run.version());
  }

  /** As what runs of a type have read a signal, or an update, on this node; null if none has, or as different types. */
  public @Nullable Type seenMessageType(String type, int version, String name, boolean update) {
    SeenMessages seen = messages.get(new TypeVersion(type, version));
    return seen == null ? null : seen.unambiguousType(name, update);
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

  /** Whether the result of any of them differs for clients of release 0.1.0. */
  public boolean hasResultsToConvert() {
    return types.values().stream()
        .flatMap(versions -> versions.values().stream())
        .anyMatch(type -> Payloads.differsForClients(type.resultType()));
  }

  /** A run's code has named a variable. Any thread. */
  public void recordVariable(RunInfo run, String variable, Type type) {
    if (Payloads.differsForClients(type) && variables.size() < MAX_VARIABLES) {
      variables.put(new VariableName(run.type(), run.version(), variable), type);
    }
  }

  /**
   * A variable's JSON as clients of every release read it. Also if the run sleeps or has ended, provided that a run of its type
   * has named the variable since this node was started.
   */
  public byte[] convertForClients(RunInfo run, String variable, byte[] json) {
    Type type =
        run.format() == Format.FIRST ? null : variables.get(new VariableName(run.type(), run.version(), variable));
    return type == null ? json : Payloads.forClients("variable " + variable, type, json);
  }

  /** All of them, sorted by name and version. */
  public List<TypeVersion> all() {
    return types.entrySet().stream()
        .flatMap(type -> type.getValue().keySet().stream().map(version -> new TypeVersion(type.getKey(), version)))
        .toList();
  }

  /** The same as they were registered. */
  List<WorkflowType<?, ?>> registered() {
    return types.values().stream().<WorkflowType<?, ?>>flatMap(versions -> versions.values().stream()).toList();
  }

  /** The names, in order. */
  public List<String> names() {
    return List.copyOf(types.keySet());
  }

  /**
   * Signals and updates that runs of one type have waited for or handled on this node, and as what each is read. Plain code says that only
   * while it runs, and people want to be offered it when they write one. Any thread.
   */
  public static final class SeenMessages {
    /** Names may be computed. */
    private static final int MAX_NAMES = 100;

    private final Map<String, Type> signals = new ConcurrentHashMap<>();
    private final Map<String, Type> updates = new ConcurrentHashMap<>();

    /** Signals that were read as different types at different places. */
    private final Set<String> ambiguous = ConcurrentHashMap.newKeySet();

    public void recordSignal(String name, Type type) {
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

    /** As what a signal or update is read wherever that was seen. */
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
