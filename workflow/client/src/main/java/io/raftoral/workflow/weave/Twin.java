package io.raftoral.workflow.weave;

import io.raftoral.workflow.ConfigurationException;
import io.raftoral.workflow.base.ApplicationFrames;
import io.raftoral.workflow.base.Debugger;
import io.raftoral.workflow.bytecode.ClassIndex;
import io.raftoral.workflow.bytecode.ClassSource;
import java.lang.classfile.ClassModel;
import java.lang.invoke.MethodHandles;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.slf4j.LoggerFactory;

/**
 * Applies the bytecode changes of {@link ClassWeaver} to an already loaded class at registration. A
 * loaded class cannot be changed, so a woven copy, its <em>twin</em>, is defined in the same
 * package and class loader, with the name suffix {@value #SUFFIX}. Annotated superclasses and all
 * classes that receive an instance (inner classes, functional interfaces and helpers) also get
 * twins.
 *
 * <p>Twins share the static fields of their originals. A twin is not a subclass of its original,
 * which matters only if an instance is passed to code outside the workflow.
 */
public final class Twin {
  /**
   * The suffix of a twin's class name. A debugger's filter for the class and its inner classes
   * matches it.
   */
  public static final String SUFFIX = ApplicationFrames.TWIN;

  private static final ClassValue<TwinHolder> TWINS =
      new ClassValue<>() {
        @Override
        protected TwinHolder computeValue(Class<?> type) {
          return new TwinHolder();
        }
      };

  /** A class's twin, once there is one. */
  private static final class TwinHolder {
    private volatile Class<?> twin = Void.class;

    /** The result of {@link #of}. */
    private volatile Class<?> registered = Void.class;
  }

  private final ClassSource files;
  private final ClassIndex index;
  private final Map<String, String> names = new LinkedHashMap<>();
  private final Class<?> type;

  private Twin(Class<?> type) {
    this.type = type;
    files = ClassSource.of(type.getClassLoader());
    index = new ClassIndex(files);
  }

  /**
   * The woven form of a class: itself if it was woven at build time or by the agent.
   *
   * @throws ConfigurationException if it cannot be woven now, with what to do
   */
  public static Class<?> of(Class<?> type) {
    if (type.isAnnotationPresent(WovenClass.class) && !LoadTimeWeaver.hasWoven(type)) {
      return type;
    }
    TwinHolder holder = TWINS.get(type);
    synchronized (Twin.class) {
      if (holder.registered == Void.class) {
        holder.registered =
            holder.twin == Void.class || LoadTimeWeaver.hasWoven(type)
                ? new Twin(type).define()
                : holder.twin;
      }
      return holder.registered;
    }
  }

  /** Whether a class is workflow code: a twin, or a class that was woven under its own name. */
  public static boolean isWoven(Class<?> type) {
    return type.isAnnotationPresent(WovenClass.class)
        || original(type) != type
        || LoadTimeWeaver.hasWoven(type);
  }

  /** Returns a twin's original, or any other class unchanged. */
  public static Class<?> original(Class<?> woven) {
    String name = woven.getName();
    if (!ApplicationFrames.isTwin(name)) {
      return woven;
    }
    try {
      return Class.forName(
          name.substring(0, name.length() - SUFFIX.length()), false, woven.getClassLoader());
    } catch (ClassNotFoundException e) {
      return woven;
    }
  }

  private String suffix(String original) {
    return WeavingGroup.model(index, original).methods().stream()
            .anyMatch(SpanAnnotations::isPresent)
        ? ApplicationFrames.TRACED_TWIN
        : SUFFIX;
  }

