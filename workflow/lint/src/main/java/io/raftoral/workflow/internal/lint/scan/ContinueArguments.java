package io.raftoral.workflow.internal.lint.scan;

import static java.lang.constant.ConstantDescs.CD_Boolean;
import static java.lang.constant.ConstantDescs.CD_Object;
import static java.lang.constant.ConstantDescs.CD_String;
import static java.lang.constant.ConstantDescs.CD_Void;
import static java.lang.constant.ConstantDescs.CD_boolean;
import static java.lang.constant.ConstantDescs.CD_void;

import io.raftoral.workflow.internal.bytecode.CatchFlow;
import io.raftoral.workflow.internal.bytecode.ClassIndex;
import io.raftoral.workflow.internal.bytecode.ClassIndex.Declared;
import io.raftoral.workflow.internal.bytecode.SourceNames;
import io.raftoral.workflow.internal.weave.WorkflowShape;
import io.raftoral.workflow.lint.Rule;
import java.lang.classfile.AttributedElement;
import java.lang.classfile.Attributes;
import java.lang.classfile.CodeElement;
import java.lang.classfile.CodeModel;
import java.lang.classfile.Instruction;
import java.lang.classfile.Label;
import java.lang.classfile.Opcode;
import java.lang.classfile.Signature;
import java.lang.classfile.Signature.ClassTypeSig;
import java.lang.classfile.Signature.TypeArg;
import java.lang.classfile.TypeKind;
import java.lang.classfile.attribute.SignatureAttribute;
import java.lang.classfile.instruction.ArrayLoadInstruction;
import java.lang.classfile.instruction.ConstantInstruction;
import java.lang.classfile.instruction.ConvertInstruction;
import java.lang.classfile.instruction.FieldInstruction;
import java.lang.classfile.instruction.InvokeDynamicInstruction;
import java.lang.classfile.instruction.InvokeInstruction;
import java.lang.classfile.instruction.LabelTarget;
import java.lang.classfile.instruction.LoadInstruction;
import java.lang.classfile.instruction.LocalVariable;
import java.lang.classfile.instruction.LocalVariableType;
import java.lang.classfile.instruction.NewObjectInstruction;
import java.lang.classfile.instruction.NewReferenceArrayInstruction;
import java.lang.classfile.instruction.OperatorInstruction;
import java.lang.classfile.instruction.TypeCheckInstruction;
import java.lang.constant.ClassDesc;
import java.lang.constant.MethodTypeDesc;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Finds calls of {@code continueAsNew} whose arguments cannot be the entry method's. It reads the
 * static types of the argument expressions backwards from the call, and gives up at a branch.
 */
final class ContinueArguments {
  private static final ClassDesc OPTIONS = ClassDesc.of("io.raftoral.workflow.ContinueOptions");
  private static final ClassDesc SERIALIZABLE = ClassDesc.of("java.io.Serializable");

  /** Stands for the literal {@code null}. */
  private static final ClassDesc NULL = CD_Void;

  private static final Pattern NUMBER =
      Pattern.compile("[BSIJFD]|Ljava/lang/(Byte|Short|Integer|Long|Float|Double);");

  private final ClassIndex index;
  private final Declared method;
  private final CatchFlow flow;
  private final Set<Label> jumpTargets = new HashSet<>();

  /** The element before which the code is still to be read; -1 once it is not understood. */
  private int at;

  private ContinueArguments(ClassIndex index, Declared method) {
    this.index = index;
    this.method = method;
    CodeModel code = method.method().code().orElseThrow();
    flow = new CatchFlow(code);
    code.findAttribute(Attributes.stackMapTable())
        .ifPresent(table -> table.entries().forEach(frame -> jumpTargets.add(frame.target())));
  }

  static List<LintMessage> in(ClassIndex index, Declared method, WorkflowShape.Method entry) {
    ContinueArguments reader = new ContinueArguments(index, method);
    List<ClassDesc> parameters = MethodTypeDesc.ofDescriptor(entry.descriptor()).parameterList();
    List<LintMessage> found = new ArrayList<>();
    for (int i = 0; i < reader.flow.code.size(); i++) {
      String problem =
          reader.flow.code.get(i) instanceof InvokeInstruction call
                  && isContinuation(call.owner().asInternalName(), call.name().stringValue())
              ? reader.mismatch(call, i, parameters)
              : null;
      if (problem != null) {
        String owner = ClassIndex.name(method.owner());
        found.add(
            new LintMessage(
                Rule.VALUE,
                owner,
                reader.flow.line(i),
                "continueAsNew",
                "continueAsNew in "
                    + SourceNames.type(owner)
                    + "."
                    + SourceNames.method(method.method())
                    + " passes "
                    + problem
                    + ": pass the arguments of "
                    + entry.name()
                    + parameters.stream()
                        .map(type -> type.displayName().replaceFirst(".*[$]", ""))
                        .collect(Collectors.joining(", ", "(", ")"))));
      }
    }
    return found;
  }

