package io.raftoral.workflow.internal.bytecode;

import io.raftoral.workflow.internal.base.LambdaSites;
import io.raftoral.workflow.internal.support.ClassSource;
import java.io.UncheckedIOException;
import java.lang.classfile.Attributes;
import java.lang.classfile.ClassFile;
import java.lang.classfile.ClassModel;
import java.lang.classfile.CodeElement;
import java.lang.classfile.CodeModel;
import java.lang.classfile.Instruction;
import java.lang.classfile.MethodModel;
import java.lang.classfile.instruction.ConstantInstruction;
import java.lang.classfile.instruction.FieldInstruction;
import java.lang.classfile.instruction.InvokeDynamicInstruction;
import java.lang.classfile.instruction.InvokeInstruction;
import java.lang.classfile.instruction.LineNumber;
import java.lang.classfile.instruction.NewObjectInstruction;
import java.lang.classfile.instruction.StoreInstruction;
import java.lang.constant.ConstantDesc;
import java.lang.constant.DirectMethodHandleDesc;
import java.lang.reflect.AccessFlag;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Finds the version markers of a workflow: the calls of {@code changed} and {@code version} with
 * constant arguments.
 *
 * <p>The scan follows calls method by method, because a marker that another workflow already has
 * must not count as deployed for this one. It stays within the application's packages, as {@link
 * CodeFingerprint} does, and includes every method of a class that the code instantiates. It cannot
 * see an implementation that is injected behind an interface.
 */
public final class MarkerScanner {
  /**
   * The maximum number of markers that a workflow type announces to the cluster. Further markers
   * are omitted, like those whose IDs are computed at run time.
   */
  static final int MAX_MARKERS = 256;

  private static final int MAX_CLASSES = 500;
  private static final int MAX_ID_CHARS = 128;
  private static final String WORKFLOW_CODE = "Lio/raftoral/workflow/WorkflowCode;";
  private static final String WORKFLOW_ANNOTATION =
      "Lio/raftoral/workflow/annotation/DistributedWorkflow;";

  /** Matches the classes that receive no messages. Functions may be the application's. */
  private static final Pattern PASSIVE_LIBRARIES =
      Pattern.compile(
          "java/(?!util/function/|lang/Runnable|util/concurrent/Callable).*|kotlin/(?!jvm/functions/).*"
              + "|org/slf4j/.*|io/raftoral/workflow/(internal/.*|[^/]*)|\\[.*");

  static final Set<String> MARKER_OWNERS =
      Set.of("io/raftoral/workflow/Workflow", "io/raftoral/workflow/WorkflowContext");

  private static final ClassValue<SortedMap<String, Integer>> CACHE =
      new ClassValue<>() {
        @Override
        protected SortedMap<String, Integer> computeValue(Class<?> type) {
          return new MarkerScanner(type).scan(type, method -> {});
        }
      };

  private final ClassSource source;
  private final String root;
  private final Set<String> lineage = new HashSet<>();
  private final Predicate<String> application;
  private final Map<String, Optional<ClassModel>> classes = new HashMap<>();
  private final Set<String> visited = new HashSet<>();
  private final Deque<MethodModel> pending = new ArrayDeque<>();
  private final SortedMap<String, Integer> markers = new TreeMap<>();
  private boolean skipsSideEffects;
  private boolean hasUnknownCallee;

  private MarkerScanner(Class<?> type) {
    source = ClassSource.of(type.getClassLoader());
    root = LambdaSites.hostName(type).replace('.', '/');
    application = CodeFingerprint.applicationOf(root);
    lineage.add(root);
    for (Class<?> each = type.getSuperclass();
        each != null && each.getClassLoader() != null;
        each = each.getSuperclass()) {
      lineage.add(each.getName().replace('.', '/'));
    }
  }

  /**
   * Returns the newest version of each change ID in a workflow's code. Reads the class files on the
   * first call.
   */
  public static SortedMap<String, Integer> markers(Object code) {
    return CACHE.get(
        code instanceof CodeFingerprint.Written written ? written.type() : code.getClass());
  }

  /** Visits the class name and the instructions of each method that a workflow's code reaches. */
  static void visitCode(Class<?> type, BiConsumer<String, List<Instruction>> visitor) {
    new MarkerScanner(type)
        .scan(
            type,
            method ->
                visitor.accept(
                    method.parent().orElseThrow().thisClass().asInternalName(),
                    instructions(method)));
  }

  /** Visits the instructions of each method that a workflow executes outside its side effects. */
  static void visitReplayedCode(Class<?> type, Consumer<List<Instruction>> visitor) {
    MarkerScanner scanner = new MarkerScanner(type);
    scanner.skipsSideEffects = true;
    scanner.scan(type, method -> visitor.accept(instructions(method)));
  }

