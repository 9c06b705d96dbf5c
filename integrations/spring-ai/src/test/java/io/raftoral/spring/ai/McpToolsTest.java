package io.raftoral.spring.ai;

import static io.raftoral.agents.scripted.ScriptedReply.text;
import static io.raftoral.agents.scripted.ScriptedReply.tool;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.modelcontextprotocol.client.McpClient;
import io.modelcontextprotocol.client.McpSyncClient;
import io.modelcontextprotocol.client.transport.HttpClientStreamableHttpTransport;
import io.raftoral.agents.scripted.ScriptedProvider;
import io.raftoral.simulation.junit.EffectMoment;
import io.raftoral.simulation.junit.SimulatedCluster;
import io.raftoral.simulation.junit.SimulatedRun;
import io.raftoral.simulation.junit.VirtualCluster;
import io.raftoral.workflow.OutcomeUnknownException;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.ai.chat.client.ChatClient;
import org.springframework.ai.mcp.SyncMcpToolCallbackProvider;
import org.springframework.ai.tool.ToolCallbackProvider;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.node.ObjectNode;

/** Tests tools from a Model Context Protocol (MCP) server on loopback. */
class McpToolsTest {
  private static final JsonMapper JSON = JsonMapper.shared();

  /** Calls the model with the MCP server's tools. */
  @DistributedWorkflow
  public static class Agent {
    private final ChatClient chat;

    public Agent(ChatClient.Builder chat, ToolCallbackProvider tools) {
      this.chat = chat.defaultTools(tools).build();
    }

    public String run(String question) {
      return String.valueOf(chat.prompt(question).call().content());
    }
  }

  private final List<String> calls = new CopyOnWriteArrayList<>();
  private final ScriptedProvider provider =
      ScriptedProvider.start(tool("weather", "{\"city\": \"Oslo\"}"), text("Take an umbrella."));
  private HttpServer server;
  private McpSyncClient client;

  @BeforeEach
  void open() throws IOException {
    server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server.createContext("/mcp", this::serve);
    server.start();
    client =
        McpClient.sync(
                HttpClientStreamableHttpTransport.builder(
                        "http://127.0.0.1:" + server.getAddress().getPort())
                    .build())
            .build();
    client.initialize();
  }

  @AfterEach
  void close() {
    client.close();
    server.stop(0);
    provider.close();
  }

  private void serve(HttpExchange exchange) throws IOException {
    try (exchange) {
      if (!exchange.getRequestMethod().equals("POST")) {
        exchange.sendResponseHeaders(405, -1);
        return;
      }
      JsonNode request = JSON.readTree(exchange.getRequestBody().readAllBytes());
      if (!request.has("id")) {
        exchange.sendResponseHeaders(202, -1);
        return;
      }
      ObjectNode answer = JSON.createObjectNode().put("jsonrpc", "2.0");
      answer.set("id", request.get("id"));
      answer.set("result", JSON.readTree(result(request)));
      byte[] bytes = answer.toString().getBytes(StandardCharsets.UTF_8);
      exchange.getResponseHeaders().add("Content-Type", "application/json");
      exchange.sendResponseHeaders(200, bytes.length);
      exchange.getResponseBody().write(bytes);
    }
  }

  private String result(JsonNode request) {
    return switch (request.get("method").asString()) {
      case "initialize" ->
          "{\"protocolVersion\": %s, \"capabilities\": {\"tools\": {}}, \"serverInfo\": {\"name\": \"test\", \"version\": \"1\"}}"
              .formatted(request.at("/params/protocolVersion"));
      case "tools/list" ->
          """
          {"tools": [{"name": "weather", "description": "How it will be",
                      "inputSchema": {"type": "object", "properties": {"city": {"type": "string"}}}}]}\
          """;
      case "tools/call" -> {
        calls.add(request.at("/params/arguments/city").asString());
        yield "{\"content\": [{\"type\": \"text\", \"text\": \"rain\"}], \"isError\": false}";
      }
      default -> "{}";
    };
  }

  private VirtualCluster cluster() {
    return SimulatedCluster.of(3)
        .register(
            Agent.class,
            DurableChat.DEFAULT.clients(ChatClient.builder(SupportAgentTest.model(provider))),
            DurableChat.tools(SyncMcpToolCallbackProvider.builder().mcpClients(client).build()))
        .effectsMayBlock()
        .open();
  }

  @Test
  void anMcpToolIsCalledOnceOnThreeNodes() {
    try (VirtualCluster cluster = cluster()) {
      assertThat(cluster.start(Agent::run, "a", "Do I need an umbrella in Oslo?").result())
          .isEqualTo("Take an umbrella.");
      assertThat(calls).containsExactly("Oslo");
      assertThat(provider.requests().getLast().lastMessage()).contains("rain");
    }
  }

  @Test
  void aToolIsNotRepeatedAfterItsNodeCrashes() {
    try (VirtualCluster cluster = cluster()) {
      cluster.killLeader(EffectMoment.DURING, "tool weather");
      SimulatedRun<String> run = cluster.start(Agent::run, "a", "Do I need an umbrella in Oslo?");
      assertThatThrownBy(run::result).hasMessageContaining(OutcomeUnknownException.class.getName());
      assertThat(calls).hasSizeLessThanOrEqualTo(1);
    }
  }

  @Test
  @Tag("long")
  void aRunReplaysWhileTheServerIsDown() {
    try (VirtualCluster cluster = cluster()) {
      SimulatedRun<String> run = cluster.start(Agent::run, "a", "Do I need an umbrella in Oslo?");
      assertThat(run.result()).isEqualTo("Take an umbrella.");
      server.stop(0);
      cluster.restartAll();
      assertThat(run.result()).isEqualTo("Take an umbrella.");
      assertThat(cluster.start(Agent::run, "b", "And in Rome?").result())
          .as("the model is told that the tool fails")
          .isEqualTo("Take an umbrella.");
    }
  }
}
