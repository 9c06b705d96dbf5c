package io.raftoral.s3;

import static org.awaitility.Awaitility.await;

import io.raftoral.transport.testing.FreePorts;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
import software.amazon.awssdk.auth.credentials.StaticCredentialsProvider;
import software.amazon.awssdk.awscore.defaultsmode.DefaultsMode;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.services.s3.S3Client;

/**
 * A SeaweedFS server on loopback, with one bucket. The program is {@code weed} on the path, or the
 * one that the system property {@code raftoral.weed} names.
 */
final class SeaweedFs implements AutoCloseable {
  static final String BUCKET = "raftoral";
  static final String SECRET_KEY = "test-secret";
  private static final String ACCESS_KEY = "test";

  private final Path directory;
  private final List<Integer> ports = FreePorts.find(8);
  private @Nullable Process process;

  private SeaweedFs(Path directory) {
    this.directory = directory;
  }

  /** Starts a server that keeps its data and its log in a directory. */
  static SeaweedFs start(Path directory) throws IOException {
    Files.createDirectories(directory);
    Files.writeString(
        directory.resolve("s3.json"),
        """
        {"identities": [{"name": "test", "actions": ["Admin", "Read", "Write", "List"],
          "credentials": [{"accessKey": "%s", "secretKey": "%s"}]}]}
        """
            .formatted(ACCESS_KEY, SECRET_KEY));
    SeaweedFs server = new SeaweedFs(directory);
    server.restart();
    return server;
  }

  /** Starts the server on its ports and data, and returns once it accepts writes. */
  void restart() throws IOException {
    kill();
    List<String> command =
        new ArrayList<>(
            List.of(
                System.getProperty("raftoral.weed", "weed"),
                "-logtostderr",
                "server",
                "-dir=.",
                "-ip=127.0.0.1",
                "-ip.bind=127.0.0.1",
                "-master.telemetry=false",
                "-master.peers=none",
                "-master.volumeSizeLimitMB=1024",
                "-volume.max=32",
                "-volume.minFreeSpace=100MiB",
                "-filer.localSocket=filer.sock",
                "-s3",
                "-s3.config=s3.json",
                "-s3.localSocket=s3.sock",
                "-s3.port.iceberg=0"));
    int next = 0;
    for (String service : List.of("s3", "master", "volume", "filer")) {
      command.add("-" + service + ".port=" + ports.get(next++));
      command.add("-" + service + ".port.grpc=" + ports.get(next++));
    }
    Path log = directory.resolve("weed.log");
    Process started =
        new ProcessBuilder(command)
            .directory(directory.toFile())
            .redirectErrorStream(true)
            .redirectOutput(ProcessBuilder.Redirect.appendTo(log.toFile()))
            .start();
    process = started;
    Runtime.getRuntime().addShutdownHook(new Thread(started::destroyForcibly));
    try (S3Client client = client(endpoint(), SECRET_KEY)) {
      await("SeaweedFS, see " + log)
          .atMost(Duration.ofMinutes(2))
          .failFast("SeaweedFS has exited, see " + log, () -> !started.isAlive())
          .ignoreExceptions()
          .untilAsserted(() -> {
            if (client.listBuckets().buckets().isEmpty()) {
              client.createBucket(create -> create.bucket(BUCKET));
            }
            S3ObjectStore.of(client, BUCKET, "").put("ready", new byte[4096]);
          });
    }
  }

  URI endpoint() {
    return URI.create("http://127.0.0.1:" + ports.getFirst());
  }

  S3ObjectStore store(String prefix) {
    return store(endpoint(), prefix);
  }

  /** Connects to a server that another process has started. */
  static S3ObjectStore store(URI endpoint, String prefix) {
    return S3ObjectStore.of(client(endpoint, SECRET_KEY), BUCKET, prefix);
  }

  /**
   * Creates a client with an explicit region and credentials, since the SDK's defaults would
   * contact an instance metadata service.
   */
  static S3Client client(URI endpoint, String secretKey) {
    return S3Client.builder()
        .endpointOverride(endpoint)
        .forcePathStyle(true)
        .region(Region.US_EAST_1)
        .defaultsMode(DefaultsMode.LEGACY)
        .credentialsProvider(
            StaticCredentialsProvider.create(AwsBasicCredentials.create(ACCESS_KEY, secretKey)))
        .build();
  }

  /** Kills the server without letting it shut down. */
  void kill() {
    if (process != null) {
      process.destroyForcibly().onExit().join();
      process = null;
    }
  }

  @Override
  public void close() {
    kill();
  }
}
