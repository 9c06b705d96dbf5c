package io.raftoral.simulation.mutation;

import java.lang.classfile.ClassFile;
import java.lang.classfile.ClassModel;
import java.lang.classfile.ClassTransform;
import java.lang.classfile.CodeBuilder;
import java.lang.classfile.CodeModel;
import java.lang.classfile.CodeTransform;
import java.lang.classfile.Instruction;
import java.lang.classfile.Label;
import java.lang.classfile.MethodModel;
import java.lang.classfile.MethodTransform;
import java.lang.classfile.Opcode;
import java.lang.classfile.TypeKind;
import java.lang.classfile.instruction.BranchInstruction;
import java.lang.classfile.instruction.FieldInstruction;
import java.lang.classfile.instruction.InvokeInstruction;
import java.lang.classfile.instruction.LoadInstruction;
import java.lang.classfile.instruction.OperatorInstruction;
import java.lang.constant.ClassDesc;
import java.lang.constant.ConstantDescs;
import java.lang.constant.MethodTypeDesc;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiConsumer;
import java.util.function.Predicate;

/**
 * A bytecode change to one method. Patches inject {@link PlantedBug}s. Applying a patch fails if it
 * no longer matches any code.
 */
sealed interface Patch {
  /** The ordinal that selects every matching instruction. */
  int ALL = -1;

  /** The class's binary name. */
  String className();

  /** The method's name. All overloads are patched. */
  String method();

  /** The method does nothing but return a constant. */
  record Returns(String className, String method, long value) implements Patch {}

  /**
   * Replaces the method's calls of {@code callee} with a constant, or with null for a reference
   * type. Void calls are removed.
   */
  record CallAnswers(String className, String method, String callee, long value) implements Patch {}

  /**
   * Like {@link CallAnswers}, but only while a field of this object, of the named type, is not
   * null.
   */
  record CallAnswersIfSet(
      String className, String method, String callee, long value, String field, String type)
      implements Patch {}

  /**
   * Inside the method, the {@code ordinal}-th call of {@code callee}, from 0, returns a constant.
   */
  record OneCallAnswers(String className, String method, String callee, int ordinal, long value)
      implements Patch {}

  /**
   * Inside the method, the {@code ordinal}-th call of {@code callee}, whose last two arguments are
   * longs, returns the first of them.
   */
  record CallGivesFirst(String className, String method, String callee, int ordinal)
      implements Patch {}

  /** Inside the method, calls of {@code callee} call another method of the same class and type. */
  record CallsOther(String className, String method, String callee, String other)
      implements Patch {}

  /**
   * Inside the method, the {@code ordinal}-th conditional branch, from 0, always or never jumps.
   */
  record BranchForced(String className, String method, int ordinal, boolean jumps)
      implements Patch {}

  /** Inside the method, reads of one field read another of the same class and type. */
  record ReadsOtherField(String className, String method, String field, String other)
      implements Patch {}

  /**
   * Replaces the method's {@code ordinal}-th read of a long variable, from 0, with {@code
   * field.callee()}.
   *
   * @param type the field's type, which must be an interface
   */
  record VariableAsks(
      String className, String method, int ordinal, String field, String type, String callee)
      implements Patch {}

  /**
   * Inside the method, the {@code ordinal}-th read of a long variable, from 0, reads a field of
   * this object instead.
   */
  record VariableReads(String className, String method, int ordinal, String field)
      implements Patch {}

  /** Inside the method, a field of type long is set to a constant. */
  record Sets(String className, String method, String field, long value) implements Patch {}

  /**
   * If the method throws {@code exception}, it first calls a void method of this object with a
   * string.
   */
  record CallsOnThrow(String className, String method, String exception, String callee)
      implements Patch {}

  /**
   * Inside the method, each access to a field or call of a method named {@code member} is
   * rewritten.
   */
  record Rewrites(
      String className, String method, String member, BiConsumer<CodeBuilder, Instruction> instead)
      implements Patch {}

  /** The method, which returns nothing, does nothing. */
  record Skips(String className, String method) implements Patch {}

  /**
   * Inside the method, a comparison of two longs finds them equal.
   *
   * @param nth which one, from 1 in the order of the code
   */
  record ComparesEqual(String className, String method, int nth) implements Patch {}

