package io.pekkoraft.internal.sharding;

/**
 * Identifies the ordered commands that one node sends to the leader of one group.
 *
 * <p>A node forgets the streams of a group when it stops leading the group. It then refuses all
 * later commands of these streams, even if it leads again, so that they can't overtake a refused
 * command. The sender resends the refused commands in order, on a new stream.
 *
 * @param id unique among all nodes
 * @param opens whether this is the first command of the stream
 */
record CommandStream(long id, boolean opens) {}
