package io.raftoral.workflow.bytecode;

import java.lang.classfile.ClassFile;
import java.lang.classfile.constantpool.ClassEntry;
import java.lang.classfile.constantpool.PoolEntry;
import java.lang.classfile.constantpool.Utf8Entry;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.zip.CRC32C;

/**
 * A hash of code: of a class's file, and of those of all classes that it refers to, directly or
 * through others, as far as their packages begin with the same two names. Nodes with the same hash
 * run the same release of an application's own code, so that a difference in what they do is none
 * between releases.
 */
public final class CodePrint {
  /**
   * How many class files are read, the nearest first; further ones have no part in it. That takes
   * some 10 ms.
   */
  private static final int MAX_CLASSES = 200;

  /**
   * How many names of a package an application's own code has in common, such as {@code
   * com.example}.
   */
  private static final int COMMON_NAMES = 2;

  /**
   * A class name in a descriptor or a generic signature. The type of a payload that the code only
   * passes on, and the types of its fields, may appear nowhere else.
   */
  private static final Pattern TYPE_IN_SIGNATURE = Pattern.compile("L([^;<>():.\\[ ]{1,512}+)[;<]");

  private static final ClassValue<Integer> KNOWN =
      new ClassValue<>() {
        @Override
        protected Integer computeValue(Class<?> type) {
          return compute(type);
        }
      };

  private CodePrint() {}

  /** Code that was written as another class than the one that runs it. */
  public interface Written {
    /** The class as its author knows it. */
    Class<?> type();
  }

  /**
   * The hash of the code that an object runs. Reads the class files when it is asked for the first
   * time.
   */
  public static int of(Object code) {
    return KNOWN.get(code instanceof Written written ? written.type() : code.getClass());
  }

  /** The hash of a class's code. */
  static int ofClass(Class<?> type) {
    return KNOWN.get(type);
  }

  private static int compute(Class<?> type) {
    // A lambda's class has no file; the class that it is written in has.
    String name = type.getName();
    int lambda = name.indexOf("$$Lambda");
    String first = (lambda < 0 ? name : name.substring(0, lambda)).replace('.', '/');
    String common = common(first);
    ClassSource source = ClassSource.of(type.getClassLoader());
    CRC32C hash = new CRC32C();
    Set<String> seen = new TreeSet<>(Set.of(first));
    Deque<String> left = new ArrayDeque<>(seen);
    while (!left.isEmpty()) {
      for (String other : referred(source, left.remove(), hash)) {
        if (other.startsWith(common) && seen.size() < MAX_CLASSES && seen.add(other)) {
          left.add(other);
        }
      }
    }
    return (int) hash.getValue();
  }

  /** Adds a class file to the hash, and says which classes it names. */
  private static List<String> referred(ClassSource source, String name, CRC32C hash) {
    List<String> names = new ArrayList<>();
    List<String> inSignatures = new ArrayList<>();
    try {
      byte[] bytes = source.bytes(name);
      if (bytes != null) {
        hash.update(bytes);
        for (PoolEntry entry : ClassFile.of().parse(bytes).constantPool()) {
          if (entry instanceof ClassEntry named) {
            names.add(named.asInternalName());
          } else if (entry instanceof Utf8Entry text) {
            TYPE_IN_SIGNATURE
                .matcher(text.stringValue())
                .results()
                .forEach(type -> inSignatures.add(type.group(1)));
          }
        }
      }
    } catch (RuntimeException unreadable) {
      // The jar may have been replaced since this process began, whose workflows go on: they are
      // just not compared.
      hash.update(name.length());
    }
    names.addAll(inSignatures);
    return names;
  }

  /** The beginning that names of the application's classes have. */
  static String common(String name) {
    String[] names = name.split("/", -1);
    int count = Math.min(COMMON_NAMES, names.length - 1);
    return count == 0 ? "" : String.join("/", Arrays.copyOf(names, count)) + "/";
  }
}
