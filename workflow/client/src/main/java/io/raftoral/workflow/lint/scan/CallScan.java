package io.raftoral.workflow.lint.scan;

import io.raftoral.workflow.bytecode.ClassIndex;
import io.raftoral.workflow.bytecode.ClassIndex.Declared;
import io.raftoral.workflow.lint.Rule;
import io.raftoral.workflow.lint.scan.MethodScan.Outcome;
import io.raftoral.workflow.lint.scan.Value.Degree;
import io.raftoral.workflow.lint.scan.Value.Identity;
import io.raftoral.workflow.lint.scan.Value.Known;
import io.raftoral.workflow.lint.scan.Value.Nondeterminism;
import java.lang.classfile.Opcode;
import java.lang.constant.DirectMethodHandleDesc;
import java.lang.constant.MethodTypeDesc;
import java.lang.reflect.AccessFlag;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Analyzes the calls in one method: checks the rules, tracks changes to arguments, and follows
 * callees. {@link Scan} defines the terms.
 */
final class CallScan {
  /** Matches methods that store a function argument without calling it. */
  private static final Pattern KEEPS =
      Pattern.compile("<init>|of|ofEntries|entry|asList|add.*|put.*|offer.*|push|set");

  private static final Set<String> OF_ALL_OBJECTS =
      Set.of("hashCode", "toString", "equals", "getClass");

  /** The functional interfaces that represent branches. */
  private static final Set<String> BRANCHES =
      Set.of("java/util/concurrent/Callable", "io/raftoral/workflow/BranchTask");

  private final Visit visit;
  private final Scan scan;
  private final UnorderedLoops loops;
  private final SinkChecks sinks;
  private final ReturnedValues results;
  private final Map<String, List<Integer>> captured = new HashMap<>();
  private final Set<String> done = new HashSet<>();
  private final Map<Integer, Nondeterminism> unorderedArguments = new HashMap<>();
  private final Map<String, Map<Integer, Nondeterminism>> left = new HashMap<>();
  private final Map<Integer, Integer> parameters;

  /** Whether the method starts parallel branches. */
  private boolean branches;

  private @Nullable Finding condition;

  /** The log level check that guards the current code, or null. */
  private @Nullable String level;

  /** Whether the present call is made by a method reference. */
  private boolean isReference;

  /**
   * Creates the scan for one method.
   *
   * @param parameters maps local variable slots to parameter indexes
   */
  CallScan(Visit visit, UnorderedLoops loops, Map<Integer, Integer> parameters) {
    this.visit = visit;
    this.parameters = parameters;
    this.loops = loops;
    scan = visit.scan();
    sinks = new SinkChecks(visit, loops);
    results = new ReturnedValues(scan, loops);
    level = visit.level();
  }

  SinkChecks sinks() {
    return sinks;
  }

  /**
   * Returns the arguments that the method has filled in a nondeterministic order, by parameter
   * index.
   */
  Map<Integer, Nondeterminism> unorderedArguments() {
    return unorderedArguments;
  }

  /**
   * Like {@link #unorderedArguments()}, for the captured values of lambdas that are declared
   * elsewhere.
   */
  Map<String, Map<Integer, Nondeterminism>> left() {
    return left;
  }

  /** Records the origins of a lambda's captured values. */
  void captured(Known.Lambda lambda, List<Integer> origins) {
    captured.put(lambda.site(), origins);
  }

  /**
   * Analyzes a call; returns what is known of its result, or of the new object.
   *
   * @param origins the variables that receiver and arguments were loaded from, or -1
   */
  Value invoke(MethodCall call, Opcode opcode, List<Integer> origins, Frame at, int line) {
    return invoke(call, opcode, origins, at, line, loops.each());
  }

