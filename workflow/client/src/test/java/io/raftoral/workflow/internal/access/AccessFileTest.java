package io.raftoral.workflow.internal.access;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftoral.workflow.ConfigurationException;
import io.raftoral.workflow.RefusedException;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests parsing and reloading of the file that grants roles to certificates and tokens. */
class AccessFileTest {
  private static final String SECRET = "0123456789abcdef0123";

  @TempDir private Path directory;

  /** Writes the access file, replacing each {@code $} with the secret token. */
  private Path write(String text) throws IOException {
    return Files.writeString(directory.resolve("access"), text.replace("$", SECRET));
  }

  /** Polls twice, because one poll does not apply a change: the file may be half written. */
  private static void reload(AccessFile file) {
    file.poll();
    file.poll();
  }

  private static Set<AccessRole> roles(AccessFile file, String certificate) {
    return file.policy().certificate(certificate).caller().roles();
  }

  @Test
  void anInvalidLineStopsTheStartWithoutRevealingAToken() {
    for (String line :
        List.of(
            "raeder certificate wall",
            "reader cert wall",
            "reader certificate a,b",
            "reader certificate a b",
            "reader certificate *",
            "reader certificate mia",
            "operator tom $",
            "operator token $",
            "$ token tom $",
            "reader token tom short",
            "worker token gpu $ task=a",
            "worker token gpu $ tasks=",
            "worker token gpu $ tasks=a, b",
            "worker token gpu $ tasks=a tasks=b",
            "worker token $ tasks=render,resize,convert",
            "operator,worker token gpu $ tasks=a",
            "worker group gpu",
            "reader group a,b",
            "reader group # b",
            "proxy user sso",
            "proxy,operator token sso $",
            "proxy token sso $ header=X")) {
      assertThatThrownBy(
              () -> AccessFile.read(write("operator certificate mia\n" + line)), "%s", line)
          .isInstanceOf(ConfigurationException.class)
          .hasMessageContaining("line 2")
          .hasMessageNotContaining(SECRET);
    }
  }

  @Test
  void aReloadedFileWithInvalidLinesStillRevokesRoles() throws IOException {
    AccessFile file =
        AccessFile.read(
            write(
                "operator certificate a\noperator certificate b\noperator certificate c\noperator token d $"));
    write(
        "operator certificate a\nraeder certificate b\noperator certificate c\nreader certificate c");
    reload(file);
    assertThat(roles(file, "a")).containsExactly(AccessRole.OPERATOR);
    assertThat(roles(file, "b")).isEmpty();
    assertThat(roles(file, "c")).isEmpty();
    assertThat(file.policy().token(SECRET)).isNull();
    assertThat(file.warnings()).singleElement().asString().contains("line 2");
  }

  @Test
  void aHalfWrittenFileIsNotApplied() throws IOException {
    AccessFile file = AccessFile.read(write("worker certificate gpu tasks=a"));
    write("worker certificate gpu");
    file.poll();
    assertThat(file.policy().certificate("gpu").caller().tasks()).containsExactly("a");
    write("worker certificate gpu tasks=b");
    reload(file);
    assertThat(file.policy().certificate("gpu").caller().tasks()).containsExactly("b");
  }

  @Test
  void aMissingFileRefusesClientsUntilItIsBack() throws IOException {
    Path path = write("reader certificate a");
    AccessFile file = AccessFile.read(path);
    String digest = file.digest();
    Files.delete(path);
    reload(file);
    assertThatThrownBy(file::policy).isInstanceOf(RefusedException.class);
    assertThatThrownBy(() -> AccessFile.read(path)).isInstanceOf(ConfigurationException.class);
    write("# restored\r\nreader certificate a\r\n");
    reload(file);
    assertThat(roles(file, "a")).containsExactly(AccessRole.READER);
    assertThat(file.digest()).isEqualTo(digest);
    assertThat(file.warnings()).isEmpty();
  }

  @Test
  void aReplacedTokenIsRevoked() throws IOException {
    AccessFile file = AccessFile.read(write("operator token mia $"));
    write("worker token gpu $== tasks=a");
    reload(file);
    assertThat(file.policy().token(SECRET)).isNull();
    assertThat(Objects.requireNonNull(file.policy().token(SECRET + "==")).caller().tasks())
        .containsExactly("a");
  }

  @Test
  void aMutatedLineIsEitherAGrantOrAProblem() {
    List<String> lines =
        List.of(
            "worker,starter token a " + SECRET + " tasks=a,b",
            "proxy certificate a user-header=X",
            "reader group a b",
            "reader a " + SECRET);
    String alphabet = " \t,=#a\0\u2003\ud800";
    Random random = new Random(1);
    for (int i = 0; i < 3_000; i++) {
      StringBuilder line = new StringBuilder(lines.get(i % lines.size()));
      for (int edits = random.nextInt(4); edits > 0; edits--) {
        int at = 1 + random.nextInt(line.length());
        line.delete(at, at + random.nextInt(8))
            .insert(at, alphabet.charAt(random.nextInt(alphabet.length())));
      }
      AccessPolicy policy = new AccessPolicy(line.toString());
      assertThat(policy.problems())
          .as("%s", line)
          .hasSize(policy.isEmpty() ? 1 : 0)
          .noneMatch(problem -> problem.contains(SECRET));
    }
  }

  @Test
  void anotherEncodingStopsTheStartWithoutRevealingAToken() throws IOException {
    String line = "reader token zoë " + SECRET + "\n";
    for (byte[] bytes :
        List.of(
            ("\ufeff" + line).getBytes(StandardCharsets.UTF_8),
            line.getBytes(StandardCharsets.UTF_16LE),
            line.getBytes(StandardCharsets.ISO_8859_1))) {
      Path file = Files.write(write("# staff\n"), bytes, StandardOpenOption.APPEND);
      assertThatThrownBy(() -> AccessFile.read(file))
          .hasMessageContainingAll("line 2", "save it as UTF-8 without a byte order mark")
          .hasMessageNotContaining(SECRET);
    }
  }

  @Test
  void aNameThatOnlyLooksLikeTheIntendedOneGetsAWarning() throws IOException {
    for (String name : List.of("Cafe\u0301", "\"Cafe\u0301\"", "Caf\ufffd")) {
      AccessFile file = AccessFile.read(write("proxy certificate p\nreader group " + name + "\n"));
      assertThat(file.policy().user("u", List.of("Café"), "p").roles()).isEmpty();
      assertThat(file.warnings()).singleElement().asString().contains("line 2", "accent");
    }
    assertThat(
            AccessFile.read(write("# Jos\ufffd\nproxy certificate p\nreader group Café\n"))
                .warnings())
        .isEmpty();
  }

  @Test
  void aComponentWithAnAtSignMatchesAsWritten() throws IOException {
    AccessPolicy policy = AccessFile.read(write("reader group CN=ops@Example.com\n")).policy();
    assertThat(policy.user("u", List.of("CN=ops@Example.com,DC=x"), "p").roles())
        .containsExactly(AccessRole.READER);
  }
}
