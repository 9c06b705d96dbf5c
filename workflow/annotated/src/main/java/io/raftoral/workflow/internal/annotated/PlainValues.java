package io.raftoral.workflow.internal.annotated;

import io.raftoral.workflow.ConfigurationException;
import io.raftoral.workflow.WorkflowQuery;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.internal.analysis.Application;
import io.raftoral.workflow.internal.analysis.PlainCode;
import io.raftoral.workflow.internal.base.LibraryCode;
import io.raftoral.workflow.internal.bytecode.ClassIndex;
import io.raftoral.workflow.internal.lint.scan.Finding;
import io.raftoral.workflow.internal.lint.scan.LintMessage;
import io.raftoral.workflow.internal.lint.scan.LostValues;
import io.raftoral.workflow.internal.lint.scan.StateLint;
import io.raftoral.workflow.internal.lint.scan.Suppressions;
import io.raftoral.workflow.internal.payload.Payloads;
import io.raftoral.workflow.internal.support.ClassSource;
import io.raftoral.workflow.lint.LintPolicy;
import io.raftoral.workflow.lint.Rule;
import io.raftoral.workflow.lint.Severity;
import java.lang.classfile.ClassModel;
import java.lang.reflect.GenericArrayType;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.Type;
import java.lang.reflect.WildcardType;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Checks a plain workflow at registration: its code, its declared types, and the types that it
 * passes to the API.
 */
final class PlainValues {
  private static final Logger LOG = LoggerFactory.getLogger(PlainValues.class);

  /** Deduplicates warnings, because workflows can share a class and nodes can share a process. */
  private static final Set<String> LOGGED = ConcurrentHashMap.newKeySet();

  private static final int MAX_LOGGED_WARNINGS = 1_000;

  private PlainValues() {}

  /**
   * Logs nondeterministic code, and types that would lose data in a JSON round trip.
   *
   * @throws ConfigurationException if the policy makes a finding an error
   */
  static void check(WorkflowType<?, ?> type, LintPolicy policy) {
    String code = type.code().getClass().getName();
    if (policy.equals(LintPolicy.NONE) || type.code() instanceof AnnotatedCode) {
      return;
    }
    ClassLoader loader = type.code().getClass().getClassLoader();
    ClassIndex index =
        new ClassIndex(
            ClassSource.of(loader == null ? ClassLoader.getSystemClassLoader() : loader));
    List<String> problems = new ArrayList<>();
    checkDeclaredType(index, "its input", type.inputType(), problems);
    checkDeclaredType(index, "its result", type.resultType(), problems);
    for (Map.Entry<String, WorkflowQuery<?, ?>> each : type.queries().entrySet()) {
      checkDeclaredType(
          index,
          "the argument of query " + each.getKey(),
          each.getValue().argumentType(),
          problems);
      checkDeclaredType(
          index, "the result of query " + each.getKey(), each.getValue().resultType(), problems);
    }
    // A lambda has no class file, so use its enclosing class.
    String host = code.replaceFirst("[$][$]Lambda.*", "").replace('.', '/');
    ClassModel model = index.find(host);
    List<LintMessage> values = new ArrayList<>();
    if (model == null || !Suppressions.allows(index, model, Rule.VALUE)) {
      problems.forEach(each -> values.add(new LintMessage(Rule.VALUE, host, 0, "", each)));
    }
    String workflow = "workflow type " + type.name() + " version " + type.version();
    Consumer<String> log =
        warning -> {
          if (LOGGED.size() < MAX_LOGGED_WARNINGS && LOGGED.add(warning)) {
            LintWarnings.warn(LOG, workflow + ": " + warning);
          }
        };
    RegistrationLint.report(workflow + RegistrationLint.LOSES_VALUES, values, policy, log);
    if (model == null) {
      return;
    }
    // A finding that may belong to another type in the class is an error only if everything is.
    LintPolicy ifUncertain =
        policy.equals(LintPolicy.DEFAULT.withAll(Severity.ERROR)) ? policy : policy.warningsOnly();
    RegistrationLint.report(
        workflow + RegistrationLint.LOSES_VALUES, LostValues.in(index, model), ifUncertain, log);
    if (!(type.code() instanceof LibraryCode)) {
      Class<?> codeClass = type.code().getClass();
      List<PlainCode> candidates = PlainCode.of(index, model, codeClass);
      LintPolicy applied = candidates.size() == 1 ? policy : ifUncertain;
      StateLint state = StateLint.of(index, candidates, Application.loadedWith(codeClass, host));
      RegistrationLint.report(
          workflow + " is not deterministic",
          state.withoutSafeSharing(findings(type)).stream()
              .map(each -> each.toMessage(true))
              .toList(),
          applied,
          log);
      RegistrationLint.report(workflow + " has lint errors", state.advisories(), applied, log);
    }
  }

  /** A lint that fails must not keep a service from starting. */
  private static List<Finding> findings(WorkflowType<?, ?> type) {
    try {
      return RegistrationLint.findings(type);
    } catch (RuntimeException | StackOverflowError failed) {
      LOG.warn(
          "the code of workflow type {} was not checked, because the lint failed; please report it",
          type.name(),
          failed);
      return List.of();
    }
  }

  private static void checkDeclaredType(
      ClassIndex index, String what, Type type, List<String> into) {
    String problem =
        type instanceof Payloads.Parts ? null : LostValues.problem(index, signature(type));
    if (problem != null) {
      into.add(what + " would be lost: " + problem);
    }
  }

  /** Returns a type's JVM signature. */
  static String signature(Type type) {
    return switch (type) {
      case Class<?> plain -> plain.descriptorString();
      case ParameterizedType generic -> {
        String raw = ((Class<?>) generic.getRawType()).descriptorString();
        yield Arrays.stream(generic.getActualTypeArguments())
            .map(PlainValues::signature)
            .collect(Collectors.joining("", raw.substring(0, raw.length() - 1) + "<", ">;"));
      }
      case GenericArrayType array -> "[" + signature(array.getGenericComponentType());
      case WildcardType wildcard -> signature(wildcard.getUpperBounds()[0]);
      default -> "Ljava/lang/Object;";
    };
  }
}