  private Value invoke(
      MethodCall call,
      Opcode opcode,
      List<Integer> origins,
      Frame at,
      int line,
      @Nullable Nondeterminism each) {
    Value result =
        ReturnedValues.typed(
            call.name().equals("<init>") ? "L" + call.owner() + ";" : call.returned());
    if (CallKinds.isBody(call)) {
      call.arguments().stream().map(Value::lambda).forEach(this::exempt);
    }
    branches |= CallKinds.isParallel(call);
    if (CallKinds.isLog(call)) {
      return call.returned().equals("Z") ? result.known(new Known.Level(call.shown())) : result;
    }
    KnownCalls.Broken broken = CallRules.broken(scan, call);
    if (broken != null) {
      visit.report(broken.rule(), call.shown(), line, broken.isWarnOnly());
      Value made = result.nondeterminism(DefaultZone.made(call));
      return visit.quiet() ? made.tainted(scan.taint(visit, broken, call.shown(), line)) : made;
    }
    sinks.call(call, opcode, line, isReference);
    Declared found = scan.index().resolve(call.owner(), call.name(), call.descriptor());
    boolean isEffect = found != null && scan.isEffect(found) || CallKinds.isDurable(call);
    if (isEffect) {
      if (found != null && scan.isEffect(found) && !scan.effectsOfOthers().isWoven(found)) {
        visit.report(Rule.IO, "@SideEffect " + call.shown() + Advice.UNWOVEN, line, true);
      }
      if (level != null) {
        visit.report(Rule.ENVIRONMENT, call.shown() + Advice.AT_LEVEL + level, line, true);
      }
      sinks.effect(call, line, each);
    }
    Outcome called = isEffect ? null : callFunction(call, found, each);
    if (called != null) {
      markUnordered(called, List.of(), at);
      return results.ofApplication(call, result, called.result());
    }
    Nondeterminism random = apply(call, origins, at, line, each);
    Outcome outcome = found == null || isEffect ? null : follow(call, opcode, found, line, each);
    if (outcome != null) {
      markUnordered(outcome, origins, at);
      return results.ofApplication(call, result, outcome.result());
    }
    if (!ClassIndex.isPlatform(call.owner())) {
      call.arguments().forEach(argument -> scan.functions().escapes(argument.lambda()));
    }
    if (DefaultZone.isSet(call) && !origins.isEmpty()) {
      at.change(origins.getFirst(), known -> known.nondeterminism(null));
      scan.fields().settle(origins.getFirst());
    }
    fill(call, origins, at, each);
    markTainted(call, origins, at);
    Value known = isEffect ? result : count(call, origins, results.ofPlatform(call, result), each);
    return random == null
        ? known
        : known.nondeterminism(Nondeterminism.join(known.nondeterminism(), random.warnOnly()));
  }

  private void exempt(Known.@Nullable Lambda lambda) {
    if (lambda != null) {
      scan.exempt(lambda);
    }
  }

  /** Analyzes a string concatenation, including its implicit {@code toString()} calls. */
  Value concatenate(MethodTypeDesc type, List<Value> values) {
    for (int i = 0; i < values.size(); i++) {
      describe(ReturnedValues.typed(values.get(i), MethodScan.internal(type.parameterType(i))));
    }
    return results.concatenated(type, values);
  }

  private void describe(Value value) {
    if (scan.isApplication(value.type())) {
      MethodCall call =
          new MethodCall(value.type(), "toString", "()Ljava/lang/String;", value, List.of());
      Declared found = scan.index().resolve(call.owner(), call.name(), call.descriptor());
      if (found != null && scan.isApplication(ClassIndex.name(found.owner()))) {
        scan.visit(next(found, found, null, true), List.of(value.outside()));
      }
    }
  }

  private Visit next(
      Declared found, Declared around, @Nullable Nondeterminism each, boolean isWarnOnly) {
    return new Visit(
        scan,
        found,
        around,
        visit,
        visit.quiet(),
        Suppressions.forCallees(found, visit.allowed()),
        each,
        level,
        visit.isWarnOnly() || isWarnOnly);
  }

