/** Applications as people write them, started by Spring Boot. */
@NullMarked
package io.raftoral.spring.boot;

import org.jspecify.annotations.NullMarked;
