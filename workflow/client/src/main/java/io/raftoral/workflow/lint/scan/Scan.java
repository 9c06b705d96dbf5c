package io.raftoral.workflow.lint.scan;

import io.raftoral.workflow.bytecode.Annotated;
import io.raftoral.workflow.bytecode.ClassIndex;
import io.raftoral.workflow.bytecode.ClassIndex.Declared;
import io.raftoral.workflow.lint.Rule;
import io.raftoral.workflow.lint.scan.MethodScan.Outcome;
import io.raftoral.workflow.lint.scan.Value.Identity;
import io.raftoral.workflow.lint.scan.Value.Known;
import io.raftoral.workflow.lint.scan.Value.Nondeterminism;
import io.raftoral.workflow.weave.HandlerMethod;
import io.raftoral.workflow.weave.ShapeReader;
import io.raftoral.workflow.weave.WorkflowShape;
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
import org.jspecify.annotations.Nullable;

/**
 * Looks through all the code that a workflow can reach: its entry method and constructors, and from there whatever the
 * application's own classes call. Bodies of side effects are not looked into.
 *
 * <p>It is an abstract interpretation: methods are passed over with a {@link Value} for each variable, anew for each
 * different set of arguments. What fields hold is known for all objects of a class together, so the whole is repeated until
 * no field has learned anything; the last round's findings count.
 */
public final class Scan {
  /** Methods looked into in a round at most, and how often each with other arguments; an application has fewer. */
  private static final int MAX_VISITS = 20_000;

  private static final int MAX_VISITS_OF_A_METHOD = 8;

  /** The same for methods that are given functions: whether these may do anything shows when they are called. */
  private static final int MAX_VISITS_WITH_FUNCTIONS = 200;
  static final int MAX_DEPTH = 80;

  /** Functions with which types are made that differ in a step. Those without an argument, or a result, do something else. */
  private static final Pattern COMPUTES =
      Pattern.compile("io/raftoral/workflow/WorkflowCode|java/util/function/.*(Function|Predicate|Operator)|java/util/Comparator");

  private static final int MAX_ROUNDS = 6;

  private final ClassIndex index;
  private final String workflow;
  private final Predicate<String> isApplication;
  private final KnownCalls calls;
  private final Services services;
  private final Identities identities;
  private final Fields fields;
  private final Functions functions = new Functions(this);
  private final EffectsOfOthers effectsOfOthers;
  private final Catches catches;
  private final Map<String, List<CodeElement>> codes = new HashMap<>();
  private final Set<String> instantiated = new LinkedHashSet<>();
  private final Map<String, List<Declared>> overriding = new HashMap<>();
  private final Map<String, Boolean> effects = new HashMap<>();
  private final Map<String, Optional<KnownCalls.Broken>> broken = new HashMap<>();
  private final Set<String> exempt = new HashSet<>();
  private final Map<Finding, Finding> findings = new LinkedHashMap<>();
  private final Map<String, Finding> consequences = new HashMap<>();

  // Of one round
  private final Map<Visited, Outcome> outcomes = new HashMap<>();
  private final Map<String, Integer> visits = new HashMap<>();
  private final Map<String, List<Value>> joined = new HashMap<>();
  private final Set<String> initialized = new HashSet<>();
  private final Set<String> checked = new HashSet<>();
  private boolean learned;

  /** A method with what matters of its arguments and of the way to it. */
  private record Visited(
      String method,
      List<Value> arguments,
      boolean quiet,
      Set<String> allowed,
      @Nullable Nondeterminism each,
      @Nullable String level) {}

  private Scan(ClassIndex index, String workflow, Predicate<String> isApplication, KnownCalls calls) {
    this.index = index;
    this.workflow = workflow;
    this.calls = calls;
    // Asked for every call; to answer it may mean to look into jars.
    Map<String, Boolean> known = new HashMap<>();
    this.isApplication =
        name -> !ClassIndex.isPlatform(name) && known.computeIfAbsent(name, isApplication::test);
    services = new Services(index, calls);
    identities = new Identities(index);
    fields = new Fields(this, index);
    ClassModel model = workflow.isEmpty() ? null : index.find(workflow);
    boolean isWoven = model != null && ShapeReader.isWorkflow(model);
    effectsOfOthers = new EffectsOfOthers(index, isWoven ? workflow : "");
    catches = new Catches(this);
  }

