package io.raftoral.benchmarks.compare;

/** The result of one system in one round, at one concurrency. */
public record RoundResult(SystemSetup system, Figures figures) {}
