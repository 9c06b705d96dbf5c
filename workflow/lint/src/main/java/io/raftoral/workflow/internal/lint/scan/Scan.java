package io.raftoral.workflow.internal.lint.scan;

import io.raftoral.workflow.internal.analysis.PlainCode;
import io.raftoral.workflow.internal.bytecode.Annotated;
import io.raftoral.workflow.internal.bytecode.ClassIndex;
import io.raftoral.workflow.internal.bytecode.ClassIndex.Declared;
import io.raftoral.workflow.internal.bytecode.SourceNames;
import io.raftoral.workflow.internal.lint.scan.MethodScan.Outcome;
import io.raftoral.workflow.internal.lint.scan.Value.Identity;
import io.raftoral.workflow.internal.lint.scan.Value.Known;
import io.raftoral.workflow.internal.lint.scan.Value.Nondeterminism;
import io.raftoral.workflow.internal.weave.HandlerMethod;
import io.raftoral.workflow.internal.weave.ShapeReader;
import io.raftoral.workflow.internal.weave.WorkflowShape;
import io.raftoral.workflow.lint.Rule;
import java.lang.classfile.Attributes;
import java.lang.classfile.ClassModel;
import java.lang.classfile.CodeElement;
import java.lang.classfile.MethodModel;
import java.lang.constant.ClassDesc;
import java.lang.reflect.AccessFlag;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Finds nondeterministic code for the lint. Analyzes all application code that is reachable from a
 * workflow's entry method and constructors, except the bodies of side effects.
 *
 * <p>This is an abstract interpretation. Each method is scanned once per distinct set of arguments,
 * with a {@link Value} for each variable. Fields are tracked per class, so the scan repeats until
 * they reach a fixed point, and the last round's findings are reported.
 *
 * <p>In this package, a value's <em>origin</em> is the variable or field that it was loaded from.
 * Its <em>taint</em> is a rule violation in a static initializer, which is reported only if
 * workflow code reads the value. A parameter named {@code each} is the enclosing unordered
 * iteration, if there is one.
 */
public final class Scan {
  /** The maximum number of method visits per round. */
  private static final int MAX_VISITS = 20_000;

  private static final int MAX_VISITS_OF_A_METHOD = 8;

  /**
   * The visit limit for a method with function arguments, which can only be checked where they are
   * called.
   */
  private static final int MAX_VISITS_WITH_FUNCTIONS = 200;

  static final int MAX_DEPTH = 80;

  /**
   * Matches the functional interfaces that parameterize workflow logic. Suppliers and consumers are
   * excluded.
   */
  private static final Pattern LOGIC_INTERFACES =
      Pattern.compile(
          "io/raftoral/workflow/WorkflowCode|java/util/function/.*(Function|Predicate|Operator)|java/util/Comparator");

  private static final int MAX_ROUNDS = 6;

  private final ClassIndex index;
  private final String workflow;
  private final Predicate<String> isApplication;
  private final KnownCalls calls;

  private final CalledEffects calledEffects;
  private final Services services;
  private final Identities identities;
  private final Fields fields;
  private final Functions functions = new Functions(this);
  private final EffectVisibility effectVisibility;
  private final Catches catches;
  private final Map<String, List<CodeElement>> codes = new HashMap<>();
  private final Set<String> instantiated = new LinkedHashSet<>();

  /** The subclasses of the sealed types that the code calls. Decoding may create any of them. */
  private final Set<String> permitted = new LinkedHashSet<>();

  /** The types through which the code makes virtual calls. */
  private final Set<String> receiverTypes = new LinkedHashSet<>();

  private final Map<String, List<Declared>> overriding = new HashMap<>();
  private final Map<String, Boolean> effects = new HashMap<>();
  private final Map<String, Optional<Rule>> violationsByCall = new HashMap<>();
  private final Set<String> exempt = new HashSet<>();
  private final Map<Finding, Finding> findings = new LinkedHashMap<>();
  private final Map<String, Finding> consequences = new HashMap<>();

  /** The methods that call {@code continueAsNew}, by key. */
  private final Map<String, Declared> continuing = new LinkedHashMap<>();

  private boolean hasFunctionObjects;

  /** Whether the findings that can be errors are complete. */
  private boolean findsNotes;

