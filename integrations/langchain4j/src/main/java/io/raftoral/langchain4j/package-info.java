/**
 * LangChain4j integration, which records the model responses and tool results of AI services that
 * run in workflows. Start with {@link io.raftoral.langchain4j.DurableServices} and the guide in
 * {@code docs/agents.md}. The recording is implemented in the {@code agents} package.
 */
@NullMarked
package io.raftoral.langchain4j;

import org.jspecify.annotations.NullMarked;
