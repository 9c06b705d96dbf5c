package com.example.libraries.hosts;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;

import com.sun.net.httpserver.HttpServer;
import io.raftoral.s3.S3ObjectStore;
import java.net.InetSocketAddress;
import java.net.URI;
import org.junit.jupiter.api.Test;
import software.amazon.awssdk.auth.credentials.AnonymousCredentialsProvider;
import software.amazon.awssdk.awscore.defaultsmode.DefaultsMode;
import software.amazon.awssdk.profiles.ProfileFile;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.services.s3.S3Client;

/** Checks that the SDK's S3 module from Raftoral works on the SDK core that the host selects. */
class S3StoreTest {
  /** Every setting is explicit, so that the SDK consults neither files nor a metadata service. */
  @Test
  void theStoreReadsAnObjectWithTheHostsSdkCore() throws Exception {
    HttpServer server = HttpServer.create(new InetSocketAddress("127.0.0.1", 0), 0);
    server.createContext(
        "/bucket/key",
        exchange -> {
          try (exchange) {
            exchange.sendResponseHeaders(200, 5);
            exchange.getResponseBody().write("value".getBytes(UTF_8));
          }
        });
    server.start();
    try (S3Client s3 =
            S3Client.builder()
                .region(Region.US_EAST_1)
                .defaultsMode(DefaultsMode.LEGACY)
                .credentialsProvider(AnonymousCredentialsProvider.create())
                .overrideConfiguration(
                    settings -> settings.defaultProfileFile(ProfileFile.aggregator().build()))
                .endpointOverride(URI.create("http://127.0.0.1:" + server.getAddress().getPort()))
                .forcePathStyle(true)
                .build();
        S3ObjectStore store = S3ObjectStore.of(s3, "bucket", "")) {
      assertEquals("value", new String(store.get("key").orElseThrow(), UTF_8));
    } finally {
      server.stop(0);
    }
  }
}
