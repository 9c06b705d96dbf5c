package io.raftoral.server;

import static io.raftoral.server.TestServers.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.server.NotAppliedException.Reason;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests adding a server that is already a member. */
class RepeatedAdditionTest {
  @TempDir Path root;

  @Test
  void addVoterPromotesALearnerAndAddLearnerDemotesNoVoter() {
    try (TestServers servers = new TestServers(root, 1)) {
      RaftServer first = servers.start("n1", builder -> builder.bootstrapWait(Duration.ZERO));
      String address = servers.address("n2");
      first.addLearner("n2", address).join();
      servers.start("n2").read(new byte[0]).join();
      TestServers.assertNotApplied(
          first.addVoter("n2", servers.address("other")), Reason.INVALID_REQUEST, "is a member at");
      assertThat(first.status().learners()).containsExactly("n2");

      first.addVoter("n2", address).join();
      eventually().until(() -> first.status().voters().contains("n2"));

      // A deployment script may repeat its steps.
      first.addVoter("n2", address).join();
      first.addLearner("n2", address).join();
      assertThat(first.status().voters()).containsExactly("n1", "n2");
    }
  }
}
