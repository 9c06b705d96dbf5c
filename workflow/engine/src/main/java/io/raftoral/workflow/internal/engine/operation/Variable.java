package io.raftoral.workflow.internal.engine.operation;

import io.raftoral.workflow.ReplicatedVar;
import io.raftoral.workflow.RunWarning;
import io.raftoral.workflow.internal.analysis.Initialization;
import io.raftoral.workflow.internal.base.InheritedVariables;
import io.raftoral.workflow.internal.base.RecordedRule;
import io.raftoral.workflow.internal.engine.replica.Branch;
import io.raftoral.workflow.internal.engine.replica.Operation;
import io.raftoral.workflow.internal.engine.replica.RunProgram;
import io.raftoral.workflow.internal.engine.state.model.Outcome;
import io.raftoral.workflow.internal.payload.TypedValue;
import io.raftoral.workflow.internal.wire.Result;
import java.lang.reflect.Type;
import java.util.Arrays;
import java.util.Collection;
import java.util.Map;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * The in-memory copy of a replicated variable on one node. Each assignment is recorded in the
 * journal, or checked against it during replay.
 */
public final class Variable<T extends @Nullable Object>
    implements ReplicatedVar<T>, RunProgram.DeclaredVariable {
  /** Smaller collections are cheap to rewrite. */
  private static final int LARGE_COLLECTION_BYTES = 16 << 10;

  private static final int REWRITES_BEFORE_WARNING = 100;

  private final RunContext context;
  private final Branch owner;
  private final String name;
  private final Class<?> rawClass;

  /** Written by the owning branch, which may add type arguments later. Also read by queries. */
  private volatile Type type;

  private final T initial;
  private T value;

  /** The JSON size of the last assigned value. */
  private int valueBytes;

  /** How often a large collection was assigned. */
  private int largeRewrites;

  /** The value when it was assigned; null unless a {@link MutationListener} watches it. */
  private byte @Nullable [] watchedJson;

  Variable(RunContext context, Branch owner, String name, Type type, Class<?> raw, T initial) {
    this.context = context;
    this.owner = owner;
    this.name = name;
    this.type = type;
    this.rawClass = raw;
    this.initial = initial;
    value = initial;
    watchedJson = encodeIfWatched();
  }

  @Override
  public byte[] initialJson() {
    return context.payloads().encode("variable " + name, encodingType(), initial);
  }

  /** The current value as JSON. No other thread may be executing the workflow's code. */
  public byte[] currentJson() {
    return context.payloads().encodeStable("variable " + name, encodingType(), value);
  }

  Type type() {
    return type;
  }

  /** The class with which the variable was first declared. */
  Class<?> rawClass() {
    return rawClass;
  }

  /**
   * The type used for encoding. Release 0.1.0 supports only raw classes, and its runs must keep
   * their encoding.
   */
  private Type encodingType() {
    return !context.has(RecordedRule.DECLARED_TYPES) ? rawClass : type;
  }

  /** Replaces the type with one that includes its type arguments. */
  void refineType(Type refinedType) {
    if (!refinedType.equals(type)) {
      type = refinedType;
      watchedJson = encodeIfWatched();
    }
  }

  @Override
  public String name() {
    return name;
  }

  @Override
  public T get() {
    Branch reader = Branch.current();
    if (!context.scheduler().sharesState()
        && reader != null
        && reader != owner
        && !owner.isFinished()
        && !reader.scope().isWithin(owner.scope())) {
      throw wrongBranchException("read");
    }
    return InheritedVariables.valueOf(this, name, value);
  }

  @Override
  public void set(T newValue) {
    Branch writer = context.branch();
    if (writer != owner && !context.scheduler().sharesState()) {
      throw wrongBranchException("assigned");
    }
    String what = "variable " + name;
    byte[] json =
        context
            .checkedPayloads()
            .encodeStable(what + " of " + context.info().workflowId(), encodingType(), newValue);
    if (json.length >= LARGE_COLLECTION_BYTES
        && (newValue instanceof Collection || newValue instanceof Map)
        && ++largeRewrites == REWRITES_BEFORE_WARNING) {
      context.warn(
          RunWarning.CODE,
          "every change of "
              + what
              + " writes the whole collection, which has grown to "
              + json.length / 1024
              + " KiB; keep it in an ordinary field, such as an ArrayList without @Replicated,"
              + " which replay rebuilds, or change it in bulk, as with addAll or putAll");
    }
    Outcome outcome =
        writer.perform(
            new Operation.Assign(
                name, json, new TypedValue(context.payloads(), encodingType(), newValue)),
            () -> new Outcome.Assigned(name, context.checkPayloadSize(what, json)));
    if (outcome instanceof Outcome.Assigned assigned
        && assigned.result() instanceof Result.Failure refused) {
      throw RunContext.toException(what, refused);
    }
    value = newValue;
    watchedJson = isWatched() ? json : null;
    if (json.length != valueBytes) {
      owner.incarnation().chargeJsonBytes(json.length - valueBytes);
      valueBytes = json.length;
    }
    // The instrumented code of an annotated workflow class reports the assignment itself, after it
    // has also set the field.
    if (context.workflowObject() == null) {
      context.startMessages().onStep(Initialization.End.ASSIGNMENT, name);
    }
  }

  private IllegalStateException wrongBranchException(String what) {
    return new IllegalStateException(
        "variable "
            + name
            + " of "
            + context.info().workflowId()
            + " belongs to another branch and cannot be "
            + what
            + " here: branches run in a nondeterministic order. Return the value from the branch, and assign it"
            + " after the branches are joined");
  }

  @Override
  public T update(UnaryOperator<T> change) {
    T newValue = change.apply(value);
    set(newValue);
    return newValue;
  }

  /** Whether the value differs from the one that was assigned or declared. */
  boolean wasChangedInPlace() {
    return watchedJson != null && !Arrays.equals(watchedJson, encodeIfWatched());
  }

  private boolean isWatched() {
    return context.services().listener() instanceof MutationListener;
  }

  private byte @Nullable [] encodeIfWatched() {
    try {
      return isWatched() ? currentJson() : null;
    } catch (RuntimeException _) {
      // Production does not encode the value here, so the workflow must not see the failure.
      return null;
    }
  }
}
