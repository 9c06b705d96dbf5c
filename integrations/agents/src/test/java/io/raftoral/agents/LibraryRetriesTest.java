package io.raftoral.agents;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.AbstractMap;
import java.util.AbstractSet;
import java.util.ConcurrentModificationException;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Tests disabling the retries of a model that other threads are using. */
class LibraryRetriesTest {
  interface Model {}

  record Caching(Map<String, Object> cache) implements Model {}

  private final LibraryRetries retries =
      new LibraryRetries(
          "com.acme.",
          List.of(Model.class),
          UnaryOperator.identity(),
          UnaryOperator.identity(),
          "switch them off");

  /** Returns a model with a map of {@code size} values, each read from the supplier. */
  private static Model caching(int size, Supplier<Object> value) {
    return new Caching(
        new AbstractMap<>() {
          @Override
          public Set<Map.Entry<String, Object>> entrySet() {
            return new AbstractSet<>() {
              @Override
              public Iterator<Map.Entry<String, Object>> iterator() {
                return Stream.generate(() -> Map.entry("key", value.get())).limit(size).iterator();
              }

              @Override
              public int size() {
                return size;
              }
            };
          }
        });
  }

  @Test
  void aConcurrentlyModifiedMapInAModelIsTolerated() {
    Model model =
        caching(
            1,
            () -> {
              throw new ConcurrentModificationException();
            });
    assertThat(retries.off(Model.class, model)).isSameAs(model);
  }

  @Test
  void aMapWithoutModelsIsInspectedOnceAndOnlyToItsFirstValue() {
    AtomicInteger reads = new AtomicInteger();
    Model model = caching(1_000, reads::incrementAndGet);
    retries.off(Model.class, model);
    retries.off(Model.class, model);
    assertThat(reads).hasValue(1);
  }
}
