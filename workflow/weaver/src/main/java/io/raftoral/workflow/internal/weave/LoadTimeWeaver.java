package io.raftoral.workflow.internal.weave;

import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.internal.bytecode.ClassIndex;
import io.raftoral.workflow.internal.support.ApplicationFrames;
import io.raftoral.workflow.internal.support.ClassSource;
import io.raftoral.workflow.weave.WeaveMain;
import java.io.IOException;
import java.lang.classfile.ClassFile;
import java.lang.classfile.ClassModel;
import java.lang.classfile.constantpool.ClassEntry;
import java.lang.classfile.constantpool.PoolEntry;
import java.net.URISyntaxException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.security.CodeSource;
import java.util.Collections;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.WeakHashMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.jar.JarFile;
import org.jspecify.annotations.Nullable;

/**
 * Weaves classes under their own names while they are loaded, so that breakpoints, HotSwap and
 * coverage work.
 *
 * <p>Nodes with and without the agent must record the same steps. So it weaves exactly the classes
 * that would get a {@link Twin}, by the same rules. {@link WeaveMain} differs: it also weaves
 * services, which adds steps to stored edition 1 runs.
 */
public final class LoadTimeWeaver {
  private static final String ANNOTATION = "Lio/raftoral/workflow/annotation/DistributedWorkflow;";

  /** The {@link WeavingGroup} of each workflow class. All names are internal names. */
  private static final Map<String, Set<String>> GROUPS = new ConcurrentHashMap<>();

  /** The classes that were searched for the annotation before they were loaded. */
  private static final Set<String> EXAMINED = ConcurrentHashMap.newKeySet();

  /** The group with which each class was woven. */
  private static final Map<ClassLoader, Map<String, Set<String>>> WOVEN =
      Collections.synchronizedMap(new WeakHashMap<>());

  private LoadTimeWeaver() {}

  /** Returns the woven class file, or null to leave it unchanged. */
  static byte @Nullable [] onLoad(
      ClassLoader loader, String name, byte[] file, boolean isInDirectory) {
    if (ClassIndex.isPlatform(name) || ApplicationFrames.isTwin(name)) {
      return null;
    }
    addGroupIfWorkflow(loader, name, file);
    // A helper or superclass may be loaded before its workflow class. Looking ahead from the
    // classes
    // of every library would slow down the start.
    if (isInDirectory) {
      for (PoolEntry entry : ClassFile.of().parse(file).constantPool()) {
        if (entry instanceof ClassEntry type
            && !ClassIndex.isPlatform(type.asInternalName())
            && EXAMINED.add(type.asInternalName())) {
          addGroupIfWorkflow(
              loader, type.asInternalName(), ClassSource.of(loader).bytes(type.asInternalName()));
        }
      }
    }
    Set<String> group = GROUPS.get(name);
    if (group == null) {
      group = GROUPS.values().stream().filter(each -> each.contains(name)).findAny().orElse(null);
    }
    if (group == null || !seesThisClass(loader)) {
      return null;
    }
    byte[] woven = weave(loader, name, file, group);
    wovenIn(loader).put(name, group);
    return woven;
  }

  /** Weaves a class as before, because a redefinition cannot add or remove members. */
  static byte @Nullable [] onRedefinition(ClassLoader loader, String name, byte[] file) {
    Set<String> group = wovenIn(loader).get(name);
    return group == null ? null : weave(loader, name, file, group);
  }

  private static void addGroupIfWorkflow(ClassLoader loader, String name, byte @Nullable [] file) {
    if (file != null && new String(file, StandardCharsets.ISO_8859_1).contains(ANNOTATION)) {
      ClassIndex index = new ClassIndex(ClassSource.of(loader));
      ClassModel model = index.find(name);
      if (model != null && ShapeReader.isWorkflow(model) && !ClassWeaver.isWoven(model)) {
        GROUPS.put(name, WeavingGroup.of(index, name));
      }
    }
  }

