package io.raftoral.workflow.internal.weave;

import io.raftoral.workflow.internal.bytecode.Annotated;
import io.raftoral.workflow.internal.bytecode.ClassIndex;
import java.lang.classfile.Annotation;
import java.lang.classfile.ClassModel;
import java.lang.classfile.FieldModel;
import java.lang.reflect.AccessFlag;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Reports which {@code @Replicated} fields of a workflow class cannot be replicated. */
final class FieldChecks {
  private static final String USE_MAP =
      "remove @Replicated, declare it as ReplicatedMap, make it final with the value new ReplicatedMap<>(\"name\"), and call put instead of assigning it";
  private static final String USE_LIST =
      "remove @Replicated, declare it as ReplicatedList, make it final with the value new ReplicatedList<>(\"name\"), and call add instead of assigning it";
  private static final Map<String, String> ADVICE_BY_MUTABLE_TYPE = new LinkedHashMap<>();

  static {
    ADVICE_BY_MUTABLE_TYPE.put(
        "java/util/Map", USE_MAP + "; or keep @Replicated, and wrap an immutable map in a record");
    ADVICE_BY_MUTABLE_TYPE.put(
        "java/lang/Iterable",
        USE_LIST + "; or keep @Replicated, and wrap an immutable value in a record");
    ADVICE_BY_MUTABLE_TYPE.put("java/lang/AbstractStringBuilder", "use String");
    ADVICE_BY_MUTABLE_TYPE.put("java/util/Dictionary", USE_MAP);
    ADVICE_BY_MUTABLE_TYPE.put("java/util/Date", "use java.time.Instant");
    ADVICE_BY_MUTABLE_TYPE.put("java/util/Calendar", "use java.time.ZonedDateTime");
    ADVICE_BY_MUTABLE_TYPE.put("java/util/BitSet", "use a long, or an immutable record");
    ADVICE_BY_MUTABLE_TYPE.put("java/util/Iterator", "keep an index instead");
    ADVICE_BY_MUTABLE_TYPE.put("java/util/stream/BaseStream", "keep the values instead");
    ADVICE_BY_MUTABLE_TYPE.put("java/util/concurrent/Future", "keep the value instead");
    ADVICE_BY_MUTABLE_TYPE.put(
        "java/util/concurrent/atomic/AtomicInteger", "use int: a workflow has one thread");
    ADVICE_BY_MUTABLE_TYPE.put(
        "java/util/concurrent/atomic/AtomicLong", "use long: a workflow has one thread");
    ADVICE_BY_MUTABLE_TYPE.put(
        "java/util/concurrent/atomic/AtomicBoolean", "use boolean: a workflow has one thread");
    ADVICE_BY_MUTABLE_TYPE.put(
        "java/util/concurrent/atomic/AtomicReference",
        "use the value itself: a workflow has one thread");
  }

  private final ClassIndex index;
  private final Problems problems;

  FieldChecks(ClassIndex index, Problems problems) {
    this.index = index;
    this.problems = problems;
  }

  void check(List<ClassModel> lineage) {
    Map<String, String> variables = new LinkedHashMap<>();
    for (ClassModel owner : lineage) {
      for (FieldModel field : owner.fields()) {
        Annotation annotation = Annotated.find(field, "Replicated");
        if (annotation != null) {
          String name = field.fieldName().stringValue();
          String fieldLabel =
              "@Replicated " + WorkflowShape.simple(ClassIndex.name(owner)) + "." + name;
          check(owner, field, fieldLabel);
          String variable = Annotated.string(annotation, "name", name);
          String other = variables.putIfAbsent(variable.isEmpty() ? name : variable, fieldLabel);
          if (other != null) {
            problems.add(
                owner,
                field.fieldName().stringValue(),
                fieldLabel
                    + " and "
                    + other
                    + " have the same name in the journal: rename one with name = \"…\"");
          }
        }
      }
    }
  }

  private void check(ClassModel owner, FieldModel field, String fieldLabel) {
    if (field.flags().has(AccessFlag.STATIC)) {
      problems.add(
          owner,
          field.fieldName().stringValue(),
          fieldLabel
              + " is static, so all runs would share it: remove \"static\", or remove @Replicated");
    }
    if (field.flags().has(AccessFlag.FINAL)) {
      problems.add(
          owner,
          field.fieldName().stringValue(),
          fieldLabel
              + " is final, so nothing can be assigned to it: remove \"final\", or remove @Replicated");
    }
    String type = field.fieldType().stringValue();
    if (type.startsWith("[")) {
      problems.add(
          owner,
          field.fieldName().stringValue(),
          fieldLabel
              + " is an array, so changes to its elements are not replicated: "
              + USE_LIST
              + "; or keep the"
              + " elements in a record");
    } else if (type.startsWith("L")) {
      String name = type.substring(1, type.length() - 1);
      if (name.equals("io/raftoral/workflow/ReplicatedList")
          || name.equals("io/raftoral/workflow/ReplicatedMap")) {
        problems.add(
            owner,
            field.fieldName().stringValue(),
            fieldLabel + " replicates its own changes: remove @Replicated, and make it final");
        return;
      }
      for (Map.Entry<String, String> each : ADVICE_BY_MUTABLE_TYPE.entrySet()) {
        if (index.isSubtype(name, each.getKey())) {
          problems.add(
              owner,
              field.fieldName().stringValue(),
              fieldLabel
                  + " is a "
                  + WorkflowShape.simple(name)
                  + ", which can be changed in place, and only assignments"
                  + " are replicated: "
                  + each.getValue());
          return;
        }
      }
    }
  }
}
