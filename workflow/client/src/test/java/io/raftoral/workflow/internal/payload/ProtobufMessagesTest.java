package io.raftoral.workflow.internal.payload;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.Any;
import com.google.protobuf.Api;
import com.google.protobuf.Int32Value;
import com.google.protobuf.Mixin;
import com.google.protobuf.Option;
import com.google.protobuf.Struct;
import com.google.protobuf.Syntax;
import com.google.protobuf.Timestamp;
import com.google.protobuf.Value;
import io.raftoral.workflow.PayloadException;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class ProtobufMessagesTest {
  private static final Payloads PAYLOADS = Payloads.of(6).rejectingLoss();
  private static final Api API =
      Api.newBuilder()
          .setName("a<b")
          .setSyntax(Syntax.SYNTAX_PROTO3)
          .addOptions(
              Option.newBuilder().setValue(Any.pack(Mixin.newBuilder().setName("m").build())))
          .build();

  record Envelope(Set<Api> apis, Timestamp at, @Nullable Api absent) {}

  @Test
  void messagesRoundTripAloneAndInsideRecords() {
    for (Object value :
        List.of(
            API,
            Api.getDefaultInstance(),
            Int32Value.of(7),
            new Envelope(
                Set.of(API, Api.getDefaultInstance()),
                Timestamp.newBuilder().setNanos(5).build(),
                null))) {
      Class<?> type = value.getClass();
      assertThat(PAYLOADS.decode("it", type, PAYLOADS.encodeStable("it", type, value)))
          .isEqualTo(value);
      assertThat(PAYLOADS.roundTrip(type)).isEmpty();
      assertThat(PAYLOADS.unreadable(type)).isNull();
      assertThat(Shapes.of(type)).isNotEmpty();
    }
  }

  @Test
  void theJsonIsProtobufsMappingWithSortedKeys() {
    Value text = Value.newBuilder().setStringValue("<").build();
    Struct struct = Struct.newBuilder().putFields("b", text).putFields("a", text).build();
    assertThat(Payloads.text(PAYLOADS.encode("it", Struct.class, struct)))
        .isEqualTo("{\"a\":\"<\",\"b\":\"<\"}");
  }

  @Test
  void unknownJsonFieldsAreIgnoredExceptByStrictClients() {
    byte[] json = Payloads.bytes("{\"name\":\"a\",\"added\":1}");
    assertThat(PAYLOADS.decodeResult(() -> "it", Api.class, json))
        .isEqualTo(Api.newBuilder().setName("a").build());
    assertThatThrownBy(() -> PAYLOADS.checkFields("it", Api.class, json))
        .hasMessageContaining("\"added\"");
  }

  @Test
  void unknownEnumValuesAreRejected() {
    for (String json : List.of("{\"syntax\":\"NEWER\"}", "{\"added\":1,\"syntax\":\"NEWER\"}")) {
      assertThatThrownBy(() -> PAYLOADS.decode("it", Api.class, Payloads.bytes(json)))
          .isInstanceOf(PayloadException.class)
          .hasMessageContaining("NEWER");
    }
  }

  @Test
  void unknownBinaryFieldsAreDropped() throws Exception {
    Mixin older = Mixin.parseFrom(API.toByteArray());
    assertThat(PAYLOADS.decode("it", Mixin.class, PAYLOADS.encode("it", Mixin.class, older)))
        .isNotEqualTo(older)
        .isEqualTo(Mixin.newBuilder().setName(older.getName()).setRoot(older.getRoot()).build());
  }
}
