package io.raftoral.workflow.internal.bytecode;

import java.lang.classfile.Instruction;
import java.lang.classfile.constantpool.ClassEntry;
import java.lang.classfile.instruction.ConstantInstruction;
import java.lang.classfile.instruction.FieldInstruction;
import java.lang.classfile.instruction.InvokeInstruction;
import java.lang.classfile.instruction.TypeCheckInstruction;
import java.lang.reflect.Field;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Finds the enums over whose constants a workflow may loop in declaration order: those whose {@code
 * values()} it calls, and those that it names in a method that uses an {@code EnumSet} or {@code
 * EnumMap}. It covers the same methods as {@link MarkerScanner}, except side effects.
 */
public final class EnumScanner {
  private static final Set<String> COLLECTIONS = Set.of("java/util/EnumSet", "java/util/EnumMap");

  /** {@code getEntries} is Kotlin's. */
  private static final Set<String> LISTINGS = Set.of("values", "getEntries");

  private static final ClassValue<Map<String, List<String>>> CACHE =
      new ClassValue<>() {
        @Override
        protected Map<String, List<String>> computeValue(Class<?> type) {
          return scan(type);
        }
      };

  private EnumScanner() {}

  /** Returns the constants of each such enum, by its simple name, which survives a move. */
  public static Map<String, List<String>> orders(Object code) {
    return CACHE.get(
        code instanceof CodeFingerprint.Written written ? written.type() : code.getClass());
  }

  private static Map<String, List<String>> scan(Class<?> type) {
    Set<String> candidates = new TreeSet<>();
    MarkerScanner.visitReplayedCode(type, instructions -> addCandidates(instructions, candidates));
    candidates.removeIf(
        name -> name.startsWith("java/") || name.startsWith("io/raftoral/workflow/"));
    Map<String, List<String>> orders = new TreeMap<>();
    for (String name : candidates) {
      try {
        Class<?> found = Class.forName(name.replace('/', '.'), false, type.getClassLoader());
        if (found.isEnum()) {
          orders
              .computeIfAbsent(found.getSimpleName(), _ -> new ArrayList<>())
              .addAll(
                  Arrays.stream(found.getDeclaredFields())
                      .filter(Field::isEnumConstant)
                      .map(Field::getName)
                      .toList());
        }
      } catch (ClassNotFoundException | LinkageError _) {
        // The workflow cannot use this class either.
      }
    }
    return Collections.unmodifiableMap(orders);
  }

  private static void addCandidates(List<Instruction> instructions, Set<String> candidates) {
    List<ClassEntry> named = new ArrayList<>();
    boolean usesCollection = false;
    for (Instruction instruction : instructions) {
      switch (instruction) {
        case InvokeInstruction call -> {
          usesCollection |= COLLECTIONS.contains(call.owner().asInternalName());
          if (LISTINGS.contains(call.name().stringValue())) {
            candidates.add(call.owner().asInternalName());
          }
        }
        case ConstantInstruction.LoadConstantInstruction load
            when load.constantEntry() instanceof ClassEntry literal ->
            named.add(literal);
        case FieldInstruction field -> named.add(field.owner());
        case TypeCheckInstruction cast -> named.add(cast.type());
        default -> {}
      }
    }
    if (usesCollection) {
      named.forEach(each -> candidates.add(each.asInternalName()));
    }
  }
}
