/** A service whose workflow is given a bean. */
@NullMarked
package io.raftoral.spring.boot.service;

import org.jspecify.annotations.NullMarked;
