package io.raftoral.s3;

import io.raftoral.workflow.PayloadStore;
import io.raftoral.workflow.Raftoral;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.export.JsonLinesExporter;
import java.io.IOException;
import java.io.OutputStream;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;

/** A node process of {@link ExportStormIT}. */
final class ExportStormNode {
  static final WorkflowType<Integer, Integer> ORDER =
      WorkflowType.of(
          "order",
          1,
          Integer.class,
          Integer.class,
          (context, number) -> {
            context.sleep(Duration.ofMillis(number % 7 * 100L));
            if (number % 5 == 0) {
              throw new IllegalStateException("declined");
            }
            return context
                .sideEffect("charge", Integer.class, _ -> number)
                .withTimeout(Duration.ofMinutes(1))
                .call();
          });

  static final WorkflowType<String, String> DOCUMENT =
      WorkflowType.of(
          "document",
          1,
          String.class,
          String.class,
          (context, text) ->
              context
                  .sideEffect("convert", String.class, _ -> text.replace('a', 'b'))
                  .withTimeout(Duration.ofMinutes(1))
                  .call());

  private ExportStormNode() {}

  /** The arguments are the name, address, peers, data directory, JDBC URL and S3 endpoint. */
  public static void main(String[] args) throws IOException {
    S3ObjectStore bucket = SeaweedFs.store(URI.create(args[5]), "storm");
    Raftoral.node(args[0])
        .listen(args[1])
        .peers(args[2])
        .dataDir(Path.of(args[3]))
        .electionTimeout(Duration.ofSeconds(2))
        .retention(Duration.ofSeconds(1))
        .payloadStore(PayloadStore.of(bucket))
        .exporter("db", new ExportDatabase(args[4]).exporter())
        .exporter("files", JsonLinesExporter.of(bucket))
        .register(ORDER)
        .register(DOCUMENT)
        .start();
    // Standard input closes when the test's process exits, which ends this process too.
    System.in.transferTo(OutputStream.nullOutputStream());
    Runtime.getRuntime().halt(0);
  }
}
