package io.raftoral.workflow.internal.bytecode;

import java.lang.classfile.Instruction;
import java.lang.classfile.instruction.ConstantInstruction;
import java.lang.classfile.instruction.FieldInstruction;
import java.lang.classfile.instruction.InvokeInstruction;
import java.lang.classfile.instruction.NewObjectInstruction;
import java.lang.classfile.instruction.StoreInstruction;
import java.lang.constant.ClassDesc;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.Type;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Finds the signals, variables and task results that workflow code names in calls of the plain API.
 * It covers the same methods as {@link MarkerScanner}, and recognizes a constant name that is
 * followed by a class literal or a {@code TypeRef}.
 */
public final class PayloadScanner {
  /** Stands for a name that is not a constant. */
  public static final String COMPUTED = "";

  private static final String TYPE_REF = "io.raftoral.workflow.TypeRef";
  private static final String TASK_TYPE = "io.raftoral.workflow.TaskType";
  private static final String WORKFLOW_TYPE = "io.raftoral.workflow.WorkflowType";
  private static final Set<String> COLLECTIONS =
      Set.of("io/raftoral/workflow/ReplicatedList", "io/raftoral/workflow/ReplicatedMap");
  private static final Set<String> RECEIVERS = Set.of("onSignal", "onUpdate", "receive", "poll");

  /**
   * The result of a scan.
   *
   * @param messages the types as which each signal or update is read
   * @param computesNames whether the code also receives messages whose names are not known
   * @param types the payload types of messages, variables, completions and tasks
   * @param results further types that the code names, such as results of side effects and children
   * @param collections the names of replicated collections; includes {@link #COMPUTED} if the name
   *     of any variable is computed
   * @param possibleNames the strings in methods that receive messages, which may choose among them
   * @param seesAllCode whether no code that the scan cannot read may receive a message
   */
  public record Uses(
      Map<String, Set<Type>> messages,
      boolean computesNames,
      Set<String> variables,
      List<Type> types,
      List<Type> results,
      Set<String> collections,
      Set<String> possibleNames,
      boolean seesAllCode) {}

  private static final ClassValue<Uses> CACHE =
      new ClassValue<>() {
        @Override
        protected Uses computeValue(Class<?> type) {
          PayloadScanner scan = new PayloadScanner(type);
          MarkerScanner.visitCode(type, scan::scanMethod);
          return new Uses(
              scan.messages,
              scan.computesNames,
              scan.variables,
              scan.types,
              scan.results,
              scan.collections,
              scan.possibleNames,
              MarkerScanner.seesAllCode(type));
        }
      };

  private final Class<?> root;
  private final Map<String, Set<Type>> messages = new TreeMap<>();
  private final Set<String> variables = new TreeSet<>();
  private final List<Type> types = new ArrayList<>();
  private final Set<String> collections = new TreeSet<>();
  private final List<Type> results = new ArrayList<>();
  private final Set<String> possibleNames = new HashSet<>();
  private boolean computesNames;

  private PayloadScanner(Class<?> root) {
    this.root = root;
  }

  /** Scans a workflow's code. Reads the class files on the first call. */
  public static Uses uses(Object code) {
    return CACHE.get(
        code instanceof CodeFingerprint.Written written ? written.type() : code.getClass());
  }

  /** Whether a class's code receives a message by its constant name, or any by a computed name. */
  public static boolean mayReceive(Class<?> type, String message) {
    PayloadScanner scan = new PayloadScanner(type);
    // One visit skips superclasses that are workflows themselves, or belong to a library.
    for (Class<?> each = type; each != null && each != Object.class; each = each.getSuperclass()) {
      MarkerScanner.visitCode(each, scan::scanMethod);
    }
    return scan.messages.containsKey(message) || scan.computesNames;
  }

