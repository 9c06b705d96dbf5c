package io.raftoral.workflow.internal.payload;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Objects;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class RecordCodeTest {
  record Empty() {}

  record Plain(long cents, double rate, String name) {}

  record Validated(long cents, String name) {
    Validated {
      Objects.requireNonNull(name);
      if (cents < 0) {
        throw new IllegalArgumentException("negative: " + cents);
      }
    }

    Validated(String name) {
      this(0, name);
    }

    String name(String prefix) {
      return prefix + name;
    }
  }

  record Incremented(int version) {
    Incremented {
      version++;
    }
  }

  record Swapped(int from, int to) {
    Swapped(int from, int to) {
      this.from = to;
      this.to = from;
    }
  }

  record Chosen(int from, int to) {
    Chosen(int from, int to) {
      this.from = from < 0 ? to : from;
      this.to = to;
    }
  }

  record Aliased(int from, int to) {
    @Override
    public int from() {
      return to;
    }
  }

  @ParameterizedTest
  @ValueSource(classes = {Empty.class, Plain.class, Validated.class})
  void generatedOrValidatingCodeKeepsTheComponents(Class<?> record) {
    assertThat(RecordCode.keepsComponents(record)).isTrue();
  }

  @ParameterizedTest
  @ValueSource(classes = {Incremented.class, Swapped.class, Chosen.class, Aliased.class})
  void codeThatStoresOrReturnsAnotherValueIsFound(Class<?> record) {
    assertThat(RecordCode.keepsComponents(record)).isFalse();
  }
}
