package io.raftoral.workflow.annotated;

import io.raftoral.workflow.ConfigurationException;
import io.raftoral.workflow.Current;
import io.raftoral.workflow.RunState;
import io.raftoral.workflow.SignalTypes;
import io.raftoral.workflow.TypeRef;
import io.raftoral.workflow.WorkflowCode;
import io.raftoral.workflow.WorkflowContext;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.SideEffect;
import io.raftoral.workflow.annotation.SideEffectDefaults;
import io.raftoral.workflow.base.EditionFeature;
import io.raftoral.workflow.bytecode.ClassIndex;
import io.raftoral.workflow.bytecode.ClassSource;
import io.raftoral.workflow.bytecode.CodeFingerprint;
import io.raftoral.workflow.bytecode.DeclaredNames;
import io.raftoral.workflow.bytecode.PayloadScanner;
import io.raftoral.workflow.lint.LintPolicy;
import io.raftoral.workflow.lint.scan.LostValues;
import io.raftoral.workflow.payload.Payloads;
import io.raftoral.workflow.weave.Effects;
import io.raftoral.workflow.weave.HandlerMethod;
import io.raftoral.workflow.weave.Journaled;
import io.raftoral.workflow.weave.ObjectQueries;
import io.raftoral.workflow.weave.RunOfFormat;
import io.raftoral.workflow.weave.ServiceCalls;
import io.raftoral.workflow.weave.Twin;
import io.raftoral.workflow.weave.Woven;
import io.raftoral.workflow.weave.WovenClass;
import io.raftoral.workflow.wire.Format;
import io.raftoral.workflow.wire.RunFeature;
import java.lang.reflect.Method;
import java.lang.reflect.Type;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Creates a workflow type from an annotated class. The type runs the <em>woven</em> class, whose
 * bytecode is rewritten to record side effects and assignments to replicated fields; see {@link
 * Twin}.
 */
public final class Registration {
  private static final Logger LOG = LoggerFactory.getLogger(Registration.class);

  private final WorkflowClass workflow;
  private final WorkflowObject objects;
  private final Method entry;
  private final List<TypedHandler> handlers;

  private Registration(WorkflowClass workflow, Class<?> woven, Object[] dependencies) {
    this.workflow = workflow;
    Class<?> type = workflow.type();
    boolean checksWrites =
        EditionFeature.UNRECORDED_STATE_BLOCKS.isIn(
            type.getAnnotation(DistributedWorkflow.class).edition());
    objects =
        new WorkflowObject(
            type, woven, dependencies, checksWrites ? RegistrationLint.ownedState(type) : Set.of());
    entry = objects.method(workflow.entry());
    handlers = workflow.handlers().stream().filter(each -> !isReplaced(type, each)).toList();
  }

  /** Whether the code takes a message itself, as it had to while bridged handlers were ignored. */
  private static boolean isReplaced(Class<?> type, TypedHandler handler) {
    boolean replaced =
        handler.isBridged()
            && handler.kind() != HandlerMethod.Kind.QUERY
            && PayloadScanner.mayReceive(type, handler.name());
    if (replaced) {
      LintWarnings.warn(
          LOG,
          type.getName()
              + " ignores its inherited handler of \""
              + handler.name()
              + "\", because its code may receive that message itself. If it does not, make "
              + handler.method().getDeclaringClass().getSimpleName()
              + " public");
    }
    return replaced;
  }

  /**
   * Returns the workflow type of a class.
   *
   * @param weave whether to weave a class that was not woven at build time
   * @param lint the policy for nondeterministic code
   * @param dependencies the constructor arguments, which all runs share unless they are {@link
   *     io.raftoral.workflow.PerRun}
   * @throws ConfigurationException listing all problems, if the class is not a valid workflow
   */
  public static WorkflowType<?, ?> of(
      Class<?> type, boolean weave, LintPolicy lint, Object... dependencies) {
    WorkflowClass workflow = WorkflowClass.of(type);
    Set<Type> payloads = PayloadChecks.check(workflow);
    RegistrationLint.check(type, lint);
    if (!weave && !type.isAnnotationPresent(WovenClass.class)) {
      throw new ConfigurationException(
          "workflow class "
              + type.getName()
              + " was not woven at build time, and weaving at registration is switched"
              + " off: run io.raftoral.workflow.weave.WeaveMain on its directory of classes after compiling"
              + " (docs/annotations.md), or remove weaveAtRegistration(false)");
    }
    Class<?> woven = Twin.of(type);
    Effects.check(woven);
    RegistrationLint.checkValues(type, payloads);
    Registration registration = new Registration(workflow, woven, dependencies);
    WorkflowType<Object, Object> plain = workflow.plain(registration.new Code());
    if (EditionFeature.WOVEN_SERVICE_CALLS.isIn(plain.edition())) {
      for (Method effect : ServiceCalls.check(type)) {
        checkResult(effect);
        Arrays.stream(dependencies)
            .filter(effect.getDeclaringClass()::isInstance)
            .forEach(
                service -> {
                  checkOverrides(effect, service);
                  RegistrationLint.checkResult(effect, service.getClass());
                });
      }
    }
    for (TypedHandler each : registration.handlers) {
      plain = registration.withQuery(plain, each);
    }
    return plain;
  }

