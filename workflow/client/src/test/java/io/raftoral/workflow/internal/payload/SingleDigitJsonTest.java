package io.raftoral.workflow.internal.payload;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.PayloadException;
import io.raftoral.workflow.VariableCondition.Comparison;
import io.raftoral.workflow.internal.wire.Format;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Consumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Tests that very short JSON can still be parsed after JIT compilation, which needs the padding
 * workaround in {@link JsonBytes}. The result depends on the JIT compiler's profile, so each case
 * runs in its own JVM.
 */
class SingleDigitJsonTest {
  /** Enough iterations for the JIT compiler to optimize the parser. */
  private static final int WARM_UP_ITERATIONS = 30_000;

  /** The JVM deoptimizes the code after at most four unexpected inputs. */
  private static final int UNEXPECTED_INPUTS = 10;

  enum Reading {
    VALUE,
    NOTHING,
    FIELDS,
    SEARCH_VALUE,
    CONDITION
  }

  @ParameterizedTest
  @EnumSource(Reading.class)
  @Tag("long")
  void oneDigitJsonIsParsedAfterJitCompilationForLongerInputs(Reading reading)
      throws IOException, InterruptedException {
    String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
    List<String> command =
        List.of(
            java,
            "-Xbatch",
            "-XX:-TieredCompilation",
            "-cp",
            System.getProperty("java.class.path"),
            Program.class.getName(),
            reading.name());
    Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
    String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);

    assertThat(process.waitFor()).as(output).isZero();
  }

  static final class Program {
    private Program() {}

    public static void main(String[] arguments) {
      Reading reading = Reading.valueOf(arguments[0]);
      Consumer<byte[]> reader = reader(reading);
      for (int i = 0; i < WARM_UP_ITERATIONS; i++) {
        reader.accept(new byte[] {'1', '0', '0'});
      }
      for (int i = 0; i < UNEXPECTED_INPUTS; i++) {
        reader.accept(reading == Reading.NOTHING ? new byte[0] : new byte[] {'1'});
      }
    }

    private static Consumer<byte[]> reader(Reading reading) {
      Payloads payloads = Payloads.of(Format.NEWEST);
      JsonMatch positive = JsonMatch.of(Comparison.GREATER, "0");
      return switch (reading) {
        case VALUE -> json -> payloads.decode("a number", Integer.class, json);
        case NOTHING -> json -> readOrRefuse(payloads, json);
        case FIELDS -> json -> payloads.checkFields("a number", Integer.class, json);
        case SEARCH_VALUE -> SearchValues::of;
        case CONDITION -> positive::decide;
      };
    }

    private static void readOrRefuse(Payloads payloads, byte[] json) {
      try {
        payloads.decode("a number", Integer.class, json);
      } catch (PayloadException refused) {
        assertThat(json).isEmpty();
      }
    }
  }
}
