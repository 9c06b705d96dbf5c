/**
 * Requests and answers of the console's interface: routes, parameters, problems, and who may ask.
 * Knows no workflows.
 */
@ApiStatus.Internal
@NullMarked
package io.raftoral.console.web;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