  private @Nullable Outcome follow(
      MethodCall call, Opcode opcode, Declared found, int line, @Nullable Nondeterminism each) {
    if (call.name().equals("<init>") && scan.isApplication(call.owner())) {
      scan.instantiate(call.owner());
    }
    String declaring = ClassIndex.name(found.owner());
    List<Value> known = new ArrayList<>();
    if (call.receiver() != null || call.name().equals("<init>")) {
      known.add(call.receiver() == null ? Value.ANY : call.receiver().outside());
    }
    call.arguments().forEach(argument -> known.add(argument.outside()));
    if (!scan.isApplication(declaring)) {
      return followPlatform(call, declaring, known, line, each);
    }
    boolean isConstructor = call.name().equals("<init>");
    // An object created for one element is not shared between iterations.
    Nondeterminism around = isConstructor ? null : each;
    if (isConstructor) {
      known.replaceAll(
          value ->
              value.nondeterminism() == null
                  ? value
                  : value.nondeterminism(value.nondeterminism().warnOnly()));
    }
    Outcome outcome =
        scan.isOpen(found) ? scan.visit(next(found, found, around, false), known) : null;
    boolean isVirtual = opcode == Opcode.INVOKEVIRTUAL || opcode == Opcode.INVOKEINTERFACE;
    for (Declared other : isVirtual ? scan.overriding(call, found) : List.<Declared>of()) {
      Outcome more = scan.visit(next(other, other, around, false), known);
      outcome =
          outcome == null
              ? more
              : new Outcome(
                  outcome.result().join(more.result()),
                  outcome.unorderedArguments(),
                  outcome.left());
    }
    return outcome == null ? Outcome.UNKNOWN : outcome;
  }

  /** Analyzes a call of a JDK or library method, which the application may implement. */
  private @Nullable Outcome followPlatform(
      MethodCall call,
      String declaring,
      List<Value> known,
      int line,
      @Nullable Nondeterminism each) {
    boolean isText = OF_ALL_OBJECTS.contains(call.name());
    if (!declaring.equals(call.owner()) && !isText) {
      // An application class may inherit the method from the JDK: new MyThread().start().
      KnownCalls.Broken broken = scan.broken(declaring, call.name(), call.descriptor());
      if (broken != null) {
        visit.report(broken.rule(), call.shown(), line, broken.isWarnOnly());
      }
    }
    Value receiver = call.receiver();
    if (receiver == null || !scan.isApplication(receiver.type()) || call.name().equals("<init>")) {
      return null;
    }
    Declared own = scan.index().resolve(receiver.type(), call.name(), call.descriptor());
    return own != null && scan.isApplication(ClassIndex.name(own.owner())) && scan.isOpen(own)
        ? scan.visit(next(own, own, each, true), known)
        : null;
  }

  private void markUnordered(Outcome outcome, List<Integer> origins, Frame at) {
    outcome
        .unorderedArguments()
        .forEach(
            (index, nondeterminism) -> {
              if (index < origins.size()) {
                markUnordered(origins.get(index), nondeterminism.warnOnly(), at);
              }
            });
    outcome
        .left()
        .forEach(
            (site, all) ->
                all.forEach(
                    (index, nondeterminism) -> markUnordered(site, index, nondeterminism, at)));
  }

  /** Records that a lambda has filled a captured collection in a nondeterministic order. */
  private void markUnordered(String site, int index, Nondeterminism nondeterminism, Frame at) {
    List<Integer> from = captured.get(site);
    if (from == null) {
      left.computeIfAbsent(site, any -> new HashMap<>()).put(index, nondeterminism);
    } else if (index < from.size()) {
      markUnordered(from.get(index), nondeterminism.warnOnly(), at);
    }
  }

  private void markUnordered(int origin, Nondeterminism nondeterminism, Frame at) {
    if (origin >= 0) {
      at.change(
          origin,
          known ->
              known.nondeterminism(Nondeterminism.join(known.nondeterminism(), nondeterminism)));
      Integer parameter = parameters.get(origin);
      if (parameter != null) {
        unorderedArguments.put(parameter, nondeterminism);
      }
    }
  }

