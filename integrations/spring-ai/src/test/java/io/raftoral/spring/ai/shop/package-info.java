/** A sample application: a shop with a support agent. */
@NullMarked
package io.raftoral.spring.ai.shop;

import org.jspecify.annotations.NullMarked;
