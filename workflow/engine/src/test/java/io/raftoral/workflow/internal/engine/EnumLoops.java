package io.raftoral.workflow.internal.engine;

import io.raftoral.workflow.ContinueOptions;
import io.raftoral.workflow.TypeRef;
import io.raftoral.workflow.WorkflowCode;
import io.raftoral.workflow.WorkflowContext;
import io.raftoral.workflow.WorkflowType;
import java.io.IOException;
import java.io.InputStream;
import java.lang.classfile.ClassFile;
import java.lang.reflect.AccessFlag;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.Map;
import java.util.Objects;
import java.util.Set;

/** A workflow that loops over decoded enum constants, in builds that declare them in any order. */
public final class EnumLoops implements WorkflowCode<EnumLoops.Order, String> {
  // Each source has its own enum, so that each must be found in the code.
  enum Zone {
    A,
    B,
    C,
    D,
    E
  }

  enum Rate {
    A,
    B,
    C,
    D,
    E
  }

  enum Loaded {
    A,
    B,
    C,
    D,
    E
  }

  enum Sent {
    A,
    B,
    C,
    D,
    E
  }

  enum Returned {
    A,
    B,
    C,
    D,
    E
  }

  /** A bean, so that writing it also checks it for lost state. */
  public static class Order {
    public boolean continues;
    public Set<Zone> zones = Set.of();
    public Set<Zone> none = Set.of();
    public Map<Rate, Integer> rates = Map.of();
    public EnumMap<Rate, Integer> exact = new EnumMap<>(Rate.class);
  }

  record Found(Set<Returned> all) {}

  private static final WorkflowType<String, Found> CHILD =
      WorkflowType.of(
          "child", 1, String.class, Found.class, (_, _) -> new Found(Set.of(Returned.values())));

  private final Map<String, String> shipped;

  private EnumLoops(Map<String, String> shipped) {
    this.shipped = shipped;
  }

  /** The workflow ID names the source of the constants. */
  @Override
  public String run(WorkflowContext context, Order order) {
    if (order.continues) {
      context.receive("continue", String.class);
      order.continues = false;
      return context.continueAsNew(order, ContinueOptions.DEFAULT.withChildren());
    }
    String id = context.workflowId();
    Set<? extends Enum<?>> constants =
        switch (id) {
          case "map" -> order.rates.keySet();
          case "result" ->
              context
                  .sideEffect("load", new TypeRef<Set<Loaded>>() {}, _ -> Set.of(Loaded.values()))
                  .withTimeout(Duration.ofHours(1))
                  .call();
          case "signal" -> context.receive("zones", new TypeRef<Set<Sent>>() {});
          case "child" -> context.startChild(CHILD, "finder", "").result().all();
          case "mapVariable" -> {
            var kept = context.replicated("rates", new TypeRef<Map<Rate, Integer>>() {}, Map.of());
            kept.set(order.rates);
            yield kept.get().keySet();
          }
          case "setVariable" -> {
            var kept = context.replicated("zones", new TypeRef<Set<Zone>>() {}, Set.of());
            kept.set(order.zones);
            yield kept.get();
          }
          case "modified" -> {
            order.zones.remove(Zone.valueOf("C"));
            order.zones.add(Zone.valueOf("C"));
            yield order.zones;
          }
          default -> order.zones;
        };
    int count = 0;
    for (Enum<?> each : constants) {
      context
          .sideEffect("ship", String.class, _ -> shipped.merge(id, each.name(), String::concat))
          .withTimeout(Duration.ofHours(1))
          .call();
      if (++count == 2) {
        context.receive("go", String.class);
      }
    }
    context.replicated("order", Order.class, new Order()).set(order);
    return order.zones.contains(null) || !EnumSet.copyOf(order.none).isEmpty()
        ? "wrong"
        : order.zones instanceof EnumSet && order.rates instanceof EnumMap ? "usual" : "kept";
  }

  public static WorkflowType<?, ?>[] types(Map<String, String> shipped) {
    return new WorkflowType<?, ?>[] {
      WorkflowType.of("w", 1, Order.class, String.class, new EnumLoops(shipped)), CHILD
    };
  }

  /** Loads this class again, with the five letters of {@code constants} as each enum's names. */
  static WorkflowType<?, ?>[] build(String constants, Map<String, String> shipped)
      throws ReflectiveOperationException {
    ClassLoader loader =
        new ClassLoader(EnumLoops.class.getClassLoader()) {
          @Override
          protected synchronized Class<?> loadClass(String name, boolean resolve)
              throws ClassNotFoundException {
            if (!name.startsWith(EnumLoops.class.getName()) || findLoadedClass(name) != null) {
              return super.loadClass(name, resolve);
            }
            try (InputStream file = getResourceAsStream(name.replace('.', '/') + ".class")) {
              byte[] bytes = renamed(Objects.requireNonNull(file).readAllBytes(), constants);
              return defineClass(name, bytes, 0, bytes.length);
            } catch (IOException unreadable) {
              throw new ClassNotFoundException(name, unreadable);
            }
          }
        };
    return (WorkflowType<?, ?>[])
        loader
            .loadClass(EnumLoops.class.getName())
            .getMethod("types", Map.class)
            .invoke(null, shipped);
  }

  /** Renames the entries of an enum's constant pool, which its fields and strings share. */
  private static byte[] renamed(byte[] classFile, String constants) {
    if (!ClassFile.of().parse(classFile).flags().has(AccessFlag.ENUM)) {
      return classFile;
    }
    String original = new String(classFile, StandardCharsets.ISO_8859_1);
    for (int i = 0; i < constants.length(); i++) {
      // An entry has a tag, a length of two bytes, and its text.
      classFile[original.indexOf("\1\0\1" + (char) ('A' + i)) + 3] = (byte) constants.charAt(i);
    }
    return classFile;
  }
}