  /**
   * The patched class.
   *
   * @throws IllegalStateException if there was nothing to patch
   */
  default byte[] apply(byte[] original) {
    AtomicInteger changes = new AtomicInteger();
    // The JVM rejects the debug entry of a local variable whose code has become unreachable.
    ClassFile files = ClassFile.of(ClassFile.DebugElementsOption.DROP_DEBUG);
    ClassModel model = files.parse(original);
    byte[] patched = files.transformClass(model, transform(changes));
    if (changes.get() == 0) {
      throw new IllegalStateException("patch no longer applies: " + this);
    }
    return patched;
  }

  private static boolean ownerHasField(FieldInstruction read, String name) {
    ClassModel owner = ClassFile.of().parse(ProductionClasses.bytes(read.owner().asInternalName()));
    return owner.fields().stream().anyMatch(field -> field.fieldName().equalsString(name));
  }

  private ClassTransform transform(AtomicInteger changes) {
    return switch (this) {
      case Returns p -> replacingBody(p.value(), changes);
      case Skips _ -> replacingBody(0, changes);
      case Rewrites p ->
          replacing(
              ALL,
              changes,
              Instruction.class,
              use ->
                  use instanceof InvokeInstruction call && call.name().equalsString(p.member())
                      || use instanceof FieldInstruction field
                          && field.name().equalsString(p.member()),
              p.instead());
      case ComparesEqual p ->
          replacing(
              p.nth() - 1,
              changes,
              OperatorInstruction.class,
              compare -> compare.opcode() == Opcode.LCMP,
              (builder, compare) -> builder.pop2().pop2().loadConstant(0));
      case CallAnswers p ->
          replacingCalls(
              p.callee(),
              ALL,
              changes,
              (builder, call) -> replaceCallWithConstant(builder, call, p.value()));
      case CallAnswersIfSet p ->
          replacingCalls(
              p.callee(),
              ALL,
              changes,
              (builder, call) ->
                  builder
                      .aload(0)
                      .getfield(ClassDesc.of(p.className()), p.field(), ClassDesc.of(p.type()))
                      .ifThenElse(
                          Opcode.IFNONNULL,
                          set -> replaceCallWithConstant(set, call, p.value()),
                          unset -> unset.with(call)));
      case OneCallAnswers p ->
          replacingCalls(
              p.callee(),
              p.ordinal(),
              changes,
              (builder, call) -> replaceCallWithConstant(builder, call, p.value()));
      case CallGivesFirst p ->
          replacingCalls(p.callee(), p.ordinal(), changes, (builder, call) -> builder.pop2());
      case CallsOnThrow p ->
          ClassTransform.transformingMethodBodies(
              method -> method.methodName().equalsString(p.method()),
              CodeTransform.endHandler(code -> {
                changes.incrementAndGet();
                Label handler = code.newBoundLabel();
                code.exceptionCatch(
                        code.startLabel(), handler, handler, ClassDesc.of(p.exception()))
                    .aload(0)
                    .ldc("planted")
                    .invokevirtual(
                        ClassDesc.of(p.className()),
                        p.callee(),
                        MethodTypeDesc.of(ConstantDescs.CD_void, ConstantDescs.CD_String))
                    .athrow();
              }));
      case CallsOther p ->
          replacingCalls(
              p.callee(),
              ALL,
              changes,
              (builder, call) ->
                  builder.invoke(
                      call.opcode(),
                      call.owner().asSymbol(),
                      p.other(),
                      call.typeSymbol(),
                      call.isInterface()));
      case BranchForced p ->
          replacing(
              p.ordinal(),
              changes,
              BranchInstruction.class,
              branch -> operands(branch.opcode()) > 0,
              (builder, branch) -> {
                for (int i = operands(branch.opcode()); i > 0; i--) {
                  builder.pop();
                }
                if (p.jumps()) {
                  builder.goto_(branch.target());
                }
              });
      case ReadsOtherField p ->
          replacing(
              ALL,
              changes,
              FieldInstruction.class,
              read -> read.name().equalsString(p.field()) && ownerHasField(read, p.other()),
              (builder, read) ->
                  builder.fieldAccess(
                      read.opcode(), read.owner().asSymbol(), p.other(), read.typeSymbol()));
      case VariableAsks p ->
          replacing(
              p.ordinal(),
              changes,
              LoadInstruction.class,
              read -> read.typeKind() == TypeKind.LONG,
              (builder, read) ->
                  builder
                      .aload(0)
                      .getfield(ClassDesc.of(p.className()), p.field(), ClassDesc.of(p.type()))
                      .invokeinterface(
                          ClassDesc.of(p.type()),
                          p.callee(),
                          MethodTypeDesc.of(ConstantDescs.CD_long)));
      case VariableReads p ->
          replacing(
              p.ordinal(),
              changes,
              LoadInstruction.class,
              read -> read.typeKind() == TypeKind.LONG,
              (builder, read) ->
                  builder
                      .aload(0)
                      .getfield(ClassDesc.of(p.className()), p.field(), ConstantDescs.CD_long));
      case Sets p ->
          replacing(
              ALL,
              changes,
              FieldInstruction.class,
              write -> write.opcode() == Opcode.PUTFIELD && write.name().equalsString(p.field()),
              (builder, write) -> builder.pop2().loadConstant(p.value()).with(write));
    };
  }

