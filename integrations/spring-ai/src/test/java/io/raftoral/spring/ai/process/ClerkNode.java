package io.raftoral.spring.ai.process;

import io.raftoral.agents.ModelCalls;
import io.raftoral.agents.ToolCalls;
import io.raftoral.spring.ai.DurableChat;
import io.raftoral.workflow.Owners;
import io.raftoral.workflow.Raftoral;
import io.raftoral.workflow.RaftoralNode;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Set;
import org.springframework.ai.anthropic.AnthropicChatModel;
import org.springframework.ai.anthropic.AnthropicChatOptions;
import org.springframework.ai.chat.client.ChatClient;

/** A node process of {@link KillIT}. */
final class ClerkNode {
  /** Long enough that no node is considered dead while three JVMs start on a busy machine. */
  private static final Duration ELECTION_TIMEOUT = Duration.ofSeconds(4);

  private ClerkNode() {}

  /**
   * Runs a node until it is killed. Arguments: name, address, peers, directory, provider URL and
   * office URL.
   */
  public static void main(String[] args) throws InterruptedException {
    AnthropicChatOptions options =
        AnthropicChatOptions.builder()
            .baseUrl(args[4])
            .apiKey("none")
            .model("claude")
            .maxTokens(1_000)
            .maxRetries(0)
            .build();
    Office office = new Office(args[5]);
    DurableChat durable = new DurableChat(ModelCalls.DEFAULT, new ToolCalls(Set.of("write")));
    try (RaftoralNode node =
        Raftoral.node(args[0])
            .listen(args[1])
            .peers(args[2])
            .dataDir(Path.of(args[3]))
            .owners(Owners.EVERY_NODE)
            .electionTimeout(ELECTION_TIMEOUT)
            .register(
                Clerk.class,
                durable.clients(
                    ChatClient.builder(AnthropicChatModel.builder().options(options).build())),
                DurableChat.DEFAULT.memory(),
                office,
                new Clerk.Letters(office))
            .start()) {
      System.out.println("ready at " + node.address());
      Thread.currentThread().join();
    }
  }
}
