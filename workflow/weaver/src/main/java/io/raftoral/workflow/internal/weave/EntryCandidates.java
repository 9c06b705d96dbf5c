package io.raftoral.workflow.internal.weave;

import io.raftoral.workflow.internal.bytecode.KotlinCode;
import io.raftoral.workflow.internal.weave.WorkflowShape.Method;
import java.lang.reflect.Modifier;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;

/** Selects the entry method of a workflow class. */
public final class EntryCandidates {
  private static final int BRIDGE = 0x40;
  private static final int SYNTHETIC = 0x1000;
  private static final Set<String> OBJECT_METHODS =
      Set.of(
          "toString()Ljava/lang/String;",
          "hashCode()I",
          "equals(Ljava/lang/Object;)Z",
          "finalize()V");

  private final Set<String> seen = new HashSet<>();
  private final Map<String, Method> publicMethods = new LinkedHashMap<>();
  private final Map<String, Method> nonPublicMethods = new LinkedHashMap<>();
  private final Set<String> bridges = new HashSet<>();
  private final Map<String, Method> bridgedMethods = new LinkedHashMap<>();
  private final Set<Method> protectedMethods = new HashSet<>();
  private final Set<String> tools = new HashSet<>();
  private final Set<String> fields = new HashSet<>();

  /** Creates an empty set of candidates. */
  public EntryCandidates() {}

  /**
   * Adds a method. A class's methods must be added before those of its superclasses.
   *
   * @param flags the JVM access flags
   * @param hasRole whether it is annotated, or named in another method's annotation
   */
  public void add(Method method, int flags, boolean hasRole) {
    String signature = method.name() + method.descriptor();
    boolean isHidden = !seen.add(signature);
    if (!isHidden && !hasRole && (flags & BRIDGE) != 0) {
      bridges.add(signature);
    }
    if (hasRole
        || (flags & (SYNTHETIC | Modifier.STATIC | Modifier.PRIVATE)) != 0
        || method.name().startsWith("<")
        || method.name().startsWith("raftoral$")
        || isBody(method.descriptor())
        || OBJECT_METHODS.contains(signature)) {
      return;
    }
    if (Modifier.isProtected(flags)) {
      protectedMethods.add(method);
    }
    if (!isHidden) {
      (Modifier.isPublic(flags) ? publicMethods : nonPublicMethods).put(signature, method);
    } else if (bridges.remove(signature) && Modifier.isPublic(flags)) {
      bridgedMethods.put(signature, method);
    }
  }

  /**
   * Adds a field, whose getter and setter are the entry method only if there is no other candidate.
   */
  public void addField(String name) {
    fields.add(name.toLowerCase(Locale.ROOT));
  }

  private boolean isAccessor(Method method) {
    String property = method.name().replaceFirst("^(get|is|set)", "").toLowerCase(Locale.ROOT);
    return KotlinCode.isAccessor(method.name() + method.descriptor())
        && (fields.contains(property) || fields.contains("is" + property));
  }

  /** Marks an LLM tool, which is the entry method only if there is no other candidate. */
  public void addTool(Method method) {
    tools.add(method.name() + method.descriptor());
  }

  /** Whether this is the descriptor of a side effect body that the weaver has generated. */
  static boolean isBody(String descriptor) {
    return descriptor.contains("Lio/raftoral/workflow/internal/weave/EffectMethod;");
  }

  /**
   * Returns the remaining candidates. A valid class has exactly one.
   *
   * @param inKotlin whether to exclude generated property accessors
   */
  public List<Method> left(boolean inKotlin) {
    // A lone public accessor and a non-public method are equally likely to be the entry method, and
    // stored runs have used either one.
    List<Method> left =
        Stream.concat(left(inKotlin, false).stream(), left(inKotlin, true).stream())
            .distinct()
            .toList();
    // A protected method is meant for subclasses, so a lone one is probably a helper.
    return left.size() == 1 && protectedMethods.containsAll(left) ? List.of() : left;
  }

  private List<Method> left(boolean inKotlin, boolean skipsAccessors) {
    List<Method> left = left(publicMethods, inKotlin, skipsAccessors);
    // The methods of a package-private superclass count only if there is no other candidate.
    Map<String, Method> all = new LinkedHashMap<>(publicMethods);
    all.putAll(bridgedMethods);
    return left.size() == 1 ? left : left(all, inKotlin, skipsAccessors);
  }

  private List<Method> left(
      Map<String, Method> publicMethods, boolean inKotlin, boolean skipsAccessors) {
    boolean onlyAccessorsArePublic =
        skipsAccessors
            && !nonPublicMethods.isEmpty()
            && publicMethods.values().stream().allMatch(this::isAccessor);
    Map<String, Method> candidates =
        new LinkedHashMap<>(
            publicMethods.isEmpty() || onlyAccessorsArePublic ? nonPublicMethods : publicMethods);
    if (candidates.size() > 1) {
      candidates.keySet().removeAll(tools);
    }
    if (candidates.size() > 1 && inKotlin) {
      candidates.keySet().removeIf(KotlinCode::isAccessor);
    }
    if (candidates.size() > 1) {
      candidates.values().removeIf(this::isAccessor);
    }
    return List.copyOf(candidates.values());
  }
}
