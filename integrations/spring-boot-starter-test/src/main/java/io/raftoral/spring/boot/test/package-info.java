/**
 * Test support for Spring Boot applications: a single-node cluster, a workflow test slice and a
 * simulated cluster.
 */
@NullMarked
package io.raftoral.spring.boot.test;

import org.jspecify.annotations.NullMarked;
