package io.raftoral.raft;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.raft.log.MemoryLogStorage;
import io.raftoral.raft.membership.ConfState;
import io.raftoral.raft.message.Entry;
import io.raftoral.raft.message.Message;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Runs the example in the package Javadoc, and checks that both copies match. */
class SingleNodeExampleTest {

  @Test
  @Timeout(120)
  void theExampleRuns() {
    // example begins
    // Start with an empty log, and node 1 as the only voter.
    MemoryLogStorage log = new MemoryLogStorage(ConfState.ofVoters(List.of(1L)));
    RawNode node = new RawNode(RaftConfig.defaults(1), log, new Random());
    List<String> state = new ArrayList<>(); // the state machine

    node.campaign(); // do not wait for the election timeout
    boolean proposed = false;
    while (state.isEmpty()) {
      node.tick(); // a service ticks periodically, and passes received messages to step()
      if (!proposed && node.status().role() == RoleName.LEADER) {
        node.propose(List.of("hello".getBytes(StandardCharsets.UTF_8)));
        proposed = true;
      }
      while (node.hasReady()) {
        Ready ready = node.ready();
        // 1. Send the messages that need not wait for the disk. A single node has none.
        send(ready.messages());
        // 2. Persist. If ready.mustSync(), a real log must sync before continuing.
        log.write(ready.hardState(), ready.snapshot(), ready.entries());
        // 3. Send votes and acknowledgements, which depend on that write.
        send(ready.messagesAfterPersist());
        // 4. Apply the committed entries.
        for (Entry entry : ready.committedEntries()) {
          switch (entry) {
            case Entry.Normal normal when normal.data().length > 0 ->
                state.add(new String(normal.data(), StandardCharsets.UTF_8));
            case Entry.Normal blank -> {} // the no-op entry that starts a leader's term
            case Entry.Membership membership -> log.confState(node.applyConfChange(membership));
          }
        }
        // 5. Acknowledge the Ready.
        node.advance(ready);
      }
    }
    // example ends
    assertThat(state).containsExactly("hello");
  }

  private static void send(List<Message> messages) {
    assertThat(messages).isEmpty();
  }

  @Test
  void theJavadocExampleMatchesThisTest() throws IOException {
    String test =
        Files.readString(Path.of("src/test/java/io/raftoral/raft/SingleNodeExampleTest.java"));
    String code =
        test.substring(
            test.indexOf("// example begins\n") + 18, test.indexOf("    // example ends\n"));
    String javadoc = Files.readString(Path.of("src/main/java/io/raftoral/raft/package-info.java"));
    String shown =
        code.indent(-4)
            .lines()
            .map(line -> (" * " + line).stripTrailing())
            .collect(Collectors.joining("\n"));
    assertThat(javadoc).contains(shown);
  }
}
