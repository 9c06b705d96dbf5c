package io.raftoral.workflow.internal.annotated;

import io.raftoral.workflow.ReplicatedList;
import io.raftoral.workflow.ReplicatedMap;
import io.raftoral.workflow.annotation.Replicated;
import io.raftoral.workflow.annotation.SideEffect;
import io.raftoral.workflow.internal.payload.Generics;
import io.raftoral.workflow.internal.payload.Payloads;
import io.raftoral.workflow.internal.payload.UnwrittenFields;
import io.raftoral.workflow.internal.wire.Format;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.RecordComponent;
import java.lang.reflect.Type;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Checks that every payload type of a workflow class survives a JSON round trip. */
final class PayloadChecks {
  private static final Logger LOG = LoggerFactory.getLogger(PayloadChecks.class);

  private static final Payloads NEWEST_FORMAT = Payloads.of(Format.NEWEST);

  private final Set<Type> seen = new HashSet<>();

  private final List<String> problems = new ArrayList<>();

  private PayloadChecks() {}

  /**
   * The result of the checks.
   *
   * @param exchanged the types of the arguments and results that clients exchange, with their
   *     components
   * @param problems what would be lost
   */
  record Result(Set<Type> exchanged, List<String> problems) {}

  /**
   * Checks the parameters and results of the entry method and the handlers, the results of side
   * effects, and the replicated fields.
   *
   * @param withCollections whether to create samples of the contents of replicated collections,
   *     which runs their constructors and static initializers
   */
  static Result check(WorkflowClass workflow, boolean withCollections) {
    PayloadChecks checks = new PayloadChecks();
    checks.method(workflow.entry(), workflow.arguments(), workflow.returned());
    workflow
        .handlers()
        .forEach(each -> checks.method(each.method(), each.arguments(), each.returned()));
    Set<Type> exchanged = Set.copyOf(checks.seen);

    for (Class<?> each = workflow.type();
        each != null && each != Object.class;
        each = each.getSuperclass()) {
      for (Method method : each.getDeclaredMethods()) {
        if (method.isAnnotationPresent(SideEffect.class)) {
          checks.check(
              "what " + displayName(method) + " returns",
              Generics.resolve(workflow.type(), method.getGenericReturnType()));
        }
      }
      for (Field field : each.getDeclaredFields()) {
        if (field.isAnnotationPresent(Replicated.class)) {
          checks.check(
              "field " + each.getSimpleName() + "." + field.getName(),
              Generics.resolve(workflow.type(), field.getGenericType()));
        } else if (withCollections
            && (field.getType() == ReplicatedMap.class
                || field.getType() == ReplicatedList.class)) {
          checks.collection(
              "field " + each.getSimpleName() + "." + field.getName(),
              Generics.resolve(workflow.type(), field.getGenericType()));
        }
      }
    }
    return new Result(exchanged, checks.problems);
  }

  private static String displayName(Method method) {
    return method.getDeclaringClass().getSimpleName() + "." + method.getName();
  }

  private void method(Method method, Arguments arguments, ReturnValue returned) {
    for (int i = 0; i < arguments.types().size(); i++) {
      check(
          "parameter " + method.getParameters()[i].getName() + " of " + displayName(method),
          arguments.types().get(i));
    }
    check("what " + displayName(method) + " returns", returned.type());
  }

  /** Checks the keys and elements of a replicated list or map. */
  private void collection(String what, Type type) {
    if (!(type instanceof ParameterizedType generic)) {
      return;
    }
    List<Type> arguments = List.of(generic.getActualTypeArguments());
    try {
      String keys =
          generic.getRawType() == ReplicatedMap.class ? checkKeys(arguments.getFirst()) : "";
      if (!keys.isEmpty()) {
        problems.add(what + ": " + keys);
      }
      check(what, arguments.getLast());
    } catch (RuntimeException | Error noSample) {
      if (noSample instanceof ExceptionInInitializerError
          || noSample.getCause() instanceof ExceptionInInitializerError) {
        LOG.warn(
            "{} holds a class whose static initializer has failed, so runs cannot use it."
                + " Registration initializes such classes: provide their settings first",
            what,
            noSample);
      } else {
        // Each assignment is checked anyway.
        LOG.debug("{} cannot be checked", what, noSample);
      }
    }
  }

  /** Returns why a map with such keys cannot be stored; empty if it can. */
  private String checkKeys(Type key) {
    if (key instanceof Class<?> plain
        && (Modifier.isFinal(plain.getModifiers()) || plain == ZoneId.class)
        && !Comparable.class.isAssignableFrom(plain)) {
      return "every node must write the keys in the same order, so let "
          + plain.getSimpleName()
          + " implement Comparable, or use strings as keys";
    }
    return NEWEST_FORMAT.roundTrip(
        new Generics.Parameterized(Map.class, List.of(key, String.class), null));
  }

  /**
   * Checks a type and then each component, because the sample value that tests the round trip has
   * null for components that cannot be created.
   */
  private void check(String what, Type type) {
    if (type == void.class || !seen.add(type)) {
      return;
    }
    String unwritten = UnwrittenFields.find(type);
    if (unwritten != null) {
      problems.add(what + ": " + unwritten);
      return;
    }
    String problem = NEWEST_FORMAT.roundTrip(type);
    if (!problem.isEmpty()) {
      problems.add(
          what
              + ", a "
              + (type instanceof Class<?> plain ? plain.getSimpleName() : type)
              + ": "
              + problem);
      return;
    }
    switch (type) {
      case ParameterizedType generic -> {
        for (Type argument : generic.getActualTypeArguments()) {
          check(what, argument);
        }
      }
      case Class<?> plain when plain.isArray() -> check(what, plain.getComponentType());
      case Class<?> plain when plain.isRecord() -> {
        for (RecordComponent component : plain.getRecordComponents()) {
          check(what + ", component " + component.getName(), component.getGenericType());
        }
      }
      case Class<?> plain when plain.isSealed() && !plain.isEnum() -> {
        for (Class<?> permitted : plain.getPermittedSubclasses()) {
          check(what, permitted);
        }
      }
      default -> {}
    }
  }
}
