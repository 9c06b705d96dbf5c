package io.raftoral.console;

import io.raftoral.console.web.ConsoleAccess;
import io.raftoral.console.web.Guard;
import io.raftoral.console.web.Page;
import io.raftoral.console.web.Route;
import io.raftoral.console.web.Router;
import io.raftoral.proto.log.QueuedLog;
import io.raftoral.transport.TransportException;
import io.raftoral.transport.http.HttpServer;
import io.raftoral.transport.tls.CertificateProblemException;
import io.raftoral.transport.tls.TlsContext;
import io.raftoral.transport.tls.TlsFiles;
import io.raftoral.workflow.ConfigurationException;
import io.raftoral.workflow.ConsoleOptions;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RaftoralException;
import io.raftoral.workflow.Tls;
import io.raftoral.workflow.internal.access.AccessFile;
import io.raftoral.workflow.internal.payload.Envelopes;
import io.raftoral.workflow.internal.spi.ConsoleProvider;
import io.raftoral.workflow.internal.spi.HostPort;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/** A running console server. */
final class ConsoleServer implements ConsoleProvider.Console {
  /** The path prefix of the HTTP API. */
  static final String BASE = "/api/v1";

  /** The maximum number of warm-up attempts. After that, the first search builds the index. */
  private static final int MAX_WARM_UP_ATTEMPTS = 300;

  /** The wildcard bind addresses. */
  private static final Set<String> WILDCARD_HOSTS = Set.of("0.0.0.0", "::");

  private static final Duration WARMING_PAUSE = Duration.ofSeconds(1);

  private static final Logger LOG = QueuedLog.of(ConsoleServer.class);

  private final @Nullable AccessFile file;
  private final Batches batches;
  private final HttpServer server;
  private final String url;
  private final Thread warmUpThread;

  ConsoleServer(
      ConsoleOptions options,
      RaftoralClient client,
      ConsoleProvider.Home home,
      @Nullable Path accessFile,
      RaftoralClient workerClient) {
    HostPort address = HostPort.parse("console", options.listen());
    ConsoleAccess access = access(options, home, accessFile);
    TlsContext https = access.tls();
    file = access.file();
    Guard guard = new Guard(hosts(options, address, https));
    ClusterRoutes clusterRoutes = new ClusterRoutes(client, home);
    // A standalone console without an access file decrypts for all its users.
    boolean hidesValues =
        (home.node() != null || accessFile != null) && home.codec() != null && !options.values();
    batches =
        new Batches(client.strict(), home.directory(), Envelopes.of(home.codec()), hidesValues);
    Router router =
        new Router(
            BASE,
            routes(client, workerClient, batches, clusterRoutes, hidesValues),
            guard,
            access,
            new Page(ConsoleServer.class, "page"));
    try {
      server =
          new HttpServer(
              "raftoral-console",
              address.host(),
              address.port(),
              https == null ? null : https::httpsEngine,
              router);
    } catch (TransportException e) {
      throw new ConfigurationException("console: " + e.getMessage(), e);
    }
    url =
        (https == null ? "http://" : "https://")
            + new HostPort(advertisedHost(address, options, https, home), server.port());
    if (file != null) {
      file.watch();
    }
    LOG.info("The console is at {}", url);
    warmUpThread =
        Thread.ofVirtual().name("raftoral-console-index").start(() -> warm(client, clusterRoutes));
  }

  private static ConsoleAccess access(
      ConsoleOptions options, ConsoleProvider.Home home, @Nullable Path accessFile) {
    if (accessFile == null && options.tls() != null) {
      LOG.warn(
          "The console has no access file, so every certificate is an operator."
              + " Grant roles with accessFile(...) (--access-file, raftoral.access-file)");
    }
    return new ConsoleAccess(
        https(options.tls()),
        home.cluster(),
        accessFile == null ? null : AccessFile.read(accessFile));
  }

  /** Triggers building the run index before a user opens the first list. */
  private static void warm(RaftoralClient client, ClusterRoutes clusterRoutes) {
    for (int i = 0; i < MAX_WARM_UP_ATTEMPTS; i++) {
      try {
        var _ = clusterRoutes.cluster();
        var _ = client.statistics(1);
        return;
      } catch (RaftoralException notYet) {
        try {
          Thread.sleep(WARMING_PAUSE);
        } catch (InterruptedException e) {
          return;
        }
      }
    }
  }

  /** Returns all API routes, which must match {@code openapi.yaml}. */
  static List<Route> routes(
      RaftoralClient client,
      RaftoralClient workerClient,
      Batches batches,
      ClusterRoutes clusterRoutes,
      boolean hidesValues) {
    RaftoralClient strict = client.strict();
    return Stream.of(
            clusterRoutes.routes(),
            new EventRoutes(client, clusterRoutes, batches).routes(),
            new BatchRoutes(strict, batches).routes(),
            ExportFallback.routes(client),
            new WatchRoutes(client).routes(),
            new ActionRoutes(strict).routes(),
            new ScheduleRoutes(strict).routes(),
            new QueueRoutes(client).routes(),
            new PauseRoutes(client).routes(),
            new TaskRoutes(client, workerClient, hidesValues).routes())
        .flatMap(List::stream)
        .toList();
  }

  private static @Nullable TlsContext https(@Nullable Tls files) {
    try {
      return files == null
          ? null
          : TlsContext.ofHost(new TlsFiles(files.authority(), files.certificate(), files.key()));
    } catch (CertificateProblemException e) {
      throw new ConfigurationException("console: " + e.getMessage(), e);
    }
  }

  private static Set<String> hosts(
      ConsoleOptions options, HostPort address, @Nullable TlsContext https) {
    Set<String> hosts = new HashSet<>(https == null ? Guard.LOOPBACK : https.hosts());
    hosts.add(address.host().indexOf(':') >= 0 ? "[" + address.host() + "]" : address.host());
    hosts.addAll(options.hosts());
    return Set.copyOf(hosts.stream().map(host -> host.toLowerCase(Locale.ROOT)).toList());
  }

  /**
   * Returns the host that browsers use. For a wildcard address this is a name in the certificate,
   * preferably the node's.
   */
  private static String advertisedHost(
      HostPort address,
      ConsoleOptions options,
      @Nullable TlsContext https,
      ConsoleProvider.Home home) {
    if (https == null || !WILDCARD_HOSTS.contains(address.host())) {
      return address.host();
    }
    String host = home.host();
    if (host != null && https.hosts().contains(host.toLowerCase(Locale.ROOT))) {
      return host;
    }
    return Stream.concat(options.hosts().stream(), https.hosts().stream().sorted())
        .filter(name -> name.indexOf('*') < 0 && name.indexOf('[') < 0)
        .findFirst()
        .orElse(address.host());
  }

  @Override
  public String url() {
    return url;
  }

  @Override
  public void close() {
    warmUpThread.interrupt();
    batches.stop();
    server.close();
    if (file != null) {
      file.close();
    }
  }
}
