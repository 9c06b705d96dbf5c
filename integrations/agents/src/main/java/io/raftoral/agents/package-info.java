/**
 * Calls of language models and tools as steps of workflows. {@code raftoral-spring-ai} and {@code raftoral-langchain4j} bring their
 * libraries' calls here; {@link io.raftoral.agents.ModelCalls} is where to begin, and {@code docs/agents.md} is the guide. Knows the public
 * API of workflows and no library for models.
 */
@NullMarked
package io.raftoral.agents;

import org.jspecify.annotations.NullMarked;
