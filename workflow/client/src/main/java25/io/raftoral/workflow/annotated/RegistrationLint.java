package io.raftoral.workflow.annotated;

import io.raftoral.workflow.ConfigurationException;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.analysis.Application;
import io.raftoral.workflow.analysis.PlainCode;
import io.raftoral.workflow.analysis.StateTrace;
import io.raftoral.workflow.annotation.SideEffect;
import io.raftoral.workflow.base.EditionFeature;
import io.raftoral.workflow.bytecode.ClassIndex;
import io.raftoral.workflow.bytecode.ClassSource;
import io.raftoral.workflow.lint.LintPolicy;
import io.raftoral.workflow.lint.Rule;
import io.raftoral.workflow.lint.Severity;
import io.raftoral.workflow.lint.scan.Finding;
import io.raftoral.workflow.lint.scan.KnownCalls;
import io.raftoral.workflow.lint.scan.LostValues;
import io.raftoral.workflow.lint.scan.PayloadTypes;
import io.raftoral.workflow.lint.scan.Scan;
import io.raftoral.workflow.lint.scan.StateLint;
import io.raftoral.workflow.lint.scan.Suppressions;
import io.raftoral.workflow.weave.ResultTypes;
import io.raftoral.workflow.weave.ShapeReader;
import io.raftoral.workflow.weave.WeavingGroup;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.lang.classfile.ClassModel;
import java.lang.ref.WeakReference;
import java.lang.reflect.Method;
import java.lang.reflect.Type;
import java.net.URL;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Enumeration;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs the determinism lint on a workflow and the code that it calls, when the workflow is
 * registered.
 */
final class RegistrationLint {
  /** Cached, because a property test registers its class for every try. */
  private static final ClassValue<Set<String>> OWNED_STATE =
      new ClassValue<>() {
        @Override
        protected Set<String> computeValue(Class<?> type) {
          return traceOwnedState(type);
        }
      };

  private static final Logger LOG = LoggerFactory.getLogger(RegistrationLint.class);

  /** Weakly cached, because applications register many classes at startup and none later. */
  private static WeakReference<@Nullable Shared> cache = new WeakReference<>(null);

  private RegistrationLint() {}

  /** Class files and rules that all classes of a loader have in common. */
  private record Shared(@Nullable ClassLoader loader, ClassIndex index, KnownCalls rules) {}

  private static Shared shared(@Nullable ClassLoader loader) {
    Shared cached = cache.get();
    if (cached == null || !Objects.equals(cached.loader, loader)) {
      cached = new Shared(loader, new ClassIndex(ClassSource.of(loader)), rules(loader));
      cache = new WeakReference<>(cached);
    }
    return cached;
  }

  /**
   * Lints a workflow class, and logs the warnings.
   *
   * @throws ConfigurationException listing the errors, if there are any
   */
  static synchronized void check(Class<?> type, LintPolicy policy) {
    if (policy.equals(LintPolicy.NONE)) {
      return;
    }
    String name = type.getName().replace('.', '/');
    Shared shared = shared(type.getClassLoader());
    ClassIndex index = shared.index;
    ClassModel model = index.find(name);
    if (model == null) {
      return;
    }
    Scan.Result scanned = Scan.of(index, model, Application.loadedWith(type, name), shared.rules);
    StateLint state = StateLint.of(index, model, Application.loadedWith(type, name));
    state.addNotes(scanned.notes());
    List<Finding> findings = state.withoutSafeSharing(scanned.findings());
    boolean isLenient =
        !EditionFeature.STRICT_REGISTRATION.isIn(ShapeReader.declaredEdition(model));
    for (Finding finding : findings) {
      if (policy.atRegistration(finding.rule(), isLenient && finding.isWarnOnly())
          == Severity.WARNING) {
        LintWarnings.warn(LOG, "workflow class " + type.getName() + ": " + finding.message());
      }
    }
    List<String> misuses = new ArrayList<>();
    PayloadTypes.of(index, model).forEach(each -> misuses.add(each.message()));
    LostValues.in(index, model).forEach(each -> misuses.add(each.message()));
    scanned.misuses().forEach(each -> misuses.add(each.message()));
    // Release 0.1.0 accepted these misuses, so in edition 1 only the strictest policy rejects them.
    if (!misuses.isEmpty()
        && (isLenient
            ? policy.equals(LintPolicy.DEFAULT.withAll(Severity.ERROR))
            : policy.severities().containsValue(Severity.ERROR))) {
      throw new ConfigurationException(
          "workflow class "
              + type.getName()
              + " uses unsupported features:\n"
              + misuses.stream().map(each -> "  - " + each).collect(Collectors.joining("\n")));
    }
    misuses.forEach(
        each -> LintWarnings.warn(LOG, "workflow class " + type.getName() + ": " + each));
    List<Finding> errors =
        findings.stream()
            .filter(
                each ->
                    policy.atRegistration(each.rule(), isLenient && each.isWarnOnly())
                        == Severity.ERROR)
            .toList();
    if (!errors.isEmpty()) {
      throw new ConfigurationException(
          "workflow class "
              + type.getName()
              + " is not deterministic:\n"
              + errors.stream()
                  .map(each -> "  - " + each.message())
                  .collect(Collectors.joining("\n"))
              + "\nTo allow intentional nondeterminism, add @AllowNondeterminism(reason = \"…\")");
    }
    report("workflow class " + type.getName(), state.advisories(), policy);
  }

