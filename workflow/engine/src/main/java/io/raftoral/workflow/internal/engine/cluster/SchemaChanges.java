package io.raftoral.workflow.internal.engine.cluster;

import io.raftoral.workflow.PayloadException;
import io.raftoral.workflow.internal.bytecode.DeclaredNames;
import io.raftoral.workflow.internal.engine.state.codec.RecordCodec;
import io.raftoral.workflow.internal.engine.state.model.Lineage;
import io.raftoral.workflow.internal.engine.state.model.Outcome;
import io.raftoral.workflow.internal.engine.state.model.Rollouts;
import io.raftoral.workflow.internal.engine.state.model.RunInfo;
import io.raftoral.workflow.internal.engine.state.store.EarlierRequests;
import io.raftoral.workflow.internal.engine.state.store.StateReader;
import io.raftoral.workflow.internal.payload.DecodingLoss;
import io.raftoral.workflow.internal.payload.Payloads;
import io.raftoral.workflow.internal.payload.TypedValue;
import io.raftoral.workflow.internal.wire.Schedule;
import java.lang.reflect.Type;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Detects code changes, such as a renamed field or reordered parameters, that would make this node
 * misread stored values. It compares the local {@link TypeSchema} of one workflow type version with
 * those of other builds. Each {@code check} method returns a description of the problem and its
 * remedy, or null if there is no problem. Immutable.
 */
public final class SchemaChanges {
  static final SchemaChanges NONE =
      new SchemaChanges(0, TypeSchema.UNKNOWN, true, List.of(), List.of());

  /** A parsed entry of the {@link SchemaHistory}. */
  record Period(int version, TypeSchema schema, Rollouts.Since since) {}

  private final int version;
  private final TypeSchema local;

  /**
   * The deployed schemas of all versions of the type. Other versions matter because schedules and
   * continuations carry values from one version to the next.
   */
  private final List<Period> history;

  /** The history, followed by the schemas that are being rolled out. */
  private final List<TypeSchema> allSchemas;

  private final boolean classesDiffer;
  private final EnumHistory enums;

  /** The signals and updates that an earlier build accepted and this build does not. */
  private final Set<String> retiredMessages = new TreeSet<>();

  SchemaChanges(
      int version,
      TypeSchema local,
      boolean computesNames,
      List<Period> history,
      List<TypeSchema> announced) {
    this.version = version;
    this.local = local;
    this.history = history;
    enums =
        new EnumHistory(history.stream().filter(each -> each.version == version).toList(), local);
    List<TypeSchema> deployed = history.stream().map(Period::schema).toList();
    allSchemas =
        Stream.concat(
                deployed.stream(), announced.stream().filter(each -> !deployed.contains(each)))
            .toList();
    classesDiffer =
        allSchemas.stream()
            .anyMatch(schema ->
                !schema.classes().equals(local.classes())
                    || !schema.numbers().equals(local.numbers()));
    for (Period period : history) {
      if (period.version == version && !computesNames) {
        retiredMessages.addAll(period.schema.handlers());
        // Assume a rename only if this build has a new message name. Otherwise the receive call
        // may just have moved to code that the bytecode scan does not reach.
        if (!Stream.concat(local.handlers().stream(), local.received().stream())
            .allMatch(period.schema::accepts)) {
          retiredMessages.addAll(period.schema.received());
        }
      }
    }
    retiredMessages.removeIf(local::accepts);
  }

  /** Returns the codec that decodes values for a run's code. */
  public Payloads payloads(RunInfo run) {
    return enums.payloads(run);
  }

  /** Whether the cluster has recorded any schema of the type. */
  public boolean hasHistory() {
    return !history.isEmpty();
  }

  /** Checks a decoded value for a property that another build has under a different name. */
  public @Nullable String checkValue(TypedValue decoded, byte[] json) {
    return classesDiffer ? DecodingLoss.find(decoded, json, this::isConfirmed) : null;
  }

  /**
   * Like {@link #checkValue}, for JSON that has not been decoded. Returns null if the JSON cannot
   * be decoded.
   */
  public @Nullable String checkJson(Type type, byte[] json) {
    Payloads payloads = Payloads.ofRequests();
    try {
      return classesDiffer
          ? checkValue(new TypedValue(payloads, type, payloads.decode("a value", type, json)), json)
          : null;
    } catch (PayloadException reportedByDecoding) {
      return null;
    }
  }

  private boolean isConfirmed(DecodingLoss.Change change) {
    return switch (change) {
      case DecodingLoss.Rename rename -> wasDeclared(rename);
      case DecodingLoss.Conversion conversion -> wasNumber(conversion);
      case DecodingLoss.Replacement replacement -> wasOtherClass(replacement);
    };
  }

  private boolean wasNumber(DecodingLoss.Conversion conversion) {
    return allSchemas.stream()
        .anyMatch(schema ->
            counterpartNames(schema, conversion.className())
                .anyMatch(name ->
                    schema.numbers().getOrDefault(name, Set.of()).contains(conversion.property())));
  }

