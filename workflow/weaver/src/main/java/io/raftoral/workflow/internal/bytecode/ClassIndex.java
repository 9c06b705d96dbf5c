package io.raftoral.workflow.internal.bytecode;

import io.raftoral.workflow.internal.support.ClassSource;
import java.lang.classfile.ClassFile;
import java.lang.classfile.ClassModel;
import java.lang.classfile.FieldModel;
import java.lang.classfile.MethodModel;
import java.lang.constant.ClassDesc;
import java.lang.reflect.AccessFlag;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Caches parsed class files, and resolves supertypes and members. Not thread-safe. */
public final class ClassIndex {
  private final ClassSource source;
  private final Map<String, Optional<ClassModel>> models = new HashMap<>();
  private final Map<String, Optional<Declared>> methods = new HashMap<>();

  /** Reads classes from {@code source}, when they are first asked for. */
  public ClassIndex(ClassSource source) {
    this.source = source;
  }

  /** A method, and the class that declares it. */
  public record Declared(ClassModel owner, MethodModel method) {
    /** Identifies the method by its class, name and descriptor. */
    public String key() {
      return name(owner) + "." + method.methodName() + method.methodType().stringValue();
    }
  }

  /** The class of this name (with slashes), or null if there is no such file. */
  public @Nullable ClassModel find(String name) {
    Optional<ClassModel> cached = models.get(name);
    if (cached == null) {
      byte[] bytes = name.startsWith("[") ? null : source.bytes(name);
      cached = bytes == null ? Optional.empty() : Optional.of(ClassFile.of().parse(bytes));
      models.put(name, cached);
    }
    return cached.orElse(null);
  }

  /** The name of a class, with slashes. */
  public static String name(ClassModel model) {
    return model.thisClass().asInternalName();
  }

  /** The name of a class with slashes, or the descriptor of an array or primitive type. */
  public static String internal(ClassDesc type) {
    String descriptor = type.descriptorString();
    return descriptor.startsWith("L")
        ? descriptor.substring(1, descriptor.length() - 1)
        : descriptor;
  }

  /** The superclass's name, or null if it has none. */
  public static @Nullable String superName(ClassModel model) {
    return model.superclass().map(entry -> entry.asInternalName()).orElse(null);
  }

  /** Returns the class and then its superclasses, up to the first JDK class or missing file. */
  public List<ClassModel> lineage(ClassModel model) {
    List<ClassModel> lineage = new ArrayList<>();
    for (ClassModel each = model; each != null && !isPlatform(name(each)); ) {
      lineage.add(each);
      String superName = superName(each);
      each = superName == null ? null : find(superName);
    }
    return lineage;
  }

  /**
   * Whether {@code name} is {@code ancestor} or extends or implements it, as far as class files are
   * known.
   */
  public boolean isSubtype(String name, String ancestor) {
    if (name.equals(ancestor) || ancestor.equals("java/lang/Object")) {
      return true;
    }
    ClassModel model = find(name);
    if (model == null) {
      return false;
    }
    String superName = superName(model);
    if (superName != null && isSubtype(superName, ancestor)) {
      return true;
    }
    return model.interfaces().stream().anyMatch(each -> isSubtype(each.asInternalName(), ancestor));
  }

  /** Resolves a call of {@code owner.name} to a declared, inherited or default method. */
  public @Nullable Declared resolve(String owner, String name, String descriptor) {
    String key = owner + "." + name + descriptor;
    Optional<Declared> cached = methods.get(key);
    if (cached == null) {
      cached = Optional.ofNullable(findMethod(owner, name, descriptor));
      methods.put(key, cached);
    }
    return cached.orElse(null);
  }

  private @Nullable Declared findMethod(String owner, String name, String descriptor) {
    ClassModel model = find(owner);
    if (model == null) {
      return null;
    }
    for (MethodModel method : model.methods()) {
      if (method.methodName().equalsString(name) && method.methodType().equalsString(descriptor)) {
        return new Declared(model, method);
      }
    }
    String superName = superName(model);
    Declared inherited = superName == null ? null : resolve(superName, name, descriptor);
    for (int i = 0; inherited == null && i < model.interfaces().size(); i++) {
      inherited = resolve(model.interfaces().get(i).asInternalName(), name, descriptor);
    }
    return inherited;
  }

  /** Finds a field in {@code owner} or its superclasses; null if it is unknown. */
  public @Nullable FieldModel field(String owner, String name) {
    for (ClassModel model = find(owner); model != null; ) {
      for (FieldModel field : model.fields()) {
        if (field.fieldName().equalsString(name)) {
          return field;
        }
      }
      String superName = superName(model);
      model = superName == null ? null : find(superName);
    }
    return null;
  }

  /** Returns the class that declares a field. */
  public static ClassModel ownerOf(FieldModel field) {
    return field.parent().orElseThrow();
  }

  /** Returns where the class files come from. */
  public ClassSource source() {
    return source;
  }

  /** Whether a method is static. */
  public static boolean isStatic(MethodModel method) {
    return method.flags().has(AccessFlag.STATIC);
  }

  /** Whether a class belongs to the JDK, by its name. */
  public static boolean isPlatform(String name) {
    return name.startsWith("java/")
        || name.startsWith("javax/")
        || name.startsWith("jdk/")
        || name.startsWith("sun/")
        || name.startsWith("com/sun/");
  }

  /** Whether the name suggests an exception class, or a class nested in one. */
  public static boolean isThrowable(String name) {
    int exception = name.indexOf("Exception", name.lastIndexOf('/') + 1);
    int end = exception + "Exception".length();
    return exception >= 0 && (end == name.length() || name.charAt(end) == '$')
        || name.endsWith("Error");
  }

  /** Formats an internal class name for messages. */
  public static String shown(String name) {
    return name.replace('/', '.');
  }
}
