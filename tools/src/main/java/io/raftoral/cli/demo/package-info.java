/**
 * The demo, which processes orders on three nodes and kills the leader midway. {@code Demo} runs
 * the scenario, {@code DemoObserver} records node events, {@code Verdict} checks the guarantees,
 * and {@code Report} prints the result. {@code LiveDemo} then serves the console.
 */
@NullMarked
package io.raftoral.cli.demo;

import org.jspecify.annotations.NullMarked;
