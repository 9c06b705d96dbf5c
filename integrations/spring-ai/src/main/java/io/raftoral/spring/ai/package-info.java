/**
 * Spring AI integration, which records the model responses and tool results of a {@code ChatClient}
 * that runs in a workflow. See the guide in {@code docs/agents.md}, and {@link
 * io.raftoral.spring.ai.DurableChat} for use without Spring Boot. The recording is implemented in
 * the {@code agents} package.
 */
@NullMarked
package io.raftoral.spring.ai;

import org.jspecify.annotations.NullMarked;