  /**
   * Whether a stored object was written as a different class than the one that now reads it. That
   * is the case if no build of the reading class has all stored properties, but a class of another
   * build has exactly those. Clients may omit properties, so a subset is enough if the reading
   * class has none of them.
   */
  private boolean wasOtherClass(DecodingLoss.Replacement replacement) {
    Set<String> stored = replacement.stored();
    Set<String> readerProperties = local.classes().get(replacement.className());
    if (readerProperties == null
        || allSchemas.stream()
            .flatMap(schema -> counterparts(schema, replacement.className()).stream())
            .anyMatch(properties -> properties.containsAll(stored))) {
      return false;
    }
    boolean keepsNothing = Collections.disjoint(readerProperties, stored);
    return allSchemas.stream()
        .filter(schema -> !schema.classes().keySet().equals(local.classes().keySet()))
        .flatMap(schema -> schema.classes().values().stream())
        .anyMatch(properties ->
            keepsNothing ? properties.containsAll(stored) : properties.equals(stored));
  }

  /**
   * Whether some build declared the stored property that decoding drops ({@code lost}) instead of
   * the one that the stored value lacks ({@code missing}).
   */
  private boolean wasDeclared(DecodingLoss.Rename rename) {
    boolean declared = false;
    for (TypeSchema schema : allSchemas) {
      for (Set<String> properties : counterparts(schema, rename.className())) {
        if (rename.lost().equals(rename.missing())) {
          declared |= properties.contains(rename.lost());
        } else if (!properties.contains(rename.missing())) {
          // A later build with neither name shows that one was removed, and the other added
          // separately.
          declared = properties.contains(rename.lost());
          if (declared) {
            break;
          }
        }
      }
    }
    return declared;
  }

  /**
   * Returns the properties that a class has in another schema. If that schema lacks the class, it
   * may have been renamed or moved, so this returns the properties of every class that only that
   * schema has.
   */
  private List<Set<String>> counterparts(TypeSchema other, String className) {
    return counterpartNames(other, className)
        .map(name -> other.classes().getOrDefault(name, Set.of()))
        .toList();
  }

  private Stream<String> counterpartNames(TypeSchema other, String className) {
    return other.classes().containsKey(className)
        ? Stream.of(className)
        : other.classes().keySet().stream().filter(name -> !local.classes().containsKey(name));
  }

  /**
   * Checks whether a side effect has recorded null only because it is void in the deployed build.
   */
  public @Nullable String checkNullResult(String effect) {
    return history.reversed().stream()
        .filter(period -> period.version == version)
        .findFirst()
        .filter(deployed ->
            deployed.schema.voidEffects().contains(effect) && !local.voidEffects().contains(effect))
        .map(_ ->
            "the side effect was void, so its recorded calls would return null. Give it a new name, behind changed(...)")
        .orElse(null);
  }

  /** Checks whether a message has no argument only because the deployed handler takes none. */
  public @Nullable String checkNullArgument(String handler) {
    return history.reversed().stream()
        .filter(period -> period.version == version)
        .findFirst()
        .map(deployed -> deployed.schema.parameterTypes().get(handler))
        .filter(before ->
            before.isEmpty() && !local.parameterTypes().getOrDefault(handler, List.of()).isEmpty())
        .map(_ ->
            "its handler had no parameter, and would now receive null. Keep that handler, and add one with a new name")
        .orElse(null);
  }

  /** Whether a build of any version, which was or is being deployed, receives a message. */
  boolean isAcceptedByAnyBuild(String message) {
    return allSchemas.stream().anyMatch(schema -> schema.accepts(message));
  }

  /** Whether {@link #checkMessageName} rejects any name. */
  public boolean hasRetiredMessages() {
    return !retiredMessages.isEmpty();
  }

  /**
   * Checks for a signal or update that an earlier build handled, and that this one would never
   * handle.
   */
  public @Nullable String checkMessageName(String name) {
    return !retiredMessages.contains(name)
        ? null
        : "an earlier build handled \""
            + name
            + "\", but this build does not. If its handler was renamed, keep the old name, as in @Signal(name = \""
            + name
            + "\")";
  }

  /**
   * Checks whether a variable is unassigned only because the run has stored it under an earlier
   * name.
   */
  public @Nullable String checkUnassigned(String variable, Set<String> stored) {
    return allSchemas.stream()
        .filter(schema ->
            local.variables().contains(variable) && !schema.variables().contains(variable))
        .flatMap(schema -> stored.stream().filter(schema.variables()::contains))
        .filter(name -> !local.variables().contains(name))
        .findFirst()
        .map(name ->
            "the run has stored \""
                + name
                + "\", but this build has \""
                + variable
                + "\" instead. If it was renamed, keep the old name, as in @Replicated(name = \""
                + name
                + "\")")
        .orElse(null);
  }

  /** Whether only another build, which was or is being deployed, has a variable. */
  public boolean isVariableOfOtherBuild(String name) {
    return !local.variables().contains(name)
        && allSchemas.stream().anyMatch(schema -> schema.variables().contains(name));
  }

