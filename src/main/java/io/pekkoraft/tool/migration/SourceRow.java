package io.pekkoraft.tool.migration;

/**
 * An item of a source.
 *
 * @param id the persistence id; qualified only if the target has {@link RaftStorage#ofAllNamespaces
 *     all namespaces}
 * @param item a {@link EntityItem.Deletion} stands for an event that is marked as deleted. Before
 *     the id's first event it keeps the numbers up to its own used; between events it is a gap
 * @param offset its position in queries, from 1; 0 for a snapshot. No two events or deletions of a
 *     namespace have the same, nor have two states. The offsets of an id's events ascend
 */
public record SourceRow(String id, EntityItem item, long offset) {}
