package io.raftoral.workflow.internal.engine.state.codec;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.proto.v1.ClientProto;
import io.raftoral.workflow.internal.client.ClientCodec;
import io.raftoral.workflow.internal.engine.state.model.Command;
import io.raftoral.workflow.internal.wire.Format;
import java.io.IOException;
import java.util.HexFormat;
import java.util.Set;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvFileSource;

/** Checks the codecs against requests and log commands that release 0.5.0 has encoded. */
class ReleasedBytesTest {
  @ParameterizedTest(name = "{0}.{1}")
  @CsvFileSource(resources = "/messages-0.5.0.csv")
  void messagesKeepTheirKindAndBytes(String family, String kind, String hex) throws IOException {
    byte[] bytes = HexFormat.of().parseHex(hex);
    if (family.equals("Request")) {
      bytes = withCapabilities(bytes);
      ClientCodec.Call call = ClientCodec.decodeCall(bytes);
      assertThat(call.request().getClass().getSimpleName()).isEqualTo(kind);
      assertThat(ClientCodec.encode(call)).isEqualTo(bytes);
    } else {
      Command command = CommandCodec.decode(bytes, 0, bytes.length);
      assertThat(command.getClass().getSimpleName()).isEqualTo(kind);
      if (!Set.of("Announce", "UpdateRoster", "RaiseFormat").contains(kind)) {
        // The version, which is the first field. Only these three are sent below format 10.
        bytes[1] = 11;
      }
      assertThat(CommandCodec.encode(command)).isEqualTo(bytes);
    }
  }

  /** Adds the flags that every client has sent since 0.10.0. */
  private static byte[] withCapabilities(byte[] released) throws IOException {
    ClientProto.Request.Builder request = ClientProto.Request.parseFrom(released).toBuilder();
    switch (request.getBodyCase()) {
      case QUERY -> request.getQueryBuilder().setOpensRefusals(true);
      case CREATE_SCHEDULE -> request.getCreateScheduleBuilder().setKnowsStartAndEnd(true);
      case ASK_SCHEDULES ->
          request.getAskSchedulesBuilder().setKnowsExtendedCron(true).setFormat(Format.NEWEST);
      default -> {}
    }
    return request.build().toByteArray();
  }
}
