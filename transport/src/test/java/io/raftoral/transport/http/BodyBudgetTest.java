package io.raftoral.transport.http;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.codec.http.DefaultHttpContent;
import io.netty.handler.codec.http.LastHttpContent;
import java.util.concurrent.Semaphore;
import org.junit.jupiter.api.Test;

/** Tests the memory budget that the request bodies of all HTTP connections share. */
class BodyBudgetTest {
  private static final int FREE_BYTES = 1_000;

  private final Semaphore budget = new Semaphore(100);

  private EmbeddedChannel channelWithBody(int chargedBytes) {
    EmbeddedChannel channel = new EmbeddedChannel(new BodyBudget(budget, FREE_BYTES));
    channel.writeInbound(
        new DefaultHttpContent(Unpooled.wrappedBuffer(new byte[FREE_BYTES + chargedBytes])));
    return channel;
  }

  @Test
  void anExhaustedBudgetClosesOnlyConnectionsWithLargeBodies() {
    assertThat(channelWithBody(100).isOpen()).isTrue();
    assertThat(channelWithBody(1).isOpen()).isFalse();
    assertThat(channelWithBody(0).isOpen()).isTrue();
  }

  @Test
  void aResponseOrADisconnectReleasesTheBody() {
    channelWithBody(60).writeOutbound(LastHttpContent.EMPTY_LAST_CONTENT);
    channelWithBody(30).finishAndReleaseAll();

    assertThat(budget.availablePermits()).isEqualTo(100);
  }

  @Test
  void allBodiesTogetherLeaveAThirdOfTheDirectMemory() {
    int connections = HttpServer.Limits.DEFAULTS.maxConnections();
    for (long direct = 16 << 20; direct <= 64L << 30; direct *= 2) {
      assertThat(
              BodyBudget.sharedBytes(direct)
                  + (long) connections * BodyBudget.freeBytes(direct, connections))
          .isBetween((long) HttpServer.MAX_BODY_BYTES, direct * 2 / 3);
    }
  }
}
