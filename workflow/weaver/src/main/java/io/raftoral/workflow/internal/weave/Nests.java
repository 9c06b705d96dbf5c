package io.raftoral.workflow.internal.weave;

import io.raftoral.workflow.internal.support.ApplicationFrames;
import java.lang.classfile.Attributes;
import java.lang.classfile.ClassElement;
import java.lang.classfile.ClassFile;
import java.lang.classfile.ClassModel;
import java.lang.classfile.attribute.InnerClassInfo;
import java.lang.classfile.attribute.InnerClassesAttribute;
import java.lang.classfile.attribute.NestHostAttribute;
import java.lang.classfile.attribute.NestMembersAttribute;
import java.lang.classfile.attribute.PermittedSubclassesAttribute;
import java.lang.constant.ClassDesc;
import java.util.Collection;
import java.util.List;

/**
 * Puts {@linkplain Twin twins} into their own JVM nests (groups of classes that share private
 * access), because the member list of a loaded nest host cannot be changed. Twins from one source
 * file form a nest, whose host has the shortest name. Twins are also not declared as member
 * classes, because reflection fails if the outer class does not list them.
 */
final class Nests {
  private Nests() {}

  /** Rewrites a twin's nest attributes. */
  static byte[] separate(byte[] twin, Collection<String> twins) {
    ClassModel model = ClassFile.of().parse(twin);
    String name = model.thisClass().asInternalName();
    String outermost = outermost(name);
    List<String> nestmates =
        twins.stream()
            .filter(each -> outermost(each).equals(outermost))
            .sorted(
                java.util.Comparator.comparingInt(String::length).thenComparing(String::compareTo))
            .toList();
    String host = nestmates.getFirst();
    return ClassFile.of()
        .transformClass(
            model,
            java.lang.classfile.ClassTransform.dropping(Nests::isNestAttribute)
                .andThen(
                    java.lang.classfile.ClassTransform.endHandler(builder -> {
                      builder.with(InnerClassesAttribute.of(innerClassesWithoutMemberTwins(model)));
                      if (!host.equals(name)) {
                        builder.with(NestHostAttribute.of(ClassDesc.ofInternalName(host)));
                      } else if (nestmates.size() > 1) {
                        builder.with(
                            NestMembersAttribute.ofSymbols(
                                nestmates.stream()
                                    .skip(1)
                                    .map(ClassDesc::ofInternalName)
                                    .toList()));
                      }
                    })));
  }

  private static List<InnerClassInfo> innerClassesWithoutMemberTwins(ClassModel twin) {
    return twin
        .findAttribute(Attributes.innerClasses())
        .map(InnerClassesAttribute::classes)
        .orElse(List.of())
        .stream()
        .filter(each ->
            each.outerClass().isEmpty()
                || !ApplicationFrames.isTwin(each.innerClass().asInternalName()))
        .toList();
  }

  /**
   * Returns the top-level class of a twin's original, relying on javac's {@code Outer$Inner}
   * naming.
   */
  private static String outermost(String name) {
    String originalName = ApplicationFrames.withOriginalNames(name);
    int dollar = originalName.indexOf('$', originalName.lastIndexOf('/') + 2);
    return dollar < 0 ? originalName : originalName.substring(0, dollar);
  }

  private static boolean isNestAttribute(ClassElement element) {
    return element instanceof InnerClassesAttribute
        || element instanceof NestHostAttribute
        || element instanceof NestMembersAttribute
        || element instanceof PermittedSubclassesAttribute;
  }
}
