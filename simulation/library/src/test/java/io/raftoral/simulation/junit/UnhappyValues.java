package io.raftoral.simulation.junit;

import com.fasterxml.jackson.annotation.JsonFormat;
import com.google.protobuf.UnknownFieldSet;
import io.raftoral.proto.v1.WorkflowProto;
import io.raftoral.workflow.TypeRef;
import java.io.IOException;
import java.lang.reflect.Method;
import java.lang.reflect.Type;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Path;
import java.time.LocalDateTime;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** Values that some release refuses: generated shapes, and those that the generator lacks. */
final class UnhappyValues {
  record Sample(TypeRef<Object> type, Object value) {
    Sample(Type type, Object value) {
      this(TypeRef.of(type), value);
    }
  }

  static final class DefaultingGetter {
    private @Nullable String country;

    public String getCountry() {
      return country == null ? "DE" : country;
    }

    public void setCountry(String country) {
      this.country = country;
    }
  }

  static final class MaskingGetter {
    private String card = "4111";

    public String getCard() {
      return "*" + card;
    }

    public void setCard(String card) {
      this.card = card;
    }
  }

  /** Has no stack trace, which would differ between replicas. */
  static final class Declined extends Exception {
    private static final long serialVersionUID = 1L;

    public Declined(String message) {
      super(message, null, false, false);
    }
  }

  record LostComparator(SortedSet<String> stops) {}

  record DatePattern(@JsonFormat(pattern = "yyyy-MM-dd HH:mm") LocalDateTime time) {}

  record ExactException(Declined error) {}

  record GeneralException(Exception error) {}

  record ObjectKeys(Map<Object, String> map) {}

  record Cycle(List<Cycle> next) {}

  record ThrowingAccessor(String text) {
    @Override
    public String text() {
      throw new IllegalStateException(text);
    }
  }

  private UnhappyValues() {}

  /** Returns the values by name, including the shapes that were compiled into the directory. */
  static Map<String, Sample> load(Path directory) throws IOException, ReflectiveOperationException {
    Cycle cycle = new Cycle(new ArrayList<>());
    cycle.next().add(cycle);
    UnknownFieldSet unknown =
        UnknownFieldSet.newBuilder()
            .addField(999, UnknownFieldSet.Field.newBuilder().addVarint(1).build())
            .build();
    Map<String, Sample> samples = new LinkedHashMap<>();
    for (Object value :
        List.of(
            new DefaultingGetter(),
            new MaskingGetter(),
            new LostComparator(new TreeSet<>(List.of("a", "b")).reversed()),
            new DatePattern(LocalDateTime.of(2026, 1, 2, 3, 4, 5)),
            new ExactException(new Declined("no funds")),
            new GeneralException(new Declined("no funds")),
            new ObjectKeys(Map.of(1, "a")),
            new ThrowingAccessor("closed"),
            cycle,
            WorkflowProto.Unknown.newBuilder().setUnknownFields(unknown).build(),
            "x".repeat(5 << 20))) {
      samples.put(value.getClass().getSimpleName(), new Sample(value.getClass(), value));
    }
    ClassLoader loader =
        new URLClassLoader(new URL[] {directory.toUri().toURL()}, Sample.class.getClassLoader());
    for (int i = 0; loader.getResource("Shape" + i + ".class") != null; i++) {
      Method sample = loader.loadClass("Shape" + i).getDeclaredMethod("sample");
      sample.setAccessible(true);
      samples.put("Shape" + i, new Sample(sample.getGenericReturnType(), sample.invoke(null)));
    }
    return samples;
  }
}
