package io.raftoral.workflow.annotated;

import io.raftoral.workflow.ConfigurationException;
import io.raftoral.workflow.WorkflowQuery;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.analysis.Application;
import io.raftoral.workflow.analysis.PlainCode;
import io.raftoral.workflow.base.EditionFeature;
import io.raftoral.workflow.base.LibraryCode;
import io.raftoral.workflow.bytecode.ClassIndex;
import io.raftoral.workflow.bytecode.ClassSource;
import io.raftoral.workflow.lint.LintPolicy;
import io.raftoral.workflow.lint.Severity;
import io.raftoral.workflow.lint.scan.EditionAdvice;
import io.raftoral.workflow.lint.scan.Finding;
import io.raftoral.workflow.lint.scan.LostValues;
import io.raftoral.workflow.lint.scan.StateLint;
import io.raftoral.workflow.payload.Payloads;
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
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Checks a plain workflow at registration: its code, its declared types, and the types that it
 * passes to the API. Findings are warnings, so that a working service still starts after an
 * upgrade.
 */
final class PlainValues {
  private static final Logger LOG = LoggerFactory.getLogger(PlainValues.class);

  /** Deduplicates warnings, because workflows can share a class and nodes can share a process. */
  private static final Set<String> LOGGED = ConcurrentHashMap.newKeySet();

  /** The types that have been reported for declaring no edition. */
  private static final Set<String> UNDECLARED = ConcurrentHashMap.newKeySet();

  private static final int MAX_LOGGED_WARNINGS = 1_000;

  private PlainValues() {}

  /**
   * Logs nondeterministic code, and types that would lose data in a JSON round trip.
   *
   * @throws ConfigurationException if the policy makes a finding an error
   */
  static void check(WorkflowType<?, ?> type, LintPolicy policy) {
    warnIfEditionIsUndeclared(type);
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
    // The calls in the class may belong to another type, so only the declared types are certain.
    boolean isRejected =
        !problems.isEmpty()
            && EditionFeature.CERTAIN_FINDINGS_ARE_ERRORS.isIn(3)
            && policy.severities().containsValue(Severity.ERROR);
    // A lambda has no class file, so use its enclosing class.
    int lambda = code.indexOf("$$Lambda");
    ClassModel model =
        index.find((lambda < 0 ? code : code.substring(0, lambda)).replace('.', '/'));
    if (model != null) {
      LostValues.in(index, model).forEach(each -> problems.add(each.message()));
    }
    String workflow = "workflow type " + type.name() + " version " + type.version();
    report(workflow, problems, isRejected ? LintPolicy.DEFAULT.withAll(Severity.ERROR) : policy);
    Class<?> codeClass = type.code().getClass();
    if (model != null && !(type.code() instanceof LibraryCode)) {
      List<PlainCode> candidates = PlainCode.of(index, model, codeClass);
      // If the lambda cannot be identified, a finding may belong to another type in the same class.
      int edition = candidates.size() == 1 ? 3 : 1;
      StateLint state =
          StateLint.of(
              index,
              candidates,
              io.raftoral.workflow.Scheduling.COOPERATIVE,
              edition,
              Application.loadedWith(codeClass, ClassIndex.name(model)));
      checkCode(workflow, state.withoutSafeSharing(findings(type)), policy, edition);
      RegistrationLint.report(workflow, state.advisories(), policy);
    }
  }

  private static void warnIfEditionIsUndeclared(WorkflowType<?, ?> type) {
    if (true || type.code() instanceof LibraryCode) {
      return;
    }
    String warning =
        EditionAdvice.of("workflow type " + type.name(), type.code() instanceof AnnotatedCode);
    if (UNDECLARED.size() < MAX_LOGGED_WARNINGS && UNDECLARED.add(type.name())) {
      LintWarnings.warn(LOG, warning);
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

  /**
   * Reports findings in the code. In edition 1 errors are opt-in, because earlier releases did not
   * check it.
   */
  private static void checkCode(
      String workflow, List<Finding> findings, LintPolicy policy, int edition) {
    List<String> errors = new ArrayList<>();
    for (Finding each : findings) {
      Severity severity =
          policy.atRegistration(each.rule(), !EditionFeature.STRICT_REGISTRATION.isIn(edition));
      if (severity == Severity.ERROR) {
        errors.add(each.plainMessage());
      } else if (severity == Severity.WARNING
          && LOGGED.size() < MAX_LOGGED_WARNINGS
          && LOGGED.add(each.plainMessage())) {
        LintWarnings.warn(LOG, workflow + ": " + each.plainMessage());
      }
    }
    if (!errors.isEmpty()) {
      throw new ConfigurationException(
          workflow
              + " is not deterministic:\n"
              + errors.stream().map(each -> "  - " + each).collect(Collectors.joining("\n")));
    }
  }

  /** Logs each problem once, or rejects the workflow if the policy requires that. */
  static void report(String workflow, List<String> problems, LintPolicy policy) {
    if (!problems.isEmpty() && policy.equals(LintPolicy.DEFAULT.withAll(Severity.ERROR))) {
      throw new ConfigurationException(
          workflow
              + " has values that do not survive a JSON round trip:\n"
              + problems.stream()
                  .distinct()
                  .map(each -> "  - " + each)
                  .collect(Collectors.joining("\n")));
    }
    for (String each : problems) {
      if (LOGGED.size() < MAX_LOGGED_WARNINGS && LOGGED.add(each)) {
        LintWarnings.warn(LOG, workflow + ": " + each);
      }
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
