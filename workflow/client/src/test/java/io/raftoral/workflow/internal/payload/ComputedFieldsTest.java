package io.raftoral.workflow.internal.payload;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.annotation.JsonCreator;
import com.fasterxml.jackson.annotation.JsonProperty;
import io.raftoral.proto.log.QueuedLog;
import io.raftoral.workflow.PayloadException;
import io.raftoral.workflow.internal.wire.Format;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.lang.reflect.Type;
import java.math.BigDecimal;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import tools.jackson.databind.annotation.JsonDeserialize;

class ComputedFieldsTest {
  private static final Payloads PAYLOADS = Payloads.of(Format.NEWEST).rejectingLoss();

  static final class Line {
    public final int quantity;
    public final int total;
    public final boolean free;
    public final double weight;
    public final UUID id = UUID.randomUUID();
    public final List<String> notes = new ArrayList<>();
    public final String reference = UUID.randomUUID().toString();
    public final BigDecimal price;
    private final int tax;
    private String status = "new";

    @JsonCreator
    Line(@JsonProperty("quantity") int quantity) {
      this.quantity = quantity;
      total = quantity * 500;
      free = quantity == 0;
      weight = quantity;
      price = BigDecimal.valueOf(total, 2);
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

  static final class Stamped {
    public final int quantity;
    public final long createdMs = System.currentTimeMillis();
    public final LocalDate day = LocalDate.now(ZoneOffset.UTC);

    @JsonCreator
    Stamped(@JsonProperty("quantity") int quantity) {
      this.quantity = quantity;
    }
  }

  static final class Ticket {
    public final String id;
    public final int priority;

    @JsonCreator
    Ticket(@JsonProperty("id") String id) {
      this(id, 1);
    }

    Ticket(String id, int priority) {
      this.id = id;
      this.priority = priority;
    }
  }

  static final class Seat {
    public final String id;
    public final int row;

    private Seat(String id, int row) {
      this.id = id;
      this.row = row;
    }

    @JsonCreator
    static Seat of(@JsonProperty("id") String id) {
      return new Seat(id, 1);
    }
  }

  /** As Lombok's {@code @Value} generates it: the parameter and the property differ in name. */
  static final class Account {
    private final boolean isActive;
    public final int seats;
    public final int fee;

    Account(boolean isActive, int seats) {
      this.isActive = isActive;
      this.seats = seats;
      fee = isActive ? seats * 500 : 0;
    }

    public boolean isActive() {
      return isActive;
    }
  }

  static final class Invoice {
    public final int total;

    @JsonCreator
    Invoice(@JsonProperty("quantity") int quantity) {
      total = quantity * 500;
    }
  }

  static final class Balance {
    public final int opening;
    public int cents;

    @JsonCreator
    Balance(@JsonProperty("cents") int cents) {
      this.cents = cents;
      opening = cents;
    }
  }

  @JsonDeserialize(builder = Gift.Builder.class)
  static final class Gift {
    private final boolean isWrapped;

    Gift(boolean isWrapped) {
      this.isWrapped = isWrapped;
    }

    public boolean isWrapped() {
      return isWrapped;
    }

    static final class Builder {
      @JsonProperty private boolean isWrapped;

      Gift build() {
        return new Gift(isWrapped);
      }
    }
  }

  @JsonDeserialize(builder = Order.Builder.class)
  static final class Order {
    public final int quantity;
    public final int total;

    Order(Builder builder) {
      quantity = builder.quantity;
      total = quantity * 500;
    }

    static final class Builder {
      @JsonProperty private int quantity;

      Order build() {
        return new Order(this);
      }
    }
  }

  record Cart(List<Line> lines) {}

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

  private static byte[] json(String text) {
    return text.replace('\'', '"').getBytes(UTF_8);
  }

  @Test
  void generatedAndMutableFieldsKeepTheValuesOfTheirSender() {
    Line honest = new Line(3);
    honest.notes.add("gift");
    honest.pay();
    byte[] json = PAYLOADS.encode("it", Line.class, honest);

    IncomingJson.check("it", Line.class, json);
    IncomingJson.check("it", Line.class, json("{'quantity':3,'price':15,'protectedTotal':1}"));
    IncomingJson.check(
        "it", Stamped.class, json("{'quantity':3,'createdMs':5,'day':'2020-01-01'}"));
    assertThat(PAYLOADS.decode("it", Line.class, json))
        .usingRecursiveComparison()
        .isEqualTo(honest);
  }

  @ParameterizedTest
  @CsvSource({"total,54321", "free,true", "tax,0", "weight,2.5", "price,0.01"})
  void jsonThatContradictsAComputedFieldIsRefusedAtAnyDepth(String field, String value) {
    String line = "{'quantity':3,'" + field + "':" + value + "}";
    Map.<Type, String>of(
            Line.class,
            line,
            Cart.class,
            "{'lines':[{'quantity':1}," + line + "]}",
            new Payloads.Parts(List.of(String.class, Line.class)),
            "['a'," + line + "]")
        .forEach((type, text) ->
            assertThatThrownBy(() -> IncomingJson.check("it", type, json(text)))
                .isInstanceOf(PayloadException.class)
                .hasMessageContaining("computes for field \"" + field + "\""));
  }

  @Test
  void aFieldThatAnotherConstructorOrFactoryCanSetIsNotComputed() {
    for (Object value : List.of(new Ticket("a", 7), new Seat("a", 7))) {
      byte[] json = PAYLOADS.encode("it", value.getClass(), value);
      IncomingJson.check("it", value.getClass(), json);
      assertThat(PAYLOADS.decode("it", value.getClass(), json))
          .usingRecursiveComparison()
          .isEqualTo(value);
    }
  }

  @Test
  void aFieldIsNotComputedFromAnArgumentThatTheJsonCannotHave() {
    Balance changed = new Balance(500);
    changed.cents = 200;
    for (Object value :
        List.of(
            new Account(true, 2), new Account(false, 2), new Invoice(3), new Gift(true), changed)) {
      byte[] json = PAYLOADS.encode("it", value.getClass(), value);
      IncomingJson.check("it", value.getClass(), json);
      assertThat(PAYLOADS.decode("it", value.getClass(), json))
          .usingRecursiveComparison()
          .isEqualTo(value);
    }
  }

  @Test
  void aContradictionIsRefusedIfEachArgumentIsPassedOrWouldBeWritten() {
    Map.of(
            Invoice.class,
            "{'quantity':3,'total':1}",
            Line.class,
            "{'total':1}",
            Order.class,
            "{'quantity':3,'total':1}")
        .forEach((type, text) ->
            assertThatThrownBy(() -> IncomingJson.check("it", type, json(text)))
                .hasMessageContaining("computes for field \"total\""));
  }

  @Test
  void aStoredValueIsReadAsItWasWritten() {
    assertThat(PAYLOADS.decode("it", Line.class, json("{'quantity':3,'total':1}")))
        .extracting("total")
        .isEqualTo(1);
  }
}
