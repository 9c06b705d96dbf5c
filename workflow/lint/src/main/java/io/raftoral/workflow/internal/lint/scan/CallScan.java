package io.raftoral.workflow.internal.lint.scan;

import io.raftoral.workflow.internal.bytecode.ClassIndex;
import io.raftoral.workflow.internal.bytecode.ClassIndex.Declared;
import io.raftoral.workflow.internal.lint.scan.MethodScan.Outcome;
import io.raftoral.workflow.internal.lint.scan.Value.Degree;
import io.raftoral.workflow.internal.lint.scan.Value.Identity;
import io.raftoral.workflow.internal.lint.scan.Value.Known;
import io.raftoral.workflow.internal.lint.scan.Value.Nondeterminism;
import io.raftoral.workflow.lint.Rule;
import java.lang.classfile.ClassModel;
import java.lang.classfile.MethodModel;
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
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Analyzes the calls in one method: checks the rules, tracks changes to arguments, and follows
 * callees. {@link Scan} defines the terms.
 */
final class CallScan {
  /** Matches methods that store a function argument without calling it. */
  private static final Pattern STORING_METHODS =
      Pattern.compile("<init>|of|ofEntries|entry|asList|add.*|put.*|offer.*|push|set");

  private static final Set<String> OBJECT_METHODS =
      Set.of("hashCode", "toString", "equals", "getClass");

  /** The functional interfaces that represent branches. */
  private static final Set<String> BRANCHES =
      Set.of("java/util/concurrent/Callable", "io/raftoral/workflow/BranchTask");

  private static final Pattern CALLBACKS =
      Pattern.compile(
          "java/util/(function/.*|Comparator)|io/raftoral/workflow/(BranchTask|(Saga|Shielded)[$].*)");

  private final Visit visit;
  private final Scan scan;
  private final UnorderedLoops loops;
  private final SinkChecks sinks;
  private final ReturnedValues results;
  private final Map<String, List<Integer>> captureOrigins = new HashMap<>();
  private final Set<String> scannedLambdas = new HashSet<>();
  private final Map<Integer, Nondeterminism> unorderedArguments = new HashMap<>();
  private final Map<String, Map<Integer, Nondeterminism>> unorderedCaptures = new HashMap<>();
  private final Map<Integer, Integer> parameters;

  /** Whether the method starts parallel branches. */
  private boolean startsBranches;

  private @Nullable Finding conditionTaint;

  /** The log level check that guards the current code, or null. */
  private @Nullable String level;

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
  Map<String, Map<Integer, Nondeterminism>> unorderedCaptures() {
    return unorderedCaptures;
  }

  /** Records the origins of a lambda's captured values. */
  void captured(Known.Lambda lambda, List<Integer> origins) {
    captureOrigins.put(lambda.site(), origins);
  }

  /**
   * Analyzes a call; returns what is known of its result, or of the new object.
   *
   * @param origins the variables that receiver and arguments were loaded from, or -1
   */
  Value invoke(MethodCall call, Opcode opcode, List<Integer> origins, Frame frame, int line) {
    return invoke(call, opcode, origins, frame, line, loops.each());
  }

