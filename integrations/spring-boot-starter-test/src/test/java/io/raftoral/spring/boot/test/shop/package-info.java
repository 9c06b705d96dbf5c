/** A small service and its tests, as its developers would write them. */
@NullMarked
package io.raftoral.spring.boot.test.shop;

import org.jspecify.annotations.NullMarked;
