package io.raftoral.workflow.internal.weave;

import io.raftoral.workflow.ConfigurationException;
import io.raftoral.workflow.Delivery;
import io.raftoral.workflow.Effect;
import io.raftoral.workflow.EffectBody;
import io.raftoral.workflow.EffectContext;
import io.raftoral.workflow.QueueEntry;
import io.raftoral.workflow.RetryPolicy;
import io.raftoral.workflow.SideEffectFailedException;
import io.raftoral.workflow.TypeRef;
import io.raftoral.workflow.Verified;
import io.raftoral.workflow.WorkflowContext;
import io.raftoral.workflow.annotation.Retry;
import io.raftoral.workflow.annotation.SideEffect;
import io.raftoral.workflow.annotation.SideEffectDefaults;
import io.raftoral.workflow.internal.base.Durations;
import io.raftoral.workflow.internal.base.RecordedRule;
import io.raftoral.workflow.internal.bytecode.KotlinCode;
import io.raftoral.workflow.internal.payload.ArgumentFingerprints;
import io.raftoral.workflow.internal.payload.Generics;
import io.raftoral.workflow.internal.spi.Current;
import java.lang.invoke.MethodHandle;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.MethodType;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.lang.reflect.Parameter;
import java.lang.reflect.Type;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Runs a {@code @SideEffect} method through the plain API, as its annotation specifies. */
final class EffectSite {
  static final String FINISH_WITHOUT_TIMEOUT =
      ": finishOnCancel requires a timeout, which limits how long a cancellation waits";
  static final String READ_WITH_VERIFIER =
      ": a readOnly step has no outcome to verify; remove readOnly if it changes something, or else verify";

  private final Method method;
  private final boolean mayWrite;
  private final String name;
  private final String effectLabel;

  /** The method as the source code declares it, if {@link #method} is a bridge. */
  private final Method declaration;

  private final MethodHandle body;
  private final @Nullable MethodHandle noOp;
  private final boolean noOpTakesOutcome;

  /**
   * The {@code verify} method. Like {@link #key}, it is adapted to accept all of the effect's
   * arguments.
   */
  private final @Nullable MethodHandle verifier;

  private final @Nullable MethodHandle key;
  private final boolean hasReceiver;
  private final Delivery delivery;
  private final RetryPolicy retry;
  private final List<Class<? extends Throwable>> notOn;
  private final List<Class<? extends Throwable>> notExecutedOn;
  private final boolean readOnly;
  private final boolean rejectsLateRequests;

  /** The options that the source states. Read on demand. */
  private volatile @Nullable Set<String> statedOptions;

  private final boolean isTool;
  private final boolean thenWait;
  private final @Nullable Duration timeout;
  private final @Nullable Duration totalTimeout;
  private final @Nullable Duration heartbeatTimeout;
  private final @Nullable Duration cancellationWait;
  private final boolean finishOnCancel;
  private final boolean platformThread;

  /** The queue entry without its key; null if the side effect has no queue. */
  private final @Nullable QueueEntry limit;

  private final Rebuilder exceptions;

  /** Null if the method has no parameters. */
  private final ArgumentFingerprints.@Nullable Site parameters;

  /** Null unless the arguments are recorded in the journal. */
  private final Parameter @Nullable [] recordedParameters;

  /**
   * Reads the annotation.
   *
   * @param lookup of the class that declares the method
   * @throws ConfigurationException if the annotation is invalid
   */
  EffectSite(MethodHandles.Lookup lookup, Method method) {
    this(lookup, method, false);
  }

  /** Returns the site of a service's method, whose body is an ordinary call of that method. */
  static EffectSite ofService(Method method) {
    MethodHandles.Lookup lookup = MethodHandles.lookup();
    Class<?> owner = method.getDeclaringClass();
    try {
      return new EffectSite(
          owner.getModule().isOpen(owner.getPackageName(), EffectSite.class.getModule())
              ? MethodHandles.privateLookupIn(owner, lookup)
              : lookup,
          method,
          true);
    } catch (IllegalAccessException e) {
      throw new ConfigurationException(
          "@SideEffect " + method + " is not accessible to Raftoral", e);
    }
  }

