package io.raftoral.langchain4j;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchException;

import com.fasterxml.jackson.databind.JsonMappingException;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.raftoral.workflow.PayloadException;
import io.raftoral.workflow.internal.payload.DecodingLoss;
import io.raftoral.workflow.internal.payload.Payloads;
import io.raftoral.workflow.internal.payload.TypedValue;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** LangChain4j parses a model's output with Jackson 2, whose exceptions a value may then hold. */
class JacksonExceptionValuesTest {
  record Err(Exception e) {}

  record Point(int x) {}

  @ParameterizedTest
  @ValueSource(strings = {"{\"x\":\"a\"}", "{\"y\":1}", "[]", "{\"x\":99999999999}"})
  void aMappingExceptionIsStoredFromFormatEight(String output) {
    var thrown =
        (JsonMappingException)
            catchException(() -> new ObjectMapper().readValue(output, Point.class));
    Payloads codec = Payloads.of(8).rejectingLoss();
    for (Err value : List.of(new Err(thrown), new Err(new RuntimeException(thrown)))) {
      byte[] json = codec.encodeStable("it", Err.class, value);
      for (Payloads reader : List.of(codec, codec.trusted(), Payloads.of(7).trusted())) {
        Err copy = (Err) Objects.requireNonNull(reader.decodeResult(() -> "it", Err.class, json));

        assertThat(copy.e()).hasMessageContaining(thrown.getOriginalMessage());
        assertThat(
                DecodingLoss.find(
                    new TypedValue(reader, Err.class, copy), json, DecodingLoss.ALL_DECLARED))
            .isNull();
        assertThat(codec.encodeStable("it", Err.class, copy)).isNotEmpty();
      }
      for (Payloads older : List.of(Payloads.of(7), Payloads.of(7).forSignals())) {
        assertThatThrownBy(() -> older.encode("it", Err.class, value))
            .isInstanceOf(PayloadException.class);
      }
    }
  }
}
