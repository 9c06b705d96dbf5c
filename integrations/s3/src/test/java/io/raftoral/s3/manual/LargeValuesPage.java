package io.raftoral.s3.manual;

import io.raftoral.s3.S3ObjectStore;
import io.raftoral.workflow.ClientOptions;
import io.raftoral.workflow.NodeBuilder;
import io.raftoral.workflow.PayloadStore;
import io.raftoral.workflow.Raftoral;
import io.raftoral.workflow.RaftoralClient;
import java.util.List;
import software.amazon.awssdk.services.s3.S3Client;

/** The examples of docs/large-values.md. */
interface LargeValuesPage {
  default List<Object> configure(S3Client s3Client, List<String> addresses) {
    PayloadStore store = PayloadStore.of(S3ObjectStore.of(s3Client, "shop-workflows", "payloads"));
    NodeBuilder builder = Raftoral.node("n1").payloadStore(store);
    RaftoralClient client = RaftoralClient.connect(ClientOptions.of(addresses), store);
    return List.of(builder, client);
  }
}
