package io.raftoral.transport;

import static org.awaitility.Awaitility.await;

import io.netty.buffer.ByteBufAllocator;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;

/** Checks that the leak detector can actually detect a leak. */
@Isolated("loses a buffer for a moment")
class LeakWatchTest {

  @Test
  void detectsAnUnreleasedBuffer() {
    ByteBufAllocator.DEFAULT.buffer(16).writeByte(1);
    await()
        .until(() -> {
          LeakWatch.lookForLeaks();
          return LeakWatch.forgetLeaks();
        });
  }
}