  private Class<?> define() {
    try {
      WeavingGroup.of(index, type.getName().replace('.', '/'))
          .forEach(each -> names.put(each, each + suffix(each)));
      // Also with the agent, so that it accepts no class that production would reject.
      Map<String, byte[]> built = build();
      boolean hasAgent = LoadTimeWeaver.hasWoven(type);
      String reason = hasAgent ? LoadTimeWeaver.reasonForTwins(type) : null;
      if (hasAgent && reason == null) {
        return type;
      }
      if (hasAgent || Debugger.canAttach()) {
        LoggerFactory.getLogger(Twin.class)
            .warn(
                "Breakpoints, HotSwap and coverage do not work in {}, because a woven copy of it runs. {}",
                type.getName(),
                hasAgent ? reason : LoadTimeWeaver.advice());
      }
      Class<?> result = type;
      for (String original : superclassesFirst()) {
        Class<?> loaded = Class.forName(ClassIndex.shown(original), false, type.getClassLoader());
        Class<?> twin = define(loaded, built.getOrDefault(original, new byte[0]));
        TWINS.get(loaded).twin = twin;
        result = loaded == type ? twin : result;
      }
      return result;
    } catch (UnweavableException e) {
      throw new ConfigurationException(
          "workflow class " + type.getName() + ": " + e.getMessage(), e);
    } catch (ClassNotFoundException | LinkageError e) {
      throw new ConfigurationException(
          "workflow class "
              + type.getName()
              + " cannot be woven when it is registered: "
              + e
              + "; weave it at build time (docs/annotations.md)",
          e);
    }
  }

  private static Class<?> define(Class<?> original, byte[] twin) {
    if (TWINS.get(original).twin != Void.class) {
      return TWINS.get(original).twin;
    }
    try {
      return MethodHandles.privateLookupIn(original, MethodHandles.lookup()).defineClass(twin);
    } catch (IllegalAccessException e) {
      throw new ConfigurationException(
          "workflow class "
              + original.getName()
              + " cannot be woven when it is registered, because its module does not"
              + " allow reflective access: add \"opens "
              + original.getPackageName()
              + ";\" to its module-info, or weave it at"
              + " build time (docs/annotations.md)",
          e);
    }
  }

  private Map<String, byte[]> build() {
    Renamer renamer = new Renamer(names);
    Map<String, byte[]> renamed = new HashMap<>();
    Map<String, String> originals = new HashMap<>();
    names.forEach(
        (original, twin) -> {
          byte[] file = files.bytes(original);
          if (file != null) {
            renamed.put(twin, renamer.rename(file));
            originals.put(twin, original);
          }
        });
    ClassSource twins = renamed::get;
    ClassIndex all = new ClassIndex(twins.or(files));
    Map<String, byte[]> built = new LinkedHashMap<>();
    names.forEach((original, twin) -> built.put(original, build(all, originals, twin)));
    return built;
  }

  private static byte[] build(ClassIndex all, Map<String, String> originals, String twin) {
    ClassModel model = java.util.Objects.requireNonNull(all.find(twin));
    ClassWeaver weaver = new ClassWeaver(all);
    // Bridges hide calls of private methods, so they come second.
    byte[] withServices = new ServiceCalls(all, model).rewrite(weaver.classFile());
    byte[] bridged =
        Nests.separate(
            new Bridges(all, originals)
                .build(
                    withServices == null ? model : weaver.classFile().parse(withServices), weaver),
            originals.keySet());
    ClassModel complete = java.lang.classfile.ClassFile.of().parse(bridged);
    byte[] woven = weaver.weaveMembers(complete);
    return woven == null ? bridged : woven;
  }

  /** A class can be defined once its superclass and interfaces are. */
  private List<String> superclassesFirst() {
    List<String> ordered = new ArrayList<>();
    names.keySet().forEach(each -> addInOrder(each, ordered));
    return ordered;
  }

  private void addInOrder(String name, List<String> ordered) {
    if (!names.containsKey(name) || ordered.contains(name)) {
      return;
    }
    ClassModel model = WeavingGroup.model(index, name);
    String superName = ClassIndex.superName(model);
    if (superName != null) {
      addInOrder(superName, ordered);
    }
    model.interfaces().forEach(each -> addInOrder(each.asInternalName(), ordered));
    ordered.add(name);
  }
}
