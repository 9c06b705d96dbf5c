package io.raftoral.workflow.internal.weave;

import io.raftoral.workflow.ConfigurationException;
import io.raftoral.workflow.internal.bytecode.Annotated;
import io.raftoral.workflow.internal.bytecode.ClassIndex;
import io.raftoral.workflow.internal.bytecode.ClassIndex.Declared;
import io.raftoral.workflow.internal.bytecode.SourceNames;
import io.raftoral.workflow.internal.support.ClassSource;
import java.lang.classfile.ClassBuilder;
import java.lang.classfile.ClassFile;
import java.lang.classfile.ClassModel;
import java.lang.classfile.ClassTransform;
import java.lang.classfile.CodeBuilder;
import java.lang.classfile.CodeElement;
import java.lang.classfile.MethodModel;
import java.lang.classfile.Opcode;
import java.lang.classfile.TypeKind;
import java.lang.classfile.constantpool.ClassEntry;
import java.lang.classfile.constantpool.MethodHandleEntry;
import java.lang.classfile.instruction.InvokeDynamicInstruction;
import java.lang.classfile.instruction.InvokeInstruction;
import java.lang.classfile.instruction.LineNumber;
import java.lang.constant.ClassDesc;
import java.lang.constant.ConstantDesc;
import java.lang.constant.ConstantDescs;
import java.lang.constant.DirectMethodHandleDesc;
import java.lang.constant.DynamicCallSiteDesc;
import java.lang.constant.MethodHandleDesc;
import java.lang.constant.MethodTypeDesc;
import java.lang.invoke.MethodHandleInfo;
import java.lang.reflect.AccessFlag;
import java.lang.reflect.Method;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;
import org.jspecify.annotations.Nullable;

/**
 * Rewrites one class's calls of the side effects of services. The application creates a service,
 * which may be a proxy, so its class cannot be replaced by a {@link Twin}. Instead, each call
 * becomes {@code ServiceHook.isStep() ? durable call : original call}. The run decides, because the
 * same code also executes stored edition 1 runs.
 */
public final class ServiceCalls {
  private static final ClassDesc HOOK = ClassDesc.of(ServiceHook.class.getName());
  private static final DirectMethodHandleDesc LINK =
      ConstantDescs.ofCallsiteBootstrap(
          ClassDesc.of(Bootstraps.class.getName()),
          "service",
          ConstantDescs.CD_CallSite,
          ConstantDescs.CD_String,
          ConstantDescs.CD_String);

  private final ClassIndex index;
  private final ClassModel caller;
  private final ClassWeaver weaver;
  private final boolean isInGroup;

  /** The generated methods that method references point to, and the call in each. */
  private final Map<DirectMethodHandleDesc, InvokeInstruction> adapters = new LinkedHashMap<>();

  /** Kotlin's methods that supply default arguments, by the names of their copies in the caller. */
  private final Map<String, MethodModel> defaultsCopies = new LinkedHashMap<>();

  ServiceCalls(ClassIndex index, ClassModel caller) {
    this(index, caller, new ClassWeaver(index));
  }

  ServiceCalls(ClassIndex index, ClassModel caller, ClassWeaver weaver) {
    this.weaver = weaver;
    this.index = index;
    this.caller = caller;
    isInGroup = weaver.isInGroup(ClassIndex.name(caller));
  }

  /**
   * Returns the call that an instruction makes, or that its method reference will make; otherwise
   * null.
   */
  public static @Nullable InvokeInstruction callOf(CodeElement element) {
    if (element instanceof InvokeDynamicInstruction dynamic
        && dynamic.bootstrapMethod().owner().displayName().equals("LambdaMetafactory")
        && dynamic.invokedynamic().bootstrap().arguments().get(1)
            instanceof MethodHandleEntry handle) {
      Opcode opcode =
          switch (handle.kind()) {
            case MethodHandleInfo.REF_invokeStatic -> Opcode.INVOKESTATIC;
            case MethodHandleInfo.REF_invokeVirtual -> Opcode.INVOKEVIRTUAL;
            case MethodHandleInfo.REF_invokeInterface -> Opcode.INVOKEINTERFACE;
            default -> Opcode.INVOKESPECIAL;
          };
      return InvokeInstruction.of(opcode, handle.reference());
    }
    return element instanceof InvokeInstruction call ? call : null;
  }

