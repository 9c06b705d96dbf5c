package io.raftoral.workflow.internal.annotated;

import io.raftoral.workflow.ConfigurationException;
import io.raftoral.workflow.PerRun;
import io.raftoral.workflow.ReplicatedList;
import io.raftoral.workflow.ReplicatedMap;
import io.raftoral.workflow.RunState;
import io.raftoral.workflow.TypeRef;
import io.raftoral.workflow.WorkflowContext;
import io.raftoral.workflow.annotation.Replicated;
import io.raftoral.workflow.internal.payload.Generics;
import io.raftoral.workflow.internal.weave.MutableState;
import io.raftoral.workflow.internal.weave.Twin;
import java.lang.reflect.Constructor;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.Type;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Instantiates a woven workflow class and accesses its replicated fields. */
final class WorkflowObject {
  /** Stands for a variable that was never assigned. */
  private static final Object ABSENT = new Object();

  private final Class<?> type;
  private final Class<?> woven;
  private final Constructor<?> constructor;
  private final Object[] dependencies;
  private final List<Variable> variables = new ArrayList<>();
  private final List<Field> collections = new ArrayList<>();

  private final List<Field> monitored = new ArrayList<>();

  /** A field with {@code @Replicated}. */
  private record Variable(String name, Type type, Field field) {}

  /**
   * Finds the matching constructor and the replicated fields.
   *
   * @param type the original class, before weaving
   * @param ownedState the fields and variables whose objects side effects must not change
   * @throws ConfigurationException if no constructor takes the dependencies
   */
  WorkflowObject(Class<?> type, Class<?> woven, Object[] dependencies, Set<String> ownedState) {
    this.type = type;
    this.woven = woven;
    this.dependencies = dependencies.clone();
    constructor = constructor(type, woven, dependencies);
    constructor.setAccessible(true);
    for (Class<?> each = woven; each != null && each != Object.class; each = each.getSuperclass()) {
      for (Field field : each.getDeclaredFields()) {
        Replicated annotation = field.getAnnotation(Replicated.class);
        if (ownedState.contains(
            annotation == null || annotation.name().isEmpty()
                ? field.getName()
                : annotation.name())) {
          field.setAccessible(true);
          monitored.add(field);
        }
        if (annotation != null) {
          field.setAccessible(true);
          String name = annotation.name().isEmpty() ? field.getName() : annotation.name();
          variables.add(new Variable(name, Arguments.boxed(declaredType(field)), field));
        } else if (field.getType() == ReplicatedList.class
            || field.getType() == ReplicatedMap.class) {
          field.setAccessible(true);
          collections.add(field);
        }
      }
    }
  }

  /**
   * Returns a field's type in the original class, because woven classes lose their superclass's
   * type arguments.
   */
  private Type declaredType(Field field) {
    try {
      Field original = Twin.original(field.getDeclaringClass()).getDeclaredField(field.getName());
      return Generics.resolve(type, original.getGenericType());
    } catch (NoSuchFieldException e) {
      throw new ConfigurationException(
          type.getName() + " was changed after weaving: it lacks " + field.getName(), e);
    }
  }

  /**
   * The types of the replicated fields. A collection is listed under its field's name, which is
   * usually also the name of its variable.
   */
  Map<String, Type> variableTypes() {
    Map<String, Type> types = new TreeMap<>();
    collections.forEach(field -> types.put(field.getName(), type(field)));
    variables.forEach(variable -> types.put(variable.name, variable.type));
    return types;
  }

  long hash(@Nullable Object value) {
    return MutableState.hash(value, dependencies);
  }

  Map<String, Long> hashFields(Object object) {
    Map<String, Long> hashes = new TreeMap<>();
    for (Field field : monitored) {
      hashes.put(field.getName(), hash(Invocation.callQuietly(() -> field.get(object))));
    }
    return hashes;
  }

  Object create() throws Exception {
    Object[] arguments =
        Arrays.stream(dependencies)
            .map(each -> each instanceof PerRun<?> perRun ? perRun.supplier().get() : each)
            .toArray();
    return Invocation.call(() -> constructor.newInstance(arguments));
  }

  /**
   * Makes the run's main branch the owner of all fields, so that parallel branches cannot assign
   * them.
   */
  @SuppressWarnings("unchecked") // the value is that of a field of this type
  void declare(WorkflowContext context, Object object) throws IllegalAccessException {
    for (Variable each : variables) {
      // Declare it with the erased type first, which is the type that assignments use.
      Class<?> erased = Arguments.boxed(each.field.getType());
      Object value = each.field.get(object);
      context.<@Nullable Object>replicated(
          each.name, (Class<? super @Nullable Object>) erased, value);
      context.<@Nullable Object>replicated(each.name, TypeRef.of(each.type), value);
    }
    for (Field field : collections) {
      Object collection = field.get(object);
      if (collection != null) {
        // Collections declare their own variables, but do not know their element types.
        context.<@Nullable Object>replicated(name(collection), TypeRef.of(type(field)), collection);
      }
    }
  }

