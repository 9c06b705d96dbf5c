package io.raftoral.compatibility;

import io.raftoral.server.RaftServer;
import io.raftoral.server.RaftServerBuilder.LogStorageType;
import io.raftoral.workflow.NodeBuilder;
import io.raftoral.workflow.RaftoralClient;
import java.io.IOException;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.Arrays;
import java.util.List;
import java.util.Map;

/**
 * Runs a release's fixture program on the current classes. That program, {@code program.jar}, is a
 * sample application compiled against the release and stored with the tests. It leaves runs of
 * every kind open and finishes them later. Its methods are documented in {@code shop.Shop}.
 */
final class FixtureProgram implements AutoCloseable {
  static final String MAIN = "shop.Shop";
  static final String SERVER_MAIN = "ledger.Ledger";

  private final Path ownJar;
  private final URLClassLoader classes;
  private final Class<?> shop;
  private final Class<?> fixture;

  FixtureProgram(Release release) {
    try {
      // Loaders share an open jar per path, and closing one would close it for concurrent tests.
      ownJar = Files.createTempFile("program", ".jar");
      Files.copy(jar(release), ownJar, StandardCopyOption.REPLACE_EXISTING);
      classes =
          new URLClassLoader(
              new URL[] {ownJar.toUri().toURL()}, FixtureProgram.class.getClassLoader());
      shop = classes.loadClass(MAIN);
      fixture = classes.loadClass("shop.Fixture");
    } catch (IOException | ClassNotFoundException e) {
      throw new IllegalStateException("release " + release + " has no program of its own", e);
    }
  }

  static Path jar(Release release) {
    return release.fixture("program.jar");
  }

  /** Returns a builder for a single-node cluster. */
  NodeBuilder node(Path directory) {
    return (NodeBuilder) call(shop, "node", "n1", "127.0.0.1:0", "n1=127.0.0.1:0", directory);
  }

  /** Starts a standalone Raft server that is alone in its cluster. */
  RaftServer startServer(Path directory, LogStorageType store) {
    try {
      return (RaftServer) call(classes.loadClass(SERVER_MAIN), "start", directory, store.name());
    } catch (ClassNotFoundException e) {
      throw new IllegalStateException("the program has no Raft server", e);
    }
  }

  /** Starts runs of every kind, with timers and retry backoffs of {@code pauseSeconds}. */
  void open(RaftoralClient client, String prefix, int pauseSeconds) {
    call(shop, "open", client, prefix, pauseSeconds);
  }

  /**
   * Finishes all runs that are open in the release's archived data, and returns one outcome per
   * line.
   */
  @SuppressWarnings("unchecked")
  List<String> ends(RaftoralClient client) {
    return (List<String>) call(fixture, "ends", client);
  }

  /** Finishes the open runs with this ID prefix, and returns their outcomes by ID. */
  @SuppressWarnings("unchecked")
  Map<String, String> finish(RaftoralClient client, String prefix) {
    return (Map<String, String>) call(shop, "finish", client, prefix);
  }

  /** Returns the state that clients can read, in the format of {@code picture.txt}. */
  @SuppressWarnings("unchecked")
  List<String> visibleState(RaftoralClient client) {
    return (List<String>) call(shop, "picture", client);
  }

  private Object call(Class<?> type, String name, Object... arguments) {
    Method method =
        Arrays.stream(type.getMethods())
            .filter(each -> each.getName().equals(name))
            .findFirst()
            .orElseThrow();
    try {
      Object result = method.invoke(null, arguments);
      return result == null ? this : result;
    } catch (IllegalAccessException e) {
      throw new IllegalStateException(e);
    } catch (InvocationTargetException e) {
      throw new IllegalStateException("the program failed in " + name, e.getCause());
    }
  }

  @Override
  public void close() throws IOException {
    classes.close();
    Files.delete(ownJar);
  }
}