  private Value invoke(
      MethodCall call,
      Opcode opcode,
      List<Integer> origins,
      Frame frame,
      int line,
      @Nullable Nondeterminism each) {
    Value result =
        ReturnedValues.typed(
            call.name().equals("<init>") ? "L" + call.owner() + ";" : call.returned());
    if (CallKinds.isBody(call)) {
      call.arguments().stream().map(Value::lambda).forEach(this::exempt);
    }
    startsBranches |= CallKinds.isParallel(call);
    if (CallKinds.isLog(call)) {
      return call.returned().equals("Z") ? result.known(new Known.Level(call.shown())) : result;
    }
    Rule violation = CallRules.broken(scan, call);
    if (violation != null) {
      visit.report(violation, call.shown(), line);
      Value newValue = result.nondeterminism(DefaultZone.ofNewFormat(call));
      return visit.inInitializer()
          ? newValue.tainted(scan.taint(visit, violation, call.shown(), line))
          : newValue;
    }
    sinks.call(call, opcode, line);
    Declared callee = scan.index().resolve(call.owner(), call.name(), call.descriptor());
    boolean isEffect = callee != null && scan.isEffect(callee) || CallKinds.isDurable(call);
    if (isEffect) {
      if (callee != null && scan.isEffect(callee)) {
        scan.onEffect(visit, call, callee, line);
      }
      if (callee != null
          && scan.isEffect(callee)
          && scan.effectVisibility().bypassesCopy(visit, callee)) {
        visit.report(Rule.IO, "@SideEffect " + call.shown() + Advice.IN_ORIGINAL, line);
      }
      if (callee != null
          && scan.isEffect(callee)
          && !scan.effectVisibility().weavesCalls()
          && !scan.effectVisibility().isWoven(callee)) {
        visit.report(Rule.IO, "@SideEffect " + call.shown() + Advice.UNWOVEN, line);
      }
      if (level != null) {
        visit.report(Rule.ENVIRONMENT, call.shown() + Advice.GUARDED_BY_LOG_LEVEL + level, line);
      }
      sinks.effect(call, line, each);
    }
    scanFunctionObjects(call, line, each);
    Outcome functionOutcome = isEffect ? null : callFunction(call, callee, each);
    if (functionOutcome != null) {
      markUnordered(functionOutcome, List.of(), frame);
      return results.ofApplication(call, result, functionOutcome.result());
    }
    Nondeterminism callbackNondeterminism = scanCallbacks(call, origins, frame, line, each);
    Outcome outcome = callee == null || isEffect ? null : follow(call, opcode, callee, line, each);
    if (outcome != null) {
      markUnordered(outcome, origins, frame);
      return results.ofApplication(call, result, outcome.result());
    }
    if (!ClassIndex.isPlatform(call.owner())) {
      call.arguments().forEach(argument -> scan.functions().escapes(argument.lambda()));
    }
    if (DefaultZone.isSet(call) && !origins.isEmpty()) {
      frame.change(origins.getFirst(), known -> known.nondeterminism(null));
      scan.fields().markZoneSet(origins.getFirst());
    }
    trackInsertion(call, origins, frame, each);
    markTainted(call, origins, frame);
    Value known =
        isEffect ? result : trackCounter(call, origins, results.ofPlatform(call, result), each);
    return callbackNondeterminism == null
        ? known
        : known.nondeterminism(Nondeterminism.join(known.nondeterminism(), callbackNondeterminism));
  }

  /** Analyzes the functions that the workflow API or the JDK calls, other than known lambdas. */
  private void scanFunctionObjects(MethodCall call, int line, @Nullable Nondeterminism each) {
    if (CallKinds.isParallel(call) && call.descriptor().startsWith("(Ljava/util/List;")) {
      scanFunctionObject("java/util/concurrent/Callable", Value.ANY, line, each);
    }
    boolean isApi = CallKinds.isDurable(call) && !CallKinds.isBody(call);
    if (!isApi
        && (!ClassIndex.isPlatform(call.owner())
            || STORING_METHODS.matcher(call.name()).matches())) {
      return;
    }
    for (int i = 0; i < call.arguments().size(); i++) {
      Value argument = call.argument(i);
      if (argument.lambda() == null && (isApi || scan.isApplication(argument.type()))) {
        var types = MethodTypeDesc.ofDescriptor(call.descriptor()).parameterList();
        String type = i < types.size() ? ClassIndex.internal(types.get(i)) : "";
        if (CALLBACKS.matcher(type).matches()) {
          scanFunctionObject(type, argument, line, each);
        }
      }
    }
  }

  private void scanFunctionObject(
      String type, Value object, int line, @Nullable Nondeterminism each) {
    ClassModel model = scan.index().find(type);
    if (model == null || !scan.onFunctionObject(type, object)) {
      return;
    }
    String owner = scan.isApplication(object.type()) ? object.type() : type;
    for (MethodModel method : model.methods()) {
      MethodCall call =
          new MethodCall(
              owner,
              method.methodName().stringValue(),
              method.methodType().stringValue(),
              object,
              List.of());
      Declared callee = scan.index().resolve(owner, call.name(), call.descriptor());
      if (callee == null || method.code().isPresent() || OBJECT_METHODS.contains(call.name())) {
        continue;
      }
      callFunction(call, callee, each);
      for (Declared target :
          Stream.concat(Stream.of(callee), scan.overriding(call, callee).stream()).toList()) {
        if (scan.isEffect(target) && !scan.effectVisibility().isWoven(target)) {
          visit.report(Rule.IO, "@SideEffect " + call.shown() + Advice.UNWOVEN_CALLER, line);
        }
        scan.visit(calleeVisit(target, target, each), List.of(object.outside()));
      }
    }
  }

