package io.raftoral.workflow.internal.weave;

import io.raftoral.workflow.internal.bytecode.Annotated;
import io.raftoral.workflow.internal.bytecode.ClassIndex;
import io.raftoral.workflow.internal.support.ApplicationFrames;
import java.lang.classfile.Annotation;
import java.lang.classfile.ClassBuilder;
import java.lang.classfile.ClassElement;
import java.lang.classfile.ClassFile;
import java.lang.classfile.ClassHierarchyResolver;
import java.lang.classfile.ClassModel;
import java.lang.classfile.CodeBuilder;
import java.lang.classfile.CodeElement;
import java.lang.classfile.FieldModel;
import java.lang.classfile.Interfaces;
import java.lang.classfile.MethodModel;
import java.lang.classfile.Opcode;
import java.lang.classfile.TypeKind;
import java.lang.classfile.attribute.RuntimeVisibleAnnotationsAttribute;
import java.lang.classfile.instruction.FieldInstruction;
import java.lang.constant.ClassDesc;
import java.lang.constant.ConstantDescs;
import java.lang.constant.DirectMethodHandleDesc;
import java.lang.constant.DynamicCallSiteDesc;
import java.lang.constant.MethodHandleDesc;
import java.lang.constant.MethodTypeDesc;
import java.lang.reflect.AccessFlag;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Weaves one class file: rewrites its bytecode so that the workflow annotations take effect. These
 * things change, and everything else, line numbers and variable names included, stays:
 *
 * <ul>
 *   <li>A {@code putfield} of a {@code @Replicated} field becomes an {@code invokedynamic} of
 *       {@link Bootstraps#assign}, which makes the checkpoint and then assigns; a {@code getfield}
 *       becomes one of {@link Bootstraps#read}, for branches that must not see what handlers assign
 *       meanwhile. Constructors use their own object's fields as before: those are initial values.
 *   <li>A {@code @SideEffect} method is split: its code moves to a private method of the same name
 *       with one more parameter, and the method itself becomes an {@code invokedynamic} of {@link
 *       Bootstraps#effect}. So it does not matter who calls it, and how: method references,
 *       subclasses and other classes included.
 *   <li>Calls of the side effects of services are rewritten by {@link ServiceCalls}.
 *   <li>Assignments of plain fields are reported to {@link AssignmentHook}.
 *   <li>The topmost class of a hierarchy that has {@code @DistributedWorkflow} or a replicated
 *       field implements {@link Woven}.
 * </ul>
 */
public final class ClassWeaver {
  private static final ClassDesc BOOTSTRAPS = ClassDesc.of(Bootstraps.class.getName());
  private static final ClassDesc EFFECT_METHOD = ClassDesc.of(EffectMethod.class.getName());
  private static final ClassDesc WOVEN = ClassDesc.of(Woven.class.getName());
  private static final ClassDesc JOURNALED = ClassDesc.of(Journaled.class.getName());
  private static final ClassDesc WOVEN_CLASS = ClassDesc.of(WovenClass.class.getName());
  private static final String RUN = "raftoral$run";

  private static final DirectMethodHandleDesc ASSIGN = ofField("assign");
  private static final DirectMethodHandleDesc READ = ofField("read");

  private static final DirectMethodHandleDesc EFFECT =
      MethodHandleDesc.ofMethod(
          DirectMethodHandleDesc.Kind.STATIC,
          BOOTSTRAPS,
          "effect",
          MethodTypeDesc.of(
              ConstantDescs.CD_CallSite,
              ConstantDescs.CD_MethodHandles_Lookup,
              ConstantDescs.CD_String,
              ConstantDescs.CD_MethodType));

  private final ClassIndex index;

  /** The classes that {@link LoadTimeWeaver} weaves instead of their twins; otherwise empty. */
  private final Set<String> loadTimeGroup;

  private static DirectMethodHandleDesc ofField(String bootstrap) {
    return MethodHandleDesc.ofMethod(
        DirectMethodHandleDesc.Kind.STATIC,
        BOOTSTRAPS,
        bootstrap,
        MethodTypeDesc.of(
            ConstantDescs.CD_CallSite,
            ConstantDescs.CD_MethodHandles_Lookup,
            ConstantDescs.CD_String,
            ConstantDescs.CD_MethodType,
            ConstantDescs.CD_String));
  }

  /** A weaver that looks other classes up in {@code index}. */
  public ClassWeaver(ClassIndex index) {
    this(index, Set.of());
  }

  ClassWeaver(ClassIndex index, Set<String> loadTimeGroup) {
    this.index = index;
    this.loadTimeGroup = loadTimeGroup;
  }

  /** Whether a class is woven as a member of a {@link WeavingGroup}, and not at build time. */
  boolean isInGroup(String type) {
    return ApplicationFrames.isTwin(type) || loadTimeGroup.contains(type);
  }

  /** Whether a class has annotations that require weaving. */
  static boolean isPart(ClassModel model) {
    return Annotated.has(model, "DistributedWorkflow")
        || model.fields().stream().anyMatch(field -> Annotated.has(field, "Replicated"))
        || model.methods().stream().anyMatch(ClassWeaver::isEffect);
  }

  /** Whether a class was woven before. */
  static boolean isWoven(ClassModel model) {
    return model.findAttribute(java.lang.classfile.Attributes.runtimeVisibleAnnotations()).stream()
        .flatMap(all -> all.annotations().stream())
        .anyMatch(each -> each.classSymbol().equals(WOVEN_CLASS));
  }

  static boolean isEffect(MethodModel method) {
    return Annotated.has(method, "SideEffect") && method.code().isPresent();
  }

  /** Returns the woven class file, or null if there is nothing to weave in it. */
  public byte @Nullable [] weave(ClassModel original) {
    byte[] withServices = new ServiceCalls(index, original, this).rewrite(classFile());
    // A class that only calls services does not become a WovenClass: its LLM tools are not workflow
    // code.
    byte[] woven = weaveMembers(withServices == null ? original : classFile().parse(withServices));
    return woven == null ? withServices : woven;
  }

  /**
   * Like {@link #weave(ClassModel)}, for a class whose {@link ServiceCalls} are already rewritten.
   */
  byte @Nullable [] weaveMembers(ClassModel model) {
    if (isWoven(model) || !isPart(model) && !usesRunState(model)) {
      return null;
    }

    boolean top = isTop(model);
    return classFile()
        .transformClass(
            model,
            new java.lang.classfile.ClassTransform() {
              private final List<Annotation> annotations = new ArrayList<>();
              private boolean hadInterfaces;

              @Override
              public void accept(ClassBuilder builder, ClassElement element) {
                switch (element) {
                  case MethodModel method when isEffect(method) -> split(builder, model, method);
                  case MethodModel method ->
                      builder.transformMethod(
                          method,
                          java.lang.classfile.MethodTransform.transformingCode(
                              new FinallyInserter(method)
                                  .andThen((code, each) -> {
                                    weave(model, method, code, each);
                                    reportAssignment(model, method, code, each);
                                  })));
                  case Interfaces interfaces when top -> {
                    hadInterfaces = true;
                    List<ClassDesc> all = new ArrayList<>();
                    interfaces.interfaces().forEach(each -> all.add(each.asSymbol()));
                    all.add(WOVEN);
                    builder.withInterfaceSymbols(all);
                  }
                  case RuntimeVisibleAnnotationsAttribute present ->
                      annotations.addAll(present.annotations());
                  default -> builder.with(element);
                }
              }

              @Override
              public void atEnd(ClassBuilder builder) {
                annotations.add(Annotation.of(WOVEN_CLASS));
                builder.with(RuntimeVisibleAnnotationsAttribute.of(annotations));
                if (top) {
                  if (!hadInterfaces) {
                    builder.withInterfaceSymbols(WOVEN);
                  }
                  addRunReference(builder, model.thisClass().asSymbol());
                }
              }
            });
  }

  ClassFile classFile() {
    return ClassFile.of(ClassFile.ClassHierarchyResolverOption.of(hierarchy()));
  }

  private boolean usesRunState(ClassModel model) {
    for (MethodModel method : model.methods()) {
      for (CodeElement element : method.code().map(code -> code.elementList()).orElse(List.of())) {
        if (element instanceof FieldInstruction field
            && (replicated(model, method, field) != null
                || isInGroup(ClassIndex.name(model)) && assignsRunField(method, field))) {
          return true;
        }
      }
    }
    return false;
  }

  /**
   * Whether this is the topmost woven class of its hierarchy, which holds the reference to the run.
   */
  private boolean isTop(ClassModel model) {
    List<ClassModel> lineage = index.lineage(model);
    return needsRunReference(model)
        && lineage.stream().skip(1).noneMatch(ClassWeaver::needsRunReference);
  }

  /** Whether the objects of a class are workflow objects. */
  boolean belongsToRun(String type) {
    ClassModel model = index.find(type);
    return model != null
        && (isInGroup(type) && isPart(model)
            || index.lineage(model).stream().anyMatch(ClassWeaver::needsRunReference));
  }

  /** Whether an instruction makes an assignment that a side effect must not make. */
  private boolean assignsRunField(MethodModel method, FieldInstruction use) {
    String owner = use.owner().asInternalName();
    FieldModel field =
        use.opcode() == Opcode.PUTFIELD ? index.field(owner, use.name().stringValue()) : null;
    return field != null
        && !field.flags().has(AccessFlag.TRANSIENT)
        && !method.methodName().equalsString(ConstantDescs.INIT_NAME)
        && belongsToRun(owner);
  }

  private static boolean needsRunReference(ClassModel model) {
    return Annotated.has(model, "DistributedWorkflow")
        || model.fields().stream().anyMatch(field -> Annotated.has(field, "Replicated"));
  }

  /**
   * Returns the replicated field that an instruction assigns or reads. Returns null for other
   * fields, and in the constructors that initialize the field.
   */
  private @Nullable FieldModel replicated(
      ClassModel model, MethodModel method, FieldInstruction instruction) {
    if (instruction.opcode() != Opcode.PUTFIELD && instruction.opcode() != Opcode.GETFIELD) {
      return null;
    }
    FieldModel field =
        index.field(instruction.owner().asInternalName(), instruction.name().stringValue());
    if (field == null || !Annotated.has(field, "Replicated")) {
      return null;
    }
    boolean initializes =
        method.methodName().equalsString(ConstantDescs.INIT_NAME)
            && index.isSubtype(ClassIndex.name(model), ClassIndex.name(ClassIndex.ownerOf(field)));
    return initializes ? null : field;
  }

  private void weave(ClassModel model, MethodModel method, CodeBuilder code, CodeElement element) {
    FieldModel field =
        element instanceof FieldInstruction use ? replicated(model, method, use) : null;
    if (field == null || !(element instanceof FieldInstruction use)) {
      code.with(element);
      if (element instanceof FieldInstruction put && assignsRunField(method, put)) {
        code.ldc(put.name().stringValue())
            .invokestatic(
                ClassDesc.of(AssignmentHook.class.getName()),
                "assignedPlainField",
                MethodTypeDesc.of(ConstantDescs.CD_void, ConstantDescs.CD_String));
      }
      return;
    }
    Annotation annotation = Annotated.find(field, "Replicated");
    String name = use.name().stringValue();
    boolean reads = use.opcode() == Opcode.GETFIELD;
    String variable = annotation == null ? name : Annotated.string(annotation, "name", name);
    code.invokedynamic(
        DynamicCallSiteDesc.of(
            reads ? READ : ASSIGN,
            name,
            reads
                ? MethodTypeDesc.of(use.typeSymbol(), use.owner().asSymbol())
                : MethodTypeDesc.of(
                    ConstantDescs.CD_void, use.owner().asSymbol(), use.typeSymbol()),
            variable.isEmpty() ? name : variable));
  }

  /** Calls {@link AssignmentHook} after an assignment in a method that may be the entry method. */
  private void reportAssignment(
      ClassModel model, MethodModel method, CodeBuilder code, CodeElement element) {
    if (element instanceof FieldInstruction use
        && use.opcode() == Opcode.PUTFIELD
        && use.owner().asInternalName().equals(ClassIndex.name(model))
        && isPart(model)
        && !method.flags().has(AccessFlag.PRIVATE)
        && !method.methodName().equalsString(ConstantDescs.INIT_NAME)) {
      FieldModel field = replicated(model, method, use);
      Annotation annotation = field == null ? null : Annotated.find(field, "Replicated");
      String variable = annotation == null ? "" : Annotated.string(annotation, "name", "");
      code.ldc(variable.isEmpty() ? use.name().stringValue() : variable)
          .invokestatic(
              ClassDesc.of(AssignmentHook.class.getName()),
              "assigned",
              MethodTypeDesc.of(ConstantDescs.CD_void, ConstantDescs.CD_String));
    }
  }

  private void split(ClassBuilder builder, ClassModel model, MethodModel method) {
    MethodTypeDesc type = method.methodTypeSymbol();
    boolean isStatic = ClassIndex.isStatic(method);
    int inheritedFlags =
        method.flags().flagsMask() & ~(ClassFile.ACC_SYNCHRONIZED | ClassFile.ACC_VARARGS);
    // Other classes may be beans, whose proxies look for the annotations on the visible method.
    boolean movesSpan =
        SpanAnnotations.isPresent(method)
            && (isInGroup(ClassIndex.name(model))
                || index.lineage(model).stream().anyMatch(ClassWeaver::needsRunReference));
    // The wrapper method has no line numbers, so that breakpoints stop only in the body.
    builder.withMethod(
        method.methodName(),
        method.methodType(),
        method.flags().flagsMask() & ~ClassFile.ACC_SYNCHRONIZED,
        stub -> {
          method.attributes().stream()
              .filter(attribute -> !(attribute instanceof java.lang.classfile.CodeModel))
              .forEach(attribute -> {
                if (attribute instanceof java.lang.classfile.MethodElement element) {
                  stub.with(movesSpan ? SpanAnnotations.removeFrom(element) : element);
                }
              });
          stub.withCode(code -> callEffect(code, model, method, type, isStatic));
        });
    int removedFlags =
        ClassFile.ACC_PUBLIC
            | ClassFile.ACC_PROTECTED
            | ClassFile.ACC_PRIVATE
            | ClassFile.ACC_FINAL;
    MethodTypeDesc bodyType = type.insertParameterTypes(type.parameterCount(), EFFECT_METHOD);
    builder.withMethod(
        method.methodName().stringValue(),
        bodyType,
        inheritedFlags & ~removedFlags
            | ClassFile.ACC_PRIVATE
            | method.flags().flagsMask() & ClassFile.ACC_SYNCHRONIZED,
        body -> {
          if (movesSpan) {
            SpanAnnotations.copy(method, body);
          }
          int slots =
              (isStatic ? 0 : 1) + type.parameterList().stream().mapToInt(ClassWeaver::slots).sum();
          body.withCode(code ->
              code.transform(
                  method.code().orElseThrow(),
                  LocalsShift.from(slots)
                      .andThen((woven, element) -> weave(model, method, woven, element))));
        });
  }

  private static int slots(ClassDesc type) {
    return TypeKind.from(type).slotSize();
  }

  private void callEffect(
      CodeBuilder code,
      ClassModel model,
      MethodModel method,
      MethodTypeDesc type,
      boolean isStatic) {
    List<ClassDesc> parameters = new ArrayList<>();
    int slot = 0;
    if (!isStatic) {
      parameters.add(model.thisClass().asSymbol());
      code.aload(slot++);
    }
    for (ClassDesc parameter : type.parameterList()) {
      parameters.add(parameter);
      TypeKind kind = TypeKind.from(parameter);
      code.loadLocal(kind, slot);
      slot += kind.slotSize();
    }
    if (!loadTimeGroup.isEmpty()) {
      code.ldc(ClassIndex.name(model))
          .invokestatic(
              ClassDesc.of(LoadTimeWeaver.class.getName()),
              "isForeignCall",
              MethodTypeDesc.of(ConstantDescs.CD_boolean, ConstantDescs.CD_String))
          .ifThen(plain ->
              plain
                  .aconst_null()
                  .invoke(
                      isStatic ? Opcode.INVOKESTATIC : Opcode.INVOKESPECIAL,
                      model.thisClass().asSymbol(),
                      method.methodName().stringValue(),
                      type.insertParameterTypes(type.parameterCount(), EFFECT_METHOD),
                      model.flags().has(AccessFlag.INTERFACE))
                  .return_(TypeKind.from(type.returnType())));
    }
    code.invokedynamic(
        DynamicCallSiteDesc.of(
            EFFECT,
            method.methodName().stringValue(),
            MethodTypeDesc.of(type.returnType(), parameters)));
    code.return_(TypeKind.from(type.returnType()));
  }

  private static void addRunReference(ClassBuilder builder, ClassDesc self) {
    int synthetic = ClassFile.ACC_PRIVATE | ClassFile.ACC_TRANSIENT | ClassFile.ACC_SYNTHETIC;
    builder.withField(RUN, JOURNALED, synthetic);
    int flags = ClassFile.ACC_PUBLIC | ClassFile.ACC_FINAL | ClassFile.ACC_SYNTHETIC;
    builder.withMethodBody(
        RUN,
        MethodTypeDesc.of(JOURNALED),
        flags,
        code -> code.aload(0).getfield(self, RUN, JOURNALED).areturn());
    builder.withMethodBody(
        RUN,
        MethodTypeDesc.of(ConstantDescs.CD_void, JOURNALED),
        flags,
        code -> code.aload(0).aload(1).putfield(self, RUN, JOURNALED).return_());
  }

  /** Stack maps need to know which classes extend which, without loading any of them. */
  ClassHierarchyResolver hierarchy() {
    ClassHierarchyResolver indexResolver =
        type -> {
          if (!type.isClassOrInterface()) {
            return null;
          }
          String descriptor = type.descriptorString();
          ClassModel model = index.find(descriptor.substring(1, descriptor.length() - 1));
          if (model == null) {
            return null;
          }
          return model.flags().has(AccessFlag.INTERFACE)
              ? ClassHierarchyResolver.ClassHierarchyInfo.ofInterface()
              : ClassHierarchyResolver.ClassHierarchyInfo.ofClass(
                  model.superclass().map(entry -> entry.asSymbol()).orElse(null));
        };
    return indexResolver.orElse(ClassHierarchyResolver.defaultResolver());
  }
}