  /**
   * Whether the scan reads all code that a workflow class can execute outside its side effects. It
   * does not if that code calls a library or an abstract method.
   */
  static boolean seesAllCode(Class<?> type) {
    MarkerScanner scanner = new MarkerScanner(type);
    scanner.skipsSideEffects = true;
    scanner.scan(type, _ -> {});
    return !type.isHidden() && scanner.load(scanner.root).isPresent() && !scanner.hasUnknownCallee;
  }

  private SortedMap<String, Integer> scan(Class<?> type, Consumer<MethodModel> visitor) {
    if (type.isHidden()) {
      load(root).ifPresent(host -> lambdaCandidates(host, type).forEach(this::visitHandles));
    } else {
      visitClass(root);
    }
    while (!pending.isEmpty()) {
      visitor.accept(pending.element());
      scanMethod(pending.remove());
    }
    return Collections.unmodifiableSortedMap(markers);
  }

  /**
   * Returns the instruction that created the lambda or, if that is unknown, all instructions in its
   * class that create workflow code.
   */
  public static List<InvokeDynamicInstruction> lambdaCandidates(ClassModel host, Class<?> lambda) {
    for (LambdaSites.Call call : LambdaSites.calls(lambda)) {
      for (MethodModel method : host.methods()) {
        boolean isCaller =
            method.methodName().equalsString(call.method())
                && method.methodType().equalsString(call.descriptor());
        InvokeDynamicInstruction argument =
            isCaller ? lambdaArgument(method, compiledIndex(method, call)) : null;
        if (argument != null) {
          return List.of(argument);
        }
      }
    }
    return host.methods().stream()
        .flatMap(method -> instructions(method).stream())
        .filter(MarkerScanner::createsWorkflowCode)
        .map(InvokeDynamicInstruction.class::cast)
        .toList();
  }

  /** Returns a call's index in the class file. An agent shifts the indexes, but keeps the lines. */
  private static int compiledIndex(MethodModel method, LambdaSites.Call call) {
    List<Integer> onLine = new ArrayList<>();
    int index = 0;
    int line = -1;
    for (CodeElement element : method.code().map(CodeModel::elementList).orElse(List.of())) {
      if (element instanceof LineNumber number) {
        line = number.line();
      } else if (element instanceof Instruction instruction) {
        if (line == call.line()
            && index == call.bytecodeIndex()
            && instruction instanceof InvokeInstruction) {
          return index;
        }
        if (line == call.line() && acceptsWorkflowCode(instruction)) {
          onLine.add(index);
        }
        index += instruction.sizeInBytes();
      }
    }
    return call.line() > 0 && onLine.size() == 1 ? onLine.getFirst() : call.bytecodeIndex();
  }

  /**
   * The lambda that is written directly among the arguments of the call at {@code callIndex}, or
   * null.
   */
  private static @Nullable InvokeDynamicInstruction lambdaArgument(
      MethodModel method, int callIndex) {
    InvokeDynamicInstruction last = null;
    int index = 0;
    for (Instruction instruction : instructions(method)) {
      if (index >= callIndex) {
        return index == callIndex && acceptsWorkflowCode(instruction) ? last : null;
      }
      if (createsWorkflowCode(instruction)) {
        last = (InvokeDynamicInstruction) instruction;
      } else if (acceptsWorkflowCode(instruction) || storesValue(instruction)) {
        last = null;
      }
      index += instruction.sizeInBytes();
    }
    return null;
  }

  private static boolean storesValue(Instruction instruction) {
    return instruction instanceof StoreInstruction
        || instruction instanceof FieldInstruction && instruction.opcode().name().startsWith("PUT");
  }

  private static boolean createsWorkflowCode(Instruction instruction) {
    return instruction instanceof InvokeDynamicInstruction site
        && site.type().stringValue().endsWith(WORKFLOW_CODE);
  }

  private static boolean acceptsWorkflowCode(Instruction instruction) {
    return instruction instanceof InvokeInstruction call
        && call.type().stringValue().contains(WORKFLOW_CODE);
  }

  private static List<Instruction> instructions(MethodModel method) {
    return method.code().stream()
        .flatMap(code -> code.elementStream())
        .filter(Instruction.class::isInstance)
        .map(Instruction.class::cast)
        .toList();
  }

