/**
 * Spring AI in workflows: what a {@code ChatClient} asks a model there is recorded, and so is what its tools do. {@link
 * io.raftoral.spring.ai.DurableChat} says how for those who do without Spring Boot; {@code docs/agents.md} is the guide. Depends on {@code
 * agents}, which keeps the records.
 */
@NullMarked
package io.raftoral.spring.ai;

import org.jspecify.annotations.NullMarked;
