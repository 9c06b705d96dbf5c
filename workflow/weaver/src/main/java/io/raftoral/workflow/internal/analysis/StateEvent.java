package io.raftoral.workflow.internal.analysis;

import io.raftoral.workflow.internal.bytecode.ClassIndex.Declared;
import io.raftoral.workflow.internal.bytecode.SourceNames;

/**
 * Something that workflow code does to a run's state or scheduling, as {@link StateTrace} finds it.
 *
 * @param target the state that is accessed, or {@link Target#NONE}
 * @param what the call, as messages show it; empty for other instructions
 */
public record StateEvent(
    Kind kind, Target target, Context context, Declared in, int line, String what) {
  public enum Kind {
    /** Declares a variable of the plain API. */
    DECLARE,
    /** Registers a handler. {@code what} is its name, or empty if that is computed. */
    REGISTER,
    READ,
    /** Assigns a value that is unrelated to the previous one. */
    ASSIGN,
    /** Assigns a value that contains the previous one, and so records its mutations. */
    REASSIGN,
    /** Assigns a value computed from one that was read before the code yielded. */
    ASSIGN_STALE,
    /** Changes an object in place. */
    MUTATE,
    /** Lets the body of a side effect use a collection without copying it. */
    SHARE_COLLECTION,
    /** The body of an annotated side effect reads a field that is not a flag. */
    READ_IN_ATTEMPT,
    /** Calls a side effect. */
    EFFECT,
    /** Waits for a timer, a condition, a message or a child. */
    WAIT,
    /** Looks for a signal without waiting. Only in exact traces. */
    POLL,
    FORK,
    COMPUTE,
    /** Acquires the target as a lock. Only in exact traces. */
    LOCK,
    /** Lets other code run while it certainly holds the target's lock. Only in exact traces. */
    YIELD_WITH_LOCK,
    /** Reads the time in the condition of a wait. Only in exact traces. */
    CLOCK_IN_CONDITION,
    THROW_AFTER_ASSIGNMENT,
    CONTINUE_AS_NEW,
    HANDLERS_FINISHED
  }

  /** The kind of code that is executing. */
  public enum Role {
    CONSTRUCTOR,
    MAIN,
    BRANCH,
    SIGNAL,
    UPDATE,
    QUERY,
    /** The body of a side effect or computation. */
    BODY
  }

  /**
   * How the code was reached.
   *
   * @param entry identifies the entry method, handler or query; a query has its own name
   */
  public record Context(Role role, String entry, boolean inCondition) {
    Context as(Role changed) {
      return new Context(changed, entry, inCondition);
    }

    public boolean isHandler() {
      return role == Role.SIGNAL || role == Role.UPDATE;
    }

    /** Whether every replica executes the code once the workflow object exists. */
    public boolean isWorkflowCode() {
      return role == Role.MAIN || role == Role.BRANCH || isHandler();
    }
  }

  /** Where state is kept. */
  public enum Storage {
    /** A replicated field or variable. */
    VARIABLE,
    /** A field that holds a replicated list or map. */
    COLLECTION,
    PLAIN_FIELD,
    /** An object that is identified by the instruction that produced it. */
    LOCAL
  }

  /** A piece of state, with all objects that are reachable from it. */
  public record Target(Storage storage, String name) {
    public static final Target NONE = new Target(Storage.LOCAL, "");

    /** Stands for all variables whose names are computed. */
    public static final Target UNNAMED = new Target(Storage.VARIABLE, "with a computed name");

    public boolean isReplicated() {
      return storage == Storage.VARIABLE || storage == Storage.COLLECTION;
    }
  }

  public boolean assigns() {
    return kind == Kind.ASSIGN || kind == Kind.REASSIGN;
  }

  public boolean changes() {
    return assigns() || kind == Kind.MUTATE;
  }

  /** Whether the code pauses here, so that handlers or other branches may run. */
  public boolean yields() {
    return kind == Kind.EFFECT || kind == Kind.WAIT || kind == Kind.FORK;
  }

  public boolean is(Kind expectedKind, Role role) {
    return kind == expectedKind && context.role == role;
  }

  /** The method and source position, as messages show them. */
  public String where() {
    return SourceNames.position(in, line);
  }
}