  // Reset in each round.
  private final Map<VisitKey, Outcome> outcomes = new HashMap<>();
  private final Map<String, Integer> visits = new HashMap<>();
  private final Map<String, List<Value>> mergedArguments = new HashMap<>();
  private final Set<String> initialized = new HashSet<>();
  private final Set<String> checkedSuppressions = new HashSet<>();
  private boolean hasNewFacts;

  /** The cache key of a visit: the method, its arguments and its calling context. */
  private record VisitKey(
      String method,
      List<Value> arguments,
      boolean inInitializer,
      Set<String> allowed,
      @Nullable Nondeterminism each,
      @Nullable String level,
      boolean isOriginal) {}

  private Scan(
      ClassIndex index, String workflow, Predicate<String> isApplication, KnownCalls calls) {
    this.index = index;

    calledEffects = new CalledEffects(index);
    this.workflow = workflow;
    this.calls = calls;
    // Cached, because every call needs it and it may have to search jars.
    Map<String, Boolean> cache = new HashMap<>();
    // Generated protobuf classes are values, whose lazy caches would look like shared state.
    Predicate<String> isScanned =
        isApplication.and(
            name -> !index.isSubtype(name, "com/google/protobuf/MessageLiteOrBuilder"));
    this.isApplication =
        name -> !ClassIndex.isPlatform(name) && cache.computeIfAbsent(name, isScanned::test);
    services = new Services(index, calls);
    identities = new Identities(index);
    fields = new Fields(this, index);
    ClassModel model = workflow.isEmpty() ? null : index.find(workflow);
    boolean isWoven = model != null && ShapeReader.isWorkflow(model);
    effectVisibility = new EffectVisibility(index, isWoven ? workflow : "");
    catches = new Catches(this);
  }

  /**
   * The findings for a workflow class.
   *
   * @param findings nondeterministic code
   * @param misuses caught exceptions that cannot be rebuilt, missing time limits and wrong
   *     arguments
   * @param notes uncertain findings
   */
  public record Result(List<Finding> findings, List<LintMessage> misuses, List<Finding> notes) {}

  /**
   * Scans a workflow class.
   *
   * @param isApplication whether a class (with slashes) is the application's own
   */
  public static Result of(
      ClassIndex index, ClassModel workflow, Predicate<String> isApplication, KnownCalls calls) {
    Scan scan = new Scan(index, ClassIndex.name(workflow), isApplication, calls);
    WorkflowShape shape = ShapeReader.read(index, workflow);
    List<Declared> entries = scan.constructors(workflow);
    scan.enter(entries, shape.entry());

    for (HandlerMethod each : shape.handlers()) {
      // Queries run on one node and record nothing, so they may be nondeterministic.
      if (each.kind() != HandlerMethod.Kind.QUERY) {

        scan.enter(entries, each.method());
        scan.enter(entries, each.validator());
      }
    }
    // LLM tools and the key methods of side effects are workflow code too.
    for (ClassModel each : index.lineage(workflow)) {
      each.methods().stream()
          .filter(Annotated::isTool)
          .forEach(method -> entries.add(new Declared(each, method)));
      for (MethodModel key : ShapeReader.limitKeys(each)) {
        scan.enter(
            entries,
            new WorkflowShape.Method(
                ClassIndex.name(each),
                key.methodName().stringValue(),
                key.methodType().stringValue()));
      }
    }
    scan.instantiated.add(ClassIndex.name(workflow));
    scan.scanForErrors(scan.entryPoints(entries));
    BeanAnnotations.check(scan, workflow);
    List<Finding> enforced = scan.sorted();
    List<LintMessage> misuses = new ArrayList<>(scan.catches.found());
    misuses.addAll(scan.calledEffects.unlimited());
    WorkflowShape.Method entry = shape.entry();
    if (entry != null) {
      scan.continuing
          .values()
          .forEach(each -> misuses.addAll(ContinueArguments.in(index, each, entry)));
    }
    if (scan.hasFunctionObjects || !scan.instantiated.containsAll(scan.permitted)) {
      scan.findsNotes = true;

      scan.permitted.forEach(scan::instantiate);
      scan.scanToFixedPoint(scan.entryPoints(entries));
    }
    enforced.forEach(each -> scan.findings.remove(each.place()));
    return new Result(enforced, misuses, scan.sorted());
  }

  private List<EntryPoint> entryPoints(List<Declared> methods) {
    return methods.stream().map(each -> new EntryPoint(each, arguments(each), false)).toList();
  }

