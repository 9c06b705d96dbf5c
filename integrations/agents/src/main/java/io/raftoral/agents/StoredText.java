package io.raftoral.agents;

/**
 * A reference to text in a {@link MediaStore}, returned by {@link LargeMedia#put(String)}. If a
 * tool of the workflow class returns one, the model receives the stored text. It is a separate type
 * because a {@code String} that a tool returns is untrusted, and is never treated as a reference.
 *
 * @param reference the reference to pass to {@link LargeMedia#get} or {@link LargeMedia#restored}
 */
public record StoredText(String reference) {}
