package io.raftoral.workflow.internal.engine.operation;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import io.raftoral.workflow.ReplicatedVar;
import io.raftoral.workflow.internal.analysis.Initialization;
import io.raftoral.workflow.internal.base.CollectionChange;
import io.raftoral.workflow.internal.base.InheritedVariables;
import io.raftoral.workflow.internal.base.RecordedRule;
import io.raftoral.workflow.internal.engine.replica.Branch;
import io.raftoral.workflow.internal.engine.replica.Operation;
import io.raftoral.workflow.internal.engine.replica.RunProgram;
import io.raftoral.workflow.internal.engine.state.model.Outcome;
import io.raftoral.workflow.internal.payload.CollectionJson;
import io.raftoral.workflow.internal.payload.Payloads;
import io.raftoral.workflow.internal.payload.TypedValue;
import io.raftoral.workflow.internal.wire.Result;
import java.lang.reflect.Type;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * The in-memory copy of a replicated variable on one node. Each assignment is recorded in the
 * journal, or checked against it during replay.
 */
public final class Variable<T extends @Nullable Object>
    implements ReplicatedVar<T>, RunProgram.DeclaredVariable {
  /** A collection up to this size is recorded whole, which is cheap and easier to read. */
  private static final int MAX_ALWAYS_WHOLE_BYTES = 256;

  /** A larger collection is not watched for mutations, which would encode it at every change. */
  private static final int MAX_WATCHED_BYTES = 16 << 10;

  /**
   * The weight of a journal entry that a reader scans on its way from a change to the one before.
   */
  private static final int SCANNED_ENTRY_BYTES = 8;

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

  /** The JSON size of the changes that were recorded since the last whole value. */
  private long changeBytes;

  /** The journal position before the last whole value. */
  private long wholePosition;

  /** Whether the journal has elements as another build encoded them, with other properties. */
  private boolean hasOutdatedElements;

  /** See {@link CollectionJson#needsWholeValues}. Once set, it stays set. */
  private boolean needsWholeValues;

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
      // The elements may now have another encoding.
      context.recordedCollections.remove(name);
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
    Branch writer = writer();
    Operation.Assign whole = whole(newValue);
    record(writer, whole);
    context.recordedCollections.remove(name);
    value = newValue;
    watchedJson = isWatched() ? whole.json() : null;
    onAssigned(whole.json().length);
  }

  /**
   * Records a change of a collection. Records the whole collection instead once the changes
   * outweigh it, which bounds what a reader applies, and at most doubles what is written.
   */
  @SuppressWarnings("ReferenceEquality") // each version of a collection is another object
  void change(CollectionChange<T> change) {
    Branch writer = writer();
    byte[] added = encodeChecked(change.added());
    Operation.Assign delta = delta(change);
    byte[] removed = context.payloads().encodeAgain(what(), type, change.removed());
    // Each element is followed by a comma or the closing bracket.
    int bytes =
        Math.max(
            2,
            1
                + elementBytes(valueBytes)
                + elementBytes(added.length)
                - elementBytes(removed.length));
    boolean followsLastValue = context.recordedCollections.get(name) == change.before();
    T unseen = followsLastValue ? change.added() : change.after();
    needsWholeValues =
        needsWholeValues
            || CollectionJson.needsWholeValues(new TypedValue(context.payloads(), type, unseen));
    long position = writer.journal().position();
    long scannedBytes = SCANNED_ENTRY_BYTES * (position - wholePosition);
    boolean recordsChange =
        followsLastValue
            && !needsWholeValues
            && !(hasOutdatedElements && writer.journal().isLive())
            && bytes > MAX_ALWAYS_WHOLE_BYTES
            && changeBytes + delta.json().length + scannedBytes < bytes
            && bytes <= context.services().maxValueBytes(context.info())
            // An application's Jackson module may encode collections in its own way.
            && added[0] == (change.after() instanceof List ? '[' : '{');
    Operation.Assign operation =
        recordsChange
            ? delta.or(() -> whole(change.after()))
            : whole(change.after()).or(() -> delta);
    Outcome outcome = record(writer, operation);
    boolean isRecordedChange = outcome instanceof Outcome.Assigned each && each.isChange();
    hasOutdatedElements = (isRecordedChange && hasOutdatedElements) || !operation.matches(outcome);
    // Another build may have chosen the other form. The count then restarts too, or the replay
    // would encode the whole collection at every later change.
    boolean isChange = isRecordedChange && recordsChange;
    changeBytes = isChange ? changeBytes + delta.json().length : 0;
    wholePosition = isChange ? wholePosition : position;
    context.recordedCollections.put(name, change.after());
    value = change.after();
    int newBytes = recordsChange ? bytes : operation.json().length;
    watchedJson = newBytes <= MAX_WATCHED_BYTES ? encodeIfWatched() : null;
    onAssigned(newBytes);
  }

  private static int elementBytes(int collectionBytes) {
    return collectionBytes <= 2 ? 0 : collectionBytes - 1;
  }

  private Operation.Assign whole(T newValue) {
    TypedValue typed = new TypedValue(context.payloads(), encodingType(), newValue);
    return new Operation.Assign(name, encodeChecked(newValue), typed, false, null);
  }

  private Operation.Assign delta(CollectionChange<T> change) {
    List<Object> parts = new ArrayList<>(change.operation());
    List<Type> types = new ArrayList<>(parts.stream().map(Object::getClass).toList());
    parts.add(change.operand());
    types.add(type);
    var typed = new TypedValue(context.payloads(), new Payloads.Parts(types), parts.toArray());
    byte[] json = context.payloads().encodeAgain(what(), typed.type(), typed.value());
    return new Operation.Assign(name, json, typed, true, null);
  }

  private byte[] encodeChecked(T checked) {
    return context
        .checkedPayloads()
        .encodeStable(what() + " of " + context.info().workflowId(), encodingType(), checked);
  }

  private String what() {
    return "variable " + name;
  }

  private Branch writer() {
    Branch writer = context.branch();
    if (writer != owner && !context.scheduler().sharesState()) {
      throw wrongBranchException("assigned");
    }
    return writer;
  }

  /** Records or replays an assignment, and returns it as the journal has it. */
  @CanIgnoreReturnValue
  private Outcome record(Branch writer, Operation.Assign assign) {
    Outcome outcome =
        writer.perform(
            assign,
            () ->
                new Outcome.Assigned(
                    name, context.checkPayloadSize(what(), assign.json()), assign.isChange()));
    if (outcome instanceof Outcome.Assigned(_, Result.Failure refused, _)) {
      throw RunContext.toException(what(), refused);
    }
    return outcome;
  }

  private void onAssigned(int bytes) {
    if (bytes != valueBytes) {
      owner.incarnation().chargeJsonBytes(bytes - valueBytes);
      valueBytes = bytes;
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