  private EffectSite(MethodHandles.Lookup lookup, Method method, boolean isService) {
    this.method = method;
    mayWrite = WriteMonitor.isSuppressed(method);
    SideEffect annotation = MergedOptions.of(method);
    Class<?> owner = method.getDeclaringClass();
    effectLabel = "@SideEffect " + Twin.original(owner).getSimpleName() + "." + method.getName();
    hasReceiver = !Modifier.isStatic(method.getModifiers());
    name = annotation.name().isEmpty() ? method.getName() : annotation.name();
    declaration = Generics.bridged(method);
    delivery = annotation.delivery();
    retry = policy(annotation.retry());
    notOn = MergedOptions.exceptions(method, SideEffect::notOn, SideEffectDefaults::notOn);
    notExecutedOn =
        MergedOptions.exceptions(
            method, SideEffect::notExecutedOn, SideEffectDefaults::notExecutedOn);
    readOnly = annotation.readOnly();
    if (readOnly && !annotation.verify().isEmpty()) {
      throw new ConfigurationException(effectLabel + READ_WITH_VERIFIER);
    }
    rejectsLateRequests = annotation.rejectsLateRequests();
    isTool =
        Arrays.stream(method.getAnnotations())
            .anyMatch(each -> each.annotationType().getName().matches(".*[.$]Tool"));
    timeout = duration("timeout", annotation.timeout());
    totalTimeout = duration("totalTimeout", annotation.totalTimeout());
    thenWait = annotation.retry().thenWait();
    if (thenWait && totalTimeout != null) {
      throw new ConfigurationException(
          effectLabel
              + ": thenWait cannot be combined with totalTimeout; limit each attempt with timeout");
    }
    heartbeatTimeout = duration("heartbeatTimeout", annotation.heartbeatTimeout());
    cancellationWait = duration("cancellationWait", annotation.cancellationWait());
    finishOnCancel = annotation.finishOnCancel();
    if (finishOnCancel && timeout == null) {
      throw new ConfigurationException(effectLabel + FINISH_WITHOUT_TIMEOUT);
    }
    platformThread = annotation.platformThread();
    limit =
        entry(effectLabel, annotation.limit(), annotation.limitKey(), annotation.limitPriority());
    exceptions = new Rebuilder(owner.getClassLoader());
    parameters =
        method.getParameterCount() == 0 ? null : new ArgumentFingerprints.Site(effectLabel, method);
    recordedParameters =
        annotation.recordInput() && parameters != null ? method.getParameters() : null;
    try {
      body = spread(isService ? lookup.unreflect(method).asFixedArity() : wovenBody(lookup, owner));
      Method noOpMethod = annotation.noOp().isEmpty() ? null : findNoOp(owner, annotation.noOp());
      noOp = noOpMethod == null ? null : spread(withReceiver(lookup, noOpMethod));
      noOpTakesOutcome = noOpMethod != null && noOpMethod.getParameterCount() == 1;
      verifier =
          annotation.verify().isEmpty()
              ? null
              : adaptToEffectArguments(lookup, verifier(method, annotation.verify()), method);
      key =
          annotation.limitKey().isEmpty()
              ? null
              : adaptToEffectArguments(lookup, key(method, annotation.limitKey()), method);
    } catch (ReflectiveOperationException e) {
      throw new ConfigurationException(
          effectLabel
              + " cannot be called: "
              + (isService
                  ? "open its package to Raftoral"
                  : "its class was changed after weaving"),
          e);
    }
  }

