package io.raftoral.agents;

/**
 * A text in a {@link MediaStore}, from {@link LargeMedia#put(String)}. If a tool of the workflow class returns one, the model gets the text.
 * It is a type of its own because a tool's {@code String} may be anybody's words, and so is never taken for a reference.
 *
 * @param reference for {@link LargeMedia#get} and {@link LargeMedia#restored}
 */
public record StoredText(String reference) {}
