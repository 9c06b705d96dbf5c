/**
 * The disks of the simulator: tables and files in memory that lose, fail and flip what they are
 * told to, and a state store on them. No thread, no clock, no randomness.
 */
@ApiStatus.Internal
@NullMarked
package io.raftoral.storage.memory;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
