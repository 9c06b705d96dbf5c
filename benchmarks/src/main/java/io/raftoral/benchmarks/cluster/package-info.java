/**
 * The clusters and workflows that the benchmarks measure, in this JVM or in child processes. They
 * use the production components, with real TCP connections and disks.
 */
@NullMarked
package io.raftoral.benchmarks.cluster;

import org.jspecify.annotations.NullMarked;
