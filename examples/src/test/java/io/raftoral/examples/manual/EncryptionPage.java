package io.raftoral.examples.manual;

import io.raftoral.workflow.AesGcm;
import io.raftoral.workflow.ClientOptions;
import io.raftoral.workflow.NodeBuilder;
import io.raftoral.workflow.Raftoral;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.ValueCodec;
import java.nio.file.Path;
import java.util.List;

/** The examples of docs/security.md. */
interface EncryptionPage {
  default List<Object> configure(List<String> addresses) {
    ValueCodec codec = AesGcm.withKeysIn(Path.of("/run/secrets/keys"));
    NodeBuilder builder = Raftoral.node("n1").valueCodec(codec);
    RaftoralClient client =
        RaftoralClient.connect(ClientOptions.of(addresses).withValueCodec(codec));
    return List.of(builder, client);
  }
}
