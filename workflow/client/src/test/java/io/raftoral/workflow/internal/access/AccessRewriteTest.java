package io.raftoral.workflow.internal.access;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftoral.workflow.RefusedException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A file that is rewritten in place grants nothing that the complete file does not. */
class AccessRewriteTest {
  private static final String TOKEN = "0123456789abcdef01234567";
  private static final String TOKENS =
      "proxy certificate sso user-header=X\nworker token py " + TOKEN + " tasks=a\n";
  private static final String RULES =
      TOKENS + "operator group eng-oncall\nworker certificate gpu tasks=a\noperator user anna\n";
  private static final int SETTLED = AccessFile.SETTLE_POLLS + 1;

  @TempDir private Path directory;

  private Path write(String text) throws IOException {
    return Files.writeString(directory.resolve("access"), text);
  }

  private void rewrite(AccessFile file, String text, int polls) throws IOException {
    write(text);
    for (int i = 0; i < polls; i++) {
      file.poll();
    }
  }

  /** Returns the callers that have a role, among the listed names and all their prefixes. */
  private static Set<Caller> callers(AccessPolicy policy) {
    Set<Caller> callers = new HashSet<>();
    for (String whole : List.of(TOKEN, "eng-oncall", "gpu", "anna")) {
      for (int length = 1; length <= whole.length(); length++) {
        String name = whole.substring(0, length);
        callers.add(policy.user(name, List.of(name), "sso"));
        callers.add(policy.certificate(name).caller());
        Stream.ofNullable(policy.token(name)).map(Grant::caller).forEach(callers::add);
      }
    }
    callers.removeIf(caller -> caller.roles().isEmpty());
    return callers;
  }

  /** The writer may stall indefinitely in a known line, and until the file settles in a new one. */
  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aWriterMayStallAtEveryCharacter(boolean known) throws IOException {
    Set<Caller> intended = callers(new AccessPolicy(RULES));
    AccessFile file = AccessFile.read(write(known ? RULES : TOKENS));
    int polls = known ? SETTLED : SETTLED - 1;
    rewrite(file, "", polls);
    for (int length = 1; length <= RULES.length(); length++) {
      rewrite(file, RULES.substring(0, length), polls);
      assertThat(callers(file.policy())).as(RULES.substring(0, length)).isSubsetOf(intended);
    }
    assertThat(callers(file.policy())).hasSize(4);
    assertThat(file.warnings()).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({"worker token py, tasks=a", "proxy token sso, user-header=X-Verified-Email"})
  void aNewTokenNeverAppliesWithoutItsOption(String start, String option) throws IOException {
    String line = start + " " + TOKEN + " " + option;
    Grant intended = new AccessPolicy(line).token(TOKEN);
    AccessFile file = AccessFile.read(write("operator certificate admin\n"));
    for (int length = 1; length <= line.length(); length++) {
      rewrite(file, line.substring(0, length), SETTLED - 1);
      assertThat(file.policy().token(TOKEN)).as(line.substring(0, length)).isIn(null, intended);
    }
    rewrite(file, line, SETTLED);
    assertThat(file.policy().token(TOKEN)).isNotNull().isEqualTo(intended);
  }

  @Test
  void anEditWithoutAFinalLineBreakRevokesAtOnceAndGrantsLater() throws IOException {
    AccessFile file = AccessFile.read(write(RULES));
    rewrite(file, "reader certificate anna", 2);
    assertThat(callers(file.policy())).isEmpty();
    assertThat(file.warnings()).singleElement().asString().contains("line 1", "line break");
    rewrite(file, "reader certificate anna", SETTLED);
    assertThat(callers(file.policy())).hasSize(1);
    rewrite(file, "reader certificate gpu\nreader certificate anna", 2);
    assertThat(callers(file.policy())).hasSize(2);
    assertThat(file.warnings()).isEmpty();
  }

  @Test
  void anEmptiedFileRefusesRetryablyUntilItHasSettled() throws IOException {
    AccessFile file = AccessFile.read(write(RULES));
    rewrite(file, "", 2);
    assertThatThrownBy(file::policy)
        .isInstanceOfSatisfying(
            RefusedException.class, refused -> assertThat(refused.retryable()).isTrue());
    rewrite(file, "", SETTLED);
    assertThat(callers(file.policy())).isEmpty();
  }
}