  /** Checks all parameter lists against the deployed ones, which running clients still use. */
  public @Nullable String checkParameters() {
    return local.parameterTypes().keySet().stream()
        .sorted()
        .map(method -> parameterChange(method, period -> period.version == version))
        .filter(Objects::nonNull)
        .findFirst()
        .orElse(null);
  }

  /**
   * Checks the entry method's parameters against those for which a run's input was written. May
   * read the store.
   */
  public @Nullable String checkInputOrder(StateReader reader, RunInfo run) {
    if (!haveParametersChanged(DeclaredNames.ENTRY)) {
      return null;
    }
    RunInfo writer = beforeRestarts(reader, run);
    Schedule schedule =
        writer.lineage().isStart() && !writer.origin().schedule().isEmpty()
            ? reader.schedule(writer.origin().schedule())
            : null;
    return schedule != null && inputsKnownSinceMs(schedule) <= writer.startedMs()
        ? checkScheduleOrder(schedule, writer.startedMs())
        : parameterChange(
            DeclaredNames.ENTRY,
            period ->
                period.version == writer.version()
                    && period.since.firstRun() <= inputWriter(writer));
  }

  /** Follows a run's restarts back to the earliest source that is still stored. */
  private static RunInfo beforeRestarts(StateReader reader, RunInfo run) {
    RunInfo first = run;
    while (first.lineage().isRestart()) {
      RunInfo source = reader.lineages().previous(first);
      if (source == null) {
        break;
      }
      first = source;
    }
    return Objects.requireNonNullElse(reader.info(first.slot(), inputWriter(first)), first);
  }

  /** In a lineage from before format 8, the original may itself be a restart, so it is ignored. */
  private static long inputWriter(RunInfo run) {
    long original = Lineage.originalOf(run);
    return run.lineage().includes(original) ? original : run.run();
  }

  private static long inputsKnownSinceMs(Schedule schedule) {
    return schedule.inputWrites().size() < Schedule.MAX_INPUT_WRITES
        ? schedule.createdMs()
        : schedule.inputWrites().getFirst().timeMs();
  }

  /**
   * Checks the entry method's parameters against those for which a schedule's input was written.
   */
  public @Nullable String checkScheduleOrder(Schedule schedule) {
    return checkScheduleOrder(schedule, Long.MAX_VALUE);
  }

  /** Checks the input that a schedule had at the given time. */
  private @Nullable String checkScheduleOrder(Schedule schedule, long atMs) {
    Schedule.InputWrite write =
        schedule.inputWrites().reversed().stream()
            .filter(each -> each.timeMs() <= atMs)
            .findFirst()
            .orElseGet(() -> creationOf(schedule));
    // An input may be written for a version whose rollout finishes only later.
    List<Period> periods =
        history.stream().filter(period -> period.version == write.version()).toList();
    long timeMs =
        periods.isEmpty() ? 0 : Math.max(write.timeMs(), periods.getFirst().since.timeMs());
    String problem =
        parameterChange(
            DeclaredNames.ENTRY,
            period -> period.version == write.version() && period.since.timeMs() <= timeMs);
    return problem == null
        ? null
        : problem
            + ", or put the schedule again with a new input, or delete the schedule and create it again after the rollout";
  }

  /** Infers the input write of a schedule that was created before format 6. */
  private Schedule.InputWrite creationOf(Schedule schedule) {
    return new Schedule.InputWrite(
        schedule.createdMs(),
        history.stream()
            .filter(period -> period.since.timeMs() <= schedule.createdMs())
            .mapToInt(Period::version)
            .max()
            .orElse(version));
  }

  /**
   * Checks a handler's parameters against those that it had when a message was sent. May read the
   * store.
   */
  public @Nullable String checkMessageOrder(
      StateReader reader, RunInfo run, Outcome.InboxEntry message) {
    if (!haveParametersChanged(message.name())) {
      return null;
    }
    RecordCodec.RequestRecord request = reader.request(run.slot(), run.run(), message.requestId());
    request = request == null ? EarlierRequests.find(reader, run, message.requestId()) : request;
    long sentMs = request == null ? run.startedMs() : request.appliedMs();
    return parameterChange(
        message.name(), period -> period.version == version && period.since.timeMs() <= sentMs);
  }

  private boolean haveParametersChanged(String method) {
    return local.parameterTypes().containsKey(method)
        && history.stream()
            .anyMatch(period -> local.parameterChangeSince(period.schema, method) != null);
  }

  /**
   * Compares a method's parameters with those of the last schema that was deployed before a value
   * was written. If the value is older than the history, uses this version's first schema.
   */
  private @Nullable String parameterChange(String method, Predicate<Period> precedesValue) {
    return Stream.concat(
            history.reversed().stream().filter(precedesValue),
            history.stream().filter(period -> period.version == version))
        .findFirst()
        .map(period -> local.parameterChangeSince(period.schema, method))
        .orElse(null);
  }
}
