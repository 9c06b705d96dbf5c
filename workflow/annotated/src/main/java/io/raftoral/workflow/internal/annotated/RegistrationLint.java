package io.raftoral.workflow.internal.annotated;

import io.raftoral.workflow.ConfigurationException;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.annotation.SideEffect;
import io.raftoral.workflow.internal.analysis.Application;
import io.raftoral.workflow.internal.analysis.PlainCode;
import io.raftoral.workflow.internal.analysis.StateTrace;
import io.raftoral.workflow.internal.bytecode.ClassIndex;
import io.raftoral.workflow.internal.lint.scan.Finding;
import io.raftoral.workflow.internal.lint.scan.KnownCalls;
import io.raftoral.workflow.internal.lint.scan.LintMessage;
import io.raftoral.workflow.internal.lint.scan.LostValues;
import io.raftoral.workflow.internal.lint.scan.PayloadTypes;
import io.raftoral.workflow.internal.lint.scan.Scan;
import io.raftoral.workflow.internal.lint.scan.StateLint;
import io.raftoral.workflow.internal.lint.scan.Suppressions;
import io.raftoral.workflow.internal.support.ClassSource;
import io.raftoral.workflow.internal.weave.ResultTypes;
import io.raftoral.workflow.internal.weave.WeavingGroup;
import io.raftoral.workflow.lint.LintPolicy;
import io.raftoral.workflow.lint.Rule;
import io.raftoral.workflow.lint.Severity;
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
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs the determinism lint on a workflow and the code that it calls, when the workflow is
 * registered.
 */
final class RegistrationLint {
  static final String LOSES_VALUES = " has values that do not survive a JSON round trip";

  private static final String SUPPORTED_VALUES =
      "Use records, enums, sealed types of records, or collections of them, or another supported class (docs/values.md)";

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
    List<LintMessage> messages = new ArrayList<>(PayloadTypes.of(index, model));
    messages.addAll(LostValues.in(index, model));
    messages.addAll(scanned.misuses());
    String workflow = "workflow class " + type.getName();
    Consumer<String> log = warning -> LintWarnings.warn(LOG, workflow + ": " + warning);
    report(workflow + " uses unsupported features", messages, policy, log);
    report(
        workflow + " is not deterministic",
        state.withoutSafeSharing(scanned.findings()).stream()
            .map(each -> each.toMessage(false))
            .toList(),
        policy,
        log);
    report(workflow + " has lint errors", state.advisories(), policy, log);
  }

  /**
   * Logs the findings that are warnings.
   *
   * @throws ConfigurationException listing the errors, if there are any
   */
  static void report(
      String heading, List<LintMessage> messages, LintPolicy policy, Consumer<String> log) {
    report(heading, messages, policy, log, Suppressions::advice);
  }

  /** Reports problems of a workflow class as a whole, unless the class suppresses their rule. */
  static void report(Class<?> type, Rule rule, List<String> problems, LintPolicy policy) {
    if (problems.isEmpty() || !isEnabled(type, rule, policy)) {
      return;
    }
    String workflow = "workflow class " + type.getName();
    report(
        workflow + (rule == Rule.VALUE ? LOSES_VALUES : " has lint errors"),
        problems.stream().map(each -> new LintMessage(rule, "", 0, "", each)).toList(),
        policy,
        warning -> LintWarnings.warn(LOG, workflow + ": " + warning),
        rules -> Suppressions.advice(rules, "the workflow class"));
  }

  private static void report(
      String heading,
      List<LintMessage> messages,
      LintPolicy policy,
      Consumer<String> log,
      Function<Stream<Rule>, String> advice) {
    Set<LintMessage> errors = new LinkedHashSet<>();
    for (LintMessage each : messages) {
      switch (each.severity(policy)) {
        case ERROR -> errors.add(each);
        case WARNING -> log.accept(each.message());
        case OFF -> {}
      }
    }
    if (!errors.isEmpty()) {
      throw new ConfigurationException(
          errors.stream()
                  .map(each -> "  - " + each.message() + "\n")
                  .collect(Collectors.joining("", heading + ":\n", ""))
              + advice.apply(errors.stream().map(LintMessage::rule)));
    }
  }

  private static synchronized boolean isEnabled(Class<?> type, Rule rule, LintPolicy policy) {
    ClassIndex index = shared(type.getClassLoader()).index;
    ClassModel model = Objects.requireNonNull(index.find(type.getName().replace('.', '/')));
    return policy.severity(rule) != Severity.OFF && !Suppressions.allows(index, model, rule);
  }

  /** Runs the {@link PayloadChecks}, and returns the types that clients exchange. */
  static Set<Type> checkPayloads(WorkflowClass workflow, LintPolicy policy) {
    PayloadChecks.Result result =
        PayloadChecks.check(workflow, isEnabled(workflow.type(), Rule.VALUE, policy));
    report(
        workflow.type(),
        Rule.VALUE,
        result.problems().stream().map(each -> each + ". " + SUPPORTED_VALUES).toList(),
        policy);
    return result.exchanged();
  }

  /** Reports values that are decoded as another class than the woven code expects. */
  static synchronized void checkValues(Class<?> type, Set<Type> payloads, LintPolicy policy) {
    String name = type.getName().replace('.', '/');
    ClassIndex index = shared(type.getClassLoader()).index;
    ClassModel model = Objects.requireNonNull(index.find(name));
    Set<String> copied = WeavingGroup.isWoven(model) ? Set.of() : WeavingGroup.of(index, name);
    List<String> problems =
        payloads.stream()
            .map(Type::getTypeName)
            .filter(each -> copied.contains(each.replaceFirst("<.*", "").replace('.', '/')))
            .map(each ->
                each
                    + " refers to the workflow class "
                    + type.getName()
                    + ", so registration copies it, and runs and handlers that receive or return it fail."
                    + " Move that code into the workflow class, let it take an interface, or weave at build time")
            .toList();
    report(type, Rule.IO, problems, policy);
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

  /** Returns the fields of a class that hold mutable objects of one run. */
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
        model == null ? List.<PlainCode>of() : PlainCode.of(shared.index, model, code)) {
      if (each.workflow().isEmpty() || each.workflow().equals(type.name())) {
        findings.addAll(
            Scan.of(shared.index, each, Application.loadedWith(code, name), shared.rules));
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
