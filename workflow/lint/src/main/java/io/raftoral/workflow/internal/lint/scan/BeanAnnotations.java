package io.raftoral.workflow.internal.lint.scan;

import io.raftoral.workflow.internal.bytecode.ClassIndex;
import io.raftoral.workflow.internal.bytecode.ClassIndex.Declared;
import io.raftoral.workflow.lint.Rule;
import java.lang.classfile.Annotation;
import java.lang.classfile.AttributedElement;
import java.lang.classfile.Attributes;
import java.lang.classfile.ClassModel;
import java.lang.classfile.CodeElement;
import java.lang.classfile.CodeModel;
import java.lang.classfile.MethodModel;
import java.lang.classfile.Opcode;
import java.lang.classfile.constantpool.Utf8Entry;
import java.lang.classfile.instruction.FieldInstruction;
import java.lang.classfile.instruction.InvokeInstruction;
import java.lang.classfile.instruction.LineNumber;
import java.lang.reflect.AccessFlag;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Reports proxy-based annotations such as {@code @Transactional} on workflow methods. They have no
 * effect there, because Raftoral creates the workflow objects.
 */
final class BeanAnnotations {
  /**
   * The annotations' simple names, because several frameworks define annotations with the same
   * name.
   */
  private static final Set<String> NAMES =
      Set.of(
          "Transactional",
          "TransactionalEventListener",
          "Async",
          "Asynchronous",
          "Scheduled",
          "EventListener",
          "Cacheable",
          "CacheEvict",
          "CachePut",
          "CacheResult",
          "Retryable",
          "ConcurrencyLimit",
          "CircuitBreaker",
          "Bulkhead",
          "TimeLimiter",
          "PreAuthorize",
          "PostAuthorize",
          "Secured",
          "RolesAllowed",
          "PostConstruct",
          "PreDestroy");

  private static final Set<String> INJECTIONS =
      Set.of("Autowired", "Value", "Inject", "Resource", "PersistenceContext", "ConfigProperty");

  private BeanAnnotations() {}

  /** Checks a workflow class and its superclasses. */
  static void check(Scan scan, ClassModel workflow) {
    for (ClassModel owner : scan.index().lineage(workflow)) {
      if (!scan.isApplication(ClassIndex.name(owner))) {
        continue;
      }
      List<String> classAnnotations = annotations(owner, NAMES);
      for (MethodModel method : owner.methods()) {
        Visit visit = Visit.entry(scan, new Declared(owner, method), false);
        boolean isFirst = method == owner.methods().getFirst();
        for (String each : isFirst ? classAnnotations : List.<String>of()) {
          visit.report(Rule.IO, each + Advice.OF_BEANS + " on the class", line(method));
        }
        annotations(method, NAMES)
            .forEach(each -> visit.report(Rule.IO, each + Advice.OF_BEANS, line(method)));
      }
    }
  }

  /**
   * An injection annotation that has no effect.
   *
   * @param isAssigned whether the class sets the value itself, so that it may still work
   */
  record Injection(String what, boolean isAssigned) {}

  /**
   * Describes the fields and setters that ask for injection. A constructor assigns the final
   * fields.
   */
  static List<Injection> ignoredInjections(ClassModel owner) {
    return Stream.concat(
            owner.fields().stream()
                .filter(field -> !field.flags().has(AccessFlag.FINAL))
                .flatMap(field ->
                    annotations(field, INJECTIONS).stream()
                        .map(each -> injection(owner, each, field.fieldName()))),
            owner.methods().stream()
                .filter(method -> !method.methodName().equalsString("<init>"))
                .flatMap(method ->
                    annotations(method, INJECTIONS).stream()
                        .map(each -> injection(owner, each, method.methodName()))))
        .toList();
  }

  private static Injection injection(ClassModel owner, String annotation, Utf8Entry member) {
    boolean isAssigned =
        owner.methods().stream()
            .filter(method -> method.methodName().equalsString("<init>"))
            .flatMap(method -> method.code().orElseThrow().elementStream())
            .anyMatch(each ->
                each instanceof FieldInstruction field
                        && field.opcode() == Opcode.PUTFIELD
                        && field.name().equals(member)
                    || each instanceof InvokeInstruction call && call.name().equals(member));
    return new Injection(annotation + " has no effect on " + member, isAssigned);
  }

  private static List<String> annotations(AttributedElement element, Set<String> names) {
    return element.findAttribute(Attributes.runtimeVisibleAnnotations()).stream()
        .flatMap(all -> all.annotations().stream())
        .map(Annotation::className)
        .map(name -> name.stringValue())
        .filter(name -> !name.startsWith("Lio/raftoral/"))
        .map(name -> name.replaceAll(".*[/$]|;", ""))
        .filter(names::contains)
        .map(name -> "@" + name)
        .toList();
  }

  static int line(MethodModel method) {
    for (CodeElement each : method.code().map(CodeModel::elementList).orElse(List.of())) {
      if (each instanceof LineNumber number) {
        return number.line();
      }
    }
    return 0;
  }
}
