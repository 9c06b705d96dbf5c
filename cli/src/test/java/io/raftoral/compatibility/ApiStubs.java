package io.raftoral.compatibility;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.lang.classfile.AccessFlags;
import java.lang.classfile.Attributes;
import java.lang.classfile.ClassElement;
import java.lang.classfile.ClassFile;
import java.lang.classfile.ClassFileVersion;
import java.lang.classfile.ClassModel;
import java.lang.classfile.FieldModel;
import java.lang.classfile.Interfaces;
import java.lang.classfile.MethodModel;
import java.lang.classfile.Superclass;
import java.lang.classfile.attribute.AnnotationDefaultAttribute;
import java.lang.classfile.attribute.ConstantValueAttribute;
import java.lang.classfile.attribute.ExceptionsAttribute;
import java.lang.classfile.attribute.InnerClassInfo;
import java.lang.classfile.attribute.InnerClassesAttribute;
import java.lang.classfile.attribute.PermittedSubclassesAttribute;
import java.lang.classfile.attribute.RecordAttribute;
import java.lang.classfile.attribute.RuntimeVisibleAnnotationsAttribute;
import java.lang.classfile.attribute.SignatureAttribute;
import java.lang.classfile.constantpool.ClassEntry;
import java.lang.constant.ClassDesc;
import java.lang.reflect.AccessFlag;
import java.time.LocalDateTime;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.zip.ZipEntry;
import java.util.zip.ZipOutputStream;

/**
 * Generates a release's public API as class files without code, small enough to commit. The stubs
 * cover the selected classes and every type that they expose. Compilers and API comparison tools
 * read them like ordinary classes.
 */
final class ApiStubs {
  private static final ClassFile PARSER = ClassFile.of();
  private static final ClassFile WRITER =
      ClassFile.of(ClassFile.ConstantPoolSharingOption.NEW_POOL);
  private static final Pattern OWN_CLASS = Pattern.compile("L(io/raftoral/[\\w/$]+)");

  /** A fixed timestamp for ZIP entries, which makes archives reproducible. */
  static final LocalDateTime FIXED_TIME = LocalDateTime.of(1980, 1, 1, 0, 0);

  private final ClassLoader classes;
  private final Map<String, byte[]> stubs = new TreeMap<>();
  private final Deque<String> pending = new ArrayDeque<>();

  private ApiStubs(ClassLoader classes) {
    this.classes = classes;
  }

  /**
   * Returns a reproducible jar with stubs of the named classes and the types that they expose.
   * Names are JVM internal names. Missing and inaccessible classes are omitted.
   */
  static byte[] jar(ClassLoader classes, Collection<String> names) {
    ApiStubs api = new ApiStubs(classes);
    names.forEach(api::enqueueIfVisible);
    while (!api.pending.isEmpty()) {
      api.add(api.pending.remove());
    }
    return zip(api.stubs);
  }

  private void add(String name) {
    if (stubs.containsKey(name)) {
      return;
    }
    Optional<ClassModel> found = read(name);
    if (found.isEmpty()) {
      return;
    }
    ClassModel model = found.get();
    byte[] stub = stub(model);
    stubs.put(name, stub);
    // Inherited members are accessible even if the supertype is not.
    model
        .superclass()
        .map(ClassEntry::asInternalName)
        .filter(ApiStubs::isOwn)
        .ifPresent(pending::add);
    model.interfaces().stream()
        .map(ClassEntry::asInternalName)
        .filter(ApiStubs::isOwn)
        .forEach(pending::add);
    referencedTypes(PARSER.parse(stub)).forEach(this::enqueueIfVisible);
  }

  private void enqueueIfVisible(String name) {
    if (isVisible(name)) {
      pending.add(name);
    }
  }

  /** Whether code of another package can name the class. */
  private boolean isVisible(String name) {
    Optional<ClassModel> model = read(name);
    if (model.isEmpty()) {
      return false;
    }
    Optional<InnerClassInfo> nested =
        model.get().findAttribute(Attributes.innerClasses()).stream()
            .flatMap(attribute -> attribute.classes().stream())
            .filter(info -> info.innerClass().asInternalName().equals(name))
            .findFirst();
    if (nested.isEmpty()) {
      return model.get().flags().has(AccessFlag.PUBLIC);
    }
    InnerClassInfo info = nested.get();
    return (info.has(AccessFlag.PUBLIC) || info.has(AccessFlag.PROTECTED))
        && info.outerClass().isPresent()
        && isVisible(info.outerClass().get().asInternalName());
  }