  private void exempt(Known.@Nullable Lambda lambda) {
    if (lambda != null) {
      scan.exempt(lambda);
    }
  }

  /** Analyzes a string concatenation, including its implicit {@code toString()} calls. */
  Value concatenate(MethodTypeDesc type, List<Value> values) {
    for (int i = 0; i < values.size(); i++) {
      scanToString(ReturnedValues.typed(values.get(i), ClassIndex.internal(type.parameterType(i))));
    }
    return results.concatenated(type, values);
  }

  private void scanToString(Value value) {
    if (scan.isApplication(value.type())) {
      MethodCall call =
          new MethodCall(value.type(), "toString", "()Ljava/lang/String;", value, List.of());
      Declared callee = scan.index().resolve(call.owner(), call.name(), call.descriptor());
      if (callee != null && scan.isApplication(ClassIndex.name(callee.owner()))) {
        scan.visit(calleeVisit(callee, callee, null), List.of(value.outside()));
      }
    }
  }

  private Visit calleeVisit(Declared callee, Declared around, @Nullable Nondeterminism each) {
    return new Visit(
        scan,
        callee,
        around,
        visit,
        visit.inInitializer(),
        Suppressions.forCallees(callee, visit.allowed()),
        each,
        level,
        scan.effectVisibility().callsOriginal(visit, callee));
  }

  private @Nullable Outcome follow(
      MethodCall call, Opcode opcode, Declared callee, int line, @Nullable Nondeterminism each) {
    if (call.name().equals("<init>") && scan.isApplication(call.owner())) {
      scan.instantiate(call.owner());
    }
    String declaring = ClassIndex.name(callee.owner());
    List<Value> operands = new ArrayList<>();
    if (call.receiver() != null || call.name().equals("<init>")) {
      operands.add(call.receiver() == null ? Value.ANY : call.receiver().outside());
    }
    call.arguments().forEach(argument -> operands.add(argument.outside()));
    if (!scan.isApplication(declaring)) {
      return followPlatform(call, declaring, operands, line, each);
    }
    boolean isConstructor = call.name().equals("<init>");
    // An object created for one element is not shared between iterations.
    Nondeterminism enclosingIteration = isConstructor ? null : each;
    Outcome outcome =
        scan.isScannable(callee)
            ? scan.visit(calleeVisit(callee, callee, enclosingIteration), operands)
            : null;
    boolean isVirtual = opcode == Opcode.INVOKEVIRTUAL || opcode == Opcode.INVOKEINTERFACE;
    for (Declared other : isVirtual ? scan.overriding(call, callee) : List.<Declared>of()) {
      if (scan.effectVisibility().weavesCalls()
          && scan.isEffect(other)
          && !scan.effectVisibility().isWoven(other)) {
        visit.report(Rule.IO, "@SideEffect " + call.shown() + Advice.NOT_ON_DECLARED_TYPE, line);
      }
      Outcome more = scan.visit(calleeVisit(other, other, enclosingIteration), operands);
      outcome =
          outcome == null
              ? more
              : new Outcome(
                  outcome.result().join(more.result()),
                  outcome.unorderedArguments(),
                  outcome.unorderedCaptures());
    }
    return outcome == null ? Outcome.UNKNOWN : outcome;
  }

