/**
 * The HTTP layer of the console: routes, parameters, errors and authorization. Independent of
 * workflows.
 */
@ApiStatus.Internal
@NullMarked
package io.raftoral.console.web;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