  private void scanMethod(MethodModel method) {
    Object last = null;
    Object beforeLast = null;
    for (Instruction instruction : instructions(method)) {
      if (instruction instanceof InvokeInstruction call
          && MARKER_OWNERS.contains(call.owner().asInternalName())) {
        if (call.name().equalsString("changed") && last instanceof String id) {
          addMarker(id, 1);
        } else if (call.name().equalsString("version")
            && beforeLast instanceof String id
            && last instanceof Integer n) {
          addMarker(id, n);
        }
      } else if (instruction instanceof InvokeInstruction call) {
        visitMethod(
            call.owner().asInternalName(), call.name().stringValue(), call.type().stringValue());
      } else if (instruction instanceof NewObjectInstruction created) {
        visitClass(created.className().asInternalName());
      } else if (instruction instanceof InvokeDynamicInstruction site
          && !createsWorkflowCode(site)) {
        visitHandles(site);
      }
      beforeLast = last;
      last = instruction instanceof ConstantInstruction constant ? constant.constantValue() : null;
    }
  }

  private void addMarker(String id, int newest) {
    boolean valid =
        newest > 0
            && !id.isEmpty()
            && id.length() <= MAX_ID_CHARS
            && StandardCharsets.UTF_8.newEncoder().canEncode(id);
    if (valid && (markers.size() < MAX_MARKERS || markers.containsKey(id))) {
      markers.merge(id, newest, Math::max);
    }
  }

  private void visitHandles(InvokeDynamicInstruction site) {
    for (ConstantDesc argument : site.bootstrapArgs()) {
      if (argument instanceof DirectMethodHandleDesc target
          && target.owner().isClassOrInterface()) {
        String owner = target.owner().descriptorString();
        visitMethod(
            owner.substring(1, owner.length() - 1), target.methodName(), target.lookupDescriptor());
      }
    }
  }

  private void visitClass(String name) {
    if (visited.add(name)) {
      load(name)
          .ifPresent(model -> {
            // Lambda bodies are reached through the methods that create them.
            model.methods().stream()
                .filter(method -> !method.methodName().stringValue().startsWith("lambda$"))
                .filter(method -> !skipsSideEffects || mayBeEntered(method))
                .forEach(method ->
                    visitMethod(
                        name,
                        method.methodName().stringValue(),
                        method.methodType().stringValue()));
            supertypes(model).forEach(this::visitClass);
          });
    }
  }

  private void visitMethod(String owner, String name, String descriptor) {
    if (!visited.add(owner + "." + name + descriptor)) {
      return;
    }
    ClassModel model = load(owner).orElse(null);
    if (model == null) {
      hasUnknownCallee |= !PASSIVE_LIBRARIES.matcher(owner).matches();
      return;
    }
    for (MethodModel method : model.methods()) {
      if (method.methodName().equalsString(name) && method.methodType().equalsString(descriptor)) {
        if (!skipsSideEffects || !isSideEffect(method)) {
          hasUnknownCallee |=
              method.code().isEmpty() && !PASSIVE_LIBRARIES.matcher(owner).matches();
          pending.add(method);
        }
        return;
      }
    }
    supertypes(model).forEach(parent -> visitMethod(parent, name, descriptor));
  }

  /** Other methods are reached only through the code of their own class. */
  private static boolean mayBeEntered(MethodModel method) {
    return !method.flags().has(AccessFlag.PRIVATE)
        || Annotated.find(method, "Signal") != null
        || Annotated.find(method, "Update") != null;
  }

  /** Weaving at build time moves the body to a method with another descriptor. */
  private static boolean isSideEffect(MethodModel method) {
    return Annotated.find(method, "SideEffect") != null
        || method.methodType().stringValue().contains("/internal/weave/EffectMethod;");
  }

  private static List<String> supertypes(ClassModel model) {
    return Stream.concat(model.superclass().stream(), model.interfaces().stream())
        .map(entry -> entry.asInternalName())
        .toList();
  }

  private Optional<ClassModel> load(String name) {
    if (!classes.containsKey(name)
        && (application.test(name) || lineage.contains(name))
        && classes.size() < MAX_CLASSES) {
      classes.put(
          name, parse(name).filter(model -> lineage.contains(name) || !isWorkflowClass(model)));
    }
    return classes.getOrDefault(name, Optional.empty());
  }

  private Optional<ClassModel> parse(String name) {
    try {
      return Optional.ofNullable(source.bytes(name)).map(ClassFile.of()::parse);
    } catch (IllegalArgumentException | UncheckedIOException unreadable) {
      // The markers in this class then work like those with computed IDs.
      return Optional.empty();
    }
  }

  /**
   * A method reference that names a child workflow must not add the child's markers to its parent.
   */
  private static boolean isWorkflowClass(ClassModel model) {
    return model.findAttribute(Attributes.runtimeVisibleAnnotations()).stream()
        .flatMap(attribute -> attribute.annotations().stream())
        .anyMatch(annotation -> annotation.className().equalsString(WORKFLOW_ANNOTATION));
  }
}
