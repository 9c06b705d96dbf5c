/**
 * Spring Boot auto-configuration for Raftoral: the properties, beans and lifecycle of one node or
 * client per process. This package depends only on Raftoral's public API.
 */
@NullMarked
package io.raftoral.spring.boot;

import org.jspecify.annotations.NullMarked;