  /** Analyzes a call of a JDK or library method, which the application may implement. */
  private @Nullable Outcome followPlatform(
      MethodCall call,
      String declaring,
      List<Value> operands,
      int line,
      @Nullable Nondeterminism each) {
    boolean isObjectMethod = OBJECT_METHODS.contains(call.name());
    if (!declaring.equals(call.owner()) && !isObjectMethod) {
      // An application class may inherit the method from the JDK: new MyThread().start().
      Rule violation = scan.broken(declaring, call.name(), call.descriptor());
      if (violation != null) {
        visit.report(violation, call.shown(), line);
      }
    }
    Value receiver = call.receiver();
    if (receiver == null || !scan.isApplication(receiver.type()) || call.name().equals("<init>")) {
      return null;
    }
    Declared implementation = scan.index().resolve(receiver.type(), call.name(), call.descriptor());
    return implementation != null
            && scan.isApplication(ClassIndex.name(implementation.owner()))
            && scan.isScannable(implementation)
        ? scan.visit(calleeVisit(implementation, implementation, each), operands)
        : null;
  }

  private void markUnordered(Outcome outcome, List<Integer> origins, Frame frame) {
    outcome
        .unorderedArguments()
        .forEach((index, nondeterminism) -> {
          if (index < origins.size()) {
            markUnordered(origins.get(index), nondeterminism, frame);
          }
        });
    outcome
        .unorderedCaptures()
        .forEach((site, all) ->
            all.forEach(
                (index, nondeterminism) -> markUnordered(site, index, nondeterminism, frame)));
  }

  /** Records that a lambda has filled a captured collection in a nondeterministic order. */
  private void markUnordered(String site, int index, Nondeterminism nondeterminism, Frame frame) {
    List<Integer> from = captureOrigins.get(site);
    if (from == null) {
      unorderedCaptures.computeIfAbsent(site, any -> new HashMap<>()).put(index, nondeterminism);
    } else if (index < from.size()) {
      markUnordered(from.get(index), nondeterminism, frame);
    }
  }

