/**
 * A simulated cluster for testing an application's workflows, with virtual time, fault injection
 * and crash tests at every step. It builds on the simulator's {@code cluster} and {@code workflow}
 * packages. Only {@code SimulatedCluster} needs the JUnit API on the class path.
 */
@NullMarked
package io.raftoral.simulation.junit;

import org.jspecify.annotations.NullMarked;