  /**
   * Analyzes the callbacks of a JDK method, which may run once per element.
   *
   * @return the nondeterminism of their results, or null
   */
  private @Nullable Nondeterminism apply(
      MethodCall call, List<Integer> origins, Frame at, int line, @Nullable Nondeterminism each) {
    if (!ClassIndex.isPlatform(call.owner())) {
      return null;
    }
    if (KEEPS.matcher(call.name()).matches()) {
      call.arguments().forEach(argument -> keep(argument.lambda()));
      return null;
    }
    Nondeterminism known = IterationOrder.nondeterminism(call.owner(), call.receiver());
    Nondeterminism nondeterminism = known == null ? null : known.from(visit.key() + ":" + line);
    boolean isForOne = call.name().startsWith("compute") || call.name().equals("merge");
    boolean isLast = call.name().startsWith("forEach");
    Nondeterminism random = null;
    for (Value argument : call.arguments()) {
      Known.Lambda lambda = argument.lambda();
      if (lambda != null && !scan.isExempt(lambda)) {
        done.add(lambda.site());
        String given = call.receiver() == null ? null : call.receiver().given();
        Nondeterminism inner = call.receiver() == null ? null : call.receiver().inner();
        Outcome outcome =
            run(
                lambda,
                line,
                nondeterminism == null || isForOne ? each : nondeterminism.as(Degree.CHOICE),
                given,
                inner,
                at);
        if (isForOne && !origins.isEmpty()) {
          contain(origins.getFirst(), Nested.put(outcome.result()), at);
        }
        outcome
            .unorderedArguments()
            .forEach((index, lastly) -> markUnordered(lambda.site(), index, lastly, at));
        markUnordered(new Outcome(Value.ANY, Map.of(), outcome.left()), List.of(), at);
        random =
            outcome.result().isChosen()
                ? Nondeterminism.join(random, outcome.result().nondeterminism())
                : random;
      } else if (isLast && nondeterminism != null) {
        visit.report(nondeterminism, call.shown() + " on " + nondeterminism.source(), line);
      }
    }
    return random;
  }

  /**
   * Analyzes a call through a functional interface.
   *
   * @return null for any other call, or if the target is unknown
   */
  private @Nullable Outcome callFunction(
      MethodCall call, @Nullable Declared found, @Nullable Nondeterminism each) {
    Value receiver = call.receiver();
    if (receiver == null || found == null || !found.method().flags().has(AccessFlag.ABSTRACT)) {
      return null;
    }
    Known.Lambda lambda = receiver.lambda();
    if (lambda == null) {
      scan.functions().callUnknown(call, visit, each);
      return null;
    }
    if (scan.isExempt(lambda)) {
      return null;
    }
    Outcome outcome = scan.functions().call(lambda, call.arguments(), visit, each);
    Map<String, Map<Integer, Nondeterminism>> all = new HashMap<>(outcome.left());
    all.put(lambda.site(), outcome.unorderedArguments());
    return new Outcome(outcome.result(), Map.of(), all);
  }

  private void keep(Known.@Nullable Lambda lambda) {
    scan.functions().keep(lambda);
    if (lambda != null && BRANCHES.contains(lambda.function())) {
      scan.functions().escapes(lambda);
    }
  }

  /** Analyzes the body of a lambda for which no call was found. */
  void body(Known.Lambda lambda, int line) {
    if (!scan.isExempt(lambda)
        && !done.contains(lambda.site())
        && scan.functions().mayBeCalled(lambda)) {
      run(lambda, line, visit.each(), null, null, new Frame());
    }
  }

