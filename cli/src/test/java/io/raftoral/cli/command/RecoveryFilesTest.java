package io.raftoral.cli.command;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The files that an operator supplies during a recovery. */
class RecoveryFilesTest {
  private static final List<String> FORMS =
      List.of(
          "%s",
          " %s",
          "%s\t\r",
          "\u200b%s\u00a0",
          "\"%s\"",
          "'%s',",
          "7;%s;12/31/2026",
          " 7 | %s | x",
          "7,\"%s\"");
  private final Random random = new Random(1);
  @TempDir private Path directory;

  private Path file(String text) throws IOException {
    return Files.writeString(directory.resolve("file"), text);
  }

  private String text(String alphabet) {
    return random
        .ints(random.nextInt(12), 0, alphabet.length())
        .map(alphabet::charAt)
        .collect(StringBuilder::new, StringBuilder::appendCodePoint, StringBuilder::append)
        .toString();
  }

  @Test
  void keysAreFoundInAnyColumn() throws IOException {
    for (int i = 0; i < 500; i++) {
      String form = FORMS.get(i % FORMS.size());
      String id = "c" + text(i % 2 == 0 ? "a1-/.%ü" : "a1 :") + "x";
      String key = "shop-1f/" + id + "/17/" + (i % 5 == 0 ? "3.0.4" : "4");
      assertThat(
              OperationRecords.read(
                  file("key\n" + form.replace("%s", key + (i % 7 == 0 ? "-refund" : ""))),
                  "shop",
                  "1f",
                  keys -> keys.subList(0, 1)))
          .containsOnlyKeys(key);
    }
  }

  @Test
  void anExistingIdIsAlwaysReadLiterally() throws IOException {
    for (int i = 0; i < 500; i++) {
      String id = " " + text("a\"',;|\t \\");
      assertThat(WorkflowIdFile.read(file("first\n" + id), id::equals, _ -> {})).contains(id);
    }
  }

  @Test
  void recordsWithoutReadableKeysAreRejected() {
    for (String key :
        List.of(
            "shop-1f/w/1",
            "shop-1f%2Fw%2F1%2F2",
            "shop-1f/\\u00fc/1/2",
            "SHOP-1F/W/1/2",
            "shop-1f/w,shop-1f/v/1/2")) {
      assertThatThrownBy(() ->
              OperationRecords.read(
                  file("shop-1f/w/1/2\n" + key), "shop", "1f", keys -> keys.subList(0, 1)))
          .hasMessageContaining("file:2");
    }
    assertThatThrownBy(() ->
            OperationRecords.read(file("order-7,100"), "shop", "1f", keys -> keys.subList(0, 1)))
        .hasMessageContaining("no operation key");
  }

  @Test
  void aLineThatMayStandForAnotherIdIsRefused() {
    for (String id : List.of("o-1", "b c", "a,b")) {
      for (String form :
          List.of(
              " %s",
              "%s\t",
              "\ufeff%s",
              "%s\u00a0",
              "%s\u200b",
              "%s\0",
              "\"%s\"",
              "'%s',",
              "7;%s;x",
              "7 | %s | x",
              "%s # paid",
              "%s#paid")) {
        assertThatThrownBy(
                () -> WorkflowIdFile.read(file("id\n" + form.formatted(id)), id::equals, _ -> {}))
            .as(form)
            .hasMessageContainingAll("nothing was resumed", "line 2");
      }
    }
  }

  @Test
  void idsWithoutARunAreListedAndKept() throws IOException {
    List<String> unknown = new ArrayList<>();
    assertThat(WorkflowIdFile.read(file("a\r\n\r\nit's late\r\na b"), "a"::equals, unknown::add))
        .containsExactly("a", "it's late", "a b");
    assertThat(unknown).containsExactly("it's late", "a b");
  }

  @Test
  void anIdWithDecomposedAccentsIsRefused() {
    assertThatThrownBy(() -> WorkflowIdFile.read(file("cafe\u0301"), "café"::equals, _ -> {}))
        .hasMessageContainingAll("line 1", "accents");
  }

  @Test
  void invisibleLettersAndMarksAreRefused() {
    for (int invisible : new int[] {0x34f, 0x115f, 0x2800, 0x3164, 0xfe0f, 0xffa0, 0xe0100}) {
      String line = "o-1" + Character.toString(invisible);
      assertThatThrownBy(() -> WorkflowIdFile.read(file(line), "o-1"::equals, _ -> {}))
          .as("U+%X", invisible)
          .hasMessageContainingAll("line 1", "invisible");
    }
  }

  @Test
  void aReplacementCharacterIsRefusedOnlyInAnIdWithoutARun() throws IOException {
    assertThat(
            OperationRecords.read(
                file("shop-1f/w/1/2,Jos\ufffd"), "shop", "1f", keys -> keys.subList(0, 1)))
        .containsOnlyKeys("shop-1f/w/1/2");
    Path ids = file("caf\ufffd");
    assertThat(WorkflowIdFile.read(ids, "caf\ufffd"::equals, _ -> {})).containsExactly("caf\ufffd");
    assertThatThrownBy(() -> WorkflowIdFile.read(ids, "café"::equals, _ -> {}))
        .hasMessageContainingAll("line 1", "U+FFFD");
  }

  @Test
  void aSpellingThatIsTooLongForAnIdIsNotLookedUp() throws IOException {
    String id = "é".repeat(100);
    List<String> lookedUp = new ArrayList<>();
    assertThat(WorkflowIdFile.read(file(id), each -> !lookedUp.add(each), _ -> {}))
        .containsExactly(id);
    assertThat(lookedUp).containsOnly(id);
  }
}
