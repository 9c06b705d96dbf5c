package io.raftoral.workflow.internal.engine.cluster;

import io.raftoral.proto.log.QueuedLog;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.internal.base.RecordedRule;
import io.raftoral.workflow.internal.bytecode.DeclaredNames;
import io.raftoral.workflow.internal.bytecode.PayloadScanner;
import io.raftoral.workflow.internal.engine.state.apply.SchemaState;
import io.raftoral.workflow.internal.engine.state.model.Announcement;
import io.raftoral.workflow.internal.engine.state.model.RunInfo;
import io.raftoral.workflow.internal.engine.state.model.SchemaHistory;
import io.raftoral.workflow.internal.payload.Misspellings;
import io.raftoral.workflow.internal.support.SignalTypes;
import io.raftoral.workflow.internal.wire.CompletionToken;
import io.raftoral.workflow.internal.wire.TypeVersion;
import java.lang.reflect.Type;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Holds the {@link TypeSchema} of each workflow type on this node, and compares it with the schemas
 * that other builds have announced in the replicated state. Thread-safe.
 */
public final class SchemaRegistry {
  private static final Logger LOG = QueuedLog.of(SchemaRegistry.class);

  /** Keeps a node's announcement well below the size limit of a command. */
  private static final int MAX_ANNOUNCED_CHARS = 512 << 10;

  private record Local(TypeSchema schema, PayloadScanner.Uses uses, boolean isClass) {}

  private record Cache(SchemaState.Schemas source, Map<TypeVersion, SchemaChanges> changes) {}

  private final Map<TypeVersion, Local> local = new HashMap<>();
  private final List<TypeVersion> announcement = new ArrayList<>();
  private final Supplier<SchemaState.Schemas> state;
  private volatile @Nullable Cache cache;

  SchemaRegistry(WorkflowTypes types, Supplier<SchemaState.Schemas> state) {
    this.state = state;
    long chars = 0;
    for (WorkflowType<?, ?> type : types.registered()) {
      TypeVersion key = new TypeVersion(type.name(), type.version());
      TypeSchema schema = TypeSchema.of(type);
      local.put(
          key,
          new Local(
              schema, PayloadScanner.uses(type.code()), type.code() instanceof DeclaredNames));
      if (schema.parameters().containsValue(List.<String>of())) {
        LOG.warn(
            "Workflow type {} was compiled without parameter names, so swapped parameters are not detected; compile with -parameters",
            type.name());
      }
      String json = schema.toJson();
      chars += json.length();
      if (chars <= MAX_ANNOUNCED_CHARS) {
        announcement.add(Announcement.schemaEntry(key, json));
      } else {
        LOG.warn(
            "Renames in workflow type {} are not detected, because this node's schemas exceed {} characters",
            type.name(),
            MAX_ANNOUNCED_CHARS);
      }
    }
  }

  /**
   * Returns the only type as which a workflow's code reads a signal or update; null if that is
   * unknown.
   */
  public static @Nullable Type messageType(WorkflowType<?, ?> workflow, String name) {
    Type declared =
        workflow.code() instanceof SignalTypes code
            ? code.updates().getOrDefault(name, code.signalType(name))
            : null;
    Set<Type> scanned =
        PayloadScanner.uses(workflow.code()).messages().getOrDefault(name, Set.of());
    return declared != null || scanned.size() != 1 ? declared : scanned.iterator().next();
  }

  /**
   * Describes why no build of a workflow type would receive a signal; null if one may. If the
   * type's code may receive names that the scan has not found, only a misspelling is certain
   * enough.
   */
  public @Nullable String checkSignalName(String type, int version, String name) {
    Local known = local.get(new TypeVersion(type, version));
    if (known == null
        || known.schema.accepts(name)
        || known.uses.computesNames()
        || known.uses.possibleNames().contains(name)
        || CompletionToken.isResponse(name)
        || changes(type, version).isAcceptedByAnyBuild(name)) {
      return null;
    }
    Set<String> names = new TreeSet<>(known.schema.handlers());
    names.addAll(known.schema.received());
    return known.isClass && known.uses.seesAllCode()
            || names.stream().anyMatch(each -> Misspellings.resembles(name, each))
        ? "it has no such signal; it receives " + names
        : null;
  }

  /** The entries with which this node announces its schemas. */
  public List<TypeVersion> announcement() {
    return Collections.unmodifiableList(announcement);
  }

  /**
   * Returns the changes that apply to a run. Runs without {@link RecordedRule#SCHEMA_CHECKS} are
   * not checked, so they have none.
   */
  public SchemaChanges changes(RunInfo run) {
    return !RecordedRule.SCHEMA_CHECKS.isIn(run.format())
        ? SchemaChanges.NONE
        : changes(run.type(), run.version());
  }

  /** Returns the changes of a type version; none if this node lacks it. */
  @SuppressWarnings("ReferenceEquality") // the applier replaces the instance with every change
  public SchemaChanges changes(String type, int version) {
    SchemaState.Schemas source = state.get();
    Cache current = cache;
    if (current == null || current.source != source) {
      current = new Cache(source, new ConcurrentHashMap<>());
      cache = current;
    }
    TypeVersion key = new TypeVersion(type, version);
    Local localSchema = local.get(key);
    SchemaChanges cachedChanges = current.changes.get(key);
    if (cachedChanges == null && localSchema != null) {
      cachedChanges = compare(key, localSchema, source);
      current.changes.put(key, cachedChanges);
    }
    return cachedChanges == null ? SchemaChanges.NONE : cachedChanges;
  }

  /**
   * Whether two versions take the same entry parameters in different orders, on this node or any
   * member.
   */
  public boolean areReordered(String type, int one, int other) {
    return schemaOf(type, one).reorderingSince(schemaOf(type, other), DeclaredNames.ENTRY) != null;
  }

  private TypeSchema schemaOf(String type, int version) {
    Local localSchema = local.get(new TypeVersion(type, version));
    return localSchema != null
        ? localSchema.schema
        : state
            .get()
            .announced()
            .getOrDefault(type, Collections.emptySortedMap())
            .getOrDefault(version, Set.of())
            .stream()
            .findFirst()
            .map(TypeSchema::parse)
            .orElse(TypeSchema.UNKNOWN);
  }

  private static SchemaChanges compare(
      TypeVersion type, Local localSchema, SchemaState.Schemas source) {
    List<SchemaChanges.Period> history =
        source.histories().getOrDefault(type.type(), SchemaHistory.EMPTY).entries().stream()
            .map(each ->
                new SchemaChanges.Period(
                    each.version(), TypeSchema.parse(each.schema()), each.since()))
            .toList();
    List<TypeSchema> announced =
        source.announced().getOrDefault(type.type(), Collections.emptySortedMap()).values().stream()
            .flatMap(Set::stream)
            .map(TypeSchema::parse)
            .toList();
    return new SchemaChanges(
        type.version(), localSchema.schema, localSchema.uses.computesNames(), history, announced);
  }
}
