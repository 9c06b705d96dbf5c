/**
 * Runs clusters on this machine: nodes as child JVMs that can be killed and restarted, the links
 * between them, and their data directories. Independent of the workflows that the nodes run.
 */
@NullMarked
package io.raftoral.cli.process;

import org.jspecify.annotations.NullMarked;