  /** An isolated class loader may have its own copy of Raftoral. */
  private static boolean seesThisClass(ClassLoader loader) {
    try {
      return Class.forName(LoadTimeWeaver.class.getName(), false, loader) == LoadTimeWeaver.class;
    } catch (ClassNotFoundException _) {
      return false;
    }
  }

  private static byte @Nullable [] weave(
      ClassLoader loader, String name, byte[] file, Set<String> group) {
    ClassSource loading = each -> each.equals(name) ? file : null;
    ClassIndex index = new ClassIndex(loading.or(ClassSource.of(loader)));
    return new ClassWeaver(index, group).weave(WeavingGroup.model(index, name));
  }

  private static Map<String, Set<String>> wovenIn(ClassLoader loader) {
    return WOVEN.computeIfAbsent(loader, _ -> new ConcurrentHashMap<>());
  }

  /** Whether the agent has woven a class. */
  static boolean hasWoven(Class<?> type) {
    return !groupOf(type).isEmpty();
  }

  private static Set<String> groupOf(Class<?> type) {
    return wovenIn(type.getClassLoader()).getOrDefault(type.getName().replace('.', '/'), Set.of());
  }

  /**
   * Loads the group of a workflow class, and returns why it needs twins nevertheless, or null. This
   * also detects a failure of the transformer, which the JVM ignores.
   */
  static @Nullable String reasonForTwins(Class<?> workflow) throws ClassNotFoundException {
    ClassIndex index = new ClassIndex(ClassSource.of(workflow.getClassLoader()));
    Set<String> group = groupOf(workflow);
    for (String name : group) {
      Class<?> member = Class.forName(ClassIndex.shown(name), false, workflow.getClassLoader());
      if (Throwable.class.isAssignableFrom(member)) {
        // The journals of other nodes contain the name of its twin.
        return "Exception "
            + member.getName()
            + " must not refer to the workflow object: make it a static class";
      }
      if (!hasWoven(member)
          && new ClassWeaver(index, group).weave(WeavingGroup.model(index, name)) != null) {
        return "Load it before " + member.getName() + ", so that the agent can weave both";
      }
    }
    return null;
  }

  /**
   * Called by woven side effects. Returns whether the caller is the code of an unrelated workflow,
   * which without the agent would call the original method instead of its twin.
   */
  public static boolean isForeignCall(String owner) {
    if (!Workflow.isRunning()
        || Workflow.isEffect()
        || !(Workflow.context() instanceof RunOfFormat run)) {
      return false;
    }
    Object workflow = run.workflowObject();
    if (workflow != null) {
      return !groupOf(workflow.getClass()).contains(owner);
    }
    // The run uses the plain API, or is still constructing its workflow object.
    return StackWalker.getInstance(StackWalker.Option.RETAIN_CLASS_REFERENCE)
        .walk(frames ->
            frames.noneMatch(frame ->
                frame.getMethodName().equals("<init>")
                    && groupOf(frame.getDeclaringClass()).contains(owner)));
  }

  /** Returns how to install the agent in this process. */
  static String advice() {
    String agent = "io.raftoral.workflow.internal.launch.AgentMain";
    try {
      CodeSource source = Class.forName(agent).getProtectionDomain().getCodeSource();
      Path jar = Path.of(Objects.requireNonNull(source).getLocation().toURI());
      try (JarFile file = new JarFile(jar.toFile())) {
        if (agent.equals(file.getManifest().getMainAttributes().getValue("Premain-Class"))) {
          String option = "-javaagent:" + jar;
          return "Add the JVM option " + (option.contains(" ") ? '"' + option + '"' : option);
        }
      }
    } catch (ClassNotFoundException | IOException | URISyntaxException | RuntimeException _) {
      // The classes are in a directory or a nested jar.
    }
    return "Start the main class with its libraries on the class path, and add the JVM option -javaagent:PATH/raftoral-client.jar";
  }
}
