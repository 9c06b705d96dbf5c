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

  private static @Nullable EventLoop sharedLoop;
  private static int referenceCount;

  private EventLoops() {}

  /** Creates a loop with its own daemon thread. */
  @SuppressWarnings("deprecation") // Netty 4.1 lacks the replacement
  public static EventLoop create(String name) {
    // Declared as the interface, because NioEventLoopGroup.next() has different return types in
    // Netty 4.1 and 4.2.
    EventLoopGroup group = new NioEventLoopGroup(1, new DefaultThreadFactory(name, true));
    return group.next();
  }

  /** Acquires the reference-counted loop shared by all client channels in this process. */
  static synchronized EventLoop acquireShared() {
    if (sharedLoop == null) {
      sharedLoop = create("raftoral-client-io");
    }
    if (referenceCount == 0) {
      // Starts the thread now, so that no request is queued on a loop that cannot start.
      sharedLoop.execute(() -> {});
    }
    referenceCount++;
    return sharedLoop;
  }

  /** Releases the shared loop. The last release shuts the loop down and waits for its thread. */
  static void releaseShared() {
    EventLoop unusedLoop = null;
    synchronized (EventLoops.class) {
      referenceCount--;
      if (referenceCount == 0) {
        unusedLoop = sharedLoop;
        sharedLoop = null;
      }
    }
    if (unusedLoop != null) {
      shutdown(unusedLoop);
    }
  }

  /** Shuts down the loop and waits for it, unless called on that loop. */
  static void shutdown(EventLoop loop) {
    var termination = loop.shutdownGracefully(0, SHUTDOWN_MS, TimeUnit.MILLISECONDS);
    if (!loop.inEventLoop()) {
      termination.awaitUninterruptibly(SHUTDOWN_MS);
    }
  }
}
