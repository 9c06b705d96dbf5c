package io.raftoral.compatibility;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.classfile.Attributes;
import java.lang.classfile.ClassFile;
import java.lang.classfile.ClassModel;
import java.lang.reflect.AccessFlag;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.zip.ZipEntry;
import java.util.zip.ZipInputStream;

/** Reads jars of {@link ApiStubs}. */
final class StubJar {
  private StubJar() {}

  /**
   * The parts of a type that exhaustive switches, constructor calls and annotation uses depend on.
   *
   * @param constants an enum's constants
   * @param permitted a sealed type's subclasses
   * @param components a record's components, in order
   * @param optional an annotation's elements that have a default
   */
  record Shape(
      List<String> constants,
      List<String> permitted,
      List<String> components,
      List<String> optional) {}

  /** Internal names of all classes. */
  static List<String> names(byte[] jar) {
    return List.copyOf(models(jar).keySet());
  }

  /** Shapes by class name. */
  static Map<String, Shape> shapes(byte[] jar) {
    Map<String, Shape> shapes = new TreeMap<>();
    models(jar).forEach((name, model) -> shapes.put(name.replace('/', '.'), shape(model)));
    return shapes;
  }

  private static Shape shape(ClassModel model) {
    return new Shape(
        model.fields().stream()
            .filter(field -> field.flags().has(AccessFlag.ENUM))
            .map(field -> field.fieldName().stringValue())
            .toList(),
        model.findAttribute(Attributes.permittedSubclasses()).stream()
            .flatMap(attribute -> attribute.permittedSubclasses().stream())
            .map(subclass -> subclass.asInternalName().replace('/', '.'))
            .toList(),
        model.findAttribute(Attributes.record()).stream()
            .flatMap(attribute -> attribute.components().stream())
            .map(component -> component.name().stringValue())
            .toList(),
        model.methods().stream()
            .filter(method -> method.findAttribute(Attributes.annotationDefault()).isPresent())
            .map(method -> method.methodName().stringValue())
            .toList());
  }

  private static Map<String, ClassModel> models(byte[] jar) {
    Map<String, ClassModel> models = new TreeMap<>();
    try (ZipInputStream in = new ZipInputStream(new ByteArrayInputStream(jar))) {
      for (ZipEntry entry = in.getNextEntry(); entry != null; entry = in.getNextEntry()) {
        ClassModel model = ClassFile.of().parse(in.readAllBytes());
        models.put(model.thisClass().asInternalName(), model);
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return models;
  }
}
