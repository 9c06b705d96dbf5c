package shop;

import io.raftoral.workflow.LogStoreType;
import io.raftoral.workflow.NodeBuilder;
import io.raftoral.workflow.Owners;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RaftoralNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/**
 * Leaves data behind for releases to come: what a node wrote that was stopped once, and later died.
 */
public final class Fixture {
  /**
   * Prefixes of the runs from before the node was stopped, whose values are encrypted, and after.
   */
  private static final List<String> PREFIXES = List.of("early ", "late ");

  private static final int PAUSE_SECONDS = 15;

  private Fixture() {}

  /**
   * {@code leave DIRECTORY} writes {@code picture.txt}, {@code state.backup} and the data, below
   * {@code data} and once more below {@code data-rocksdb}. {@code end DIRECTORY} lets its runs end,
   * and writes {@code ends.txt}.
   */
  public static void main(String[] args) throws IOException, InterruptedException {
    // An open node would keep the process alive after a failure.
    Thread.currentThread()
        .setUncaughtExceptionHandler((thread, failure) -> {
          thread.getThreadGroup().uncaughtException(thread, failure);
          Runtime.getRuntime().halt(1);
        });
    Path directory = Path.of(args[1]);
    switch (args[0]) {
      case "leave" -> leave(directory);
      case "end" -> {
        try (RaftoralNode node = node(directory)) {
          Files.write(directory.resolve("ends.txt"), ends(node.client(), Origin.CURRENT));
        }
      }
      default -> throw new IllegalArgumentException(args[0]);
    }
    System.exit(0); // effects that were cut off still sleep
  }

  private static void leave(Path directory) throws IOException, InterruptedException {
    Shop.effectsBlock(true);
    Shop.encrypt(true);
    try (RaftoralNode node = node(directory)) {
      Shop.schedule(node.client());
      Shop.open(node.client(), PREFIXES.getFirst(), PAUSE_SECONDS);
    }
    Shop.codeDiffers(true);
    try (RaftoralNode node = node(directory)) {
      Shop.awaitDivergence(node.client(), PREFIXES.getFirst());
    }
    Shop.codeDiffers(false);
    Shop.encrypt(false);
    RaftoralNode node = node(directory);
    Shop.open(node.client(), PREFIXES.getLast(), PAUSE_SECONDS);
    Files.write(directory.resolve("picture.txt"), Shop.picture(node.client(), "", Origin.CURRENT));
    node.client().backup(directory.resolve("state.backup"), false);
    node.kill();
    keepLogInRocksDb(directory.resolve("data"), directory.resolve("data-rocksdb"));
  }

  private static RaftoralNode node(Path directory) {
    return builder(directory.resolve("data")).start();
  }

  private static NodeBuilder builder(Path data) {
    return Shop.node("n1", "127.0.0.1:0", "n1=127.0.0.1:0", data).owners(Owners.EVERY_NODE);
  }

  /** The same runs with a log of the other kind, once more as a node leaves it that dies. */
  private static void keepLogInRocksDb(Path data, Path copy) throws IOException {
    try (Stream<Path> files = Files.walk(data)) {
      for (Path file : files.toList()) {
        Files.copy(file, copy.resolve(data.relativize(file)));
      }
    }
    builder(copy).logStore(LogStoreType.ROCKSDB).start().kill();
  }

  /** Lets all runs end; says what became of each, in a line. */
  public static List<String> ends(RaftoralClient client, Origin origin) {
    List<String> lines = new ArrayList<>();
    for (String prefix : PREFIXES) {
      Shop.finish(client, prefix, origin).forEach((id, end) -> lines.add(id + ": " + end));
    }
    return lines;
  }
}
