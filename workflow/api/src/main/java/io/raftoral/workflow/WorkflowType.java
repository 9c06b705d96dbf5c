package io.raftoral.workflow;

import io.raftoral.workflow.internal.base.LambdaSites;
import io.raftoral.workflow.internal.base.OldRules;
import io.raftoral.workflow.internal.base.RecordedRule;
import io.raftoral.workflow.internal.spi.Names;
import io.raftoral.workflow.internal.spi.Providers;
import io.raftoral.workflow.lint.LintPolicy;
import java.lang.reflect.Type;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.Nullable;

/**
 * The definition of a workflow that can be registered on a node.
 *
 * <p>Prefer a {@link io.raftoral.workflow.annotation.DistributedWorkflow} class, unless names or
 * options are computed at run time.
 *
 * <p>Some checks are weaker than for a class. A renamed exception is not detected, so test for both
 * names until old runs have finished. Nor is a renamed signal, variable or task result whose name
 * or type is computed, or that is used outside the application's packages. A signal of the wrong
 * type is refused only if a run on the accepting node has handled or awaited it; otherwise the run
 * skips it. The console likewise shows a handler's form only after the type has run on its node.
 *
 * <p>{@code finally} blocks run before a bug blocks the run. If the code's lambda is first stored
 * in a variable, the node announces the version markers of all workflow lambdas in that class. The
 * lint also reports a side effect that is never called, a {@code catch} that cannot receive its
 * failure, and a call of a service's {@code SideEffect} method.
 *
 * @param <I> the input type
 * @param <O> the result type
 * @param name the type name, at most 128 characters; the combination of name and version must be
 *     unique
 * @param version a positive number; increase it when the order or the names of durable operations
 *     change
 * @param inputClass the class of the input to {@link RaftoralClient#start}; must survive a JSON
 *     round trip
 * @param resultClass the class of the run's result; must survive a JSON round trip
 * @param standby whether nodes other than the owner execute shadows of this type's runs
 * @param queries the query handlers, by name
 * @param inputType the input type, including type arguments
 * @param resultType the result type, including type arguments
 * @param runsOn the nodes that must be able to run this type: {@link #EVERY_NODE}, {@link
 *     #SOME_NODES} or a node {@linkplain NodeBuilder#label label}
 * @param searchable the search attributes of this type's runs; see {@link #withSearchable}
 * @param suspendOn further exceptions that block a run instead of failing it; see {@link
 *     #withSuspendOn}
 */
