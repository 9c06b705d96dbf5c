package io.raftoral.workflow.internal.weave;

import io.raftoral.workflow.internal.bytecode.ClassIndex;
import java.lang.classfile.ClassModel;
import java.lang.classfile.constantpool.ClassEntry;
import java.lang.classfile.constantpool.MemberRefEntry;
import java.lang.classfile.constantpool.PoolEntry;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Finds the classes that must be {@linkplain ClassWeaver woven} together with a workflow class.
 * Side effects of other classes take effect only through {@link ServiceCalls}.
 */
public final class WeavingGroup {
  private final ClassIndex index;
  private final Map<String, String> names = new LinkedHashMap<>();

  private WeavingGroup(ClassIndex index) {
    this.index = index;
  }

  /**
   * Returns the internal names of the class, its annotated superclasses, and the classes that
   * receive their instances.
   */
  public static Set<String> of(ClassIndex index, String workflow) {
    WeavingGroup group = new WeavingGroup(index);
    group.collect(workflow);
    return group.names.keySet();
  }

  /**
   * Whether a class was woven at build time, in which case its annotations take effect even outside
   * a group.
   */
  public static boolean isWoven(ClassModel model) {
    return ClassWeaver.isWoven(model);
  }

  private void collect(String workflow) {
    List<ClassModel> lineage = index.lineage(model(index, workflow));
    int top = 0;
    for (int i = 0; i < lineage.size(); i++) {
      if (ClassWeaver.isPart(lineage.get(i))) {
        top = i;
      }
    }
    // An annotated superclass may already have a twin, whose own superclass cannot change.
    if (top == 0) {
      for (int i = 1; i < lineage.size(); i++) {
        top = new ServiceCalls(index, lineage.get(i)).effects().isEmpty() ? top : i;
      }
    }
    List<String> newMembers = new ArrayList<>();
    for (ClassModel each : lineage.subList(0, top + 1)) {
      newMembers.add(ClassIndex.name(each));
    }
    while (!newMembers.isEmpty()) {
      for (String each : newMembers) {
        names.put(each, each + Twin.SUFFIX);
      }
      Renamer renamer = new Renamer(names);
      Set<String> found = new LinkedHashSet<>();
      for (String each : List.copyOf(names.keySet())) {
        found.addAll(classesUsingWovenTypes(renamer, model(index, each)));
      }
      found.removeAll(names.keySet());
      newMembers = List.copyOf(found);
    }
  }

  /**
   * Classes that {@code user}'s code hands a woven object to, or that extend or implement a woven
   * class.
   */
  private Set<String> classesUsingWovenTypes(Renamer renamer, ClassModel user) {
    Set<String> found = new LinkedHashSet<>();
    for (PoolEntry entry : user.constantPool()) {
      if (entry instanceof MemberRefEntry member
          && renamer.mentionedIn(member.type().stringValue())) {
        String owner = member.owner().asInternalName();
        if (!owner.startsWith("[") && !ClassIndex.isPlatform(owner) && index.find(owner) != null) {
          found.add(owner);
        }
      } else if (entry instanceof ClassEntry mentioned
          && (extendsWoven(mentioned.asInternalName())
              || isBoundReference(mentioned.asInternalName()))) {
        found.add(mentioned.asInternalName());
      }
    }
    return found;
  }

  /**
   * Whether Kotlin has generated this class for {@code ::method} or {@code service::effect}. Its
   * constructor takes the receiver as an {@code Object}, so no descriptor reveals it.
   */
  private boolean isBoundReference(String name) {
    ClassModel model = ClassIndex.isPlatform(name) ? null : index.find(name);
    if (model == null
        || !model.fields().isEmpty()
        || !String.valueOf(ClassIndex.superName(model))
            .matches("kotlin/jvm/internal/.*FunctionReference.*")) {
      return false;
    }
    for (PoolEntry entry : model.constantPool()) {
      if (entry instanceof MemberRefEntry member
          && names.containsKey(member.owner().asInternalName())) {
        return true;
      }
    }
    return !new ServiceCalls(index, model).effects().isEmpty();
  }

  private boolean extendsWoven(String name) {
    ClassModel model =
        name.startsWith("[") || ClassIndex.isPlatform(name) ? null : index.find(name);
    if (model == null) {
      return false;
    }
    String superName = ClassIndex.superName(model);
    return superName != null && names.containsKey(superName)
        || model.interfaces().stream().anyMatch(each -> names.containsKey(each.asInternalName()));
  }

  /** Returns a class, or throws if its file is missing. */
  static ClassModel model(ClassIndex index, String name) {
    ClassModel model = index.find(name);
    if (model == null) {
      throw new UnweavableException(
          "the class file of "
              + ClassIndex.shown(name)
              + " is not on the class path; weave it at build time");
    }
    return model;
  }
}
