package com.example.libraries.hosts;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;

import com.sun.net.httpserver.HttpServer;
import java.net.InetSocketAddress;
import java.net.URI;
import org.junit.jupiter.api.Test;
import software.amazon.awssdk.auth.credentials.AnonymousCredentialsProvider;
import software.amazon.awssdk.awscore.defaultsmode.DefaultsMode;
import software.amazon.awssdk.core.async.AsyncResponseTransformer;
import software.amazon.awssdk.profiles.ProfileFile;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.services.s3.S3AsyncClient;

/** Checks that the AWS SDK of a host service still works with Raftoral on the class path. */
class AwsTest {
  /** Every setting is explicit, so that the SDK consults neither files nor a metadata service. */
  @Test
  void theHostsNettyClientStillWorks() throws Exception {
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
    try (S3AsyncClient s3 =
        S3AsyncClient.builder()
            .region(Region.US_EAST_1)
            .defaultsMode(DefaultsMode.LEGACY)
            .credentialsProvider(AnonymousCredentialsProvider.create())
            .overrideConfiguration(
                settings -> settings.defaultProfileFile(ProfileFile.aggregator().build()))
            .endpointOverride(URI.create("http://127.0.0.1:" + server.getAddress().getPort()))
            .forcePathStyle(true)
            .build()) {
      var object =
          s3.getObject(
              request -> request.bucket("bucket").key("key"), AsyncResponseTransformer.toBytes());
      assertEquals("value", object.join().asUtf8String());
    } finally {
      server.stop(0);
    }
  }
}
