package io.raftoral.simulation.junit;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.annotation.JsonIgnore;
import io.raftoral.workflow.PayloadException;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.TypeRef;
import io.raftoral.workflow.WorkflowCode;
import io.raftoral.workflow.WorkflowContext;
import io.raftoral.workflow.WorkflowFailedException;
import io.raftoral.workflow.WorkflowHandle;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.annotation.AllowNondeterminism;
import io.raftoral.workflow.internal.payload.Payloads;
import java.io.IOException;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.lang.reflect.Type;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.Supplier;
import org.assertj.core.api.SoftAssertions;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * No generated class differs silently after a round trip. The shapes are compiled in one batch;
 * {@code -Dshapes.count} and {@code -Dshapes.seed} explore more of them.
 */
class ClassShapesTest {
  private static final List<Sample> SAMPLES = new ArrayList<>();
  private static URLClassLoader loader;

  private record Sample(String name, ClassShape shape, TypeRef<Object> type, Object value) {}

  @BeforeAll
  static void compile(@TempDir Path directory) throws Exception {
    List<ClassShape> shapes = ClassShape.compileRandom(directory);
    loader =
        new URLClassLoader(
            new URL[] {directory.toUri().toURL()}, ClassShapesTest.class.getClassLoader());
    for (int i = 0; i < shapes.size(); i++) {
      Method sample = loader.loadClass("Shape" + i).getDeclaredMethod("sample");
      sample.setAccessible(true);
      SAMPLES.add(
          new Sample(
              "shape-" + i,
              shapes.get(i),
              TypeRef.of(sample.getGenericReturnType()),
              sample.invoke(null)));
    }
  }

  @AfterAll
  static void closeLoader() throws IOException {
    loader.close();
  }

  @Test
  void aStoredEdition1RunKeepsTheJsonOfFormat5AndReportsExactlyTheValuesThatDiffer() {
    SoftAssertions softly = new SoftAssertions();
    Payloads old = Payloads.of(5);
    Payloads current = Payloads.of(6);
    for (Sample sample : SAMPLES) {
      Type type = sample.type.type();
      String shape = sample.shape.toString();
      byte[] json = current.encode("it", type, sample.value);
      softly.assertThat(json).as(shape).isEqualTo(old.encode("it", type, sample.value));
      String expected = fields(sample.value);
      String copy = outcome(() -> fields(current.decode("it", type, json)));
      if (sample.shape.mustRoundTrip()
          || outcome(() -> fields(old.decode("it", type, json))).equals(expected)) {
        softly.assertThat(copy).as(shape).isEqualTo(expected);
      }
      softly
          .assertThat(current.findLoss(type, sample.value, json) == null)
          .as("%s: %s", shape, copy)
          .isEqualTo(copy.equals(expected));
    }
    softly.assertAll();
  }

  @Test
  void aValueArrivesUnchangedOrItsFirstUseNamesTheFieldAndTheRemedy() {
    SoftAssertions softly = new SoftAssertions();
    Set<Boolean> arrived = new HashSet<>();
    for (List<Sample> batch :
        SAMPLES.stream().gather(java.util.stream.Gatherers.windowFixed(20)).toList()) {
      SimulatedCluster.Builder builder = SimulatedCluster.of(1);
      batch.forEach(sample -> builder.register(receiver(sample), producer(sample)));
      try (SimulatedCluster cluster = builder.build().open()) {
        for (Sample sample : batch) {
          uses(cluster.client(), sample)
              .forEach((use, action) -> {
                String outcome = outcome(action);
                boolean isEqual = outcome.equals(fields(sample.value));
                arrived.add(isEqual);
                if (sample.shape.mustRoundTrip()) {
                  softly
                      .assertThat(outcome)
                      .as("%s of %s", use, sample.shape)
                      .isEqualTo(fields(sample.value));
                } else if (!isEqual) {
                  softly
                      .assertThat(outcome)
                      .as("%s of %s", use, sample.shape)
                      .containsPattern("field \"data\" .*; (add|give|use|make|declare) ");
                }
              });
        }
      }
    }
    softly.assertAll();
    assertThat(arrived).containsExactlyInAnyOrder(true, false);
  }

  private static Map<String, Supplier<String>> uses(RaftoralClient client, Sample sample) {
    Function<String, WorkflowHandle<Object>> start =
        use -> client.start(producer(sample), sample.name + use, use);
    Map<String, Supplier<String>> uses = new TreeMap<>();
    uses.put("input", () -> client.start(receiver(sample), sample.name, sample.value).result());
    uses.put("result", () -> fields(start.apply("result").result()));
    uses.put(
        "signal",
        () -> {
          WorkflowHandle<Object> run = start.apply("signal");
          run.signal("value", sample.value);
          return fields(run.result());
        });
    uses.put(
        "variable",
        () -> {
          WorkflowHandle<Object> run = start.apply("variable");
          run.result();
          return run.query("variable", String.class);
        });
    return uses;
  }

  private static WorkflowType<Object, String> receiver(Sample sample) {
    return WorkflowType.of(
        sample.name + "-in", 1, sample.type, TypeRef.<String>of(String.class), new Receiver());
  }

  @AllowNondeterminism(reason = "reflection only reads the input")
  private record Receiver() implements WorkflowCode<Object, String> {
    @Override
    public String run(WorkflowContext context, Object input) {
      return fields(input);
    }
  }

  private static WorkflowType<String, Object> producer(Sample sample) {
    return WorkflowType.of(
            sample.name + "-out",
            1,
            TypeRef.<String>of(String.class),
            sample.type,
            new Producer(sample.type, sample.value))
        .withQuery(
            "variable",
            String.class,
            (run, none) -> fields(run.variable("variable", sample.type, "unset")));
  }

  private record Producer(TypeRef<Object> type, Object value)
      implements WorkflowCode<String, Object> {
    @Override
    @SuppressWarnings(
        "NullAway") // null keeps the result from being checked instead of the variable
    public Object run(WorkflowContext context, String use) {
      if (use.equals("variable")) {
        context.replicated("variable", type, null).set(value);
        return null;
      }
      return use.equals("signal") ? context.receive("value", type) : value;
    }
  }

  private static String outcome(Supplier<String> use) {
    try {
      return use.get();
    } catch (PayloadException | WorkflowFailedException rejected) {
      return rejected.toString();
    }
  }

  /** Describes a value field by field, without Jackson. */
  @AllowNondeterminism(reason = "reflection only reads the value")
  private static String fields(@Nullable Object value) {
    return switch (value) {
      case null -> "null";
      case long[] array -> Arrays.toString(array);
      case Optional<?> optional -> optional.map(ClassShapesTest::fields).toString();
      case Collection<?> all -> all.stream().map(ClassShapesTest::fields).toList().toString();
      case Map<?, ?> map -> fields(map.keySet()) + fields(map.values());
      case Comparable<?> scalar -> scalar.getClass().getSimpleName() + " " + scalar;
      default -> {
        Map<String, String> values = new TreeMap<>();
        for (Class<?> type = value.getClass(); type != null; type = type.getSuperclass()) {
          for (Field field : type.getDeclaredFields()) {
            if (!field.isSynthetic()
                && !Modifier.isTransient(field.getModifiers())
                && !field.isAnnotationPresent(JsonIgnore.class)) {
              field.setAccessible(true);
              try {
                values.put(field.getName(), fields(field.get(value)));
              } catch (IllegalAccessException e) {
                throw new IllegalStateException(e);
              }
            }
          }
        }
        yield value.getClass().getSimpleName() + values;
      }
    };
  }
}
