package io.raftoral.workflow;

import java.util.function.Supplier;

/**
 * Supplies a separate constructor argument to each instance of a workflow class, for mutable
 * dependencies such as builders. All other arguments are shared by all runs. Example: {@code
 * node.register(Agent.class, new PerRun<>(Prompt.Builder.class, Prompt::builder))}.
 *
 * @param <T> the type of the dependency
 * @param type the type of the constructor parameter, or a subclass
 * @param supplier called on every node for every instance, including on replay
 */
public record PerRun<T>(Class<T> type, Supplier<? extends T> supplier) {}