  /**
   * Scans the code of plain workflows. The objects that the code captured when its workflow type
   * was created were constructed outside of workflows, and are shared by all runs.
   *
   * @param isApplication whether a class (with slashes) is the application's own
   */
  public static List<Finding> of(
      ClassIndex index, PlainCode code, Predicate<String> isApplication, KnownCalls calls) {
    Declared method = code.method();
    boolean hasReceiver = !ClassIndex.isStatic(method.method()) && !code.captured().isEmpty();
    String receiverType = hasReceiver ? code.captured().getFirst() : "";
    Scan scan = new Scan(index, receiverType, isApplication, calls);
    List<EntryPoint> entryPoints = new ArrayList<>();
    ClassModel receiverClass = receiverType.isEmpty() ? null : index.find(receiverType);
    if (receiverClass != null) {
      scan.constructors(receiverClass)
          .forEach(each -> entryPoints.add(new EntryPoint(each, scan.arguments(each), true)));
      scan.instantiated.add(receiverType);
    }
    List<Value> arguments = new ArrayList<>();
    for (String type : code.captured()) {
      Value capturedValue =
          type.length() == 1
              ? Value.known(type.equals("J") || type.equals("D"))
              : scan.services.parameter(type, "");
      // The receiver and captured functions are part of the workflow's code.
      arguments.add(
          type.equals(receiverType) || LOGIC_INTERFACES.matcher(type).matches()
              ? capturedValue.injectedType(null)
              : capturedValue);
    }
    entryPoints.add(new EntryPoint(method, arguments, false));
    return scan.run(entryPoints);
  }

  private List<Declared> constructors(ClassModel type) {
    List<Declared> found = new ArrayList<>();
    for (ClassModel each : index.lineage(type)) {
      for (MethodModel method : each.methods()) {
        if (method.methodName().equalsString("<init>")) {
          found.add(new Declared(each, method));
        }
      }
    }
    return found;
  }

  /**
   * Scans all methods of some classes as if workflows called them: to see how the rules do on
   * ordinary code.
   */
  static List<Finding> ofAll(ClassIndex index, Collection<String> classes) {
    Scan scan = new Scan(index, "", Set.copyOf(classes)::contains, KnownCalls.SHIPPED);
    List<Declared> entries = new ArrayList<>();
    for (String name : classes) {
      ClassModel owner = Objects.requireNonNull(index.find(name));
      scan.instantiated.add(name);
      for (MethodModel method : owner.methods()) {
        // Initializers may fill static fields, and no workflow calls them.
        if (!method.methodName().equalsString("<clinit>")) {
          entries.add(new Declared(owner, method));
        }
      }
    }
    return scan.run(scan.entryPoints(entries));
  }

  private void enter(List<Declared> entries, WorkflowShape.@Nullable Method method) {
    Declared found =
        method == null ? null : index.resolve(workflow, method.name(), method.descriptor());
    if (found != null) {
      entries.add(found);
    }
  }

  /**
   * An entry point of the scan.
   *
   * @param inInitializer whether it is initialization code, as opposed to workflow code
   */
  private record EntryPoint(Declared in, List<Value> arguments, boolean inInitializer) {}

  private List<Finding> run(List<EntryPoint> entryPoints) {
    scanForErrors(entryPoints);
    return sorted();
  }

  private void scanForErrors(List<EntryPoint> entryPoints) {
    do {
      scanToFixedPoint(entryPoints);
    } while (instantiateDecoded(entryPoints));
  }

  /** Adds the subclasses that decoding can create, and returns whether there are new ones. */
  private boolean instantiateDecoded(List<EntryPoint> entryPoints) {
    int before = instantiated.size();
    Set<String> decoded =
        DecodedClasses.of(this, entryPoints.stream().map(EntryPoint::in), calledEffects.all());
    permitted.stream().filter(decoded::contains).forEach(this::instantiate);
    for (String type : receiverTypes) {
      // An object that the code cannot have created comes from a message or a child, for example.
      if (instantiated.stream().noneMatch(each -> index.isSubtype(each, type))) {
        permitted.stream().filter(each -> index.isSubtype(each, type)).forEach(this::instantiate);
      }
    }
    return instantiated.size() > before;
  }