  /**
   * Returns a side effect's queue entry without the key, or null if it has no queue.
   *
   * @throws ConfigurationException if the annotation is invalid
   */
  static @Nullable QueueEntry entry(
      String effectLabel, String queue, String keyMethod, int priority) {
    if (queue.isEmpty()) {
      if (!keyMethod.isEmpty() || priority != QueueEntry.DEFAULT_PRIORITY) {
        String element = keyMethod.isEmpty() ? "limitPriority" : "limitKey";
        throw new ConfigurationException(
            effectLabel
                + " has a "
                + element
                + " and no queue: name one with limit, or remove "
                + element);
      }
      return null;
    }
    try {
      return QueueEntry.in(queue).withPriority(priority);
    } catch (ConfigurationException e) {
      throw new ConfigurationException(effectLabel + ", limit: " + e.getMessage(), e);
    }
  }

  private @Nullable Duration duration(String element, String text) {
    return text.isEmpty() ? null : parseDuration(element, text);
  }

  private Duration parseDuration(String element, String text) {
    try {
      return Durations.parse(text);
    } catch (IllegalArgumentException e) {
      throw new ConfigurationException(effectLabel + ", " + element + ": " + e.getMessage(), e);
    }
  }

  private MethodHandle wovenBody(MethodHandles.Lookup lookup, Class<?> owner)
      throws ReflectiveOperationException {
    MethodType bodyType =
        MethodType.methodType(method.getReturnType(), method.getParameterTypes())
            .appendParameterTypes(EffectMethod.class);
    MethodHandle exact =
        hasReceiver
            ? lookup.findSpecial(owner, method.getName(), bodyType, owner)
            : lookup.findStatic(owner, method.getName(), bodyType);
    int last = exact.type().parameterCount() - 1;
    return MethodHandles.insertArguments(exact, last, (Object) null);
  }

  private static MethodHandle spread(MethodHandle handle) {
    return handle
        .asType(handle.type().generic())
        .asSpreader(Object[].class, handle.type().parameterCount());
  }

  /**
   * Returns a handle that takes the side effect's receiver first, if there is one, even for a
   * static method.
   */
  private MethodHandle withReceiver(MethodHandles.Lookup lookup, Method named)
      throws IllegalAccessException {
    MethodHandle handle = lookup.unreflect(named).asFixedArity();
    return hasReceiver && Modifier.isStatic(named.getModifiers())
        ? MethodHandles.dropArguments(handle, 0, Object.class)
        : handle;
  }

  /**
   * Adapts a method that has the side effect's parameters, or none, to accept all of its arguments.
   */
  private MethodHandle adaptToEffectArguments(
      MethodHandles.Lookup lookup, Method named, Method effect) throws IllegalAccessException {
    MethodHandle handle = withReceiver(lookup, named);
    return spread(
        named.getParameterCount() > 0
            ? handle
            : MethodHandles.dropArguments(
                handle, handle.type().parameterCount(), effect.getParameterTypes()));
  }

  private Method findNoOp(Class<?> owner, String methodName) {
    return findNamedMethod(
        owner,
        "noOp",
        methodName,
        each -> each.getName().equals(methodName) && each.getParameterCount() <= 1,
        "it must name one method that takes the outcome or nothing");
  }

  private Method verifier(Method effect, String methodName) {
    return findNamedMethod(
        effect.getDeclaringClass(),
        "verify",
        methodName,
        each ->
            each.getName().equals(methodName)
                && each.getReturnType() == Verified.class
                && takesSameOrNone(each, effect),
        "it must name one method that takes the same parameters or none, and returns a Verified of the outcome");
  }

  private Method key(Method effect, String methodName) {
    return findNamedMethod(
        effect.getDeclaringClass(),
        "limitKey",
        methodName,
        each ->
            KotlinCode.isNamed(each.getName(), methodName)
                && each.getReturnType() == String.class
                && takesSameOrNone(each, effect)
                && !each.isAnnotationPresent(SideEffect.class),
        "it must name one method that takes the same parameters or none, returns a String, and is not a side effect");
  }

  private static boolean takesSameOrNone(Method named, Method effect) {
    return named.getParameterCount() == 0
        || Arrays.equals(named.getParameterTypes(), effect.getParameterTypes());
  }

