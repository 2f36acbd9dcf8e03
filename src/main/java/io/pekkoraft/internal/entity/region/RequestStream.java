package io.pekkoraft.internal.entity.region;

/**
 * Identifies a stream: a sequence of requests that one node sends to the leader of one group, and
 * that must stay in order. A request that has an order is sent together with this record.
 *
 * <p>When the receiving node stops leading the group, it closes all streams of that group. It
 * refuses every later request of a closed stream, even if it leads again by then. Otherwise such a
 * request could overtake an earlier one that was refused. The sender resends the refused requests
 * in order, on a new stream.
 *
 * @param id the id of the stream, unique among all nodes
 * @param isFirst whether this is the first request of the stream
 */
public record RequestStream(long id, boolean isFirst) {}