  private void scanToFixedPoint(List<EntryPoint> entryPoints) {
    Set<String> initialClasses = Set.copyOf(instantiated);
    scanRounds(entryPoints);
    // A second scan with rotated loops can clear false findings.
    Predicate<Finding> isUnordered = each -> each.rule() == Rule.UNORDERED;
    if (findings.values().stream().anyMatch(isUnordered)) {
      Scan rotated = new Scan(index, workflow, isApplication, calls);
      codes.forEach(
          (method, code) -> rotated.codes.put(method, LoopRotation.conditionsFirst(code)));
      if (!rotated.codes.equals(codes)) {
        rotated.findsNotes = findsNotes;
        rotated.instantiated.addAll(initialClasses);
        rotated.scanRounds(entryPoints);
        if (rotated.findings.values().stream().noneMatch(isUnordered)) {
          findings.values().removeIf(isUnordered);
        }
      }
    }
  }

  private void scanRounds(List<EntryPoint> entryPoints) {
    for (int round = 0; round < MAX_ROUNDS; round++) {
      outcomes.clear();
      visits.clear();
      mergedArguments.clear();
      initialized.clear();
      checkedSuppressions.clear();
      findings.clear();
      consequences.clear();
      calledEffects.startRound();
      hasNewFacts = false;
      for (EntryPoint each : entryPoints) {
        visit(Visit.entry(this, each.in, each.inInitializer), each.arguments);
      }
      if (!fields.pollChanged() && !functions.pollChanged() && !hasNewFacts) {
        break;
      }
    }
  }

  private List<Finding> sorted() {
    return findings.values().stream()
        .sorted(
            Comparator.comparing(Finding::owner)
                .thenComparingInt(Finding::line)
                .thenComparing(Finding::what))
        .toList();
  }

  /**
   * Returns an entry point's arguments: decoded input, or the dependencies of the workflow's
   * constructor.
   */
  private List<Value> arguments(Declared entry) {
    List<Value> arguments = new ArrayList<>();
    if (!ClassIndex.isStatic(entry.method())) {
      arguments.add(Value.ANY.typed(ClassIndex.name(entry.owner())));
    }
    boolean isWorkflowConstructor =
        entry.method().methodName().equalsString("<init>")
            && ClassIndex.name(entry.owner()).equals(workflow);
    String signature =
        entry
            .method()
            .findAttribute(Attributes.signature())
            .map(each -> each.signature().stringValue())
            .orElse("");
    for (ClassDesc each : entry.method().methodTypeSymbol().parameterList()) {
      String type = ClassIndex.internal(each);
      boolean isWide = type.equals("J") || type.equals("D");
      arguments.add(
          isWorkflowConstructor && type.length() > 1
              ? services.parameter(type, signature)
              : Value.known(isWide));
    }
    return arguments;
  }

  List<CodeElement> code(Declared declared) {
    return codes.computeIfAbsent(
        declared.key(), key -> declared.method().code().orElseThrow().elementList());
  }

  ClassIndex index() {
    return index;
  }

  KnownCalls calls() {
    return calls;
  }

  Services services() {
    return services;
  }

  Fields fields() {
    return fields;
  }

  EffectVisibility effectVisibility() {
    return effectVisibility;
  }

  Catches catches() {
    return catches;
  }

  Functions functions() {
    return functions;
  }

  boolean isApplication(String owner) {
    return isApplication.test(owner);
  }

  /** Whether a class is the workflow's own, or one that it extends. */
  boolean isWorkflow(String owner) {
    return index.isSubtype(workflow, owner);
  }

  /** Returns whether a value's hash code and string form depend on object identity. */
  Identity identity(Value value) {
    if (value.lambda() != null) {
      return new Identity("a function", "a function");
    }
    String hash =
        value.identity().hash().isEmpty() ? identities.hash(value.type()) : value.identity().hash();
    String text =
        value.identity().text().isEmpty() ? identities.text(value.type()) : value.identity().text();
    return hash.isEmpty() && text.isEmpty() ? Identity.NONE : new Identity(hash, text);
  }

  /** Like {@link #identity}, for the components of a new record. */
  Identity identityOfRecord(MethodCall constructor) {
    return identities.ofRecord(
        constructor.owner(), constructor.arguments().stream().map(this::identity).toList());
  }

