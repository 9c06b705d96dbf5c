/**
 * LangChain4j in workflows: what an AI service asks a model there is recorded, and so is what its tools do. {@link
 * io.raftoral.langchain4j.DurableServices} is where to begin; {@code docs/agents.md} is the guide. Depends on {@code agents}, which keeps the
 * records.
 */
@NullMarked
package io.raftoral.langchain4j;

import org.jspecify.annotations.NullMarked;
