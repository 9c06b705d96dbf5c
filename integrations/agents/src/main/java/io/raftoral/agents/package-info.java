/**
 * Runs language model calls and tool calls as durable workflow steps, independently of the AI
 * library. {@code raftoral-spring-ai} and {@code raftoral-langchain4j} route their libraries' calls
 * through this package, which depends only on the public workflow API. Start with {@link
 * io.raftoral.agents.ModelCalls} and the guide in {@code docs/agents.md}.
 */
@NullMarked
package io.raftoral.agents;

import org.jspecify.annotations.NullMarked;