  /** Exempts a lambda that is the body of a side effect or computation. */
  void exempt(Known.Lambda lambda) {
    hasNewFacts |= exempt.add(lambda.site());
  }

  boolean isExempt(Known.Lambda lambda) {
    return exempt.contains(lambda.site());
  }

  /** Records a function object, and returns whether to scan it now, or only for notes. */
  boolean onFunctionObject(String type, Value object) {
    // For an object of an unknown class, all implementations of its interface are scanned.
    if (isApplication(object.type()) || !calledEffects.mayUse(type)) {
      return true;
    }
    hasFunctionObjects = true;
    return findsNotes;
  }

  /** Records a call of an annotated side effect. */
  void onEffect(Visit caller, MethodCall call, Declared effect, int line) {
    if (!caller.inInitializer()) {
      hasNewFacts |= calledEffects.add(caller, effect, line);
      // A function argument executes as a part of the side effect.
      call.arguments().stream()
          .flatMap(each -> Stream.ofNullable(each.lambda()))
          .forEach(this::exempt);
    }
  }

  void onContinuation(Visit caller) {
    if (!Suppressions.allows(caller, Rule.VALUE)) {
      continuing.put(caller.key(), caller.in());
    }
  }

  void instantiate(String type) {
    if (instantiated.add(type)) {
      hasNewFacts = true;
      overriding.clear();
    }
  }

  /** Whether a method is the body of a side effect. */
  boolean isEffect(Declared declared) {
    return effects.computeIfAbsent(
        declared.key(), key -> Annotated.has(declared.method(), "SideEffect"));
  }

  /** Whether a method has code that runs as a part of the workflow. */
  boolean isScannable(Declared declared) {
    // The Eclipse compiler caches the table of an enum switch in a static field.
    return declared.method().code().isPresent()
        && !isEffect(declared)
        && !declared.method().methodName().stringValue().startsWith("$SWITCH_TABLE$");
  }

  /** The rule that a call breaks by its name alone, or null. */
  @Nullable Rule broken(String owner, String name, String descriptor) {
    return violationsByCall
        .computeIfAbsent(
            owner + "." + name + descriptor,
            key -> Optional.ofNullable(calls.broken(owner, name, descriptor)))
        .orElse(null);
  }

  /** Returns the overrides of a method in the classes instantiated so far. */
  List<Declared> overriding(MethodCall call, Declared found) {
    return overriding.computeIfAbsent(
        call.owner() + "." + found.key(), key -> findOverriding(call, found));
  }

  private List<Declared> findOverriding(MethodCall call, Declared found) {
    List<Declared> all = new ArrayList<>();
    if (found.method().flags().has(AccessFlag.PRIVATE)
        || found.method().flags().has(AccessFlag.FINAL)) {
      return all;
    }
    receiverTypes.add(call.owner());
    addPermitted(call.owner());
    for (String each : instantiated) {
      if (!each.equals(call.owner()) && index.isSubtype(each, call.owner())) {
        Declared other = index.resolve(each, call.name(), call.descriptor());
        if (other != null
            && !other.key().equals(found.key())
            && isApplication.test(ClassIndex.name(other.owner()))) {
          all.add(other);
        }
      }
    }
    return all;
  }

  private void addPermitted(String type) {
    Optional.ofNullable(isApplication(type) ? index.find(type) : null).stream()
        .flatMap(DecodedClasses::subclasses)
        .filter(permitted::add)
        .forEach(this::addPermitted);
  }

