/** A service as its authors have it: a shop with an agent. */
@NullMarked
package io.raftoral.spring.ai.shop;

import org.jspecify.annotations.NullMarked;
