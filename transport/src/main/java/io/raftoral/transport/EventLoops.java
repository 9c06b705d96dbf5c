package io.raftoral.transport;

import io.netty.channel.EventLoop;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.nio.NioEventLoopGroup;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Creates and shuts down single-threaded event loops. */
public final class EventLoops {
  private static final int SHUTDOWN_MS = 5_000;

  private static @Nullable EventLoop shared;
  private static int users;

  private EventLoops() {}

  /** Creates a loop with its own daemon thread. */
  @SuppressWarnings("deprecation") // Netty 4.1 lacks the replacement
  public static EventLoop create(String name) {
    // Through the interface, because the class's next() has another return type in 4.2.
    EventLoopGroup group = new NioEventLoopGroup(1, new DefaultThreadFactory(name, true));
    return group.next();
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
