package io.raftoral.workflow.internal.payload;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.annotation.JsonCreator;
import com.fasterxml.jackson.annotation.JsonProperty;
import io.raftoral.proto.log.QueuedLog;
import io.raftoral.workflow.internal.wire.Format;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;

@Isolated // replaces System.err
class ComputedFieldsTest {
  private static final Payloads PAYLOADS = Payloads.of(Format.NEWEST).rejectingLoss();

  static final class Line {
    public final int quantity;
    public final int total;
    public final boolean free;
    public final double weight;
    public final UUID id = UUID.randomUUID();
    public final List<String> notes = new ArrayList<>();
    private final int tax;
    private String status = "new";

    @JsonCreator
    Line(@JsonProperty("quantity") int quantity) {
      this.quantity = quantity;
      total = quantity * 500;
      free = quantity == 0;
      weight = quantity;
      tax = total / 5;
    }

    public int getTax() {
      return tax;
    }

    public String getStatus() {
      return status;
    }

    public int getProtectedTotal() {
      return quantity * 500;
    }

    void pay() {
      status = "paid";
    }
  }

  static String logOf(Runnable code) {
    PrintStream original = System.err;
    ByteArrayOutputStream log = new ByteArrayOutputStream();
    QueuedLog.awaitWritten();
    System.setErr(new PrintStream(log, true, UTF_8));
    try {
      code.run();
      QueuedLog.awaitWritten();
    } finally {
      System.setErr(original);
    }
    return log.toString(UTF_8);
  }

  @Test
  void onlyAnOverriddenComputationIsLoggedOnceAndWithoutItsValue() {
    Line honest = new Line(3);
    honest.notes.add("gift");
    honest.pay();
    assertThat(
            logOf(
                () -> PAYLOADS.decode("it", Line.class, PAYLOADS.encode("it", Line.class, honest))))
        .doesNotContain("overrides");

    byte[] forged =
        "{'quantity':3,'total':54321,'free':true,'tax':0,'weight':3,'protectedTotal':1}"
            .replace('\'', '"')
            .getBytes(UTF_8);
    String log =
        logOf(() -> {
          for (int i = 0; i < 2; i++) {
            assertThat(PAYLOADS.decode("it", Line.class, forged))
                .extracting("total", "protectedTotal")
                .containsExactly(54321, 1500);
          }
        });
    assertThat(log)
        .containsOnlyOnce("field \"total\"")
        .containsOnlyOnce("field \"free\"")
        .containsOnlyOnce("field \"tax\"")
        .doesNotContain("54321", "weight");
  }
}