  private void scanMethod(String owner, List<Instruction> instructions) {
    if (COLLECTIONS.contains(owner)) {
      // Their variables are named where they are created.
      return;
    }
    if (instructions.stream()
        .anyMatch(each ->
            each instanceof InvokeInstruction call
                && RECEIVERS.contains(call.name().stringValue()))) {
      for (Instruction each : instructions) {
        if (each instanceof ConstantInstruction constant
            && constant.constantValue() instanceof String text) {
          possibleNames.add(text);
        }
      }
    }
    List<Type> literals = new ArrayList<>();
    String name = null;
    Object previous = null;
    for (Instruction instruction : instructions) {
      if (instruction instanceof InvokeInstruction call
          && call.name().equalsString("<init>")
          && COLLECTIONS.contains(call.owner().asInternalName())) {
        collections.add(previous instanceof String constant ? constant : COMPUTED);
      }
      Type literal = typeLiteral(instruction);
      if (literal != null
          && instruction instanceof FieldInstruction field
          && nameOf(field.typeSymbol()).equals(WORKFLOW_TYPE)) {
        results.add(literal);
      } else if (literal != null) {
        if (literals.isEmpty() && previous instanceof String constant) {
          name = constant;
        }
        literals.add(literal);
      } else if (instruction instanceof StoreInstruction
          || instruction instanceof InvokeInstruction call && consume(call, name, literals)) {
        literals.clear();
        name = null;
      }
      previous =
          instruction instanceof ConstantInstruction constant ? constant.constantValue() : null;
    }
  }

  /** Records a call, and returns whether it has used up the name and the literals. */
  private boolean consume(InvokeInstruction call, @Nullable String name, List<Type> literals) {
    boolean isApi = MarkerScanner.MARKER_OWNERS.contains(call.owner().asInternalName());
    String method = isApi ? call.name().stringValue() : "";
    if (RECEIVERS.contains(method) && name == null) {
      computesNames = true;
    } else if (RECEIVERS.contains(method) && name != null) {
      messages.computeIfAbsent(name, key -> new HashSet<>()).add(literals.getFirst());
    } else if (method.equals("replicated") && name != null) {
      variables.add(name);
    } else if (method.equals("replicated")) {
      collections.add(COMPUTED);
    }
    if (RECEIVERS.contains(method)
        || Set.of("replicated", "completion", "task").contains(method)
        || nameOf(call.typeSymbol().returnType()).equals(TASK_TYPE)) {
      types.addAll(literals);
    } else if (isApi || nameOf(call.owner().asSymbol()).equals(WORKFLOW_TYPE)) {
      results.addAll(literals);
    }
    return isApi
        || call.type().stringValue().contains("Ljava/lang/Class;")
            && !nameOf(call.owner().asSymbol()).equals(TYPE_REF);
  }

  private @Nullable Type typeLiteral(Instruction instruction) {
    try {
      if (instruction instanceof ConstantInstruction constant
          && constant.constantValue() instanceof ClassDesc type) {
        return load(type);
      }
      if (instruction instanceof FieldInstruction field
          && Set.of(TYPE_REF, TASK_TYPE, WORKFLOW_TYPE).contains(nameOf(field.typeSymbol()))) {
        return lastArgument(
            load(field.owner().asSymbol())
                .getDeclaredField(field.name().stringValue())
                .getGenericType());
      }
      if (instruction instanceof NewObjectInstruction created
          && created.className().asInternalName().matches(".*\\$\\d+")) {
        Type parent = load(created.className().asSymbol()).getGenericSuperclass();
        return parent.getTypeName().startsWith(TYPE_REF + "<") ? lastArgument(parent) : null;
      }
    } catch (ReflectiveOperationException | TypeNotPresentException | LinkageError unknown) {
      // The call is treated like one with a computed name and type.
    }
    return null;
  }

  private static @Nullable Type lastArgument(Type type) {
    return type instanceof ParameterizedType generic
        ? List.of(generic.getActualTypeArguments()).getLast()
        : null;
  }

  private Class<?> load(ClassDesc type) throws ClassNotFoundException {
    return Class.forName(nameOf(type), false, root.getClassLoader());
  }

  private static String nameOf(ClassDesc type) {
    String descriptor = type.descriptorString().replace('/', '.');
    return type.isClassOrInterface()
        ? descriptor.substring(1, descriptor.length() - 1)
        : descriptor;
  }
}
