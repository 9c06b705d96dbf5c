package io.raftoral.cli.text;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("quick")
class DisplayWidthTest {
  @Test
  void countsColumnsNotCharacters() {
    assertThat(DisplayWidth.of("")).isZero();
    assertThat(DisplayWidth.of("plain")).isEqualTo(5);
    assertThat(DisplayWidth.of("Ångström")).isEqualTo(8);
    assertThat(DisplayWidth.of("A\u030Angstro\u0308m")).isEqualTo(8);
    assertThat(DisplayWidth.of("顧客")).isEqualTo(4);
    assertThat(DisplayWidth.of("구매자")).isEqualTo(6);
    assertThat(DisplayWidth.of("🦊")).isEqualTo(2);
    assertThat(DisplayWidth.of("👩‍💻")).isEqualTo(2);
  }

  @Test
  void truncatesAtCharacterBoundaries() {
    assertThat(DisplayWidth.truncate("short", 5)).isEqualTo("short");
    assertThat(DisplayWidth.truncate("longer", 5)).isEqualTo("long…");
    assertThat(DisplayWidth.truncate("顧客三号", 6)).isEqualTo("顧客…");
    assertThat(DisplayWidth.truncate("🦊🦊🦊", 4)).isEqualTo("🦊…");
    assertThat(DisplayWidth.truncate("A\u030AA\u030AA\u030A", 2)).isEqualTo("A\u030A…");
    assertThat(DisplayWidth.truncate("anything", 0)).isEmpty();
  }
}