public record WorkflowType<I, O extends @Nullable Object>(
    String name,
    int version,
    Class<I> inputClass,
    Class<O> resultClass,
    WorkflowCode<I, O> code,
    Standby standby,
    SortedMap<String, WorkflowQuery<?, ?>> queries,
    Type inputType,
    Type resultType,
    String runsOn,
    List<String> searchable,
    List<Class<? extends Throwable>> suspendOn) {
  /**
   * The {@code runsOn} value that starts runs only if the type is registered on every member, so
   * that any member can take over.
   */
  public static final String EVERY_NODE = "";

  /**
   * The {@code runsOn} value that assigns runs to the nodes on which the type is registered. Other
   * nodes do not need the type.
   */
  public static final String SOME_NODES = "*";

  /** The maximum number of {@linkplain #withSearchable search attributes}. */
  public static final int MAX_SEARCHABLE = 16;

  /** Validates the names, {@code version} and {@code runsOn}, and copies the collections. */
  public WorkflowType {
    Names.check("workflow type", name);
    LambdaSites.record(code);
    if (version < 1) {
      throw new ConfigurationException(
          "workflow type " + name + ": version must be at least 1, but is " + version);
    }
    if (!runsOn.equals(EVERY_NODE) && !runsOn.equals(SOME_NODES)) {
      Names.check("label", runsOn);
    }
    queries = Collections.unmodifiableSortedMap(new TreeMap<>(queries));
    suspendOn = List.copyOf(suspendOn);
    searchable = List.copyOf(new LinkedHashSet<>(searchable));
    if (searchable.size() > MAX_SEARCHABLE || searchable.stream().anyMatch(String::isBlank)) {
      throw new ConfigurationException(
          "workflow type "
              + name
              + " can have at most "
              + MAX_SEARCHABLE
              + " searchable names, none of them empty, but has "
              + searchable);
    }
  }

  /** Defines a workflow type with {@linkplain Standby#HOT hot standby}. */
  public static <I, O extends @Nullable Object> WorkflowType<I, O> of(
      String name,
      int version,
      Class<I> inputClass,
      Class<O> resultClass,
      WorkflowCode<I, O> code) {
    return new WorkflowType<>(
        name,
        version,
        inputClass,
        resultClass,
        code,
        Standby.HOT,
        new TreeMap<>(),
        inputClass,
        resultClass,
        EVERY_NODE,
        List.of(),
        List.of());
  }

  /** Defines a workflow type with a generic result type, such as {@code List<Item>}. */
  public static <I, O extends @Nullable Object> WorkflowType<I, O> of(
      String name, int version, Class<I> inputClass, TypeRef<O> result, WorkflowCode<I, O> code) {
    return of(name, version, TypeRef.of(inputClass), result, code);
  }

  /** Defines a workflow type with a generic input type, such as {@code List<Item>}. */
  public static <I, O extends @Nullable Object> WorkflowType<I, O> of(
      String name, int version, TypeRef<I> input, Class<O> resultClass, WorkflowCode<I, O> code) {
    return of(name, version, input, TypeRef.of(resultClass), code);
  }

  /** Defines a workflow type with generic input and result types. */
  @SuppressWarnings("unchecked") // the class of a type with arguments
  public static <I, O extends @Nullable Object> WorkflowType<I, O> of(
      String name, int version, TypeRef<I> input, TypeRef<O> result, WorkflowCode<I, O> code) {
    return new WorkflowType<>(
        name,
        version,
        (Class<I>) input.rawClass(),
        (Class<O>) result.rawClass(),
        code,
        Standby.HOT,
        new TreeMap<>(),
        input.type(),
        result.type(),
        EVERY_NODE,
        List.of(),
        List.of());
  }

  /**
   * Creates a workflow type from a class annotated with {@link
   * io.raftoral.workflow.annotation.DistributedWorkflow}, as {@link NodeBuilder#register(Class,
   * Object...)} does.
   *
   * @param dependencies the arguments of the class's constructor
   * @throws ConfigurationException if the class is not a valid workflow; the message lists every
   *     problem
   */
  public static WorkflowType<?, ?> of(Class<?> workflow, Object... dependencies) {
    return Providers.annotated().type(workflow, true, LintPolicy.DEFAULT, dependencies);
  }

  /** Returns a copy with the given standby mode. */
  public WorkflowType<I, O> withStandby(Standby changed) {
    return copyWith(draft -> draft.standby = changed);
  }

  /**
   * Returns a copy that runs only on nodes with the given label or, for {@link #SOME_NODES}, on any
   * node where it is registered. Other members do not need the type, but still store the journals
   * of its runs. This requires {@link Owners#EVERY_NODE}; otherwise runs start only if every member
   * is eligible.
   */
  public WorkflowType<I, O> withRunsOn(String label) {
    return copyWith(draft -> draft.runsOn = label);
  }

  /**
   * Returns a copy with search attributes by which runs can be found and listed, such as a customer
   * or an amount. Each name refers to a replicated variable. If the run has not assigned that
   * variable, it refers to a {@linkplain StartOptions#withHeader header} or, failing that, to a
   * field of the input. Strings, numbers and booleans are supported, and their first 200 characters
   * are used. The setting is not recorded, so it can change at any time and also applies to
   * existing runs.
   *
   * @throws ConfigurationException if there are more than {@value #MAX_SEARCHABLE} names
   */
  public WorkflowType<I, O> withSearchable(String... names) {
    return copyWith(draft -> draft.searchable = List.of(names));
  }

  /**
   * Returns a copy that treats further exceptions, and their subclasses, as bugs. {@link
   * NullPointerException}, {@link ClassCastException}, {@link IndexOutOfBoundsException}, {@link
   * ArithmeticException} and {@link LinkageError} always are. When a bug leaves a saga, a
   * compensation, a branch, a signal handler or the workflow itself, the run is blocked before
   * anything is compensated or recorded. A deployment or {@link RaftoralClient#retry} replays it,
   * and {@link RaftoralClient#failStep} lets the exception through.
   *
   * <p>The code's own {@code catch} and {@code finally} blocks inside those units run first.
   * Recorded failures of side effects, and every {@link RaftoralException}, fail the run as usual,
   * and an update's exceptions go to its caller. The setting is not recorded, so it also applies to
   * open runs.
   */
  public WorkflowType<I, O> withSuspendOn(List<Class<? extends Throwable>> exceptions) {
    return copyWith(draft -> draft.suspendOn = exceptions);
  }

  /**
   * Returns a copy whose open runs of editions 1 and 2 get the default options and idempotency keys
   * of new runs. A step that is retrying can then take effect twice, so use it only as the upgrade
   * steps in {@code UPGRADING.md} describe. It has no effect on new runs.
   *
   * @throws ConfigurationException if the edition is not 3
   */
  public WorkflowType<I, O> withEdition(int edition) {
    if (edition != RecordedRule.CURRENT_EDITION) {
      throw new ConfigurationException(
          "workflow type "
              + name
              + " declares edition "
              + edition
              + ", but new runs have one behaviour, which differs from that edition's."
              + " Follow UPGRADING.md#remove-editions, and remove withEdition");
    }
    return with(new UpgradedCode<>(code(), true, acceptsDefaultRetries(), oldRules()));
  }

  /** Returns whether {@link #withEdition} was called. */
  public boolean declaresEdition() {
    return code instanceof UpgradedCode<I, O> upgraded && upgraded.declaresEdition;
  }

  /**
   * Returns a copy that may be deployed to a cluster whose stored runs of this type have no default
   * retries. Call it once you have checked that each at-least-once step without a retry policy is
   * safe to repeat. Open runs are not affected, and a new cluster does not need it.
   */
  public WorkflowType<I, O> withDefaultRetriesAccepted() {
    return with(new UpgradedCode<>(code(), declaresEdition(), true, oldRules()));
  }

  /** Returns whether {@link #withDefaultRetriesAccepted} was called. */
  public boolean acceptsDefaultRetries() {
    return code instanceof UpgradedCode<I, O> upgraded && upgraded.acceptsDefaultRetries;
  }

  /** For Raftoral's own tests of stored runs, and not for applications: their nodes refuse it. */
  @ApiStatus.Internal
  public WorkflowType<I, O> withOldRules(OldRules rules) {
    return with(new UpgradedCode<>(code(), declaresEdition(), acceptsDefaultRetries(), rules));
  }

  /** Returns the value of {@link #withOldRules}; not for applications. */
  @ApiStatus.Internal
  public OldRules oldRules() {
    return code instanceof UpgradedCode<I, O> upgraded ? upgraded.oldRules : OldRules.NONE;
  }

  private WorkflowType<I, O> with(UpgradedCode<I, O> upgraded) {
    return copyWith(draft -> draft.code = upgraded);
  }

  /** Returns the workflow's code. */
  @Override
  public WorkflowCode<I, O> code() {
    return code instanceof UpgradedCode<I, O> upgraded ? upgraded.code : code;
  }

  /** Carries the settings that concern only stored runs, which are no part of the definition. */
  private record UpgradedCode<I, O extends @Nullable Object>(
      WorkflowCode<I, O> code,
      boolean declaresEdition,
      boolean acceptsDefaultRetries,
      OldRules oldRules)
      implements WorkflowCode<I, O> {
    @Override
    public O run(WorkflowContext context, I input) throws Exception {
      return code.run(context, input);
    }
  }

  /**
   * Returns a copy with an additional query handler, which reads the run's committed variables.
   * Reading a single variable needs no handler, because clients can query it by name. Prefer a
   * {@code @Query} method.
   */
  public <R extends @Nullable Object> WorkflowType<I, O> withQuery(
      String query, Class<R> result, QueryCode<Void, R> answer) {
    return withQuery(query, Void.class, result, answer);
  }

  /** Returns a copy with an additional query handler that takes an argument. */
  public <A extends @Nullable Object, R extends @Nullable Object> WorkflowType<I, O> withQuery(
      String query, Class<A> argument, Class<R> result, QueryCode<A, R> answer) {
    return with(new WorkflowQuery<>(query, argument, result, answer, argument, result));
  }

  /** Returns a copy with an additional query handler that has a generic argument or result type. */
  @SuppressWarnings("unchecked") // the class of a type with arguments
  public <A extends @Nullable Object, R extends @Nullable Object> WorkflowType<I, O> withQuery(
      String query, TypeRef<A> argument, TypeRef<R> result, QueryCode<A, R> answer) {
    return with(
        new WorkflowQuery<>(
            query,
            (Class<A>) argument.rawClass(),
            (Class<R>) result.rawClass(),
            answer,
            argument.type(),
            result.type()));
  }

  private WorkflowType<I, O> with(WorkflowQuery<?, ?> query) {
    SortedMap<String, WorkflowQuery<?, ?>> updatedQueries = new TreeMap<>(queries);
    if (updatedQueries.put(query.name(), query) != null) {
      throw new ConfigurationException(
          "workflow type " + name + " already has a query " + query.name());
    }
    return copyWith(draft -> draft.queries = updatedQueries);
  }

  private WorkflowType<I, O> copyWith(Consumer<Draft> change) {
    Draft draft = new Draft();
    change.accept(draft);
    return new WorkflowType<>(
        draft.name,
        draft.version,
        draft.inputClass,
        draft.resultClass,
        draft.code,
        draft.standby,
        draft.queries,
        draft.inputType,
        draft.resultType,
        draft.runsOn,
        draft.searchable,
        draft.suspendOn);
  }

  /** A mutable copy of the components, so that a change names only those that differ. */
  private final class Draft {
    String name = WorkflowType.this.name;
    int version = WorkflowType.this.version;
    Class<I> inputClass = WorkflowType.this.inputClass;
    Class<O> resultClass = WorkflowType.this.resultClass;
    WorkflowCode<I, O> code = WorkflowType.this.code;
    Standby standby = WorkflowType.this.standby;
    SortedMap<String, WorkflowQuery<?, ?>> queries = WorkflowType.this.queries;
    Type inputType = WorkflowType.this.inputType;
    Type resultType = WorkflowType.this.resultType;
    String runsOn = WorkflowType.this.runsOn;
    List<String> searchable = WorkflowType.this.searchable;
    List<Class<? extends Throwable>> suspendOn = WorkflowType.this.suspendOn;
  }
}