  private Method findNamedMethod(
      Class<?> owner,
      String element,
      String methodName,
      Predicate<Method> fits,
      String requirement) {
    List<Method> found =
        Arrays.stream(owner.getDeclaredMethods())
            .filter(each -> !each.isSynthetic() && fits.test(each))
            .filter(each -> hasReceiver || Modifier.isStatic(each.getModifiers()))
            .toList();
    if (found.size() != 1) {
      throw new ConfigurationException(
          effectLabel
              + ": "
              + element
              + " = \""
              + methodName
              + "\" names "
              + (found.isEmpty() ? "no method" : "several methods")
              + " of the class; "
              + requirement);
    }
    return found.getFirst();
  }

  private RetryPolicy policy(Retry declared) {
    if (declared.attempts() <= 1) {
      if (declared.attempts() < 1) {
        throw new ConfigurationException(
            effectLabel + ": retry attempts must be at least 1, but are " + declared.attempts());
      }
      if (!declared.thenWait()) {
        return RetryPolicy.NONE
            .notOn(List.of(declared.notOn()))
            .notExecutedOn(List.of(declared.notExecutedOn()));
      }
    }
    Duration backoff = parseDuration("retry backoff", declared.backoff());
    RetryPolicy exponential = RetryPolicy.exponential(declared.attempts(), backoff);
    RetryPolicy bounded =
        declared.maxBackoff().isEmpty()
            ? exponential
            : new RetryPolicy(
                declared.attempts(),
                backoff,
                parseDuration("retry maxBackoff", declared.maxBackoff()),
                List.of(),
                List.of(),
                0);
    return bounded
        .notOn(List.of(declared.notOn()))
        .notExecutedOn(List.of(declared.notExecutedOn()));
  }

  /**
   * Runs the effect as a durable operation if a workflow runs on this thread, and as an ordinary
   * method if not.
   */
  @Nullable Object call(Object[] arguments) throws Throwable {
    if (Current.EFFECT.isBound()) {
      return run(arguments);
    }
    if (!Current.CONTEXT.isBound()) {
      Journaled run = runOf(arguments);
      if (run != null && !run.hadEffects()) {
        throw new IllegalStateException(
            effectLabel
                + " was called on "
                + Thread.currentThread()
                + ", which is not the workflow thread, so it would run on every node."
                + " Call it in workflow code; use Workflow.all to run side effects concurrently");
      }
      return run(arguments);
    }
    WorkflowContext context = Current.CONTEXT.get();
    Type resolved = resultType(context, arguments);
    QueueEntry entry = limit == null || key == null ? limit : withKey(limit, key, arguments);
    try {
      return callDurably(
          context, resolved instanceof Class<?> plain ? boxed(plain) : resolved, entry, arguments);
    } catch (SideEffectFailedException failed) {
      Throwable rebuilt =
          exceptionsOf(context)
              .rebuild(
                  failed,
                  context instanceof RunOfFormat run
                      && RecordedRule.REBUILT_CAUSES.isIn(run.format()));
      if (context instanceof RunOfFormat run) {
        run.onFailureRebuilt(rebuilt);
      }
      throw rebuilt;
    }
  }

  private Type resultType(WorkflowContext context, Object[] arguments) {
    if (has(context, RecordedRule.GENERIC_RESULTS)) {
      return ResultTypes.of(declaration, arguments);
    }
    Type type = method.getGenericReturnType();
    return hasReceiver ? Generics.resolve(arguments[0].getClass(), type) : type;
  }

  private static boolean has(WorkflowContext context, RecordedRule feature) {
    return context instanceof RunOfFormat run && run.has(feature);
  }

  private Rebuilder exceptionsOf(WorkflowContext context) {
    return context instanceof RunOfFormat run
        ? exceptions.forRun(
            run.has(RecordedRule.LOSSLESS_VALUES), run.has(RecordedRule.REBUILT_CLOSED_FIELDS))
        : exceptions;
  }

  /** One call of the method. */
  private final class Body implements EffectBody<@Nullable Object>, ExceptionRebuilder {
    private final Object[] arguments;

    private final WorkflowContext context;
    private volatile @Nullable WriteMonitor writes;

