package io.raftoral.workflow.internal.lint.scan;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftoral.workflow.ConfigurationException;
import io.raftoral.workflow.lint.Rule;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/**
 * Tests the {@code lint.rules} files, in which applications and libraries add determinism rules for
 * their own calls.
 */
class RuleFileTest {
  private static @Nullable Rule rule(String file, String owner, String name, String descriptor) {
    return KnownCalls.SHIPPED.with(file, "lint.rules").broken(owner, name, descriptor);
  }

  @Test
  void aLineNamesAPackageAClassAMethodOrOneOverload() {
    String file =
        """
        # what our clocks are called
        clock com.acme.Ticks#now(String,int[])   # not the one without parameters
        io com.acme.legacy.*
        random com.acme.legacy.Dice
        pure com.acme.legacy.Dice#sides
        static-state com.acme.*Cache#get
        """;
    assertThat(rule(file, "com/acme/Ticks", "now", "(Ljava/lang/String;[I)J"))
        .isEqualTo(Rule.CLOCK);
    assertThat(rule(file, "com/acme/Ticks", "now", "()J")).isNull();
    assertThat(rule(file, "com/acme/legacy/sub/Store", "read", "()V")).isEqualTo(Rule.IO);
    assertThat(rule(file, "com/acme/legacy/Dice", "roll", "()I")).isEqualTo(Rule.RANDOM);
    assertThat(rule(file, "com/acme/legacy/Dice", "sides", "()I")).isNull();
    assertThat(rule(file, "com/acme/rates/RateCache", "get", "()I")).isEqualTo(Rule.STATIC_STATE);
  }

  @Test
  void aLineMayHaveAlternativesAndWildcards() {
    String file = "clock com.acme.{|Old}Ticks#{now()|read*(*Zone)}";
    assertThat(rule(file, "com/acme/Ticks", "now", "()J")).isEqualTo(Rule.CLOCK);
    assertThat(rule(file, "com/acme/OldTicks", "readMs", "(ILcom/acme/Zone;)J"))
        .isEqualTo(Rule.CLOCK);
    assertThat(rule(file, "com/acme/Ticks", "readMs", "(I)J")).isNull();
    assertThat(rule(file, "com/acme/Ticks", "reread", "(Lcom/acme/Zone;)J")).isNull();
  }

  @Test
  void anApplicationMayAllowWhatTheLintForbids() {
    assertThat(rule("", "java/lang/System", "nanoTime", "()J")).isEqualTo(Rule.CLOCK);
    assertThat(rule("pure java.lang.System#nanoTime", "java/lang/System", "nanoTime", "()J"))
        .isNull();
  }

  @Test
  void libraryResponseTypesAreAllowedEvenInForbiddenPackages() {
    assertThat(rule("", "io/grpc/ManagedChannel", "shutdown", "()V")).isEqualTo(Rule.NETWORK);
    assertThat(rule("", "io/grpc/Status", "getCode", "()V")).isNull();
    assertThat(
            rule(
                "",
                "org/springframework/web/client/HttpClientErrorException$NotFound",
                "getStatusCode",
                "()V"))
        .isNull();
    assertThat(rule("", "org/springframework/web/client/RestClient", "get", "()V"))
        .isEqualTo(Rule.NETWORK);
  }

  @Test
  void aByteOrderMarkAndWindowsLineEndingsAreIgnored() {
    String file = "\ufeffclock com.acme.Ticks\r\nrandom com.acme.Dice\r\n";
    assertThat(rule(file, "com/acme/Ticks", "now", "()J")).isEqualTo(Rule.CLOCK);
    assertThat(rule(file, "com/acme/Dice", "roll", "()I")).isEqualTo(Rule.RANDOM);
  }

  @Test
  void aMalformedLineIsReported() {
    assertThatThrownBy(() -> rule("\nclocks com.acme.Ticks", "a/B", "c", "()V"))
        .isInstanceOf(ConfigurationException.class)
        .hasMessageContaining("lint.rules, line 2: \"clocks com.acme.Ticks\" is not a valid rule")
        .hasMessageContaining("clock, random");
  }
}
