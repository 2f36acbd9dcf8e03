/**
 * What the writer of an event group does with each request of a projection. {@code ProjectionRules}
 * is the entry point, and passes each request to the rules of its topic, which read the store
 * through {@code StoredBuild}. {@code CommitRules} validates and stores the offsets and rows of one
 * commit. {@code ProjectionKeys} and {@code ProjectionRecords} define the stored format. Like the
 * rules of the store, these rules are deterministic: they turn a request and a read handle into a
 * result and a change.
 */
package io.pekkoraft.internal.projection.rules;
