package io.pekkoraft.internal.entity.region;

/**
 * A sequence of commands that one node sends to the leader of one group, and that must stay in
 * order. Each command is sent together with this record.
 *
 * <p>When the receiving node stops leading the group, or learns that a regrouping has replaced it,
 * it closes all streams of that group. It refuses every later command of a closed stream, even if
 * it leads again by then. Otherwise such a command could overtake an earlier one that was refused.
 * The sender resends the refused commands in order, on a new stream.
 *
 * @param group the number of the group
 * @param id the id of the stream, unique among all nodes
 * @param isFirst whether this is the first command of the stream
 */
public record CommandStream(int group, long id, boolean isFirst) {}
