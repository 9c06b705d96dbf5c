package io.raftoral.spring.boot;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpServer;
import io.raftoral.workflow.PayloadStore;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;

class S3ChecksumsTest {
  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void checksumTrailersCanBeTurnedOff(boolean checksums) throws IOException {
    List<Boolean> trailers = new CopyOnWriteArrayList<>();
    HttpServer server =
        HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server.createContext(
        "/",
        exchange -> {
          exchange.getRequestBody().readAllBytes();
          trailers.add(exchange.getRequestHeaders().containsKey("x-amz-trailer"));
          exchange.sendResponseHeaders(200, -1);
          exchange.close();
        });
    server.start();
    String s3 = "raftoral.payload-store.s3.";
    try {
      new ApplicationContextRunner()
          .withUserConfiguration(PayloadStoreConfiguration.class)
          .withPropertyValues(
              s3 + "bucket=shop",
              s3 + "endpoint=http://127.0.0.1:" + server.getAddress().getPort(),
              s3 + "region=us-east-1",
              s3 + "access-key=a",
              s3 + "secret-key=b",
              s3 + "checksums=" + checksums)
          .run(context -> context.getBean(PayloadStore.class).objects().put("a", new byte[1]));
    } finally {
      server.stop(0);
    }
    assertThat(trailers).containsExactly(checksums);
  }
}
