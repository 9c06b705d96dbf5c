package com.example.libraries;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.File;
import java.io.IOException;
import java.lang.classfile.ClassFile;
import java.lang.classfile.constantpool.ClassEntry;
import java.lang.classfile.constantpool.FieldRefEntry;
import java.lang.classfile.constantpool.MemberRefEntry;
import java.lang.classfile.constantpool.PoolEntry;
import java.lang.invoke.MethodType;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.jar.JarEntry;
import java.util.jar.JarFile;
import org.junit.jupiter.api.Test;

/**
 * Checks that every library class and member that Raftoral's jars refer to exists on the class
 * path, so that untested code cannot fail in production with a {@link NoSuchMethodError}.
 */
class LinkTest {
  private static final Set<String> COMPILE_TIME_ONLY =
      Set.of("org/jetbrains/annotations/ApiStatus", "org/jetbrains/annotations/ApiStatus$Internal");

  @Test
  void everyLibraryMemberThatRaftoralUsesExists() throws IOException {
    List<String> jars =
        Arrays.stream(System.getProperty("java.class.path").split(File.pathSeparator))
            .filter(each -> new File(each).getName().startsWith("raftoral-"))
            .toList();
    assertTrue(jars.size() >= 5, () -> "jars of Raftoral: " + jars);
    Set<String> missing = new TreeSet<>();
    for (String jar : jars) {
      try (JarFile file = new JarFile(jar)) {
        for (JarEntry entry :
            file.stream().filter(each -> each.getName().endsWith(".class")).toList()) {
          byte[] bytes = file.getInputStream(entry).readAllBytes();
          for (PoolEntry each : ClassFile.of().parse(bytes).constantPool()) {
            check(each, entry.getName(), missing);
          }
        }
      }
    }
    assertEquals(Set.of(), missing);
  }

  private static void check(PoolEntry entry, String referencingClass, Set<String> missing) {
    String owner =
        entry instanceof MemberRefEntry member
            ? member.owner().asInternalName()
            : entry instanceof ClassEntry type ? type.asInternalName() : "java/";
    if (owner.startsWith("[")
        || owner.startsWith("java")
        || owner.startsWith("jdk/")
        || owner.startsWith("io/raftoral/")) {
      return;
    }
    // The JVM never loads this annotation. A class lists it only because it is a nested type.
    if (entry instanceof ClassEntry && COMPILE_TIME_ONLY.contains(owner)) {
      return;
    }
    try {
      Class<?> type =
          Class.forName(owner.replace('/', '.'), false, LinkTest.class.getClassLoader());
      if (entry instanceof MemberRefEntry member && !hasMember(type, member)) {
        missing.add(
            owner
                + "."
                + member.name().stringValue()
                + member.type().stringValue()
                + " for "
                + referencingClass);
      }
    } catch (ClassNotFoundException e) {
      missing.add(owner + " for " + referencingClass);
    }
  }

  private static boolean hasMember(Class<?> type, MemberRefEntry member) {
    String name = member.name().stringValue();
    String descriptor = member.type().stringValue();
    boolean isDeclared =
        member instanceof FieldRefEntry
            ? Arrays.stream(type.getDeclaredFields())
                .anyMatch(each ->
                    each.getName().equals(name)
                        && each.getType().descriptorString().equals(descriptor))
            : name.equals("<init>")
                ? Arrays.stream(type.getDeclaredConstructors())
                    .anyMatch(
                        each -> descriptor(void.class, each.getParameterTypes()).equals(descriptor))
                : Arrays.stream(type.getDeclaredMethods())
                    .anyMatch(each ->
                        each.getName().equals(name)
                            && descriptor(each.getReturnType(), each.getParameterTypes())
                                .equals(descriptor));
    return isDeclared
        || type.getSuperclass() != null && hasMember(type.getSuperclass(), member)
        || type.isInterface() && type.getInterfaces().length == 0 && hasMember(Object.class, member)
        || Arrays.stream(type.getInterfaces()).anyMatch(each -> hasMember(each, member));
  }

  private static String descriptor(Class<?> returned, Class<?>[] parameters) {
    return MethodType.methodType(returned, parameters).descriptorString();
  }
}