  private static String name(Object collection) {
    return switch (collection) {
      case ReplicatedList<?> list -> list.name();
      case ReplicatedMap<?, ?> map -> map.name();
      default -> throw new IllegalStateException(collection.getClass().getName());
    };
  }

  /** The type of what a replicated collection keeps in its variable. */
  private Type type(Field field) {
    Class<?> plain = field.getType() == ReplicatedMap.class ? Map.class : List.class;
    return declaredType(field) instanceof ParameterizedType generic
        ? new Generics.Parameterized(plain, List.of(generic.getActualTypeArguments()), null)
        : plain;
  }

  /** Loads the committed values into an object's replicated fields. */
  void fill(Object object, RunState run) throws IllegalAccessException {
    for (Variable each : variables) {
      Object committed = run.<@Nullable Object>variable(each.name, TypeRef.of(each.type), ABSENT);
      if (committed != ABSENT) {
        each.field.set(object, committed);
      }
    }
    for (Field field : collections) {
      Object collection = field.get(object);
      if (collection != null) {
        fill(collection, run.variable(name(collection), TypeRef.of(type(field)), ABSENT));
      }
    }
  }

  @SuppressWarnings("unchecked") // the JSON was read as the field's own type
  private static void fill(Object collection, Object committed) {
    if (committed != ABSENT) {
      switch (collection) {
        case ReplicatedList<?> list ->
            ((ReplicatedList<Object>) list).addAll((List<Object>) committed);
        case ReplicatedMap<?, ?> map ->
            ((ReplicatedMap<Object, Object>) map).putAll((Map<Object, Object>) committed);
        default -> {}
      }
    }
  }

  /** The method of the woven class that {@code original} has become. */
  Method method(Method original) {
    for (Class<?> each = woven; each != null; each = each.getSuperclass()) {
      for (Method method : each.getDeclaredMethods()) {
        if (method.getName().equals(original.getName())
            && Arrays.equals(originals(method.getParameterTypes()), original.getParameterTypes())
            && Twin.original(method.getReturnType()) == original.getReturnType()) {
          method.setAccessible(true);
          return method;
        }
      }
    }
    throw new ConfigurationException("woven class " + woven.getName() + " lacks " + original);
  }

  private static Class<?>[] originals(Class<?>[] types) {
    return Arrays.stream(types).map(Twin::original).toArray(Class<?>[]::new);
  }

  private static Constructor<?> constructor(Class<?> type, Class<?> woven, Object[] dependencies) {
    List<Constructor<?>> candidates =
        Arrays.stream(woven.getDeclaredConstructors())
            .filter(each -> !each.isSynthetic() && fits(each.getParameterTypes(), dependencies))
            .<Constructor<?>>map(each -> each)
            .toList();
    if (candidates.size() == 1) {
      return candidates.getFirst();
    }
    String given =
        Arrays.stream(dependencies)
            .map(each ->
                (each instanceof PerRun<?> perRun ? perRun.type() : each.getClass())
                    .getSimpleName())
            .collect(Collectors.joining(", "));
    String signatures =
        Arrays.stream(type.getDeclaredConstructors())
            .map(each ->
                type.getSimpleName()
                    + Arrays.stream(each.getParameterTypes())
                        .map(Class::getSimpleName)
                        .collect(Collectors.joining(", ", "(", ")")))
            .collect(Collectors.joining(" and "));
    throw new ConfigurationException(
        "workflow class "
            + type.getName()
            + (candidates.isEmpty() ? " has no constructor" : " has several constructors")
            + " for ("
            + given
            + "): its constructors are "
            + signatures
            + "; pass the constructor arguments when you register it: register("
            + type.getSimpleName()
            + ".class, …)");
  }

  private static boolean fits(Class<?>[] parameters, Object[] given) {
    boolean fits = parameters.length == given.length;
    for (int i = 0; fits && i < given.length; i++) {
      Class<?> parameter = Arguments.boxed(parameters[i]);
      fits =
          given[i] instanceof PerRun<?> perRun
              ? parameter.isAssignableFrom(perRun.type())
              : parameter.isInstance(given[i]);
    }
    return fits;
  }
}
