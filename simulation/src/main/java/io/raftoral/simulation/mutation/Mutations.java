package io.raftoral.simulation.mutation;

import io.raftoral.simulation.mutation.Mutant.Change;
import java.lang.classfile.ClassFile;
import java.lang.classfile.ClassModel;
import java.lang.classfile.ClassTransform;
import java.lang.classfile.CodeBuilder;
import java.lang.classfile.CodeElement;
import java.lang.classfile.CodeModel;
import java.lang.classfile.Instruction;
import java.lang.classfile.MethodModel;
import java.lang.classfile.Opcode;
import java.lang.classfile.TypeKind;
import java.lang.classfile.instruction.BranchInstruction;
import java.lang.classfile.instruction.FieldInstruction;
import java.lang.classfile.instruction.InvokeInstruction;
import java.lang.classfile.instruction.LineNumber;
import java.lang.classfile.instruction.NewObjectInstruction;
import java.lang.classfile.instruction.OperatorInstruction;
import java.lang.classfile.instruction.ReturnInstruction;
import java.lang.classfile.instruction.StackInstruction;
import java.lang.constant.ConstantDescs;
import java.lang.constant.MethodTypeDesc;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Enumerates and applies the mutants of a class. It uses the standard operators (Offutt et al., "An
 * experimental determination of sufficient mutant operators", TOSEM 1996), and two that model
 * common protocol bugs: a skipped assignment and a skipped call.
 */
final class Mutations {
  /** Calls whose effects a simulation cannot observe. */
  private static final List<String> UNOBSERVABLE =
      List.of("org/slf4j/", "Counters", "java/util/Objects", "Listener", "Metrics");

  private Mutations() {}

  /** Every mutant of a class, in the order of its code. */
  static List<Mutant> of(byte[] bytes) {
    ClassModel model = ClassFile.of().parse(bytes);
    String name = model.thisClass().asInternalName().replace('/', '.');
    List<Mutant> mutants = new ArrayList<>();
    for (MethodModel method : model.methods()) {
      String signature = method.methodName().stringValue() + method.methodType().stringValue();
      boolean hasSourceCode = method.code().isPresent() && !isSynthetic(method);
      if (hasSourceCode) {
        collect(name, signature, method, method.code().orElseThrow(), mutants);
      }
    }
    return mutants;
  }

  private static boolean isSynthetic(MethodModel method) {
    String name = method.methodName().stringValue();
    boolean lambda = name.startsWith("lambda$");
    return !lambda && method.flags().has(java.lang.reflect.AccessFlag.SYNTHETIC)
        || List.of("toString", "hashCode", "equals", "<clinit>").contains(name);
  }

  private static void collect(
      String className,
      String signature,
      MethodModel method,
      CodeModel code,
      List<Mutant> mutants) {
    List<Instruction> instructions = new ArrayList<>();
    List<Integer> lines = new ArrayList<>();
    int line = 0;
    for (CodeElement element : code) {
      if (element instanceof LineNumber number) {
        line = number.line();
      } else if (element instanceof Instruction instruction) {
        instructions.add(instruction);
        lines.add(line);
      }
    }
    boolean isConstructor = method.methodName().equalsString("<init>");
    boolean branches = instructions.stream().anyMatch(BranchInstruction.class::isInstance);
    for (int i = 0; i < instructions.size(); i++) {
      Instruction next = i + 1 < instructions.size() ? instructions.get(i + 1) : null;
      for (Change change :
          changes(instructions.get(i), next, isConstructor, !branches && returnsBoolean(method))) {
        mutants.add(
            new Mutant(
                className, signature, i, change, lines.get(i), subject(instructions.get(i))));
      }
    }
  }

  private static boolean returnsBoolean(MethodModel method) {
    return method.methodTypeSymbol().returnType().equals(ConstantDescs.CD_boolean);
  }

  private static List<Change> changes(
      Instruction instruction,
      @Nullable Instruction next,
      boolean isConstructor,
      boolean returnsBoolean) {
    return switch (instruction) {
      case BranchInstruction branch when operands(branch.opcode()) > 0 -> {
        List<Change> changes = new ArrayList<>(List.of(Change.NEVER_JUMPS));
        // Removing a check that throws has no effect without a second bug.
        if (!(next instanceof NewObjectInstruction allocation && createsThrowable(allocation))) {
          changes.add(Change.ALWAYS_JUMPS);
        }
        if (withMovedBoundary(branch.opcode()) != null) {
          changes.add(Change.MOVES_BOUNDARY);
        }
        yield changes;
      }
      case OperatorInstruction operator when withSwappedSign(operator.opcode()) != null ->
          List.of(Change.SWAPS_SIGN);
      case InvokeInstruction call when isMinOrMax(call) -> List.of(Change.SWAPS_BOUND);
      case InvokeInstruction call when isResultUnused(call, next) && !isConstructor ->
          List.of(Change.SKIPS_CALL);
      case FieldInstruction field when field.opcode() == Opcode.PUTFIELD && !isConstructor ->
          List.of(Change.SKIPS_ASSIGNMENT);
      case ReturnInstruction _ when returnsBoolean ->
          List.of(Change.ANSWERS_TRUE, Change.ANSWERS_FALSE);
      default -> List.of();
    };
  }

  private static boolean createsThrowable(NewObjectInstruction allocation) {
    String name = allocation.className().asInternalName();
    return name.endsWith("Exception") || name.endsWith("Error") || name.endsWith("Violation");
  }

  /** Whether a call is made only for its side effects, so that its result is unused. */
  private static boolean isResultUnused(InvokeInstruction call, @Nullable Instruction next) {
    String owner = call.owner().asInternalName();
    String name = call.name().stringValue();
    if (name.equals("<init>")
        || name.startsWith("trace")
        || UNOBSERVABLE.stream().anyMatch(owner::contains)) {
      return false;
    }
    boolean dropped =
        next instanceof StackInstruction s
            && (s.opcode() == Opcode.POP || s.opcode() == Opcode.POP2);
    return dropped || call.typeSymbol().returnType().equals(ConstantDescs.CD_void);
  }

  private static boolean isMinOrMax(InvokeInstruction call) {
    return call.owner().asInternalName().equals("java/lang/Math")
        && (call.name().equalsString("min") || call.name().equalsString("max"));
  }

  private static String subject(Instruction instruction) {
    return switch (instruction) {
      case InvokeInstruction call ->
          simple(call.owner().asInternalName()) + "." + call.name().stringValue();
      case FieldInstruction field -> field.name().stringValue();
      case BranchInstruction branch -> branch.opcode().name().toLowerCase(java.util.Locale.ROOT);
      default -> "";
    };
  }

  private static String simple(String internalName) {
    return internalName.substring(internalName.lastIndexOf('/') + 1);
  }

  /** Returns the class file with the mutant applied. */
  static byte[] apply(byte[] original, Mutant mutant) {
    ClassFile files = ClassFile.of();
    boolean[] applied = {false};
    ClassTransform transform =
        ClassTransform.transformingMethodBodies(
            method ->
                (method.methodName().stringValue() + method.methodType().stringValue())
                    .equals(mutant.method()),
            java.lang.classfile.CodeTransform.ofStateful(() -> {
              int[] instructionIndex = {0};
              return (builder, element) -> {
                if (element instanceof Instruction instruction
                    && instructionIndex[0]++ == mutant.instruction()) {
                  change(builder, instruction, mutant.change());
                  applied[0] = true;
                } else {
                  builder.with(element);
                }
              };
            }));
    byte[] mutated = files.transformClass(files.parse(original), transform);
    if (!applied[0]) {
      throw new IllegalStateException("the class has no such instruction: " + mutant);
    }
    return mutated;
  }

  private static void change(CodeBuilder code, Instruction instruction, Change change) {
    switch (instruction) {
      case BranchInstruction branch when change == Change.MOVES_BOUNDARY ->
          code.branch(
              java.util.Objects.requireNonNull(withMovedBoundary(branch.opcode())),
              branch.target());
      case BranchInstruction branch -> {
        for (int i = operands(branch.opcode()); i > 0; i--) {
          code.pop();
        }
        if (change == Change.ALWAYS_JUMPS) {
          code.goto_(branch.target());
        }
      }
      case OperatorInstruction operator ->
          code.with(
              OperatorInstruction.of(
                  java.util.Objects.requireNonNull(withSwappedSign(operator.opcode()))));
      case InvokeInstruction call when change == Change.SWAPS_BOUND ->
          code.invokestatic(
              call.owner().asSymbol(),
              call.name().equalsString("min") ? "max" : "min",
              call.typeSymbol());
      case InvokeInstruction call -> skip(code, call);
      case FieldInstruction field -> {
        pop(code, TypeKind.from(field.typeSymbol()));
        code.pop();
      }
      case ReturnInstruction _ ->
          code.pop().loadConstant(change == Change.ANSWERS_TRUE ? 1 : 0).ireturn();
      default -> throw new IllegalStateException("nothing to change at " + instruction);
    }
  }

  /** Pops the receiver and arguments, and pushes the default value of the return type. */
  private static void skip(CodeBuilder code, InvokeInstruction call) {
    MethodTypeDesc type = call.typeSymbol();
    for (int i = type.parameterCount() - 1; i >= 0; i--) {
      pop(code, TypeKind.from(type.parameterType(i)));
    }
    if (call.opcode() != Opcode.INVOKESTATIC) {
      code.pop();
    }
    switch (TypeKind.from(type.returnType()).asLoadable()) {
      case INT -> code.iconst_0();
      case LONG -> code.lconst_0();
      case FLOAT -> code.fconst_0();
      case DOUBLE -> code.dconst_0();
      case REFERENCE -> code.aconst_null();
      default -> {}
    }
  }

  private static void pop(CodeBuilder code, TypeKind kind) {
    if (kind.slotSize() == 2) {
      code.pop2();
    } else {
      code.pop();
    }
  }

  /** How many values a conditional jump takes off the stack; 0 for the unconditional one. */
  private static int operands(Opcode opcode) {
    return switch (opcode) {
      case IFEQ, IFNE, IFLT, IFGE, IFGT, IFLE, IFNULL, IFNONNULL -> 1;
      case IF_ICMPEQ, IF_ICMPNE, IF_ICMPLT, IF_ICMPGE, IF_ICMPGT, IF_ICMPLE, IF_ACMPEQ, IF_ACMPNE ->
          2;
      default -> 0;
    };
  }

  private static @Nullable Opcode withMovedBoundary(Opcode opcode) {
    return switch (opcode) {
      case IFLT -> Opcode.IFLE;
      case IFLE -> Opcode.IFLT;
      case IFGT -> Opcode.IFGE;
      case IFGE -> Opcode.IFGT;
      case IF_ICMPLT -> Opcode.IF_ICMPLE;
      case IF_ICMPLE -> Opcode.IF_ICMPLT;
      case IF_ICMPGT -> Opcode.IF_ICMPGE;
      case IF_ICMPGE -> Opcode.IF_ICMPGT;
      default -> null;
    };
  }

  private static @Nullable Opcode withSwappedSign(Opcode opcode) {
    return switch (opcode) {
      case IADD -> Opcode.ISUB;
      case ISUB -> Opcode.IADD;
      case LADD -> Opcode.LSUB;
      case LSUB -> Opcode.LADD;
      default -> null;
    };
  }
}
