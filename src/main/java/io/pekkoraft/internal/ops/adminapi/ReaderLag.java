package io.pekkoraft.internal.ops.adminapi;

/**
 * The running queries of one node that read the same feed, such as a projection's.
 *
 * @param query such as {@code events by type Order}. Queries by persistence id or by tag share the
 *     name of their kind, such as {@code events by tag}, because ids and tags may be personal data
 * @param readers their number
 * @param lagMillis of the slowest: the age of the events that its stream works on or waits for; 0
 *     if it has taken all. Buffers further down the stream do not count
 */
public record ReaderLag(String node, String query, int readers, long lagMillis) {}
