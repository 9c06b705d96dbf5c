package io.raftoral.workflow.internal.annotated;

import io.raftoral.workflow.RunState;
import io.raftoral.workflow.TypeRef;
import io.raftoral.workflow.WorkflowCode;
import io.raftoral.workflow.WorkflowContext;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.annotation.SideEffect;
import io.raftoral.workflow.internal.bytecode.CodeFingerprint;
import io.raftoral.workflow.internal.bytecode.DeclaredNames;
import io.raftoral.workflow.internal.spi.Current;
import io.raftoral.workflow.internal.support.SignalTypes;
import io.raftoral.workflow.internal.weave.HandlerMethod;
import io.raftoral.workflow.internal.weave.Journaled;
import io.raftoral.workflow.internal.weave.ObjectQueries;
import io.raftoral.workflow.internal.weave.RunOfFormat;
import io.raftoral.workflow.internal.weave.Woven;
import java.lang.reflect.Method;
import java.lang.reflect.Type;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Runs an annotated class as plain workflow code. Recorded stack traces omit the frames of this
 * class, which {@code Thrown} lists by name.
 */
final class AnnotatedCode
    implements WorkflowCode<Object, Object>,
        SignalTypes,
        CodeFingerprint.Written,
        ObjectQueries,
        DeclaredNames {
  private final WorkflowClass workflow;
  private final WorkflowObject objects;
  private final Method entry;
  private final List<TypedHandler> handlers;

  AnnotatedCode(WorkflowClass workflow, WorkflowObject objects) {
    this.workflow = workflow;
    this.objects = objects;
    entry = objects.method(workflow.entry());
    handlers =
        workflow.handlers().stream()
            .filter(each -> !BridgedHandlers.isReplaced(workflow.type(), each))
            .toList();
  }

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
  @SuppressWarnings(
      "NullAway") // a workflow without a result returns null, as the plain API's Void does
  public Object run(WorkflowContext context, @Nullable Object input) throws Exception {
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

  private void registerHandler(WorkflowContext context, Object object, TypedHandler handler) {
    if (BridgedHandlers.isIgnoredIn(context, handler)) {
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

  /** Adds the class's queries to its workflow type. */
  WorkflowType<Object, Object> withQueries(WorkflowType<Object, Object> type) {
    WorkflowType<Object, Object> result = type;
    for (TypedHandler each : handlers) {
      result = withQuery(result, each);
    }
    return result;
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
