package io.raftoral.cli.process;

import com.sun.net.httpserver.HttpServer;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import io.raftoral.workflow.Owners;
import io.raftoral.workflow.Raftoral;
import io.raftoral.workflow.RaftoralNode;
import io.raftoral.workflow.metrics.RaftoralMetrics;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.reflect.Proxy;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;

/**
 * A node process of {@link OutageDrillIT}. The drill puts the manual's classes on its class path.
 */
final class DrillShop {
  private static final String EXAMPLE = "io.raftoral.examples.fulfilment.";
  private static final HttpClient HTTP =
      HttpClient.newBuilder()
          .version(HttpClient.Version.HTTP_1_1)
          .proxy(HttpClient.Builder.NO_PROXY)
          .build();

  private DrillShop() {}

  /**
   * The arguments are name, address, peers, directory, and the ports of console, metrics, bank and
   * carrier.
   */
  public static void main(String[] arguments) throws IOException, ClassNotFoundException {
    Class<?> services = Class.forName(EXAMPLE + "Fulfilment$Shop");
    Object shop =
        Proxy.newProxyInstance(
            services.getClassLoader(),
            new Class<?>[] {services},
            (_, method, values) -> {
              String name = method.getName();
              if (method.getDeclaringClass() == Object.class) {
                return method.invoke(services, values);
              }
              String port =
                  name.equals("charge") || name.equals("refundIfCharged")
                      ? arguments[6]
                      : arguments[7];
              return post(
                  Integer.parseInt(port),
                  name,
                  values[0]
                      + "\n"
                      + values[values.length - 1]
                      + "\n"
                      + arguments[0]
                      + "\n"
                      + System.currentTimeMillis());
            });
    RaftoralNode node =
        Raftoral.node(arguments[0])
            .listen(arguments[1])
            .peers(arguments[2])
            .dataDir(Path.of(arguments[3]))
            .owners(Owners.EVERY_NODE)
            .console("127.0.0.1:" + arguments[4])
            .register(Class.forName(EXAMPLE + "Fulfilment"), shop)
            .register(Class.forName(EXAMPLE + "Shipment"), shop)
            .start();
    PrometheusMeterRegistry registry = new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
    new RaftoralMetrics(node).bindTo(registry);
    HttpServer metrics =
        HttpServer.create(
            new InetSocketAddress(InetAddress.getLoopbackAddress(), Integer.parseInt(arguments[5])),
            0);
    metrics.createContext(
        "/metrics",
        exchange -> {
          try (exchange) {
            exchange.getResponseHeaders().add("Content-Type", "text/plain; version=0.0.4");
            exchange.sendResponseHeaders(200, 0);
            registry.scrape(exchange.getResponseBody());
          }
        });
    metrics.start();
    var _ = System.in.read();
    System.exit(0);
  }

  static String post(int port, String path, String body) {
    try {
      HttpResponse<String> response =
          HTTP.send(
              HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + "/" + path))
                  .POST(HttpRequest.BodyPublishers.ofString(body))
                  .build(),
              HttpResponse.BodyHandlers.ofString());
      if (response.statusCode() != 200) {
        throw new IOException(path + ": HTTP " + response.statusCode());
      }
      return response.body();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException(e);
    }
  }
}
