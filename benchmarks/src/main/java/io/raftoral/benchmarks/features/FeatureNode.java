package io.raftoral.benchmarks.features;

import io.raftoral.benchmarks.cluster.EngineCluster;
import io.raftoral.benchmarks.load.FreePorts;
import io.raftoral.workflow.ClientOptions;
import io.raftoral.workflow.ObjectStore;
import io.raftoral.workflow.PayloadStore;
import io.raftoral.workflow.QueueLimits;
import io.raftoral.workflow.RaftoralClient;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;

/** The node that all rows share, and its clients. Its only options are a console and a store. */
public final class FeatureNode implements AutoCloseable {
  static final String RUN_QUEUE = "runs";

  /** An interface of the product. */
  public enum Via {
    JAVA,
    HTTP,
    PYTHON,
    CLI
  }

  private final Path root;
  private final Path directory;
  private final PayloadStore store;
  private final String console = "127.0.0.1:" + FreePorts.next();
  private final EngineCluster cluster;
  private final Map<Via, FeatureClient> clients = new EnumMap<>(Via.class);

  /** Starts the node. {@code root} is the checkout, with the launcher and the Python package. */
  public FeatureNode(Path root, Path directory) throws IOException {
    this.root = root;
    this.directory = directory;
    store =
        PayloadStore.of(ObjectStore.directory(Files.createTempDirectory(directory, "payloads")));
    cluster =
        EngineCluster.start(
            1,
            directory,
            _ -> List.of(),
            node -> node.register(FeatureWorkflow.class).console(console).payloadStore(store));
    cluster.putQueue(FeatureWorkflow.QUEUE, QueueLimits.atMost(4));
    cluster.putQueue(RUN_QUEUE, QueueLimits.atMost(4));
  }

  Path directory() {
    return directory;
  }

  /** Returns the node's own client, which prepares and checks the measurements. */
  RaftoralClient embedded() {
    return cluster.client();
  }

  /** Returns an interface's client. Its worker, if it can have one, has the interface's name. */
  FeatureClient client(Via via) throws IOException {
    FeatureClient client = clients.get(via);
    if (client == null) {
      client = connect(via);
      clients.put(via, client);
      if (via != Via.CLI) {
        client.serve(via.name());
      }
    }
    return client;
  }

  private FeatureClient connect(Via via) throws IOException {
    List<String> peers = cluster.addresses();
    String url = "http://" + console;
    return switch (via) {
      case JAVA -> new JavaFeatureClient(RaftoralClient.connect(ClientOptions.of(peers), store));
      case HTTP -> new HttpFeatureClient(url);
      case PYTHON -> new PythonFeatureClient(root.resolve("python/src"), url, directory);
      case CLI -> new CliFeatureClient(root.resolve("raftoral"), peers.getFirst(), directory);
    };
  }

  @Override
  public void close() {
    clients.values().forEach(FeatureClient::close);
    cluster.close();
  }
}
