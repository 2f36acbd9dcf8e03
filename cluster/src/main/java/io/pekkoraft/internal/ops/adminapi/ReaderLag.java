package io.pekkoraft.internal.ops.adminapi;

/**
 * Shows how far behind a set of running persistence queries is. One record covers the queries on
 * one node that have the same description. The queries of projections are included. The record is
 * part of a {@link ClusterStatus}.
 *
 * @param query a description of what the queries read, such as {@code events by type Order}.
 *     Queries by persistence id or by tag are combined under the name of their kind, such as {@code
 *     events by tag}, because ids and tags may be personal data
 * @param readers the number of running queries that this record covers
 * @param lagMillis the lag of the slowest query, in milliseconds. The lag is the approximate age of
 *     the results that the query's stream is processing or waiting for. The lag is 0 if the stream
 *     has consumed all results. Results in buffers further downstream are not counted
 */
public record ReaderLag(String node, String query, int readers, long lagMillis) {}