  /**
   * Analyzes a call of a lambda.
   *
   * @param each the unordered iteration that calls it, or null
   * @param given the element type, if the elements were injected into the workflow's constructor
   * @param inner the nondeterminism of elements that are themselves collections
   */
  private Outcome run(
      Known.Lambda lambda,
      int line,
      @Nullable Nondeterminism each,
      @Nullable String given,
      @Nullable Nondeterminism inner,
      Frame at) {
    boolean isBranch =
        lambda.function().equals("io/raftoral/workflow/BranchTask")
            || branches && BRANCHES.contains(lambda.function());
    List<Value> known = new ArrayList<>();
    for (Value value : lambda.captured()) {
      known.add(isBranch ? value.shared() : value);
    }
    String element = each == null ? "" : UnorderedLoops.ELEMENT;
    for (String type : lambda.parameters()) {
      Value parameter =
          ReturnedValues.typed(type.length() > 1 && !type.startsWith("[") ? "L" + type + ";" : type)
              .at(element);
      parameter = type.startsWith("java/util/") ? Nested.taken(parameter, inner) : parameter;
      known.add(given == null ? parameter : scan.services().cast(parameter.given(given)));
    }
    return perform(lambda, known, line, each, at);
  }

  /**
   * Analyzes a lambda's body or a method reference's target.
   *
   * @param known the captured values, followed by the arguments
   */
  Outcome perform(
      Known.Lambda lambda, List<Value> known, int line, @Nullable Nondeterminism each, Frame at) {
    DirectMethodHandleDesc target = lambda.target();
    String owner = MethodScan.internal(target.owner());
    if (target.methodName().startsWith("lambda$")) {
      Declared found = scan.index().resolve(owner, target.methodName(), target.lookupDescriptor());
      return found == null
          ? Outcome.UNKNOWN
          : scan.visit(next(found, visit.around(), each, false), known);
    }
    boolean isStatic =
        switch (target.kind()) {
          case STATIC, INTERFACE_STATIC, CONSTRUCTOR -> true;
          default -> false;
        };
    Value receiver = isStatic ? null : known.isEmpty() ? Value.ANY : known.removeFirst();
    boolean isInterface = target.isOwnerInterface();
    Opcode opcode =
        isStatic
            ? Opcode.INVOKESTATIC
            : isInterface ? Opcode.INVOKEINTERFACE : Opcode.INVOKEVIRTUAL;
    MethodCall call =
        new MethodCall(owner, target.methodName(), target.lookupDescriptor(), receiver, known);
    List<Integer> origins = new ArrayList<>(captured.getOrDefault(lambda.site(), List.of()));
    while (origins.size() <= known.size()) {
      origins.add(-1);
    }
    isReference = true;
    Value result = invoke(call, opcode, origins, at, line, each);
    isReference = false;
    return Outcome.of(result);
  }

  /** Taints an object that a static initializer mutates depending on a rule violation. */
  private void markTainted(MethodCall call, List<Integer> origins, Frame at) {
    Value receiver = call.receiver();
    if (!visit.quiet()
        || receiver == null
        || !CallRules.isChange(call) && !call.name().startsWith("load")) {
      return;
    }
    Finding taint = condition;
    for (Value argument : call.arguments()) {
      taint = Finding.join(taint, argument.taint());
    }
    Finding found = taint;
    if (found != null && !origins.isEmpty()) {
      if (origins.getFirst() >= 0) {
        at.change(
            origins.getFirst(),
            known -> known.tainted(Finding.join(known.taint(), found.warnOnly())));
      } else if (receiver.place().startsWith("f")) {
        scan.fields().markTainted(receiver.place().substring(1), found.warnOnly());
      }
    }
  }

  /** Sets the taint of the condition that guards the current code. */
  void under(@Nullable Finding taint) {
    condition = taint;
  }

  /** Sets the log level check that guards the current code; null clears it. */
  void atLevel(@Nullable String question) {
    level = question == null ? visit.level() : question;
  }

  @Nullable String level() {
    return level;
  }

