/** Tests of the auto-configuration with sample Spring Boot applications. */
@NullMarked
package io.raftoral.spring.boot;

import org.jspecify.annotations.NullMarked;