  private Optional<ClassModel> read(String name) {
    try (InputStream in = classes.getResourceAsStream(name + ".class")) {
      return in == null ? Optional.empty() : Optional.of(PARSER.parse(in.readAllBytes()));
    } catch (IOException e) {
      throw new UncheckedIOException("cannot read class " + name, e);
    }
  }

  private static boolean isOwn(String name) {
    return name.startsWith("io/raftoral/");
  }

  private static Set<String> referencedTypes(ClassModel stub) {
    Set<String> names = new TreeSet<>();
    List<String> types = new ArrayList<>();
    stub.findAttribute(Attributes.signature())
        .ifPresent(signature -> types.add(signature.signature().stringValue()));
    for (MethodModel method : stub.methods()) {
      types.add(method.methodType().stringValue());
      method
          .findAttribute(Attributes.signature())
          .ifPresent(signature -> types.add(signature.signature().stringValue()));
      method
          .findAttribute(Attributes.exceptions())
          .ifPresent(
              thrown -> thrown.exceptions().forEach(each -> names.add(each.asInternalName())));
    }
    for (FieldModel field : stub.fields()) {
      types.add(field.fieldType().stringValue());
      field
          .findAttribute(Attributes.signature())
          .ifPresent(signature -> types.add(signature.signature().stringValue()));
    }
    stub.findAttribute(Attributes.permittedSubclasses())
        .ifPresent(
            attribute ->
                attribute.permittedSubclasses().forEach(each -> names.add(each.asInternalName())));
    String self = stub.thisClass().asInternalName();
    stub.findAttribute(Attributes.innerClasses()).stream()
        .flatMap(attribute -> attribute.classes().stream())
        .filter(
            info ->
                info.outerClass().map(outer -> outer.asInternalName().equals(self)).orElse(false))
        .forEach(info -> names.add(info.innerClass().asInternalName()));
    for (String type : types) {
      Matcher matcher = OWN_CLASS.matcher(type);
      while (matcher.find()) {
        names.add(matcher.group(1));
      }
    }
    names.removeIf(name -> !isOwn(name));
    return names;
  }

  private static byte[] stub(ClassModel model) {
    ClassDesc name = model.thisClass().asSymbol();
    return WRITER.build(
        name,
        builder -> {
          for (ClassElement element : model) {
            switch (element) {
              case AccessFlags _, ClassFileVersion _, Superclass _, Interfaces _ ->
                  builder.with(element);
              case SignatureAttribute _, RecordAttribute _, PermittedSubclassesAttribute _ ->
                  builder.with(element);
              case InnerClassesAttribute _, RuntimeVisibleAnnotationsAttribute _ ->
                  builder.with(element);
              case MethodModel method when isApiMember(method.flags()) ->
                  builder.withMethod(
                      method.methodName(),
                      method.methodType(),
                      method.flags().flagsMask(),
                      copy ->
                          method.forEach(
                              part -> {
                                switch (part) {
                                  case SignatureAttribute _,
                                      ExceptionsAttribute _,
                                      AnnotationDefaultAttribute _ ->
                                      copy.with(part);
                                  default -> {} // code, and what belongs to it
                                }
                              }));
              case FieldModel field when isApiMember(field.flags()) ->
                  builder.withField(
                      field.fieldName(),
                      field.fieldType(),
                      copy -> {
                        copy.withFlags(field.flags().flagsMask());
                        field.forEach(
                            part -> {
                              switch (part) {
                                case SignatureAttribute _, ConstantValueAttribute _ ->
                                    copy.with(part);
                                default -> {} // annotations
                              }
                            });
                      });
              default -> {} // private members, and what only debuggers read
            }
          }
        });
  }

  private static boolean isApiMember(AccessFlags flags) {
    return (flags.has(AccessFlag.PUBLIC) || flags.has(AccessFlag.PROTECTED))
        && !flags.has(AccessFlag.SYNTHETIC);
  }

  private static byte[] zip(Map<String, byte[]> stubs) {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    try (ZipOutputStream out = new ZipOutputStream(bytes)) {
      for (Map.Entry<String, byte[]> stub : stubs.entrySet()) {
        ZipEntry entry = new ZipEntry(stub.getKey() + ".class");
        entry.setTimeLocal(FIXED_TIME);
        out.putNextEntry(entry);
        out.write(stub.getValue());
        out.closeEntry();
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return bytes.toByteArray();
  }
}