    Body(WorkflowContext context, Object[] arguments) {
      this.context = context;
      this.arguments = arguments;
    }

    @Override
    public @Nullable Object run(EffectContext call) throws Exception {
      StepArguments.report(arguments, hasReceiver);
      if (mayWrite || !(context instanceof RunOfFormat run)) {
        return runAttempt(arguments);
      }
      WriteMonitor monitor = new WriteMonitor(method.getParameters(), arguments);
      writes = monitor;
      return monitor.observe(run, runOf(arguments), () -> runAttempt(arguments));
    }

    @Override
    public boolean allowsNull() {
      return Stream.of(
              declaration.getAnnotations(), declaration.getAnnotatedReturnType().getAnnotations())
          .flatMap(Stream::of)
          .anyMatch(each -> each.annotationType().getSimpleName().equals("Nullable"));
    }

    @Override
    public @Nullable String unrecordedWrite() {
      WriteMonitor monitor = writes;
      String changed = monitor == null ? null : monitor.changed();
      return changed == null
          ? null
          : effectLabel
              + " changed "
              + changed
              + ". Only its result is recorded, so the change is lost in a failover or replay."
              + " Return the value and assign it in workflow code. If the change is harmless, add @AllowNondeterminism(reason = \"…\", rules = \"replicated\") to the method";
    }

    @Override
    public boolean canRebuild(SideEffectFailedException failure, int format) {
      return exceptionsOf(context).canRebuild(failure, format);
    }

    @Override
    public @Nullable String jvmRestriction(SideEffectFailedException failure) {
      return exceptionsOf(context).jvmRestriction(failure);
    }

    @Override
    public boolean hasClass(String className) {
      return exceptions.hasClass(className);
    }
  }

  /** Computes the key on every replica, so that an invalid key fails on all of them. */
  private QueueEntry withKey(QueueEntry entry, MethodHandle keyOf, Object[] arguments)
      throws Throwable {
    String queueKey;
    try {
      queueKey = (String) keyOf.invoke(arguments);
    } catch (Throwable thrown) {
      throw Traces.cleaned(thrown);
    }
    if (queueKey == null) {
      throw new ConfigurationException(
          effectLabel
              + " did not run: its limitKey is null; return \"\" for a call that is nobody's");
    }
    try {
      return entry.withKey(queueKey);
    } catch (ConfigurationException e) {
      throw new ConfigurationException(
          effectLabel
              + " did not run: "
              + e.getMessage()
              + "; let its limitKey return an id or a hash",
          e);
    }
  }

  private @Nullable Object callDurably(
      WorkflowContext context, Type outcome, @Nullable QueueEntry entry, Object[] arguments) {
    Effect<@Nullable Object> effect =
        context
            .<@Nullable Object>sideEffect(name, TypeRef.of(outcome), new Body(context, arguments))
            .withDelivery(delivery);
    boolean hasDefaults = context instanceof RunOfFormat run && run.hasStepDefaults();
    if (!hasDefaults || isStated("retry") || isToolOf((RunOfFormat) context)) {
      effect = effect.withRetry(retry);
    }
    if (!notOn.isEmpty()) {
      effect = effect.notOn(notOn);
    }
    if (!notExecutedOn.isEmpty()) {
      effect = effect.notExecutedOn(notExecutedOn);
    }
    if (readOnly) {
      effect = effect.readOnly();
    }
    if (rejectsLateRequests) {
      effect = effect.rejectsLateRequests();
    }
    ArgumentFingerprints.Site fingerprintSite = parameters;
    if (fingerprintSite != null
        && effect instanceof ArgumentFingerprints.Recorder<@Nullable Object> recorder) {
      effect =
          recorder.withArguments(code ->
              fingerprintSite.of(
                  code, Arrays.copyOfRange(arguments, hasReceiver ? 1 : 0, arguments.length)));
    }
    if (recordedParameters != null) {
      effect =
          effect.withRecordedInput(
              input(
                  recordedParameters,
                  Arrays.copyOfRange(arguments, hasReceiver ? 1 : 0, arguments.length)));
    }
    if (timeout != null) {
      effect = effect.withTimeout(timeout);
    }
    if (totalTimeout != null) {
      effect = effect.withTotalTimeout(totalTimeout);
    }
    if (entry != null) {
      effect = effect.withLimit(entry);
    }
    if (heartbeatTimeout != null) {
      effect = effect.withHeartbeatTimeout(heartbeatTimeout);
    }
    if (cancellationWait != null) {
      effect = effect.withCancellationWait(cancellationWait);
    }
    if (finishOnCancel) {
      effect = effect.withFinishOnCancel();
    } else if (hasDefaults && isStated("finishOnCancel")) {
      effect = effect.withFinishOnCancel(false);
    }
    if (thenWait) {
      effect = effect.thenWait();
    }
    if (platformThread) {
      effect = effect.withPlatformThread();
    }
    if (verifier != null) {
      effect = effect.withVerify(lost -> callVerifier(verifier, arguments));
    }
    if (noOp != null) {
      effect = effect.withNoOp(value -> callNoOp(noOp, arguments, value));
    }
    return effect.call();
  }