  /** Rejects options on an implementation, because those of the declared type apply. */
  private static void checkOverrides(Method effect, Object service) {
    for (Class<?> each = service.getClass();
        each != null && effect.getDeclaringClass().isAssignableFrom(each);
        each = each.getSuperclass()) {
      SideEffectDefaults defaults = each.getAnnotation(SideEffectDefaults.class);
      boolean hasOtherDefaults =
          defaults != null
              && !defaults.equals(
                  effect.getDeclaringClass().getAnnotation(SideEffectDefaults.class));
      for (Method method : each.getDeclaredMethods()) {
        SideEffect options = method.getAnnotation(SideEffect.class);
        if (method.getName().equals(effect.getName())
            && Arrays.equals(method.getParameterTypes(), effect.getParameterTypes())
            && (hasOtherDefaults
                || options != null && !options.equals(effect.getAnnotation(SideEffect.class)))) {
          throw new ConfigurationException(
              String.format(
                  Locale.ROOT,
                  "the options of @SideEffect %s.%s would be ignored, because the workflow calls it through %s: move them there",
                  each.getSimpleName(),
                  effect.getName(),
                  effect.getDeclaringClass().getSimpleName()));
        }
      }
    }
  }

  private static void checkResult(Method effect) {
    Type result = effect.getGenericReturnType();
    // Only the service's class at run time binds a type variable.
    boolean isKnown =
        result instanceof Class<?> || effect.getDeclaringClass().getTypeParameters().length == 0;
    if (result == void.class || !isKnown) {
      return;
    }
    ClassIndex index = new ClassIndex(ClassSource.of(effect.getDeclaringClass().getClassLoader()));
    String unsupported = LostValues.problem(index, PlainValues.signature(result));
    String problem =
        unsupported == null ? Payloads.of(Format.NEWEST).roundTrip(result) : unsupported;
    if (!problem.isEmpty()) {
      throw new ConfigurationException(
          "the result of @SideEffect "
              + effect.getDeclaringClass().getSimpleName()
              + "."
              + effect.getName()
              + " does not survive a JSON round trip: "
              + problem);
    }
  }

  /** Runs an annotated class as plain workflow code. */
  final class Code
      implements WorkflowCode<Object, Object>,
          SignalTypes,
          CodeFingerprint.Written,
          ObjectQueries,
          DeclaredNames {
    @Override
    public @Nullable Object query(
        Object object, String name, RunState run, @Nullable Object argument) {
      TypedHandler handler =
          handlers.stream()
              .filter(each -> each.kind() == HandlerMethod.Kind.QUERY && each.name().equals(name))
              .findFirst()
              .orElseThrow();
      return ScopedValue.where(Current.CONTEXT, QueryView.of(run, name))
          .call(() -> call(object, handler, handler.method(), argument));
    }

    @Override
    public Class<?> type() {
      return workflow.type();
    }

    @Override
    public Object run(WorkflowContext context, Object input) throws Exception {
      return Registration.this.run(context, input);
    }

    @Override
    public @Nullable Type signalType(String signal) {
      return handlers.stream()
          .filter(each -> each.kind() == HandlerMethod.Kind.SIGNAL && each.name().equals(signal))
          .map(each -> each.arguments().inputType())
          .findFirst()
          .orElse(null);
    }

    @Override
    public Map<String, Type> signals() {
      return handlerInputTypes(HandlerMethod.Kind.SIGNAL);
    }

    @Override
    public Map<String, Type> updates() {
      return handlerInputTypes(HandlerMethod.Kind.UPDATE);
    }

    @Override
    public Map<String, Method> methods() {
      Map<String, Method> methods = new TreeMap<>(Map.of(ENTRY, workflow.entry()));
      handlers.stream()
          .filter(each -> each.kind() != HandlerMethod.Kind.QUERY)
          .forEach(each -> methods.put(each.name(), each.method()));
      return methods;
    }

    @Override
    public Map<String, Type> variables() {
      return objects.variableTypes();
    }

    @Override
    public Map<Method, String> effects() {
      Map<Method, String> names = new TreeMap<>(Comparator.comparing(Method::toString));
      for (Class<?> each = workflow.type(); each != null; each = each.getSuperclass()) {
        for (Method method : each.getDeclaredMethods()) {
          SideEffect effect = method.getAnnotation(SideEffect.class);
          if (effect != null) {
            names.put(method, effect.name().isEmpty() ? method.getName() : effect.name());
          }
        }
      }
      return names;
    }

    private Map<String, Type> handlerInputTypes(HandlerMethod.Kind kind) {
      return handlers.stream()
          .filter(each -> each.kind() == kind)
          .collect(Collectors.toMap(TypedHandler::name, each -> each.arguments().inputType()));
    }
  }

