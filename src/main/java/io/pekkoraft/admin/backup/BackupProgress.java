package io.pekkoraft.admin.backup;

/**
 * How far a backup, a verification or a restore has come.
 *
 * @param bytes the bytes that have been processed
 * @param fraction from 0 to 1. While a backup is made, it is estimated from the groups so far
 */
public record BackupProgress(long bytes, double fraction) {}