  /** The failure of a workflow's own tool belongs to the model, so it gets no default retries. */
  private boolean isToolOf(RunOfFormat run) {
    return isTool && method.getDeclaringClass().isInstance(run.workflowObject());
  }

  private boolean isStated(String option) {
    Set<String> stated = statedOptions;
    if (stated == null) {
      stated = MergedOptions.stated(method);
      statedOptions = stated;
    }
    return stated.contains(option);
  }

  /** Returns the arguments for display: a single value, or a map by parameter name. */
  private static @Nullable Object input(Parameter[] parameters, @Nullable Object[] arguments) {
    if (arguments.length == 1) {
      return arguments[0];
    }
    Map<String, @Nullable Object> named = new LinkedHashMap<>();
    for (int i = 0; i < arguments.length; i++) {
      named.put(
          parameters[i].isNamePresent() ? parameters[i].getName() : String.valueOf(i + 1),
          arguments[i]);
    }
    return named;
  }

  /** The run of the object whose method this is; null if it belongs to none. */
  private @Nullable Journaled runOf(Object[] arguments) {
    return hasReceiver && arguments[0] instanceof Woven object ? object.raftoral$run() : null;
  }

  private @Nullable Object runAttempt(Object[] arguments) throws Exception {
    Journaled run = runOf(arguments);
    if (run != null) {
      run.effectBegins();
    }
    try {
      return run(arguments);
    } catch (Exception | Error e) {
      throw e;
    } catch (Throwable e) {
      throw new IllegalStateException(
          effectLabel + " threw neither an exception nor an error: " + e, e);
    }
  }

  private @Nullable Object run(Object[] arguments) throws Throwable {
    try {
      return body.invoke(arguments);
    } catch (Throwable thrown) {
      throw Traces.cleaned(thrown);
    }
  }

  @SuppressWarnings("unchecked") // the type was checked at registration
  private <T extends @Nullable Object> Verified<T> callVerifier(
      MethodHandle verify, Object[] arguments) throws Exception {
    try {
      return (Verified<T>) verify.invoke(arguments);
    } catch (Exception | Error e) {
      throw e;
    } catch (Throwable e) {
      throw new IllegalStateException(
          effectLabel + ": its verifier threw neither an exception nor an error: " + e, e);
    }
  }

  private void callNoOp(MethodHandle noOpMethod, Object[] arguments, @Nullable Object outcome) {
    try {
      List<@Nullable Object> passed = new ArrayList<>();
      if (hasReceiver) {
        passed.add(arguments[0]);
      }
      if (noOpTakesOutcome) {
        passed.add(outcome);
      }
      noOpMethod.invoke(passed.toArray());
    } catch (RuntimeException | Error e) {
      throw e;
    } catch (Throwable e) {
      throw new IllegalStateException(e);
    }
  }

  private static Class<?> boxed(Class<?> type) {
    return MethodType.methodType(type).wrap().returnType();
  }
}
