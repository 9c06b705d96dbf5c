package io.raftoral.workflow.internal.weave;

import io.raftoral.workflow.internal.bytecode.ClassIndex;
import io.raftoral.workflow.internal.bytecode.ClassIndex.Declared;
import io.raftoral.workflow.internal.support.ApplicationFrames;
import java.lang.classfile.ClassBuilder;
import java.lang.classfile.ClassElement;
import java.lang.classfile.ClassFile;
import java.lang.classfile.ClassModel;
import java.lang.classfile.ClassTransform;
import java.lang.classfile.CodeBuilder;
import java.lang.classfile.CodeElement;
import java.lang.classfile.CodeTransform;
import java.lang.classfile.FieldModel;
import java.lang.classfile.MethodModel;
import java.lang.classfile.Opcode;
import java.lang.classfile.TypeKind;
import java.lang.classfile.instruction.FieldInstruction;
import java.lang.classfile.instruction.InvokeDynamicInstruction;
import java.lang.classfile.instruction.InvokeInstruction;
import java.lang.classfile.instruction.NewObjectInstruction;
import java.lang.classfile.instruction.StackInstruction;
import java.lang.constant.ClassDesc;
import java.lang.constant.ConstantDesc;
import java.lang.constant.ConstantDescs;
import java.lang.constant.DirectMethodHandleDesc;
import java.lang.constant.DynamicCallSiteDesc;
import java.lang.constant.MethodHandleDesc;
import java.lang.constant.MethodTypeDesc;
import java.lang.reflect.AccessFlag;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Gives a {@link Twin} the same access as its original. A twin is not in the original's nest, so it
 * reaches private members through {@link Bootstraps#access}. Its static field accesses are
 * redirected to the original, so that all classes share that state.
 */
final class Bridges {
  private static final DirectMethodHandleDesc ACCESS =
      MethodHandleDesc.ofMethod(
          DirectMethodHandleDesc.Kind.STATIC,
          ClassDesc.of(Bootstraps.class.getName()),
          "access",
          MethodTypeDesc.of(
              ConstantDescs.CD_CallSite,
              ConstantDescs.CD_MethodHandles_Lookup,
              ConstantDescs.CD_String,
              ConstantDescs.CD_MethodType,
              ConstantDescs.CD_String,
              ConstantDescs.CD_String,
              ConstantDescs.CD_String));

  private final ClassIndex index;
  private final Map<String, String> originals;

  /**
   * Creates a bridge generator for a group of twins.
   *
   * @param index resolves both the twins and their original classes
   * @param originals the names of the original classes, by the names of their twins
   */
  Bridges(ClassIndex index, Map<String, String> originals) {
    this.index = index;
    this.originals = originals;
  }

  /** Returns the twin's class file, with bridges for all inaccessible members. */
  byte[] build(ClassModel twin, ClassWeaver weaver) {
    ClassFile classFile =
        ClassFile.of(ClassFile.ClassHierarchyResolverOption.of(weaver.hierarchy()));
    List<BridgeMethod> handles = new ArrayList<>();
    return classFile.transformClass(
        twin,
        new ClassTransform() {
          @Override
          public void accept(ClassBuilder builder, ClassElement element) {
            switch (element) {
              case MethodModel method
                  when method.methodName().equalsString(ConstantDescs.CLASS_INIT_NAME) -> {}
              case FieldModel field when field.flags().has(AccessFlag.STATIC) -> {}
              case MethodModel method when method.code().isPresent() -> {
                MethodBridges bridges = new MethodBridges(twin, method, handles, "raftoral");
                builder.transformMethod(
                    method, java.lang.classfile.MethodTransform.transformingCode(bridges::accept));
              }
              default -> builder.with(element);
            }
          }

          @Override
          public void atEnd(ClassBuilder builder) {
            addBridgeMethods(builder, handles);
          }
        });
  }

  /**
   * Copies a static method of another class into {@code target}, with bridges, and then applies
   * {@code next}.
   */
  void copy(
      ClassBuilder builder,
      ClassModel target,
      MethodModel method,
      String name,
      CodeTransform next) {
    List<BridgeMethod> handles = new ArrayList<>();
    MethodBridges bridges = new MethodBridges(target, method, handles, name);
    CodeTransform bridged = bridges::accept;
    builder.withMethodBody(
        name,
        method.methodTypeSymbol(),
        ClassFile.ACC_PRIVATE | ClassFile.ACC_STATIC | ClassFile.ACC_SYNTHETIC,
        code -> code.transform(method.code().orElseThrow(), bridged.andThen(next)));
    addBridgeMethods(builder, handles);
  }

  private static void addBridgeMethods(ClassBuilder builder, List<BridgeMethod> handles) {
    for (BridgeMethod each : handles) {
      builder.withMethodBody(
          each.name,
          each.type,
          ClassFile.ACC_PRIVATE | ClassFile.ACC_STATIC | ClassFile.ACC_SYNTHETIC,
          code -> {
            int slot = 0;
            for (ClassDesc parameter : each.type.parameterList()) {
              TypeKind kind = TypeKind.from(parameter);
              code.loadLocal(kind, slot);
              slot += kind.slotSize();
            }
            code.invokedynamic(each.target);
            code.return_(TypeKind.from(each.type.returnType()));
          });
    }
  }

  /** A bridge method that replaces an inaccessible method handle constant. */
  private record BridgeMethod(String name, MethodTypeDesc type, DynamicCallSiteDesc target) {}

  private static DynamicCallSiteDesc site(
      Access access, String owner, String member, String descriptor, MethodTypeDesc type) {
    String name = access == Access.CONSTRUCT ? "new" : member;
    return DynamicCallSiteDesc.of(
        ACCESS, name, type, access.name(), ClassIndex.shown(owner), descriptor);
  }

  /** Whether a member of {@code owner} with these modifiers is inaccessible to the twin. */
  private boolean isInaccessible(
      ClassModel twin, ClassModel owner, boolean isPrivate, boolean isPublic, boolean isProtected) {
    String name = ClassIndex.name(owner);
    if (isPublic || originals.containsKey(name)) {
      return false;
    }
    if (isPrivate) {
      return true;
    }
    boolean samePackage = packageOf(name).equals(packageOf(ClassIndex.name(twin)));
    return !samePackage && !(isProtected && index.isSubtype(ClassIndex.name(twin), name));
  }

  private static String packageOf(String name) {
    return name.substring(0, Math.max(0, name.lastIndexOf('/')));
  }

  /** Rewrites one method. It looks ahead to pair each {@code new} with its constructor call. */
  private final class MethodBridges {
    private final ClassModel twin;
    private final List<BridgeMethod> handles;
    private final String namePrefix;

    // Elements are identified by index, because each pass creates new objects.
    private final Set<Integer> droppedIndexes = new HashSet<>();
    private final Set<Integer> bridgedConstructorCalls = new HashSet<>();
    private final Set<Integer> unusedObjects = new HashSet<>();
    private int next;

    MethodBridges(
        ClassModel twin, MethodModel method, List<BridgeMethod> handles, String namePrefix) {
      this.namePrefix = namePrefix;
      this.twin = twin;
      this.handles = handles;
      plan(method.code().orElseThrow().elementList());
    }

    private void plan(List<CodeElement> elements) {
      Deque<Integer> pending = new ArrayDeque<>();
      for (int i = 0; i < elements.size(); i++) {
        switch (elements.get(i)) {
          case NewObjectInstruction _ -> pending.push(i);
          case InvokeInstruction call
              when isConstructor(call) && isNew(elements, pending, call) -> {
            int at = pending.pop();
            if (isInaccessible(method(call))) {
              droppedIndexes.add(at);
              int dup = findDup(elements, at);
              if (dup < 0) {
                unusedObjects.add(i);
              } else {
                droppedIndexes.add(dup);
              }
              bridgedConstructorCalls.add(i);
            }
          }
          default -> {}
        }
      }
    }

    private static boolean isConstructor(InvokeInstruction call) {
      return call.name().equalsString(ConstantDescs.INIT_NAME);
    }

    private static boolean isNew(
        List<CodeElement> elements, Deque<Integer> pending, InvokeInstruction call) {
      Integer at = pending.peek();
      return at != null
          && elements.get(at) instanceof NewObjectInstruction created
          && created.className().asInternalName().equals(call.owner().asInternalName());
    }

    /**
     * Returns the index of the {@code dup} instruction after {@code new}, or -1. The Eclipse
     * compiler omits it if the object is not used.
     */
    private int findDup(List<CodeElement> elements, int at) {
      for (int i = at + 1; i < elements.size(); i++) {
        if (elements.get(i) instanceof StackInstruction stack && stack.opcode() == Opcode.DUP) {
          return i;
        }
        if (elements.get(i) instanceof java.lang.classfile.Instruction) {
          break;
        }
      }
      return -1;
    }

    private @Nullable Declared method(InvokeInstruction call) {
      return index.resolve(
          call.owner().asInternalName(), call.name().stringValue(), call.type().stringValue());
    }

    private boolean isInaccessible(@Nullable Declared declared) {
      if (declared == null) {
        return false;
      }
      var flags = declared.method().flags();
      return Bridges.this.isInaccessible(
          twin,
          declared.owner(),
          flags.has(AccessFlag.PRIVATE),
          flags.has(AccessFlag.PUBLIC),
          flags.has(AccessFlag.PROTECTED));
    }

    void accept(CodeBuilder code, CodeElement element) {
      int number = next++;
      if (droppedIndexes.contains(number)) {
        return;
      }
      switch (element) {
        case FieldInstruction field -> field(code, field);
        case InvokeInstruction call when bridgedConstructorCalls.contains(number) -> {
          code.invokedynamic(construct(call.owner().asSymbol(), call.typeSymbol()));
          if (unusedObjects.contains(number)) {
            code.pop();
          }
        }
        case InvokeInstruction call when !isConstructor(call) -> {
          Declared declared = method(call);
          if (declared != null && isInaccessible(declared)) {
            code.invokedynamic(
                call(
                    declared,
                    call.owner().asSymbol(),
                    call.typeSymbol(),
                    call.opcode() == Opcode.INVOKESTATIC));
          } else {
            code.with(call);
          }
        }
        case InvokeDynamicInstruction dynamic -> dynamic(code, dynamic);
        default -> code.with(element);
      }
    }

    private void field(CodeBuilder code, FieldInstruction instruction) {
      FieldModel field =
          index.field(instruction.owner().asInternalName(), instruction.name().stringValue());
      if (field == null) {
        code.with(instruction);
        return;
      }
      boolean isStatic =
          instruction.opcode() == Opcode.GETSTATIC || instruction.opcode() == Opcode.PUTSTATIC;
      boolean reads =
          instruction.opcode() == Opcode.GETSTATIC || instruction.opcode() == Opcode.GETFIELD;
      ClassModel declaring = ClassIndex.ownerOf(field);
      String declared = ClassIndex.name(declaring);
      String owner = isStatic ? originals.getOrDefault(declared, declared) : declared;
      ClassModel real = index.find(owner);
      if (real == null
          || !Bridges.this.isInaccessible(
              twin,
              real,
              field.flags().has(AccessFlag.PRIVATE),
              field.flags().has(AccessFlag.PUBLIC),
              field.flags().has(AccessFlag.PROTECTED))) {
        if (owner.equals(declared)) {
          code.with(instruction);
        } else {
          checkStatic(instruction);
          code.fieldAccess(
              instruction.opcode(),
              ClassDesc.ofInternalName(owner),
              instruction.name().stringValue(),
              instruction.typeSymbol());
        }
        return;
      }
      ClassDesc type = instruction.typeSymbol();
      Access access =
          isStatic
              ? reads ? Access.GET_STATIC : Access.SET_STATIC
              : reads ? Access.GET : Access.SET;
      List<ClassDesc> parameters = new ArrayList<>();
      if (!isStatic) {
        parameters.add(instruction.owner().asSymbol());
      } else {
        checkStatic(instruction);
      }
      if (!reads) {
        parameters.add(type);
      }
      code.invokedynamic(
          site(
              access,
              owner,
              instruction.name().stringValue(),
              type.descriptorString(),
              MethodTypeDesc.of(reads ? type : ConstantDescs.CD_void, parameters)));
    }

    /**
     * Rejects a static field that holds an instance of an original, where the twin's code expects a
     * twin.
     */
    private void checkStatic(FieldInstruction instruction) {
      String type = instruction.type().stringValue();
      for (String each : originals.keySet()) {
        if (type.contains("L" + each + ";")) {
          throw new UnweavableException(
              "the static field "
                  + ApplicationFrames.withOriginalNames(
                      ClassIndex.shown(instruction.owner().asInternalName()))
                  + "."
                  + instruction.name().stringValue()
                  + " holds an object of a class that is woven"
                  + " when the workflow is registered; make it an instance field, or weave at build time");
        }
      }
    }

    private DynamicCallSiteDesc construct(ClassDesc owner, MethodTypeDesc type) {
      return site(
          Access.CONSTRUCT,
          internal(owner),
          ConstantDescs.INIT_NAME,
          type.descriptorString(),
          type.changeReturnType(owner));
    }

    private DynamicCallSiteDesc call(
        Declared declared, ClassDesc receiver, MethodTypeDesc type, boolean isStatic) {
      return site(
          isStatic ? Access.CALL_STATIC : Access.CALL,
          ClassIndex.name(declared.owner()),
          declared.method().methodName().stringValue(),
          type.descriptorString(),
          isStatic ? type : type.insertParameterTypes(0, receiver));
    }

    /**
     * Method references and lambdas: a handle that the twin may not use is replaced by one on a
     * bridge.
     */
    private void dynamic(CodeBuilder code, InvokeDynamicInstruction instruction) {
      List<ConstantDesc> arguments = new ArrayList<>();
      boolean changed = false;
      for (ConstantDesc argument : instruction.bootstrapArgs()) {
        DirectMethodHandleDesc replaced =
            argument instanceof DirectMethodHandleDesc handle ? bridged(handle) : null;
        arguments.add(replaced == null ? argument : replaced);
        changed |= replaced != null;
      }
      if (!changed) {
        code.with(instruction);
        return;
      }
      code.invokedynamic(
          DynamicCallSiteDesc.of(
              instruction.bootstrapMethod(),
              instruction.name().stringValue(),
              instruction.typeSymbol(),
              arguments.toArray(ConstantDesc[]::new)));
    }

    private @Nullable DirectMethodHandleDesc bridged(DirectMethodHandleDesc handle) {
      String owner = internal(handle.owner());
      Declared declared = index.resolve(owner, handle.methodName(), handle.lookupDescriptor());
      if (declared == null || !isInaccessible(declared)) {
        return null;
      }
      MethodTypeDesc type = MethodTypeDesc.ofDescriptor(handle.lookupDescriptor());
      DynamicCallSiteDesc target =
          switch (handle.kind()) {
            case CONSTRUCTOR -> construct(handle.owner(), type);
            case STATIC, INTERFACE_STATIC -> call(declared, handle.owner(), type, true);
            default -> call(declared, handle.owner(), type, false);
          };
      BridgeMethod bridge =
          new BridgeMethod(
              namePrefix + "$bridge$" + handles.size(), target.invocationType(), target);
      handles.add(bridge);
      return MethodHandleDesc.ofMethod(
          DirectMethodHandleDesc.Kind.STATIC,
          twin.thisClass().asSymbol(),
          bridge.name,
          bridge.type);
    }

    private static String internal(ClassDesc type) {
      String descriptor = type.descriptorString();
      return descriptor.substring(1, descriptor.length() - 1);
    }
  }
}
