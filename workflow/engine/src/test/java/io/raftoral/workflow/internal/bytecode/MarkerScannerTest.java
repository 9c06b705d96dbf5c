package io.raftoral.workflow.internal.bytecode;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.WorkflowCode;
import io.raftoral.workflow.WorkflowContext;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.internal.engine.state.model.Announcement;
import io.raftoral.workflow.internal.engine.state.model.Build;
import io.raftoral.workflow.internal.support.ClassSource;
import io.raftoral.workflow.internal.wire.TypeVersion;
import java.lang.classfile.ClassFile;
import java.lang.classfile.ClassTransform;
import java.lang.classfile.CodeBuilder;
import java.lang.classfile.CodeElement;
import java.lang.classfile.CodeTransform;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/**
 * Tests how {@link MarkerScanner} finds a workflow's version markers: its calls of {@code changed}
 * and {@code version}.
 */
class MarkerScannerTest {
  private static Map<String, Integer> markers(WorkflowCode<String, Object> code) {
    return MarkerScanner.markers(WorkflowType.of("w", 1, String.class, Object.class, code).code());
  }

  private static boolean helper(WorkflowContext context) {
    return context.changed("in-helper");
  }

  private record Step(WorkflowContext context) implements Callable<Integer> {
    @Override
    public Integer call() {
      return context.version("in-object", 20_260_101);
    }
  }

  @Test
  void findsMarkersInHelpersBranchesAndInstantiatedClasses() {
    assertThat(
            markers((context, input) -> {
              Callable<Integer> branch = () -> Workflow.version("in-branch", 3);
              return helper(context) ? context.all(List.of(branch, new Step(context))) : "";
            }))
        .isEqualTo(Map.of("in-helper", 1, "in-branch", 3, "in-object", 20_260_101));
  }

  @Test
  void lambdasInOneClassDoNotShareMarkers() {
    assertThat(markers((context, input) -> context.changed("first"))).containsOnlyKeys("first");
    assertThat(markers((context, input) -> context.changed("second"))).containsOnlyKeys("second");
    assertThat(markers((context, input) -> input)).isEmpty();
  }

  public static class TwoLambdas implements Supplier<List<WorkflowType<?, ?>>> {
    @Override
    public List<WorkflowType<?, ?>> get() {
      return List.of(
          WorkflowType.of("a", 1, String.class, Object.class, (run, _) -> run.changed("a")),
          WorkflowType.of("b", 1, String.class, Object.class, (run, _) -> run.changed("b")));
    }
  }

  /** One of the shifts moves the first call to the index that the second has in the class file. */
  @Test
  void lambdasAreIdentifiedAfterAnAgentHasInsertedCode() throws Exception {
    for (int shift = 0; shift < 32; shift++) {
      var types = (List<?>) instrumented(TwoLambdas.class, shift).get();
      assertThat(types)
          .as("%d inserted bytes", shift)
          .map(type -> MarkerScanner.markers(((WorkflowType<?, ?>) type).code()).toString())
          .containsExactly("{a=1}", "{b=1}");
    }
  }

  private static Supplier<?> instrumented(Class<?> host, int shift) throws Exception {
    ClassLoader parent = host.getClassLoader();
    String name = host.getName();
    CodeTransform insertion =
        new CodeTransform() {
          @Override
          public void atStart(CodeBuilder code) {
            IntStream.range(0, shift).forEach(_ -> code.nop());
          }

          @Override
          public void accept(CodeBuilder code, CodeElement element) {
            code.with(element);
          }
        };
    byte[] original = Objects.requireNonNull(ClassSource.of(parent).bytes(name.replace('.', '/')));
    byte[] bytes =
        ClassFile.of()
            .transformClass(
                ClassFile.of().parse(original), ClassTransform.transformingMethodBodies(insertion));
    Class<?> type =
        new ClassLoader(parent) {
          Class<?> define() {
            return defineClass(name, bytes, 0, bytes.length);
          }
        }.define();
    return (Supplier<?>) type.getConstructor().newInstance();
  }

  @Test
  void ignoresComputedArguments() {
    assertThat(
            markers((context, id) ->
                context.changed(id)
                    || context.changed("a" + id)
                    || context.version("b", id.length()) > 0))
        .isEmpty();
  }

  @DistributedWorkflow
  static class Parent {
    public String run(String id) {
      return Workflow.changed("parent") ? Workflow.startChild(Child::run, id, id).result() : "";
    }
  }

  @DistributedWorkflow
  static class Child {
    public String run(String id) {
      return Workflow.changed("child") ? id : "";
    }
  }

  @Test
  void aParentDoesNotHaveTheMarkersOfItsChild() {
    assertThat(MarkerScanner.markers(WorkflowType.of(Parent.class).code()))
        .containsOnlyKeys("parent");
  }

  @Test
  void aBuildAnnouncementRoundTripsAnyChangeIdAndToleratesCorruption() {
    TreeMap<TypeVersion, Build.Code> types = new TreeMap<>(Build.TYPE_ORDER);
    types.put(
        new TypeVersion("w", 2),
        new Build.Code(-1, 7, true, new TreeMap<>(Map.of(" a b\n#code ", 3, "ü", 1))));
    Build build = new Build(types);
    assertThat(Announcement.parse(Announcement.buildEntries(build)).build()).isEqualTo(build);

    Random random = new Random(1);
    for (int i = 0; i < 2_000; i++) {
      List<TypeVersion> damaged = new ArrayList<>(Announcement.buildEntries(build));
      int at = random.nextInt(damaged.size());
      StringBuilder name = new StringBuilder(damaged.get(at).type());
      name.setCharAt(random.nextInt(name.length()), (char) random.nextInt(128));
      damaged.set(at, new TypeVersion(name.toString(), 2));
      assertThat(Announcement.parse(damaged).build().types()).hasSizeLessThanOrEqualTo(2);
    }
  }

  @DistributedWorkflow
  public static class Base {
    public boolean run() {
      return Workflow.changed("inherited");
    }
  }

  @DistributedWorkflow
  public static class Derived extends Base {}

  @Test
  void findsMarkersInASuperclassThatIsAWorkflowItself() {
    assertThat(MarkerScanner.markers(WorkflowType.of(Derived.class).code()))
        .containsOnlyKeys("inherited");
  }
}
