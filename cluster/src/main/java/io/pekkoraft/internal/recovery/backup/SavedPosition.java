package io.pekkoraft.internal.recovery.backup;

/**
 * The last batch of writes that a backup contains for one event group, as stored in the {@link
 * BackupManifest}.
 *
 * @param group the numeric value of the group's id
 * @param batch the number of the batch, or 0 before the first batch
 * @param digest the running hash of all batches up to and including {@code batch}
 */
public record SavedPosition(long group, long batch, long digest) {}