  private void markUnordered(int origin, Nondeterminism nondeterminism, Frame frame) {
    if (origin >= 0) {
      frame.change(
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
  private @Nullable Nondeterminism scanCallbacks(
      MethodCall call,
      List<Integer> origins,
      Frame frame,
      int line,
      @Nullable Nondeterminism each) {
    if (!ClassIndex.isPlatform(call.owner())) {
      return null;
    }
    if (STORING_METHODS.matcher(call.name()).matches()) {
      call.arguments().forEach(argument -> keep(argument.lambda()));
      return null;
    }
    Nondeterminism known = IterationOrder.nondeterminism(call.owner(), call.receiver());
    Nondeterminism nondeterminism = known == null ? null : known.from(visit.key() + ":" + line);
    boolean isForSingleKey = call.name().startsWith("compute") || call.name().equals("merge");
    boolean isForEach = call.name().startsWith("forEach");
    Nondeterminism callbackNondeterminism = null;
    for (Value argument : call.arguments()) {
      Known.Lambda lambda = argument.lambda();
      if (lambda != null && !scan.isExempt(lambda)) {
        scannedLambdas.add(lambda.site());
        String given = call.receiver() == null ? null : call.receiver().injectedType();
        Nondeterminism inner = call.receiver() == null ? null : call.receiver().inner();
        Outcome outcome =
            run(
                lambda,
                line,
                nondeterminism == null || isForSingleKey ? each : nondeterminism.as(Degree.CHOICE),
                given,
                inner,
                frame);
        if (isForSingleKey && !origins.isEmpty()) {
          markNested(origins.getFirst(), Nested.gainedFrom(outcome.result()), frame);
        }
        outcome
            .unorderedArguments()
            .forEach(
                (index, captureOrder) -> markUnordered(lambda.site(), index, captureOrder, frame));
        markUnordered(
            new Outcome(Value.ANY, Map.of(), outcome.unorderedCaptures()), List.of(), frame);
        callbackNondeterminism =
            outcome.result().isOrderDependent()
                ? Nondeterminism.join(callbackNondeterminism, outcome.result().nondeterminism())
                : callbackNondeterminism;
      } else if (isForEach && nondeterminism != null) {
        visit.report(nondeterminism, call.shown() + " on " + nondeterminism.source(), line);
      }
    }
    return callbackNondeterminism;
  }

  /**
   * Analyzes a call through a functional interface.
   *
   * @return null for any other call, or if the target is unknown
   */
  private @Nullable Outcome callFunction(
      MethodCall call, @Nullable Declared callee, @Nullable Nondeterminism each) {
    Value receiver = call.receiver();
    if (receiver == null || callee == null || !callee.method().flags().has(AccessFlag.ABSTRACT)) {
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
    Map<String, Map<Integer, Nondeterminism>> all = new HashMap<>(outcome.unorderedCaptures());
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
        && !scannedLambdas.contains(lambda.site())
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
      Frame frame) {
    boolean isBranch =
        lambda.function().equals("io/raftoral/workflow/BranchTask")
            || startsBranches && BRANCHES.contains(lambda.function());
    List<Value> operands = new ArrayList<>();
    for (Value value : lambda.captured()) {
      operands.add(isBranch ? value.shared() : value);
    }
    String element = each == null ? "" : UnorderedLoops.ELEMENT;
    for (String type : lambda.parameters()) {
      Value parameter =
          ReturnedValues.typed(type.length() > 1 && !type.startsWith("[") ? "L" + type + ";" : type)
              .at(element);
      parameter = type.startsWith("java/util/") ? Nested.taken(parameter, inner) : parameter;
      operands.add(given == null ? parameter : scan.services().cast(parameter.injectedType(given)));
    }
    return perform(lambda, operands, line, each, frame);
  }

  /**
   * Analyzes a lambda's body or a method reference's target.
   *
   * @param operands the captured values, followed by the arguments
   */
  Outcome perform(
      Known.Lambda lambda,
      List<Value> operands,
      int line,
      @Nullable Nondeterminism each,
      Frame frame) {
    DirectMethodHandleDesc target = lambda.target();
    String owner = ClassIndex.internal(target.owner());
    if (target.methodName().startsWith("lambda$")) {
      Declared callee = scan.index().resolve(owner, target.methodName(), target.lookupDescriptor());
      return callee == null
          ? Outcome.UNKNOWN
          : scan.visit(calleeVisit(callee, visit.around(), each), operands);
    }
    boolean isStatic =
        switch (target.kind()) {
          case STATIC, INTERFACE_STATIC, CONSTRUCTOR -> true;
          default -> false;
        };
    Value receiver = isStatic ? null : operands.isEmpty() ? Value.ANY : operands.removeFirst();
    boolean isInterface = target.isOwnerInterface();
    Opcode opcode =
        isStatic
            ? Opcode.INVOKESTATIC
            : isInterface ? Opcode.INVOKEINTERFACE : Opcode.INVOKEVIRTUAL;
    MethodCall call =
        new MethodCall(owner, target.methodName(), target.lookupDescriptor(), receiver, operands);
    List<Integer> origins = new ArrayList<>(captureOrigins.getOrDefault(lambda.site(), List.of()));
    while (origins.size() <= operands.size()) {
      origins.add(-1);
    }

    Value result = invoke(call, opcode, origins, frame, line, each);

    return Outcome.of(result);
  }

  /** Taints an object that a static initializer mutates depending on a rule violation. */
  private void markTainted(MethodCall call, List<Integer> origins, Frame frame) {
    Value receiver = call.receiver();
    if (!visit.inInitializer()
        || receiver == null
        || !CallRules.isChange(call) && !call.name().startsWith("load")) {
      return;
    }
    Finding taint = conditionTaint;
    for (Value argument : call.arguments()) {
      taint = Finding.join(taint, argument.taint());
    }
    Finding combinedTaint = taint;
    if (combinedTaint != null && !origins.isEmpty()) {
      if (origins.getFirst() >= 0) {
        frame.change(
            origins.getFirst(), known -> known.tainted(Finding.join(known.taint(), combinedTaint)));
      } else if (receiver.place().startsWith("f")) {
        scan.fields().markTainted(receiver.place().substring(1), combinedTaint);
      }
    }
  }

  /** Sets the taint of the condition that guards the current code. */
  void setConditionTaint(@Nullable Finding taint) {
    conditionTaint = taint;
  }

  /** Sets the log level check that guards the current code; null clears it. */
  void atLevel(@Nullable String levelCheck) {
    level = levelCheck == null ? visit.level() : levelCheck;
  }

  @Nullable String level() {
    return level;
  }

  /**
   * Tracks an insertion into a collection or string builder, whose order or value may be
   * nondeterministic.
   */
  private void trackInsertion(
      MethodCall call, List<Integer> origins, Frame frame, @Nullable Nondeterminism each) {
    Value receiver = call.receiver();
    boolean isSort = call.name().equals("sort");
    if (isSort && call.last().known() == Known.Ties.TIES) {
      return;
    }
    if (isSort && !origins.isEmpty()) {
      int origin = origins.getFirst();
      if (origin >= 0 && !frame.local(origin).isOrderDependent()) {
        frame.change(origin, value -> value.ordered(true));
      }
      return;
    }
    if (receiver == null || origins.isEmpty() || !CallRules.isInsertion(call)) {
      return;
    }
    int origin = origins.getFirst();
    boolean isText = CallRules.isText(call);
    boolean isOfObject = call.descriptor().contains("Ljava/lang/Object;");
    boolean isSorted = IterationOrder.isSorted(receiver, call.owner());
    boolean comparatorHasTies = receiver.known() == Known.Ties.TIES;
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
              inside, call.name().endsWith("All") ? argument.inner() : Nested.gainedFrom(argument));
      Nondeterminism argumentOrder =
          isText && isOfObject ? results.text(argument) : argument.nondeterminism();
      if (argumentOrder != null
          && (argumentOrder.degree() == Degree.CHOICE
              || !isSorted && call.name().endsWith("All"))) {
        Nondeterminism resultingOrder =
            isText
                ? argumentOrder.as(Degree.CHOICE)
                : IterationOrder.atLeast(argumentOrder, Degree.SEQUENCE);
        nondeterminism = Nondeterminism.join(nondeterminism, resultingOrder);
      }
    }
    int outerOrigin = Frame.collectionOrigin(origin);
    boolean isOutside =
        outerOrigin >= 0
            ? loops.isOutside(outerOrigin, receiver.at(""))
            : origin >= 0 ? loops.isOutside(origin, receiver) : receiver.place().startsWith("f");
    boolean isInSequence = CallRules.isInSequence(receiver, call);
    if (each != null && isOutside && comparatorHasTies) {
      nondeterminism = Nondeterminism.join(nondeterminism, each.as(Degree.SEQUENCE));
    } else if (each != null && isOutside && !isSorted && isInSequence) {
      nondeterminism =
          Nondeterminism.join(nondeterminism, each.as(isText ? Degree.CHOICE : Degree.SEQUENCE));
    } else if (each != null && isOutside && loops.isNumbered(call.arguments(), origin)) {
      nondeterminism = Nondeterminism.join(nondeterminism, each.as(Degree.CHOICE));
    }
    if (!isText && !contents.equals(Identity.NONE)) {
      Identity all = contents;
      frame.change(origin, value -> value.with(value.identity().join(all)));
      scan.fields().change(origin, value -> value.with(value.identity().join(all)));
    }
    markNested(origin, isText ? null : inside, frame);
    markNested(outerOrigin, nondeterminism, frame);
    if (nondeterminism != null) {
      markUnordered(origin, nondeterminism, frame);
      if (origin < 0 && receiver.place().startsWith("f")) {
        scan.fields().markUnordered(receiver.place().substring(1), nondeterminism);
      }
    }
  }

  /** Tracks counter values, which reveal the iteration order. */
  private Value trackCounter(
      MethodCall call, List<Integer> origins, Value result, @Nullable Nondeterminism each) {
    Value receiver = call.receiver();
    int origin = origins.isEmpty() ? -1 : origins.getFirst();
    if (each == null || receiver == null) {
      return result;
    }
    return !predatesIteration(origin, receiver)
        ? result
        : CallRules.isCount(call)
            ? UnorderedLoops.counted(result)
            : call.name().equals("size") ? UnorderedLoops.size(result, origin) : result;
  }

  /**
   * Whether an object existed before the current iteration. In a lambda, this holds for the values
   * passed in.
   */
  boolean predatesIteration(int origin, Value object) {
    return origin != -1
        && loops.isOutside(origin, object)
        && (loops.isInside() || origin < 0 || parameters.containsKey(origin));
  }

  /** Records that a collection now contains a nondeterministic collection. */
  private void markNested(int origin, @Nullable Nondeterminism inside, Frame frame) {
    if (inside != null) {
      frame.change(origin, known -> known.containing(inside));
      scan.fields().change(origin, known -> known.containing(inside));
    }
  }
}