  /** Scans a method, unless it has been scanned with the same arguments. */
  Outcome visit(Visit visit, List<Value> arguments) {
    if (!isScannable(visit.in()) || visit.depth() > MAX_DEPTH || outcomes.size() > MAX_VISITS) {
      return Outcome.UNKNOWN;
    }
    List<Value> simplifiedArguments = arguments.stream().map(this::simplified).toList();
    VisitKey key =
        new VisitKey(
            visit.key(),
            simplifiedArguments,
            visit.inInitializer(),
            visit.allowed(),
            visit.each(),
            visit.level(),
            visit.isOriginal());
    Outcome outcome = outcomes.get(key);
    if (outcome == null) {
      boolean hasFunctions = simplifiedArguments.stream().anyMatch(each -> each.lambda() != null);
      int limit = hasFunctions ? MAX_VISITS_WITH_FUNCTIONS : MAX_VISITS_OF_A_METHOD;
      List<Value> all = mergedArguments.merge(visit.key(), simplifiedArguments, Scan::join);
      if (visits.merge(visit.key(), 1, Integer::sum) > limit
          && !isCovered(all, simplifiedArguments)) {
        // Otherwise one caller that passes static state would cause findings for all callers.
        return visit(visit, all.stream().map(each -> each.heldBy(null)).toList());
      }
      // A placeholder that ends recursion.
      outcomes.put(key, Outcome.UNKNOWN);
      if (visit.in().method().flags().has(AccessFlag.SYNCHRONIZED)) {
        visit.report(Rule.LOCK, "synchronized method", 0);
      }
      if (checkedSuppressions.add(visit.key())) {
        Suppressions.check(visit);
      }
      if (effectVisibility.weavesCalls()) {
        effectVisibility.checkCalls(visit);
      }
      outcome = new MethodScan(visit).scan(simplifiedArguments);
      outcomes.put(key, outcome);
    }
    return outcome;
  }

  private static boolean isCovered(List<Value> all, List<Value> simplifiedArguments) {
    return all.stream().map(each -> each.heldBy(null)).toList().equals(simplifiedArguments);
  }

  private static List<Value> join(List<Value> one, List<Value> other) {
    List<Value> all = new ArrayList<>();
    for (int i = 0; i < Math.max(one.size(), other.size()); i++) {
      all.add(
          i >= one.size()
              ? other.get(i)
              : i >= other.size() ? one.get(i) : one.get(i).join(other.get(i)));
    }
    return all;
  }

  /** Drops the details of an argument that cannot affect a callee, which improves cache hits. */
  private Value simplified(Value argument) {
    String type = argument.type();
    return type.startsWith("java/util/") || type.startsWith("[") || isApplication.test(type)
        ? argument
        : argument.typed("");
  }

  /** Scans a class's initializers to learn its fields' values. */
  void initialize(Visit from, ClassModel type, boolean isStatic) {
    String name = ClassIndex.name(type);
    if (!isStatic && instantiated.contains(name) || !initialized.add(name + isStatic)) {
      return;
    }
    for (MethodModel method : type.methods()) {
      if (method.methodName().equalsString(isStatic ? "<clinit>" : "<init>")
          && method.code().isPresent()) {
        Declared found = new Declared(type, method);
        visit(
            new Visit(
                this,
                found,
                found,
                from,
                true,
                Set.of(),
                null,
                null,
                isStatic && effectVisibility.isCopied(found)),
            List.of());
      }
    }
  }

  /**
   * Adds a finding.
   *
   * @param origin the source of the nondeterminism, if known; only its first consequence is
   *     reported
   */
  void report(Visit visit, Rule rule, String what, int line, String origin) {
    // A suppression cannot suppress a finding about itself.
    if (rule != Rule.SUPPRESSION && Suppressions.allows(visit, rule)) {
      return;
    }
    Finding found = finding(visit, rule, what, line, visit.path());
    Finding first = origin.isEmpty() ? found : consequences.putIfAbsent(rule + origin, found);
    if (first == null || first.place().equals(found.place())) {
      findings.putIfAbsent(found.place(), found);
    }
  }

  /** Returns the taint for a violation in a static initializer, or null if it is suppressed. */
  @Nullable Finding taint(Visit visit, Rule violation, String what, int line) {
    return Suppressions.allows(visit, violation) ? null : finding(visit, violation, what, line, "");
  }

  /** Reports a read of a tainted field, at the call that caused the taint. */
  void report(Visit reader, Finding taint, String field) {
    if (!Suppressions.allows(reader, taint.rule())) {
      String what = taint.what() + " for " + field;

      Finding found =
          new Finding(
              taint.rule(),
              taint.owner(),
              taint.method(),
              taint.file(),
              taint.line(),
              what,
              reader.wholePath());
      findings.putIfAbsent(found.place(), found);
    }
  }

  private static Finding finding(Visit visit, Rule rule, String what, int line, String path) {
    ClassModel owner = visit.in().owner();
    String file =
        owner
            .findAttribute(Attributes.sourceFile())
            .map(each -> each.sourceFile().stringValue())
            .orElse("");
    return new Finding(
        rule,
        ClassIndex.name(owner),
        SourceNames.method(visit.in().method()),
        file,
        line,
        what,
        path);
  }
}
