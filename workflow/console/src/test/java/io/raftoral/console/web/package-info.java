/** Tests of authorization, routing and request parsing. */
@NullMarked
package io.raftoral.console.web;

import org.jspecify.annotations.NullMarked;
