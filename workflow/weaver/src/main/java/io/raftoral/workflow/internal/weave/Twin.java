package io.raftoral.workflow.internal.weave;

import io.raftoral.workflow.ConfigurationException;
import io.raftoral.workflow.internal.bytecode.ClassIndex;
import io.raftoral.workflow.internal.support.ApplicationFrames;
import io.raftoral.workflow.internal.support.ClassSource;
import io.raftoral.workflow.internal.support.Debugger;
import java.lang.classfile.ClassModel;
import java.lang.invoke.MethodHandles;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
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

    /** The renaming with which {@link #twin} was built. */
    private Map<String, String> names = Map.of();

    private int copies = 1;

    /** The result of {@link #of}. */
    private volatile Class<?> registered = Void.class;
  }

  private final ClassSource files;
  private final ClassIndex index;
  private final Map<String, String> names = new LinkedHashMap<>();
  private final Class<?> type;

  /** The classes whose twins another workflow class has already defined. */
  private final Map<String, Class<?>> reused = new HashMap<>();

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

  /**
   * Whether another workflow class has given a class a twin that lacks a part of the class's own
   * group. {@link #of} returns that twin, because weaving it again would add steps to open runs.
   */
  public static boolean isWovenInPart(Class<?> type) {
    TwinHolder holder = TWINS.get(type);
    synchronized (Twin.class) {
      return holder.registered == Void.class
          && holder.twin != Void.class
          && (!type.isAnnotationPresent(WovenClass.class) || LoadTimeWeaver.hasWoven(type))
          && !holder
              .names
              .keySet()
              .containsAll(WeavingGroup.of(new Twin(type).index, type.getName().replace('.', '/')));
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
          ApplicationFrames.withOriginalNames(name), false, woven.getClassLoader());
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
      chooseNames();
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
        Class<?> loaded = load(original);
        TwinHolder holder = TWINS.get(loaded);
        Class<?> twin =
            reused.containsKey(original)
                ? holder.twin
                : define(loaded, built.getOrDefault(original, new byte[0]));
        if (holder.twin == Void.class) {
          holder.twin = twin;
          holder.names = names;
        }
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

  private Class<?> load(String name) throws ClassNotFoundException {
    return Class.forName(ClassIndex.shown(name), false, type.getClassLoader());
  }

  /** Reuses existing twins, unless one of them expects other classes than this group passes. */
  private void chooseNames() throws ClassNotFoundException {
    for (String each : WeavingGroup.of(index, type.getName().replace('.', '/'))) {
      names.put(each, each + suffix(each));
      if (TWINS.get(load(each)).twin != Void.class) {
        reused.put(each, load(each));
      }
    }
    // Journals contain the names of exceptions, which must not depend on the order of registration.
    if (reused.entrySet().stream()
            .anyMatch(each -> isIncompatible(each.getKey(), TWINS.get(each.getValue())))
        && reused.values().stream().noneMatch(Throwable.class::isAssignableFrom)) {
      reused.forEach((name, loaded) ->
          names.put(name, name + "$_" + ++TWINS.get(loaded).copies + suffix(name)));
      reused.clear();
    }
  }

  private boolean isIncompatible(String original, TwinHolder existing) {
    ClassModel model = WeavingGroup.model(index, original);
    String descriptors =
        Stream.concat(
                model.methods().stream().map(each -> each.methodType()),
                model.fields().stream().map(each -> each.fieldType()))
            .collect(Collectors.joining());
    return names.entrySet().stream()
        .anyMatch(each ->
            existing.names.containsKey(each.getKey())
                ? !each.getValue().equals(existing.names.get(each.getKey()))
                : descriptors.contains("L" + each.getKey() + ";"));
  }

  private static Class<?> define(Class<?> original, byte[] twin) {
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
    names.forEach((original, twin) -> {
      byte[] file = files.bytes(original);
      if (file != null) {
        renamed.put(twin, renamer.rename(file));
        originals.put(twin, original);
      }
    });
    ClassSource twins = renamed::get;
    ClassIndex all = new ClassIndex(twins.or(files));
    Map<String, byte[]> built = new LinkedHashMap<>();
    // A loaded nest host accepts no further members.
    List<String> newTwins =
        originals.keySet().stream()
            .filter(twin -> !reused.containsKey(originals.get(twin)))
            .toList();
    newTwins.forEach(twin ->
        built.put(
            ApplicationFrames.withOriginalNames(twin), build(all, originals, twin, newTwins)));
    return built;
  }

  private static byte[] build(
      ClassIndex all, Map<String, String> originals, String twin, List<String> newTwins) {
    ClassModel model = java.util.Objects.requireNonNull(all.find(twin));
    ClassWeaver weaver = new ClassWeaver(all);
    // Bridges hide calls of private methods, so they come second.
    byte[] withServices = new ServiceCalls(all, model).rewrite(weaver.classFile());
    byte[] bridged =
        Nests.separate(
            new Bridges(all, originals)
                .build(
                    withServices == null ? model : weaver.classFile().parse(withServices), weaver),
            newTwins);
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
