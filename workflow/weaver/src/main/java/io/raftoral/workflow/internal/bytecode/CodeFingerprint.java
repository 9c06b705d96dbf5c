package io.raftoral.workflow.internal.bytecode;

import io.raftoral.workflow.internal.support.ClassSource;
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
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.zip.CRC32C;

/**
 * Fingerprints application code: hashes a class file and all classes that it references
 * transitively, if they share its first two package segments. Nodes with equal fingerprints run the
 * same code, so a deployment cannot explain a divergence between them.
 */
public final class CodeFingerprint {
  /** The maximum number of class files hashed, breadth-first. It bounds the cost to about 10 ms. */
  private static final int MAX_CLASSES = 200;

  /** The number of package segments that identify an application, as in {@code com.example}. */
  private static final int PREFIX_SEGMENTS = 2;

  /**
   * A class name in a descriptor or a generic signature. The type of a payload that the code only
   * passes on, and the types of its fields, may appear nowhere else.
   */
  private static final Pattern TYPE_IN_SIGNATURE = Pattern.compile("L([^;<>():.\\[ ]{1,512}+)[;<]");

  private static final ClassValue<Integer> CACHE =
      new ClassValue<>() {
        @Override
        protected Integer computeValue(Class<?> type) {
          return compute(type);
        }
      };

  private CodeFingerprint() {}

  /** An adapter whose fingerprint is that of the application class that it runs. */
  public interface Written {
    /** Returns the application's original class. */
    Class<?> type();
  }

  /** The hash of the code that an object runs. Reads the class files on the first call. */
  public static int of(Object code) {
    return CACHE.get(code instanceof Written written ? written.type() : code.getClass());
  }

  /** The hash of a class's code. */
  static int ofClass(Class<?> type) {
    return CACHE.get(type);
  }

  private static int compute(Class<?> type) {
    // A lambda has no class file, so use its enclosing class.
    String name = type.getName();
    int lambda = name.indexOf("$$Lambda");
    String rootClass = (lambda < 0 ? name : name.substring(0, lambda)).replace('.', '/');
    Predicate<String> application = applicationOf(rootClass);
    ClassSource source = ClassSource.of(type.getClassLoader());
    CRC32C hash = new CRC32C();
    Set<String> seen = new TreeSet<>(Set.of(rootClass));
    Deque<String> pendingClasses = new ArrayDeque<>(seen);
    while (!pendingClasses.isEmpty()) {
      for (String other : hashAndListReferences(source, pendingClasses.remove(), hash)) {
        if (application.test(other) && seen.size() < MAX_CLASSES && seen.add(other)) {
          pendingClasses.add(other);
        }
      }
    }
    return (int) hash.getValue();
  }

  /** Adds a class file to the hash, and returns the classes that it references. */
  private static List<String> hashAndListReferences(ClassSource source, String name, CRC32C hash) {
    List<String> names = new ArrayList<>();
    List<String> inSignatures = new ArrayList<>();
    try {
      byte[] bytes = source.bytes(name);
      if (bytes != null) {
        hash.update(bytes);
        for (PoolEntry entry : ClassFile.of().parse(bytes).constantPool()) {
          if (entry instanceof ClassEntry classEntry) {
            names.add(classEntry.asInternalName());
          } else if (entry instanceof Utf8Entry text) {
            TYPE_IN_SIGNATURE
                .matcher(text.stringValue())
                .results()
                .forEach(type -> inSignatures.add(type.group(1)));
          }
        }
      }
    } catch (RuntimeException unreadable) {
      // The jar may have been replaced since startup. Workflows continue without the comparison.
      hash.update(name.length());
    }
    names.addAll(inSignatures);
    return names;
  }

  /**
   * Matches the classes of a class's application. For a class in the unnamed package, these are all
   * except the JDK's and Raftoral's.
   */
  static Predicate<String> applicationOf(String name) {
    String[] names = name.split("/", -1);
    int count = Math.min(PREFIX_SEGMENTS, names.length - 1);
    String prefix = String.join("/", Arrays.copyOf(names, count)) + "/";
    return count == 0
        ? each -> !ClassIndex.isPlatform(each) && !each.startsWith("io/raftoral/")
        : each -> each.startsWith(prefix);
  }
}