  /**
   * Tracks an insertion into a collection or string builder, whose order or value may be
   * nondeterministic.
   */
  private void fill(
      MethodCall call, List<Integer> origins, Frame at, @Nullable Nondeterminism each) {
    Value receiver = call.receiver();
    boolean isSort = call.name().equals("sort");
    if (isSort && call.last().known() == Known.Ties.TIES) {
      return;
    }
    if (isSort && !origins.isEmpty()) {
      int origin = origins.getFirst();
      if (origin >= 0 && !at.local(origin).isChosen()) {
        at.change(origin, known -> known.ordered(true));
      }
      return;
    }
    if (receiver == null || origins.isEmpty() || !CallRules.isGrowth(call)) {
      return;
    }
    int origin = origins.getFirst();
    boolean isText = CallRules.isText(call);
    boolean isOfObject = call.descriptor().contains("Ljava/lang/Object;");
    boolean isSorted = IterationOrder.isSorted(receiver, call.owner());
    boolean isByTies = receiver.known() == Known.Ties.TIES;
    Nondeterminism nondeterminism = null;
    Nondeterminism inside = null;
    Identity contents = Identity.NONE;
    for (Value argument : call.arguments()) {
      contents =
          contents.join(
              isText || argument.type().startsWith("java/util/")
                  ? argument.identity()
                  : scan.identity(argument));
      inside =
          Nondeterminism.join(
              inside, call.name().endsWith("All") ? argument.inner() : Nested.put(argument));
      Nondeterminism given =
          isText && isOfObject ? results.text(argument) : argument.nondeterminism();
      if (given != null
          && (given.degree() == Degree.CHOICE || !isSorted && call.name().endsWith("All"))) {
        Nondeterminism put =
            isText ? given.as(Degree.CHOICE) : IterationOrder.atLeast(given, Degree.SEQUENCE);
        nondeterminism = Nondeterminism.join(nondeterminism, isByTies ? put.warnOnly() : put);
      }
    }
    int around = Frame.around(origin);
    boolean isOutside =
        around >= 0
            ? loops.isOutside(around, receiver.at(""))
            : origin >= 0 ? loops.isOutside(origin, receiver) : receiver.place().startsWith("f");
    boolean isInSequence = CallRules.isInSequence(receiver, call);
    if (each != null && isOutside && isByTies) {
      nondeterminism = Nondeterminism.join(nondeterminism, each.as(Degree.SEQUENCE).warnOnly());
    } else if (each != null && isOutside && !isSorted && isInSequence) {
      nondeterminism =
          Nondeterminism.join(nondeterminism, each.as(isText ? Degree.CHOICE : Degree.SEQUENCE));
    } else if (each != null && isOutside && loops.isNumbered(call.arguments(), origin)) {
      nondeterminism = Nondeterminism.join(nondeterminism, each.as(Degree.CHOICE).warnOnly());
    }
    if (!isText && !contents.equals(Identity.NONE)) {
      Identity all = contents;
      at.change(origin, known -> known.with(known.identity().join(all)));
      scan.fields().change(origin, known -> known.with(known.identity().join(all)));
    }
    contain(origin, isText ? null : inside, at);
    contain(around, nondeterminism, at);
    if (nondeterminism != null) {
      markUnordered(origin, nondeterminism, at);
      if (origin < 0 && receiver.place().startsWith("f")) {
        scan.fields().markUnordered(receiver.place().substring(1), nondeterminism);
      }
    }
  }

  /** Tracks counter values, which reveal the iteration order. */
  private Value count(
      MethodCall call, List<Integer> origins, Value result, @Nullable Nondeterminism each) {
    Value receiver = call.receiver();
    int origin = origins.isEmpty() ? -1 : origins.getFirst();
    if (each == null || receiver == null) {
      return result;
    }
    return !isOlder(origin, receiver)
        ? result
        : CallRules.isCount(call)
            ? UnorderedLoops.counted(result)
            : call.name().equals("size") ? UnorderedLoops.size(result, origin) : result;
  }

  /**
   * Whether an object existed before the current iteration. In a lambda, this holds for the values
   * passed in.
   */
  boolean isOlder(int origin, Value object) {
    return origin != -1
        && loops.isOutside(origin, object)
        && (loops.isInside() || origin < 0 || parameters.containsKey(origin));
  }

  /** Records that a collection now contains a nondeterministic collection. */
  private void contain(int origin, @Nullable Nondeterminism inside, Frame at) {
    if (inside != null) {
      at.change(origin, known -> known.containing(inside.warnOnly()));
      scan.fields().change(origin, known -> known.containing(inside.warnOnly()));
    }
  }
}
