package io.raftoral.workflow.internal.bytecode;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests that a method is recognized although the Kotlin compiler has mangled its name. */
class KotlinCodeTest {
  @Test
  void aMethodIsFoundByItsSourceName() {
    assertThat(List.of("keyOf", "keyOf-Zx_-9aQ", "keyOf$shop_test", "keyOf-Zx_-9aQ$shop"))
        .allMatch(each -> KotlinCode.isNamed(each, "keyOf"));
    assertThat(List.of("key", "keyOfOrder", "keyOf$lambda$0", "keyOf$lambda-0"))
        .noneMatch(each -> KotlinCode.isNamed(each, "keyOf"));
    assertThat(KotlinCode.isNamed("$keyOf", "")).isFalse();
  }
}
