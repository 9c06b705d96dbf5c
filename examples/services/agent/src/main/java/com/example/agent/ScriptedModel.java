package com.example.agent;

import io.raftoral.agents.scripted.ScriptedProvider;
import io.raftoral.agents.scripted.ScriptedReply;
import java.time.Duration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnProperty;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;

/** A free, scripted model that is used unless a real one is configured. */
@Configuration
@ConditionalOnProperty(name = "spring.ai.openai.base-url", havingValue = ScriptedModel.URL)
class ScriptedModel {
  static final String URL = "http://127.0.0.1:8099/v1";

  private static final int PORT = 8099;

  /** The duration of a response. */
  private static final Duration RESPONSE_TIME = Duration.ofSeconds(1);

  @Bean
  ScriptedProvider scriptedProvider() {
    return ScriptedProvider.start(
        PORT,
        request ->
            switch (request.turn()) {
              case 0 -> ScriptedReply.tool("orders", "{}");
              case 1 -> ScriptedReply.tool("refund", "{\"order\": \"ada-1\", \"cents\": 1999}");
              default ->
                  ScriptedReply.text("About your teapot: " + request.lastMessage())
                      .withDelay(RESPONSE_TIME);
            });
  }
}
