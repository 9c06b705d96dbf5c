package io.raftoral.s3;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;
import software.amazon.awssdk.auth.credentials.WebIdentityTokenFileCredentialsProvider;
import software.amazon.awssdk.services.s3.S3Client;

/** The credentials of a pod on Amazon EKS, with one loopback server in place of STS and S3. */
@Isolated
@Tag("quick")
class WebIdentityTest {
  private static final String CREDENTIALS =
      """
      <AssumeRoleWithWebIdentityResponse><AssumeRoleWithWebIdentityResult><Credentials>
      <AccessKeyId>assumed-key</AccessKeyId><SecretAccessKey>secret</SecretAccessKey>
      <SessionToken>session</SessionToken><Expiration>2200-01-01T00:00:00Z</Expiration>
      </Credentials></AssumeRoleWithWebIdentityResult></AssumeRoleWithWebIdentityResponse>\
      """;

  @Test
  void aTokenFileIsExchangedForTheCredentialsThatSignRequests(@TempDir Path directory)
      throws IOException {
    HttpServer server =
        HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server.createContext(
        "/",
        exchange -> {
          String request = new String(exchange.getRequestBody().readAllBytes(), UTF_8);
          String response =
              request.contains("WebIdentityToken=pod-token")
                  ? CREDENTIALS
                  : String.valueOf(exchange.getRequestHeaders().getFirst("Authorization"));
          exchange.sendResponseHeaders(200, response.length());
          exchange.getResponseBody().write(response.getBytes(UTF_8));
          exchange.close();
        });
    server.start();
    String endpoint = "http://127.0.0.1:" + server.getAddress().getPort();
    // Without a region, the SDK would ignore the endpoint of STS.
    Map<String, String> properties =
        Map.of(
            "aws.endpointUrlSts",
            endpoint,
            "aws.region",
            "us-east-1",
            "aws.disableEc2Metadata",
            "true");
    properties.forEach(System::setProperty);
    try (var credentials =
            WebIdentityTokenFileCredentialsProvider.builder()
                .roleArn("arn:aws:iam::123456789012:role/shop")
                .webIdentityTokenFile(Files.writeString(directory.resolve("token"), "pod-token"))
                .build();
        S3ObjectStore store =
            S3ObjectStore.of(
                S3Client.builder()
                    .endpointOverride(URI.create(endpoint))
                    .forcePathStyle(true)
                    .credentialsProvider(credentials)
                    .build(),
                "bucket",
                "")) {
      assertThat(store.get("object").orElseThrow())
          .asString(UTF_8)
          .contains("Credential=assumed-key/");
    } finally {
      properties.keySet().forEach(System::clearProperty);
      server.stop(0);
    }
  }
}