  /**
   * Replaces matching instructions.
   *
   * @param ordinal the zero-based index among the instructions that {@code matcher} accepts, or
   *     {@link #ALL}
   */
  private <I extends Instruction> ClassTransform replacing(
      int ordinal,
      AtomicInteger changes,
      Class<I> kind,
      Predicate<I> matcher,
      BiConsumer<CodeBuilder, I> instead) {
    AtomicInteger matchCount = new AtomicInteger();
    return ClassTransform.transformingMethodBodies(
        model -> model.methodName().equalsString(method()),
        (builder, element) -> {
          if (kind.isInstance(element)
              && matcher.test(kind.cast(element))
              && (matchCount.getAndIncrement() == ordinal || ordinal == ALL)) {
            changes.incrementAndGet();
            instead.accept(builder, kind.cast(element));
          } else {
            builder.with(element);
          }
        });
  }

  private ClassTransform replacingBody(long value, AtomicInteger changes) {
    return (builder, element) -> {
      if (element instanceof MethodModel model && model.methodName().equalsString(method())) {
        changes.incrementAndGet();
        builder.transformMethod(model, returning(model, value));
      } else {
        builder.with(element);
      }
    };
  }

  private ClassTransform replacingCalls(
      String callee,
      int ordinal,
      AtomicInteger changes,
      BiConsumer<CodeBuilder, InvokeInstruction> instead) {
    return replacing(
        ordinal,
        changes,
        InvokeInstruction.class,
        call -> call.name().equalsString(callee),
        instead);
  }

  private static MethodTransform returning(MethodModel method, long value) {
    TypeKind kind = TypeKind.from(method.methodTypeSymbol().returnType());
    return (builder, element) -> {
      if (element instanceof CodeModel) {
        builder.withCode(code -> {
          constant(code, kind, value);
          code.return_(kind);
        });
      } else {
        builder.with(element);
      }
    };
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

  /** Pops the receiver and arguments, and pushes the constant. */
  private static void replaceCallWithConstant(
      CodeBuilder code, InvokeInstruction call, long value) {
    MethodTypeDesc type = call.typeSymbol();
    for (int i = type.parameterCount() - 1; i >= 0; i--) {
      if (TypeKind.from(type.parameterType(i)).slotSize() == 2) {
        code.pop2();
      } else {
        code.pop();
      }
    }
    if (call.opcode() != Opcode.INVOKESTATIC) {
      code.pop();
    }
    constant(code, TypeKind.from(type.returnType()), value);
  }

  private static void constant(CodeBuilder code, TypeKind kind, long value) {
    switch (kind) {
      case BOOLEAN, INT -> code.loadConstant((int) value);
      case LONG -> code.loadConstant(value);
      case REFERENCE -> code.aconst_null();
      case VOID -> {}
      default -> throw new IllegalStateException("no constants of kind " + kind);
    }
  }
}
