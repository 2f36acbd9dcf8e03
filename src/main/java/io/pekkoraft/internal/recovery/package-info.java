/**
 * Disaster recovery: backups, the continuous archive, restores, the standby cluster and the export.
 */
package io.pekkoraft.internal.recovery;