  static boolean isContinuation(String owner, String name) {
    return name.equals("continueAsNew") && owner.matches("io/raftoral/workflow/Workflow(Context)?");
  }

  private @Nullable String mismatch(InvokeInstruction call, int end, List<ClassDesc> parameters) {
    List<ClassDesc> arguments = arguments(call, end, parameters);
    int count = arguments.size();
    if (count == parameters.size()) {
      for (int i = 0; i < count; i++) {
        String given = scalarKind(arguments.get(i));
        String wanted = scalarKind(parameters.get(i));
        if (!given.isEmpty() && !wanted.isEmpty() && !given.equals(wanted)) {
          return "a " + given + " as argument " + (i + 1);
        }
      }
      return null;
    }
    // Several arguments are one JSON array, and a last one of unknown type may be the options.
    boolean mayFit =
        count == 0
            || count == 1 && (parameters.isEmpty() || mayHoldAll(arguments.getFirst(), parameters))
            || parameters.size() == 1 && mayBeArray(parameters.getFirst())
            || count == Math.max(1, parameters.size()) + 1
                && (arguments.getLast().equals(CD_Object) || arguments.getLast().equals(NULL));
    return mayFit ? null : count + (count == 1 ? " argument" : " arguments");
  }

  /** Returns the types of the arguments without the options; empty if their number is unknown. */
  private List<ClassDesc> arguments(InvokeInstruction call, int end, List<ClassDesc> parameters) {
    at = end;
    int declared = call.typeSymbol().parameterCount();
    List<ClassDesc> types = new ArrayList<>();
    if (declared == 3) {
      Instruction last;
      while ((last = previous()) != null && last.opcode() == Opcode.AASTORE) {
        types.addFirst(expression());
        expression(); // the index
        previous(); // the array's copy
      }
      if (!(last instanceof NewReferenceArrayInstruction)
          || !(previous() instanceof ConstantInstruction length)
          || !length.constantValue().equals(types.size())) {
        return List.of();
      }
    }
    for (int i = 0; i < Math.min(2, declared); i++) {
      types.addFirst(expression());
    }
    boolean declaresOptions =
        types.size() == parameters.size() && parameters.getLast().equals(OPTIONS);
    if (types.getLast().equals(OPTIONS) && !declaresOptions
        || declared == 2 && !types.getLast().equals(NULL)) {
      types.removeLast();
    }
    return List.copyOf(types);
  }

  private @Nullable Instruction previous() {
    while (at > 0) {
      CodeElement element = flow.code.get(--at);
      if (element instanceof Instruction instruction) {
        return instruction;
      } else if (element instanceof LabelTarget target && jumpTargets.contains(target.label())) {
        break;
      }
    }
    at = -1;
    return null;
  }

  /** Reads one expression, and returns its type; {@code Object} if that is unknown. */
  private ClassDesc expression() {
    Instruction last = previous();
    ClassDesc type = typeOf(last);
    int missing = 1;
    for (Instruction each = last; each != null; each = previous()) {
      Integer growth = stackGrowth(each);
      if (growth == null) {
        at = -1;
      } else if ((missing -= growth) == 0) {
        break;
      }
    }
    return type;
  }

  private ClassDesc typeOf(@Nullable Instruction last) {
    return switch (last) {
      case InvokeInstruction call when call.name().equalsString("<init>") ->
          call.owner().asSymbol();
      case InvokeInstruction call -> resultOf(call);
      case InvokeDynamicInstruction dynamic -> dynamic.typeSymbol().returnType();
      case FieldInstruction field -> typeOfField(field);
      case TypeCheckInstruction cast -> cast.type().asSymbol();
      case ConstantInstruction constant when constant.opcode() == Opcode.ACONST_NULL -> NULL;
      case ConstantInstruction constant when constant.constantValue() instanceof String ->
          CD_String;
      case LoadInstruction load -> typeOfVariable(load.slot());
      case null, default -> CD_Object;
    };
  }

  private ClassDesc resultOf(InvokeInstruction call) {
    Declared callee =
        index.resolve(
            call.owner().asInternalName(), call.name().stringValue(), call.type().stringValue());
    return signatureOf(callee == null ? null : callee.method())
        .flatMap(generic -> asArray(generic.asMethodSignature().result()))
        .orElse(call.typeSymbol().returnType());
  }

