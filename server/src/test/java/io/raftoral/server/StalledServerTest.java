package io.raftoral.server;

import static io.raftoral.server.TestServers.assertNotApplied;
import static io.raftoral.server.TestServers.bytes;
import static io.raftoral.server.TestServers.contents;
import static io.raftoral.server.TestServers.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.raftoral.server.NotAppliedException.Reason;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests stall reporting and leadership transfer while a leader's {@code apply} blocks. */
class StalledServerTest {
  @TempDir Path root;

  @Test
  void leadershipCanBeTransferredWhileApplyHangsAndTheStallIsReported() {
    CompletableFuture<Boolean> release =
        new CompletableFuture<Boolean>().orTimeout(2, TimeUnit.MINUTES);
    Journal hanging =
        new Journal() {
          @Override
          public byte[] apply(byte[] command) {
            release.join();
            return super.apply(command);
          }
        };
    try (TestServers servers = new TestServers(root, 3)) {
      RaftServer stuck = servers.start("n1", builder -> builder.stateMachine(hanging));
      RaftServer healthy = servers.start("n2");
      servers.start("n3");
      MeterRegistry registry = new SimpleMeterRegistry();
      new RaftServerMetrics(stuck).bindTo(registry);
      new RaftServerMetrics(healthy).bindTo(registry);
      healthy.transferLeadership("n1").join();
      healthy.submit(bytes("a")).join();

      stuck.transferLeadership("n2").join();
      healthy.submit(bytes("b")).join();
      eventually()
          .until(() -> healthy.members().getFirst().stalled() && !stuck.status().isLeader());
      assertThat(registry.get("raftoral.server.stalled").tag("node", "n1").gauge().value()).isOne();
      assertThat(
              registry
                  .get("raftoral.server.member.lag")
                  .tags("node", "n2", "member", "n1")
                  .gauge()
                  .value())
          .isPositive();
      assertNotApplied(stuck.submit(bytes("c")), Reason.UNAVAILABLE, "stalled");

      release.complete(true);
      eventually().until(() -> !stuck.members().getFirst().stalled());
      assertThat(contents(stuck)).isEqualTo("a,b");

      healthy.addLearner("n4", servers.address("n4")).join();
      eventually()
          .until(() ->
              registry
                      .find("raftoral.server.member.last.contact.seconds")
                      .tag("member", "n4")
                      .gauges()
                      .size()
                  == 2);
      healthy.removeMember("n4").join();
      eventually()
          .until(() ->
              registry.getMeters().stream()
                  .noneMatch(meter -> "n4".equals(meter.getId().getTag("member"))));
    }
  }
}
