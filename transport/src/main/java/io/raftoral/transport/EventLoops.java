package io.raftoral.transport;

import io.netty.channel.EventLoop;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Creates and shuts down single-threaded event loops. */
final class EventLoops {
  private static final int SHUTDOWN_MS = 5_000;

  private static @Nullable EventLoop shared;
  private static int users;

  private EventLoops() {}

  static EventLoop create(String name) {
    return new MultiThreadIoEventLoopGroup(
            1, new DefaultThreadFactory(name, true), NioIoHandler.newFactory())
        .next();
  }

  /** Acquires the reference-counted loop shared by all client channels in this process. */
  static synchronized EventLoop acquireShared() {
    if (shared == null) {
      shared = create("raftoral-client-io");
    }
    users++;
    return shared;
  }

  /** The last user to release it waits until its thread has ended. */
  static void releaseShared() {
    EventLoop unused = null;
    synchronized (EventLoops.class) {
      users--;
      if (users == 0) {
        unused = shared;
        shared = null;
      }
    }
    if (unused != null) {
      shutdown(unused);
    }
  }

  /** Shuts down the loop and waits for it, unless called on that loop. */
  static void shutdown(EventLoop loop) {
    var ended = loop.shutdownGracefully(0, SHUTDOWN_MS, TimeUnit.MILLISECONDS);
    if (!loop.inEventLoop()) {
      ended.awaitUninterruptibly(SHUTDOWN_MS);
    }
  }
}
