/** Top-level types, which a class file can name in signatures without a class constant. */
@NullMarked
package io.raftoral.workflow.internal.bytecode.shipping;

import org.jspecify.annotations.NullMarked;