  /**
   * What is wrong with a workflow class.
   *
   * @param findings what is not deterministic
   * @param catches exceptions that do not come as they were thrown
   */
  public record Result(List<Finding> findings, List<Misuse> catches) {}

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
      // Queries run on one node, and nothing comes of them but their answer.
      if (each.kind() != HandlerMethod.Kind.QUERY) {
        scan.enter(entries, each.method());
        scan.enter(entries, each.validator());
      }
    }
    // What a language model calls is workflow code as well, and so is what says the key of a side effect.
    for (ClassModel each : index.lineage(workflow)) {
      each.methods().stream().filter(Annotated::isTool).forEach(method -> entries.add(new Declared(each, method)));
      for (MethodModel key : ShapeReader.limitKeys(each)) {
        scan.enter(entries, new WorkflowShape.Method(ClassIndex.name(each), key.methodName().stringValue(), key.methodType().stringValue()));
      }
    }
    scan.instantiated.add(ClassIndex.name(workflow));
    scan.look(entries.stream().map(each -> new Begin(each, scan.arguments(each), false)).toList());
    BeanAnnotations.check(scan, workflow);
    return new Result(scan.sorted(), scan.catches.found());
  }

  /**
   * Scans the code of plain workflows. Objects that it was given when its type was made were constructed outside of workflows,
   * and are shared by all runs.
   *
   * @param isApplication whether a class (with slashes) is the application's own
   */
  public static List<Finding> of(ClassIndex index, PlainCode code, Predicate<String> isApplication, KnownCalls calls) {
    Declared method = code.method();
    boolean hasReceiver = !ClassIndex.isStatic(method.method()) && !code.captured().isEmpty();
    String own = hasReceiver ? code.captured().getFirst() : "";
    Scan scan = new Scan(index, own, isApplication, calls);
    List<Begin> begins = new ArrayList<>();
    ClassModel around = own.isEmpty() ? null : index.find(own);
    if (around != null) {
      scan.constructors(around).forEach(each -> begins.add(new Begin(each, scan.arguments(each), true)));
      scan.instantiated.add(own);
    }
    List<Value> arguments = new ArrayList<>();
    for (String type : code.captured()) {
      Value given = type.length() == 1 ? Value.known(type.equals("J") || type.equals("D")) : scan.services.parameter(type, "");
      // Its own object, and functions that it was made with, are code that was written for it.
      arguments.add(type.equals(own) || COMPUTES.matcher(type).matches() ? given.given(null) : given);
    }
    begins.add(new Begin(method, arguments, false));
    return scan.run(begins);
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

  /** Scans all methods of some classes as if workflows called them: to see how the rules do on ordinary code. */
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
    return scan.run(entries.stream().map(each -> new Begin(each, scan.arguments(each), false)).toList());
  }

  private void enter(List<Declared> entries, WorkflowShape.@Nullable Method method) {
    Declared found = method == null ? null : index.resolve(workflow, method.name(), method.descriptor());
    if (found != null) {
      entries.add(found);
    }
  }

  /**
   * Where a scan begins.
   *
   * @param quiet whether this is no workflow code, but what prepares its objects
   */
  private record Begin(Declared in, List<Value> arguments, boolean quiet) {}

  private List<Finding> run(List<Begin> begins) {
    look(begins);
    return sorted();
  }

  private void look(List<Begin> begins) {
    for (int round = 0; round < MAX_ROUNDS; round++) {
      outcomes.clear();
      visits.clear();
      joined.clear();
      initialized.clear();
      checked.clear();
      findings.clear();
      consequences.clear();
      learned = false;
      for (Begin each : begins) {
        visit(Visit.entry(this, each.in, each.quiet), each.arguments);
      }
      if (!fields.grew() && !functions.grew() && !learned) {
        break;
      }
    }
  }

  private List<Finding> sorted() {
    return findings.values().stream()
        .sorted(Comparator.comparing(Finding::owner).thenComparingInt(Finding::line).thenComparing(Finding::what))
        .toList();
  }

  /** What an entry is called with: input from JSON, and what the application gives the workflow's own constructor. */
  private List<Value> arguments(Declared entry) {
    List<Value> arguments = new ArrayList<>();
    if (!ClassIndex.isStatic(entry.method())) {
      arguments.add(Value.ANY.typed(ClassIndex.name(entry.owner())));
    }
    boolean isGiven =
        entry.method().methodName().equalsString("<init>") && ClassIndex.name(entry.owner()).equals(workflow);
    String signature =
        entry.method()
            .findAttribute(Attributes.signature())
            .map(each -> each.signature().stringValue())
            .orElse("");
    for (ClassDesc each : entry.method().methodTypeSymbol().parameterList()) {
      String type = MethodScan.internal(each);
      boolean isWide = type.equals("J") || type.equals("D");
      arguments.add(
          isGiven && type.length() > 1 ? services.parameter(type, signature) : Value.known(isWide));
    }
    return arguments;
  }

  // ------------------------------------------------------------------------------------------ for visits

  static String key(Declared declared) {
    return ClassIndex.name(declared.owner()) + "." + declared.method().methodName()
        + declared.method().methodType().stringValue();
  }

  List<CodeElement> code(Declared declared) {
    return codes.computeIfAbsent(key(declared), key -> declared.method().code().orElseThrow().elementList());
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

  EffectsOfOthers effectsOfOthers() {
    return effectsOfOthers;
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

  /** In which respects a value has none but its address. */
  Identity identity(Value value) {
    if (value.lambda() != null) {
      return new Identity("a function", "a function");
    }
    String hash = value.identity().hash().isEmpty() ? identities.hash(value.type()) : value.identity().hash();
    String text = value.identity().text().isEmpty() ? identities.text(value.type()) : value.identity().text();
    return hash.isEmpty() && text.isEmpty() ? Identity.NONE : new Identity(hash, text);
  }

  /** The same for what a new record was given. */
  Identity identityOfRecord(MethodCall constructor) {
    return identities.ofRecord(constructor.owner(), constructor.arguments().stream().map(this::identity).toList());
  }

  /** A lambda becomes the body of an effect or computation, which may do anything. */
  void exempt(Known.Lambda lambda) {
    learned |= exempt.add(lambda.site());
  }

  boolean isExempt(Known.Lambda lambda) {
    return exempt.contains(lambda.site());
  }

  void instantiate(String type) {
    if (instantiated.add(type)) {
      learned = true;
      overriding.clear();
    }
  }

  /** Whether a method is the body of a side effect. */
  boolean isEffect(Declared declared) {
    return effects.computeIfAbsent(key(declared), key -> Annotated.has(declared.method(), "SideEffect"));
  }

  /** Whether a method has code that runs as a part of the workflow. */
  boolean isOpen(Declared declared) {
    return declared.method().code().isPresent() && !isEffect(declared);
  }

  /** The rule that a call breaks by its name alone, or null. */
  KnownCalls.@Nullable Broken broken(String owner, String name, String descriptor) {
    return broken
        .computeIfAbsent(
            owner + "." + name + descriptor, key -> Optional.ofNullable(calls.broken(owner, name, descriptor)))
        .orElse(null);
  }

  /** What was made so far and answers a call of this method in its own way. */
  List<Declared> overriding(MethodCall call, Declared found) {
    return overriding.computeIfAbsent(call.owner() + "." + key(found), key -> findOverriding(call, found));
  }

  private List<Declared> findOverriding(MethodCall call, Declared found) {
    List<Declared> all = new ArrayList<>();
    if (found.method().flags().has(AccessFlag.PRIVATE) || found.method().flags().has(AccessFlag.FINAL)) {
      return all;
    }
    for (String each : instantiated) {
      if (!each.equals(call.owner()) && index.isSubtype(each, call.owner())) {
        Declared other = index.resolve(each, call.name(), call.descriptor());
        if (other != null && !key(other).equals(key(found)) && isApplication.test(ClassIndex.name(other.owner()))) {
          all.add(other);
        }
      }
    }
    return all;
  }

  /** Passes over a method, unless that was done with such arguments. */
  Outcome visit(Visit visit, List<Value> arguments) {
    if (!isOpen(visit.in()) || visit.depth() > MAX_DEPTH || outcomes.size() > MAX_VISITS) {
      return Outcome.UNKNOWN;
    }
    List<Value> known = arguments.stream().map(this::simplified).toList();
    Visited key = new Visited(visit.key(), known, visit.quiet(), visit.allowed(), visit.each(), visit.level());
    Outcome before = outcomes.get(key);
    if (before == null) {
      boolean hasFunctions = known.stream().anyMatch(each -> each.lambda() != null);
      int limit = hasFunctions ? MAX_VISITS_WITH_FUNCTIONS : MAX_VISITS_OF_A_METHOD;
      List<Value> all = joined.merge(visit.key(), known, Scan::join);
      if (visits.merge(visit.key(), 1, Integer::sum) > limit && !isCovered(all, known)) {
        // One caller with a static field would accuse all others.
        return visit(visit, all.stream().map(each -> each.held(null)).toList());
      }
      // A recursive call finds nothing new.
      outcomes.put(key, Outcome.UNKNOWN);
      if (visit.in().method().flags().has(AccessFlag.SYNCHRONIZED)) {
        visit.report(Rule.LOCK, "synchronized method", 0, false);
      }
      if (checked.add(visit.key())) {
        Suppressions.check(visit);
      }
      before = new MethodScan(visit).scan(known);
      outcomes.put(key, before);
    }
    return before;
  }

  private static boolean isCovered(List<Value> all, List<Value> known) {
    return all.stream().map(each -> each.held(null)).toList().equals(known);
  }

  private static List<Value> join(List<Value> one, List<Value> other) {
    List<Value> all = new ArrayList<>();
    for (int i = 0; i < Math.max(one.size(), other.size()); i++) {
      all.add(i >= one.size() ? other.get(i) : i >= other.size() ? one.get(i) : one.get(i).join(other.get(i)));
    }
    return all;
  }

  /** An argument without what makes no difference to any method: fewer different ones are quicker. */
  private Value simplified(Value argument) {
    String type = argument.type();
    return type.startsWith("java/util/") || type.startsWith("[") || isApplication.test(type) ? argument : argument.typed("");
  }

  /** Learns what a class puts into its fields when it is created. */
  void initialize(Visit from, ClassModel type, boolean isStatic) {
    String name = ClassIndex.name(type);
    if (!isStatic && instantiated.contains(name) || !initialized.add(name + isStatic)) {
      return;
    }
    for (MethodModel method : type.methods()) {
      if (method.methodName().equalsString(isStatic ? "<clinit>" : "<init>") && method.code().isPresent()) {
        Declared found = new Declared(type, method);
        visit(new Visit(this, found, found, from, true, Set.of(), null, null, false), List.of());
      }
    }
  }

  /**
   * Adds a finding.
   *
   * @param origin of what is random there, if it is known: who mends the first of its consequences mends them all
   */
  void report(Visit visit, Rule rule, String what, int line, boolean isWarnOnly, String origin) {
    // What is wrong with a suppression is not suppressed by it.
    Suppressions.Cover cover = rule == Rule.SUPPRESSION ? Suppressions.Cover.NONE : Suppressions.of(visit, rule);
    if (cover == Suppressions.Cover.FULL) {
      return;
    }
    Finding found = finding(visit, rule, what, line, visit.path(), isWarnOnly || cover == Suppressions.Cover.FORMER);
    Finding first = origin.isEmpty() ? found : consequences.putIfAbsent(rule + origin, found);
    if (first == null || first.place().equals(found.place())) {
      findings.merge(found.place(), found, Scan::firmer);
    } else if (first.isWarnOnly() && !found.isWarnOnly()) {
      findings.remove(first.place());
      consequences.put(rule + origin, found);
      findings.put(found.place(), found);
    }
  }

  /** A call that breaks a rule, where static fields are filled; null if that is meant to be there. */
  @Nullable Finding taint(Visit visit, KnownCalls.Broken broken, String what, int line) {
    return Suppressions.of(visit, broken.rule()) == Suppressions.Cover.FULL
        ? null
        : finding(visit, broken.rule(), what, line, "", broken.isWarnOnly());
  }

  /** Workflow code reads what depends on such a call: the call is what has to be mended. */
  void report(Visit reader, Finding taint, String field, boolean isWarnOnly) {
    Suppressions.Cover cover = Suppressions.of(reader, taint.rule());
    if (cover != Suppressions.Cover.FULL) {
      String what = taint.what() + " for " + field;
      boolean warns = isWarnOnly || reader.isWarnOnly() || cover == Suppressions.Cover.FORMER;
      Finding found =
          new Finding(
              taint.rule(), taint.owner(), taint.method(), taint.file(), taint.line(), what, reader.wholePath(), warns);
      findings.merge(found.place(), found, Scan::firmer);
    }
  }

  private static Finding finding(Visit visit, Rule rule, String what, int line, String path, boolean isWarnOnly) {
    ClassModel owner = visit.in().owner();
    String file = owner.findAttribute(Attributes.sourceFile()).map(each -> each.sourceFile().stringValue()).orElse("");
    return new Finding(rule, ClassIndex.name(owner), Suppressions.around(visit.in().method()), file, line, what, path, isWarnOnly);
  }

  private static Finding firmer(Finding one, Finding other) {
    return one.isWarnOnly() && !other.isWarnOnly() ? other : one;
  }
}