  private ClassDesc typeOfField(FieldInstruction field) {
    return signatureOf(index.field(field.owner().asInternalName(), field.name().stringValue()))
        .flatMap(generic -> asArray(generic.asTypeSignature()))
        .orElse(field.typeSymbol());
  }

  private static Optional<SignatureAttribute> signatureOf(@Nullable AttributedElement member) {
    return member == null ? Optional.empty() : member.findAttribute(Attributes.signature());
  }

  /** Returns {@code E[]} for a JDK collection of {@code E}, which has the same JSON. */
  private Optional<ClassDesc> asArray(Signature type) {
    return type instanceof ClassTypeSig collection
            && ClassIndex.isPlatform(collection.className())
            && mayBeArray(collection.classDesc())
            && collection.typeArgs().size() == 1
            && collection.typeArgs().getFirst() instanceof TypeArg.Bounded argument
            && argument.wildcardIndicator() != TypeArg.Bounded.WildcardIndicator.SUPER
            && argument.boundType() instanceof ClassTypeSig element
        ? Optional.of(element.classDesc().arrayType())
        : Optional.empty();
  }

  private ClassDesc typeOfVariable(int slot) {
    for (CodeElement each : flow.code) {
      if (each instanceof LocalVariableType variable
          && variable.slot() == slot
          && isIn(variable.startScope(), variable.endScope())) {
        Optional<ClassDesc> array = asArray(variable.signatureSymbol());
        if (array.isPresent()) {
          return array.get();
        }
      }
    }
    for (CodeElement each : flow.code) {
      if (each instanceof LocalVariable variable
          && variable.slot() == slot
          && isIn(variable.startScope(), variable.endScope())) {
        return variable.typeSymbol();
      }
    }
    // Without debug information, only the parameters' types are known.
    int next = ClassIndex.isStatic(method.method()) ? 0 : 1;
    List<ClassDesc> parameters = method.method().methodTypeSymbol().parameterList();
    List<Signature> generic =
        signatureOf(method.method())
            .map(each -> each.asMethodSignature().arguments())
            .orElse(List.of());
    for (int i = 0; i < parameters.size(); i++) {
      if (next == slot) {
        return generic.size() == parameters.size()
            ? asArray(generic.get(i)).orElse(parameters.get(i))
            : parameters.get(i);
      }
      next += TypeKind.from(parameters.get(i)).slotSize();
    }
    return CD_Object;
  }

  private boolean isIn(Label start, Label end) {
    return flow.indexOf(start) <= at && at < flow.indexOf(end);
  }

  /** Returns by how many values an instruction grows the stack; null if that is not known. */
  private static @Nullable Integer stackGrowth(Instruction instruction) {
    return switch (instruction) {
      case InvokeInstruction call ->
          stackGrowth(call.typeSymbol()) - (call.opcode() == Opcode.INVOKESTATIC ? 0 : 1);
      case InvokeDynamicInstruction dynamic -> stackGrowth(dynamic.typeSymbol());
      case OperatorInstruction operator ->
          operator.opcode().name().matches(".NEG|ARRAYLENGTH") ? 0 : -1;
      case ConstantInstruction _, LoadInstruction _, NewObjectInstruction _ -> 1;
      case TypeCheckInstruction _, ConvertInstruction _, NewReferenceArrayInstruction _ -> 0;
      case ArrayLoadInstruction _ -> -1;
      default ->
          switch (instruction.opcode()) {
            case GETSTATIC, DUP -> 1;
            case GETFIELD -> 0;
            case AASTORE -> -3;
            default -> null;
          };
    };
  }

  private static int stackGrowth(MethodTypeDesc type) {
    return (type.returnType().equals(CD_void) ? 0 : 1) - type.parameterCount();
  }

  private static String scalarKind(ClassDesc type) {
    if (type.equals(CD_boolean) || type.equals(CD_Boolean)) {
      return "boolean";
    }
    return type.equals(CD_String)
        ? "string"
        : NUMBER.matcher(type.descriptorString()).matches() ? "number" : "";
  }

  /** Whether one value may be the array of all arguments, and not just a parameter's list. */
  private boolean mayHoldAll(ClassDesc type, List<ClassDesc> parameters) {
    boolean hasList =
        parameters.stream().anyMatch(each -> !each.equals(CD_Object) && mayBeArray(each));
    return type.isArray() && hasList
        ? mayBeArray(type.componentType()) || type.componentType().equals(SERIALIZABLE)
        : mayBeArray(type);
  }

  private boolean mayBeArray(ClassDesc type) {
    String name = ClassIndex.internal(type);
    return type.isArray()
        || type.equals(CD_Object)
        || !type.isPrimitive() && index.isSubtype(name, "java/lang/Iterable");
  }
}