  /**
   * Validates and returns the side effects of the services that a workflow class calls.
   *
   * @throws ConfigurationException if an annotation is invalid
   */
  public static List<Method> check(Class<?> workflow) {
    ClassLoader loader = workflow.getClassLoader();
    ClassIndex index = new ClassIndex(ClassSource.of(loader));
    List<Method> methods = new ArrayList<>();
    for (String member : WeavingGroup.of(index, workflow.getName().replace('.', '/'))) {
      for (Declared effect : new ServiceCalls(index, WeavingGroup.model(index, member)).effects()) {
        try {
          methods.add(
              Effects.method(
                  loader,
                  ClassIndex.shown(ClassIndex.name(effect.owner())),
                  effect.method().methodName().stringValue(),
                  effect.method().methodType().stringValue()));
        } catch (ReflectiveOperationException e) {
          throw new ConfigurationException("@SideEffect " + effect.key() + " cannot be loaded", e);
        }
      }
    }
    methods.forEach(EffectSite::ofService);
    return methods;
  }

  /** Returns the side effects of services that the class calls. */
  List<Declared> effects() {
    return caller.methods().stream()
        .flatMap(method -> method.code().stream())
        .flatMap(code -> code.elementStream())
        .flatMap(each -> Stream.ofNullable(effectOf(callOf(each))))
        .toList();
  }

  /**
   * If Kotlin has generated this method to supply default arguments, returns its call of the
   * declared method; otherwise null.
   */
  public static @Nullable InvokeInstruction callAfterDefaults(MethodModel method) {
    String name = method.methodName().stringValue();
    if (name.endsWith("$default") && method.code().isPresent()) {
      for (CodeElement each : method.code().get().elementList().reversed()) {
        if (each instanceof InvokeInstruction call && name.equals(call.name() + "$default")) {
          return call;
        }
      }
    }
    return null;
  }

  private @Nullable Declared resolve(InvokeInstruction call) {
    return index.resolve(
        call.owner().asInternalName(), call.name().stringValue(), call.type().stringValue());
  }

  private @Nullable Declared effectOf(@Nullable InvokeInstruction call) {
    if (call == null
        || call.opcode() == Opcode.INVOKESPECIAL
        || ClassIndex.isPlatform(call.owner().asInternalName())) {
      return null;
    }
    Declared callee = resolve(call);
    if (callee == null || !Annotated.has(callee.method(), "SideEffect")) {
      return callee == null ? null : effectOf(callAfterDefaults(callee.method()));
    }
    String declaring = ClassIndex.name(callee.owner());
    boolean isWovenWithCaller =
        isInGroup
            ? weaver.isInGroup(declaring)
            : index.isSubtype(ClassIndex.name(caller), declaring)
                || weaver.belongsToRun(call.owner().asInternalName());
    return isWovenWithCaller && callee.method().code().isPresent() ? null : callee;
  }

  /** Whether the build has already rewritten a class's calls. */
  public static boolean isRewritten(ClassModel model) {
    return StreamSupport.stream(model.constantPool().spliterator(), false)
        .anyMatch(each -> each instanceof ClassEntry type && type.matches(HOOK));
  }

  /** Returns the rewritten class, or null if it calls no service. */
  byte @Nullable [] rewrite(ClassFile classFile) {
    return isRewritten(caller) || effects().isEmpty()
        ? null
        : classFile.transformClass(
            caller,
            ClassTransform.transformingMethodBodies(this::rewriteElement)
                .andThen(
                    ClassTransform.endHandler(builder -> {
                      addAdapters(builder);
                      addDefaultsCopies(builder);
                    })));
  }

  private void rewriteElement(CodeBuilder code, CodeElement element) {
    rewriteElement(code, element, false);
  }

