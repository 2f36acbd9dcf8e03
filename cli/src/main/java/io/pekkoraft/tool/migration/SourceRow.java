package io.pekkoraft.tool.migration;

/**
 * One row that a migration copies between the event store and another journal: an item, such as an
 * event or a snapshot, with its persistence id and its offset.
 *
 * @param id the persistence id. It is qualified with its namespace (the name that separates one
 *     tenant from the others) only if the migration writes to {@link RaftStorage#ofAllNamespaces
 *     all namespaces}
 * @param item the content of the row. An {@link EntityItem.Deletion} stands for an event that is
 *     marked as deleted. If the deletion precedes the id's first event, the sequence numbers up to
 *     that of the deleted event cannot be reused. If the deletion is between two events, it is only
 *     a gap in the sequence numbers
 * @param offset the row's position in queries, starting at 1, or 0 if the row carries no offset. A
 *     snapshot has no position in queries, so its offset is not copied. {@link RaftStorage#read}
 *     provides offsets only for events. Within a namespace, no two events or deletions may have the
 *     same position, and neither may two durable states. The offsets of an id's events must ascend,
 *     unless the operator has accepted unordered offsets (see {@link RowRules})
 */
public record SourceRow(String id, EntityItem item, long offset) {}