  /**
   * Logs findings about steps and shared state.
   *
   * @throws ConfigurationException if the policy makes some of them errors
   */
  static void report(String workflow, List<StateLint.Advisory> advisories, LintPolicy policy) {
    StringBuilder errors = new StringBuilder();
    for (StateLint.Advisory each : advisories) {
      switch (each.severity(policy)) {
        case ERROR -> errors.append("\n  - ").append(each.message());
        case WARNING -> LintWarnings.warn(LOG, workflow + ": " + each.message());
        case OFF -> {}
      }
    }
    if (!errors.isEmpty()) {
      throw new ConfigurationException(workflow + " has lint errors:" + errors);
    }
  }

  /** Reports values that are decoded as another class than the woven code expects. */
  static synchronized void checkValues(Class<?> type, Set<Type> payloads, LintPolicy policy) {
    String name = type.getName().replace('.', '/');
    ClassIndex index = shared(type.getClassLoader()).index;
    ClassModel model = Objects.requireNonNull(index.find(name));
    Set<String> copied = WeavingGroup.isWoven(model) ? Set.of() : WeavingGroup.of(index, name);
    boolean isError =
        EditionFeature.CERTAIN_FINDINGS_ARE_ERRORS.isIn(ShapeReader.declaredEdition(model))
            && policy.severity(Rule.IO) == Severity.ERROR
            && !Suppressions.allows(model, Rule.IO);
    for (Type each : payloads) {
      if (copied.contains(each.getTypeName().replaceFirst("<.*", "").replace('.', '/'))) {
        String message =
            each.getTypeName()
                + " refers to the workflow class "
                + type.getName()
                + ", so registration copies it, and runs and handlers that receive or return it fail."
                + " Move that code into the workflow class, let it take an interface, or weave at build time";
        if (isError) {
          throw new ConfigurationException("[io] " + message);
        }
        LintWarnings.warn(LOG, message);
      }
    }
    for (Class<?> each = type; each != null; each = each.getSuperclass()) {
      for (Method method : each.getDeclaredMethods()) {
        if (method.isAnnotationPresent(SideEffect.class) && !method.isBridge()) {
          checkResult(method, type);
        }
      }
    }
  }

  /** Warns if a side effect's result type is unknown at run time. */
  static void checkResult(Method effect, Class<?> receiver) {
    for (String variable : ResultTypes.unboundVariables(effect, receiver)) {
      LintWarnings.warn(
          LOG,
          "the result of @SideEffect "
              + receiver.getName()
              + "."
              + effect.getName()
              + " has the unbound type variable "
              + variable
              + ", so the workflow may get a Map instead of its object. Bind it in a subclass or with a Class parameter");
    }
  }

  /** Returns the fields of an edition 2 class that hold mutable objects of one run. */
  static Set<String> ownedState(Class<?> type) {
    return OWNED_STATE.get(type);
  }

  private static synchronized Set<String> traceOwnedState(Class<?> type) {
    String name = type.getName().replace('.', '/');
    ClassIndex index = shared(type.getClassLoader()).index;
    ClassModel model = Objects.requireNonNull(index.find(name));
    return StateTrace.ofClass(index, model, Application.loadedWith(type, name), true)
        .mutableFields
        .stream()
        .map(each -> each.name())
        .collect(Collectors.toUnmodifiableSet());
  }

  /** Returns the findings for a workflow class. */
  static synchronized List<Finding> findings(Class<?> type) {
    String name = type.getName().replace('.', '/');
    Shared shared = shared(type.getClassLoader());
    ClassModel model = shared.index.find(name);
    Predicate<String> application = Application.loadedWith(type, name);
    return model == null
        ? List.of()
        : StateLint.of(shared.index, model, application)
            .withoutSafeSharing(Scan.of(shared.index, model, application, shared.rules).findings());
  }

  /** Returns the findings for a plain workflow, starting from the class that contains its code. */
  static synchronized List<Finding> findings(WorkflowType<?, ?> type) {
    Class<?> code = type.code().getClass();
    // A lambda has no class file, so use its enclosing class.
    String name = code.getName().replaceAll("\\$\\$Lambda.*", "").replace('.', '/');
    Shared shared = shared(code.getClassLoader());
    ClassModel model = shared.index.find(name);
    List<Finding> findings = new ArrayList<>();
    for (PlainCode each :
        model == null
            ? List.<PlainCode>of()
            : EditionFeature.STRICT_REGISTRATION.isIn(3)
                ? PlainCode.of(shared.index, model, code)
                : PlainCode.in(shared.index, model)) {
      if (each.workflow().isEmpty() || each.workflow().equals(type.name())) {
        findings.addAll(
            Scan.of(shared.index, each, Application.loadedWith(code, name), shared.rules, 3));
      }
    }
    return findings;
  }

  /**
   * Loads the rule files of the application and its libraries. Earlier class path entries take
   * precedence.
   */
  private static KnownCalls rules(@Nullable ClassLoader loader) {
    KnownCalls rules = KnownCalls.SHIPPED;
    try {
      Enumeration<URL> files =
          loader == null
              ? ClassLoader.getSystemResources(KnownCalls.FILE)
              : loader.getResources(KnownCalls.FILE);
      for (URL file : Collections.list(files).reversed()) {
        try (InputStream in = file.openStream()) {
          rules =
              rules.with(new String(in.readAllBytes(), StandardCharsets.UTF_8), file.toString());
        }
      }
      return rules;
    } catch (IOException e) {
      throw new UncheckedIOException(
          "a file " + KnownCalls.FILE + " on the class path cannot be read", e);
    }
  }
}
