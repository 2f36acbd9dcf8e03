/**
 * Stores snapshots as files (§7). A file gets its final name when it is complete and synced, and
 * does not change afterwards.
 *
 * <p>May depend on the value types in {@code io.pekkoraft}, on {@code internal.snapshot} and on
 * {@code internal.files}.
 */
package io.pekkoraft.internal.snapshot.file;