  private void rewriteElement(CodeBuilder code, CodeElement element, boolean isAfterDefaults) {
    InvokeInstruction call = callOf(element);
    Declared effect = effectOf(call);
    if (call == null || effect == null) {
      code.with(element);
    } else if (element instanceof InvokeDynamicInstruction reference) {
      redirect(code, reference, call);
    } else if (!effect.method().methodName().equalsString(call.name().stringValue())) {
      // Default arguments are workflow code, so the caller gets its own copy of what computes them.
      MethodModel defaults = Objects.requireNonNull(resolve(call)).method();
      String copy =
          "raftoral$"
              + call.owner().asInternalName().replace('/', '$')
              + "$"
              + call.name()
              + Integer.toHexString(call.type().stringValue().hashCode());
      defaultsCopies.put(copy, defaults);
      code.invokestatic(
          caller.thisClass().asSymbol(),
          copy,
          call.typeSymbol(),
          caller.flags().has(AccessFlag.INTERFACE));
    } else {
      String owner = ClassIndex.name(effect.owner());
      String name = call.name().stringValue();
      var annotation = Objects.requireNonNull(Annotated.find(effect.method(), "SideEffect"));
      String declaredName = Annotated.string(annotation, "name", "");
      code.ldc(declaredName.isEmpty() ? name : declaredName)
          .loadConstant(
              Annotated.constant(annotation, "delivery", "").equals("AT_MOST_ONCE") ? 1 : 0)
          .invokestatic(
              HOOK,
              isAfterDefaults ? "isStepAfterDefaults" : "isStep",
              MethodTypeDesc.of(
                  ConstantDescs.CD_boolean, ConstantDescs.CD_String, ConstantDescs.CD_boolean))
          .ifThenElse(
              durable ->
                  durable.invokedynamic(
                      DynamicCallSiteDesc.of(
                          LINK,
                          name,
                          operands(call),
                          ClassIndex.shown(owner),
                          call.type().stringValue())),
              plain -> {
                // A service that was woven at build time records its calls in every run.
                if (isInGroup && !isAfterDefaults && !ClassWeaver.isWoven(effect.owner())) {
                  plain
                      .ldc(SourceNames.call(owner, name))
                      .invokestatic(
                          HOOK,
                          "onPlainCall",
                          MethodTypeDesc.of(ConstantDescs.CD_void, ConstantDescs.CD_String));
                }
                plain.with(call);
              });
    }
  }

  private static MethodTypeDesc operands(InvokeInstruction call) {
    return call.opcode() == Opcode.INVOKESTATIC
        ? call.typeSymbol()
        : call.typeSymbol().insertParameterTypes(0, call.owner().asSymbol());
  }

  private void redirect(
      CodeBuilder code, InvokeDynamicInstruction reference, InvokeInstruction call) {
    MethodTypeDesc captured = reference.typeSymbol();
    DirectMethodHandleDesc adapter =
        MethodHandleDesc.ofMethod(
            caller.flags().has(AccessFlag.INTERFACE)
                ? DirectMethodHandleDesc.Kind.INTERFACE_STATIC
                : DirectMethodHandleDesc.Kind.STATIC,
            caller.thisClass().asSymbol(),
            "raftoral$service$" + adapters.size(),
            // A static method must declare exactly the captured type, which may be a subclass.
            captured.parameterCount() == 0
                ? operands(call)
                : operands(call).changeParameterType(0, captured.parameterType(0)));
    adapters.put(adapter, call);
    ConstantDesc[] arguments = reference.bootstrapArgs().toArray(ConstantDesc[]::new);
    arguments[1] = adapter;
    code.invokedynamic(reference.invokedynamic().asSymbol().withArgs(arguments));
  }

  private void addAdapters(ClassBuilder builder) {
    adapters.forEach((adapter, call) -> {
      MethodTypeDesc type = adapter.invocationType();
      builder.withMethodBody(
          adapter.methodName(),
          type,
          ClassFile.ACC_PRIVATE | ClassFile.ACC_STATIC | ClassFile.ACC_SYNTHETIC,
          code -> {
            for (int i = 0; i < type.parameterCount(); i++) {
              code.loadLocal(TypeKind.from(type.parameterType(i)), code.parameterSlot(i));
            }
            rewriteElement(code, call);
            code.return_(TypeKind.from(type.returnType()));
          });
    });
  }

  private void addDefaultsCopies(ClassBuilder builder) {
    // A default argument may need another copy.
    for (int i = 0; i < defaultsCopies.size(); i++) {
      var copy = List.copyOf(defaultsCopies.entrySet()).get(i);
      new Bridges(index, Map.of())
          .copy(
              builder,
              caller,
              copy.getValue(),
              copy.getKey(),
              (code, element) -> {
                // The line numbers belong to another source file.
                if (element instanceof InvokeInstruction) {
                  rewriteElement(code, element, true);
                } else if (!(element instanceof LineNumber)) {
                  code.with(element);
                }
              });
    }
  }
}
