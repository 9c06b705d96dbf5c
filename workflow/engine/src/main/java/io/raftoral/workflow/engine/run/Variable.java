package io.raftoral.workflow.engine.run;

import io.raftoral.workflow.ReplicatedVar;
import io.raftoral.workflow.base.InheritedVariables;
import io.raftoral.workflow.engine.state.Outcome;
import io.raftoral.workflow.wire.Format;
import io.raftoral.workflow.wire.Result;
import java.lang.reflect.Type;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/** A replicated variable, as one incarnation sees it. */
final class Variable<T extends @Nullable Object> implements ReplicatedVar<T> {
  private final RunContext context;
  private final Branch owner;
  private final String name;
  private final Class<?> raw;

  /** Written by the owner, who may learn more of it than its class; read by queries too. */
  private volatile Type type;

  private final T initial;
  private T value;

  /** The size of the JSON that was assigned last. */
  private int valueBytes;

  Variable(RunContext context, Branch owner, String name, Type type, Class<?> raw, T initial) {
    this.context = context;
    this.owner = owner;
    this.name = name;
    this.type = type;
    this.raw = raw;
    this.initial = initial;
    value = initial;
  }

  /** What it holds before it is assigned. Any thread. */
  byte[] initialJson() {
    return context.payloads().encode("variable " + name, written(), initial);
  }

  Type type() {
    return type;
  }

  /** The class with which it was declared first. */
  Class<?> raw() {
    return raw;
  }

  /** As what it is written: release 0.1.0 knows classes alone, and its runs keep their bytes. */
  Type written() {
    return context.info().format() == Format.FIRST ? raw : type;
  }

  /** Says which arguments its type has. */
  void refine(Type known) {
    type = known;
  }

  @Override
  public String name() {
    return name;
  }

  @Override
  public T get() {
    Branch reader = Branch.current();
    if (reader != null && reader != owner && !owner.isFinished() && !reader.scope().isWithin(owner.scope())) {
      throw foreign("read");
    }
    return InheritedVariables.valueOf(this, name, value);
  }

  @Override
  public void set(T changed) {
    if (context.branch() != owner) {
      throw foreign("assigned");
    }
    String what = "variable " + name;
    byte[] json =
        context
            .payloads()
            .encodeStable(what + " of " + context.info().workflowId(), written(), changed);
    Outcome outcome =
        owner.perform(
            new Operation.Assign(name, json), () -> new Outcome.Assigned(name, context.fitting(what, json)));
    if (outcome instanceof Outcome.Assigned assigned && assigned.result() instanceof Result.Failure refused) {
      throw RunContext.exception(what, refused);
    }
    value = changed;
    if (json.length != valueBytes) {
      owner.incarnation().retainsJson(json.length - valueBytes);
      valueBytes = json.length;
    }
  }

  private IllegalStateException foreign(String what) {
    return new IllegalStateException(
        "variable " + name + " of " + context.info().workflowId() + " belongs to another branch and cannot be " + what
            + " here: which branch comes first depends on chance. Return what a branch has found, and assign it"
            + " where the branches are joined");
  }

  @Override
  public T update(UnaryOperator<T> change) {
    T changed = change.apply(value);
    set(changed);
    return changed;
  }
}
