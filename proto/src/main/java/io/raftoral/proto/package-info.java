/**
 * The codec between the records of the Raft core and their protobuf form on the wire and on disk.
 *
 * <p>The schema is in {@code src/main/protobuf}; {@code io.raftoral.proto.v1} holds the classes
 * generated from it. The hot messages are written and read by hand, field by field, because
 * generated classes would make further objects for every entry ({@code CodecBenchmark} measures
 * both); tests check that both agree.
 *
 * <p>{@link io.raftoral.proto.Directories} is here since both the stores and clients that save
 * backups need it.
 *
 * <p>May depend on the records of {@code io.raftoral.raft} and on protobuf.
 */
@ApiStatus.Internal
@NullMarked
package io.raftoral.proto;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
