package io.raftoral.workflow.internal.annotated;

import io.raftoral.workflow.internal.payload.Payloads;
import io.raftoral.workflow.internal.spi.AnnotatedClasses;
import io.raftoral.workflow.internal.weave.HandlerMethod;
import io.raftoral.workflow.internal.weave.WorkflowShape;
import java.lang.reflect.Method;
import java.lang.reflect.Type;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/** A signal, update or query method, with its parameter and result types. */
record TypedHandler(
    HandlerMethod.Kind kind,
    String name,
    Method method,
    @Nullable Method validator,
    Arguments arguments,
    ReturnValue returned,
    boolean isBridged)
    implements AnnotatedClasses.PlainHandler {

  static TypedHandler of(Class<?> type, HandlerMethod handler) {
    Method method = WorkflowClass.method(type, handler.method());
    WorkflowShape.Method validator = handler.validator();
    return new TypedHandler(
        handler.kind(),
        handler.name(),
        method,
        validator == null ? null : WorkflowClass.method(type, validator),
        new Arguments(type, method),
        ReturnValue.of(type, method),
        handler.isBridged());
  }

  TypedHandler returning(ReturnValue result) {
    return new TypedHandler(kind, name, method, validator, arguments, result, isBridged);
  }

  @Override
  public Type inputType() {
    return arguments.inputType();
  }

  @Override
  public @Nullable Object input(@Nullable Object... given) {
    return arguments.encode(given);
  }

  @Override
  public String encodeArguments(String id, @Nullable Object... given) {
    String what = "the argument of " + name() + " for \"" + id + "\"";
    return Payloads.text(
        Payloads.ofRequests()
            .rejectingLoss()
            .encodeStable(what, arguments().inputType(), arguments().encode(given)));
  }

  @Override
  @SuppressWarnings({
    "unchecked",
    "NullAway",
    "TypeParameterUnusedInFormals"
  }) // the reference's type says what it returns
  public <R extends @Nullable Object> R decodeResult(String id, String json) {
    return (R)
        Payloads.ofRequests()
            .trusted()
            .decode(
                "the result of " + name() + " of \"" + id + "\"",
                returned().plainType(),
                json.getBytes(StandardCharsets.UTF_8));
  }
}