  @SuppressWarnings(
      "NullAway") // a workflow without a result returns null, as the plain API's Void does
  private Object run(WorkflowContext context, @Nullable Object input) throws Exception {
    @Nullable Object[] arguments = workflow.arguments().decode(input);
    Object object = objects.create();
    ((Woven) object).raftoral$run(new Run(objects, object));
    objects.declare(context, object);
    if (context instanceof RunOfFormat run) {
      run.setWorkflowObject(object);
    }
    handlers.forEach(each -> registerHandler(context, object, each));
    if (context instanceof RunOfFormat run) {
      run.beforeEntryMethod();
    }
    return Invocation.call(() -> entry.invoke(object, arguments));
  }

  private void registerHandler(WorkflowContext context, Object object, TypedHandler handler) {
    if (handler.isBridged()
        && context instanceof RunOfFormat run
        && !run.has(RunFeature.BRIDGED_HANDLERS)) {
      return;
    }
    TypeRef<@Nullable Object> argument = TypeRef.of(handler.arguments().inputType());
    TypeRef<@Nullable Object> result = TypeRef.of(handler.returned().plainType());
    switch (handler.kind()) {
      case SIGNAL ->
          context.onSignal(
              handler.name(), argument, value -> call(object, handler, handler.method(), value));
      case UPDATE -> {
        Method validator = handler.validator();
        context.<@Nullable Object, @Nullable Object>onUpdate(
            handler.name(),
            argument,
            result,
            value -> {
              if (validator != null) {
                call(object, handler, validator, value);
              }
            },
            value -> call(object, handler, handler.method(), value));
      }
      case QUERY -> {}
    }
  }

  private @Nullable Object call(
      Object object, TypedHandler handler, Method method, @Nullable Object value) {
    @Nullable Object[] arguments = handler.arguments().decode(value);
    return Invocation.callQuietly(() -> objects.method(method).invoke(object, arguments));
  }

  private WorkflowType<Object, Object> withQuery(
      WorkflowType<Object, Object> plain, TypedHandler handler) {
    return handler.kind() != HandlerMethod.Kind.QUERY
        ? plain
        : plain.<@Nullable Object, @Nullable Object>withQuery(
            handler.name(),
            TypeRef.of(handler.arguments().inputType()),
            TypeRef.of(handler.returned().plainType()),
            (run, argument) -> queryStoredState(handler, run, argument));
  }

  private @Nullable Object queryStoredState(
      TypedHandler handler, RunState run, @Nullable Object argument) throws Exception {
    WorkflowContext view = QueryView.of(run, handler.name());
    Object object = ScopedValue.where(Current.CONTEXT, view).call(objects::create);
    objects.fill(object, run);
    ((Woven) object).raftoral$run(new Run(objects, object));
    return ScopedValue.where(Current.CONTEXT, view)
        .call(() -> call(object, handler, handler.method(), argument));
  }

  /** Records each assignment in the context of the calling thread. */
  private static final class Run implements Journaled {
    private final WorkflowObject objects;
    private final Object object;
    private volatile boolean hadEffects;

    Run(WorkflowObject objects, Object object) {
      this.objects = objects;
      this.object = object;
    }

    @Override
    public Map<String, Long> hashFields() {
      return objects.hashFields(object);
    }

    @Override
    public long hash(@Nullable Object value) {
      return objects.hash(value);
    }

    @Override
    public void effectBegins() {
      hadEffects = true;
    }

    @Override
    public boolean hadEffects() {
      return hadEffects;
    }

    @Override
    @SuppressWarnings("unchecked") // the value was assigned to a field of this type
    public void assign(
        String variable, Class<?> type, @Nullable Object currentValue, @Nullable Object newValue) {
      if (!Current.CONTEXT.isBound()) {
        throw new IllegalStateException(
            "replicated field "
                + variable
                + " was assigned on "
                + Thread.currentThread().getName()
                + "; workflow code must stay on its own thread");
      }
      Current.CONTEXT
          .get()
          .<@Nullable Object>replicated(
              variable, (Class<? super @Nullable Object>) type, currentValue)
          .set(newValue);
    }
  }
}
