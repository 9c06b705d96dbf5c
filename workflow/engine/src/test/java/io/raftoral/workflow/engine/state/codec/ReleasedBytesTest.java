package io.raftoral.workflow.engine.state.codec;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.client.ClientCodec;
import io.raftoral.workflow.engine.state.model.Command;
import java.io.IOException;
import java.util.HexFormat;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvFileSource;

/** Checks the codecs against requests and log commands that release 0.5.0 has encoded. */
class ReleasedBytesTest {
  @ParameterizedTest(name = "{0}.{1}")
  @CsvFileSource(resources = "/messages-0.5.0.csv")
  void messagesKeepTheirKindAndBytes(String family, String kind, String hex) throws IOException {
    byte[] bytes = HexFormat.of().parseHex(hex);
    if (family.equals("Request")) {
      ClientCodec.Call call = ClientCodec.decodeCall(bytes);
      assertThat(call.request().getClass().getSimpleName()).isEqualTo(kind);
      assertThat(ClientCodec.encode(call)).isEqualTo(bytes);
    } else {
      Command command = CommandCodec.decode(bytes, 0, bytes.length);
      assertThat(command.getClass().getSimpleName()).isEqualTo(kind);
      assertThat(CommandCodec.encode(command)).isEqualTo(bytes);
    }
  }
}
