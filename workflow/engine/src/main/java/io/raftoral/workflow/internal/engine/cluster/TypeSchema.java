package io.raftoral.workflow.internal.engine.cluster;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.raftoral.workflow.PayloadException;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.internal.base.RecordedRule;
import io.raftoral.workflow.internal.bytecode.DeclaredNames;
import io.raftoral.workflow.internal.bytecode.ParameterNames;
import io.raftoral.workflow.internal.bytecode.PayloadScanner;
import io.raftoral.workflow.internal.payload.BeanProperties;
import io.raftoral.workflow.internal.payload.NumberMeaning;
import io.raftoral.workflow.internal.payload.Payloads;
import io.raftoral.workflow.internal.support.SignalTypes;
import java.lang.reflect.Method;
import java.lang.reflect.Type;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * The names on which the stored values of one version of a workflow type depend. {@link
 * SchemaChanges} compares them between builds. Nodes announce this record as JSON, so its
 * components must keep their names.
 *
 * @param classes the property names of each payload class
 * @param parameters the parameter names of each of the {@link DeclaredNames#methods} that has
 *     several; an empty list if they were not compiled in
 * @param handlers the signals and updates that the workflow declares
 * @param received the signals and updates that the workflow's code names in calls of the plain API
 * @param numbers the numeric properties of each payload class
 * @param parameterTypes how each parameter of each method interprets a JSON number, for example as
 *     a number or as a time
 * @param voidEffects the names of the side effects that return nothing
 * @param enums the constants of each enum that is a set element or map key, in declaration order
 */
record TypeSchema(
    Map<String, Set<String>> classes,
    Map<String, List<String>> parameters,
    Set<String> handlers,
    Set<String> received,
    Set<String> variables,
    Map<String, Set<String>> numbers,
    Map<String, List<NumberMeaning>> parameterTypes,
    Set<String> voidEffects,
    @JsonInclude(JsonInclude.Include.NON_EMPTY) Map<String, List<String>> enums) {
  static final TypeSchema UNKNOWN =
      new TypeSchema(
          Map.of(), Map.of(), Set.of(), Set.of(), Set.of(), Map.of(), Map.of(), Set.of(), Map.of());

  TypeSchema {
    classes = Map.copyOf(classes);
    parameters = Map.copyOf(parameters);
    handlers = Set.copyOf(handlers);
    received = Set.copyOf(received);
    variables = Set.copyOf(variables);
    voidEffects = Set.copyOf(voidEffects);
    numbers = Map.copyOf(numbers);
    parameterTypes = Map.copyOf(parameterTypes);
    enums = enums == null ? Map.of() : Map.copyOf(enums);
  }

  static TypeSchema of(WorkflowType<?, ?> type) {
    PayloadScanner.Uses uses = PayloadScanner.uses(type.code());
    Map<String, Type> handlers = new TreeMap<>();
    if (type.code() instanceof SignalTypes declared) {
      handlers.putAll(declared.signals());
      handlers.putAll(declared.updates());
    }
    List<Type> payloads = new ArrayList<>(List.of(type.inputType()));
    payloads.addAll(handlers.values());
    payloads.addAll(uses.types());
    Set<String> variables = new TreeSet<>(uses.variables());
    Map<String, List<String>> parameters = new TreeMap<>();
    Map<String, List<NumberMeaning>> parameterTypes = new TreeMap<>();
    List<Type> decoded = new ArrayList<>(uses.results());
    Set<String> voidEffects = new TreeSet<>();
    if (type.code() instanceof DeclaredNames declared) {
      for (Map.Entry<Method, String> effect : declared.effects().entrySet()) {
        if (effect.getKey().getReturnType() == void.class) {
          voidEffects.add(effect.getValue());
        } else {
          decoded.add(effect.getKey().getGenericReturnType());
        }
      }
      variables.addAll(declared.variables().keySet());
      payloads.addAll(declared.variables().values());
      declared
          .methods()
          .forEach((name, method) -> {
            parameterTypes.put(
                name,
                Arrays.stream(method.getGenericParameterTypes()).map(NumberMeaning::of).toList());
            if (method.getParameterCount() > 1) {
              parameters.put(name, ParameterNames.of(method));
            }
          });
    }
    decoded.addAll(0, payloads);
    return new TypeSchema(
        BeanProperties.reachableFrom(payloads),
        parameters,
        handlers.keySet(),
        uses.messages().keySet(),
        variables,
        BeanProperties.reachableFrom(
            payloads, each -> NumberMeaning.of(each) == NumberMeaning.NUMBER),
        parameterTypes,
        voidEffects,
        BeanProperties.enumKeysIn(decoded));
  }

  /** Returns {@link #UNKNOWN} for a schema that this release cannot read. */
  static TypeSchema parse(String json) {
    try {
      return Payloads.of(RecordedRule.SCHEMA_CHECKS.since())
                  .decode("a schema", TypeSchema.class, json.getBytes(StandardCharsets.UTF_8))
              instanceof TypeSchema schema
          ? schema
          : UNKNOWN;
    } catch (PayloadException unreadable) {
      return UNKNOWN;
    }
  }

  String toJson() {
    return Payloads.text(
        Payloads.of(RecordedRule.SCHEMA_CHECKS.since())
            .encodeStable("a schema", TypeSchema.class, this));
  }

  boolean accepts(String message) {
    return handlers.contains(message) || received.contains(message);
  }

  /**
   * Describes why a method would misread the arguments of an earlier schema; null if it would not.
   */
  @Nullable String parameterChangeSince(TypeSchema earlier, String method) {
    String reordering = reorderingSince(earlier, method);
    List<NumberMeaning> before = earlier.parameterTypes.getOrDefault(method, List.of());
    List<NumberMeaning> after = parameterTypes.getOrDefault(method, List.of());
    if (reordering != null || before.size() != after.size()) {
      return reordering;
    }
    for (int i = 0; i < before.size(); i++) {
      if (before.get(i) == NumberMeaning.NUMBER && after.get(i) == NumberMeaning.TIME_OR_BOOLEAN) {
        return "parameter "
            + (i + 1)
            + " of "
            + describe(method)
            + " was a number, but is now a time or boolean. Restore its type";
      }
    }
    return null;
  }

  private static String describe(String method) {
    return method.equals(DeclaredNames.ENTRY) ? "the entry method" : "handler " + method;
  }

  /**
   * Describes how a method's parameters have moved since an earlier schema; null if none has. New
   * names are harmless.
   */
  @Nullable String reorderingSince(TypeSchema earlier, String method) {
    List<String> before = earlier.parameters.getOrDefault(method, List.of());
    List<String> after = parameters.getOrDefault(method, List.of());
    boolean moved =
        before.size() == after.size()
            && before.stream()
                .anyMatch(
                    name -> after.contains(name) && after.indexOf(name) != before.indexOf(name));
    return !moved
        ? null
        : "the parameters of "
            + describe(method)
            + " were "
            + before
            + ", but are now "
            + after
            + ". Arguments are stored and sent by position: restore the order";
  }
}
