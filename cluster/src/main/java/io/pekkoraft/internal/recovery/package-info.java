/**
 * Disaster recovery for a cluster's data. The subpackages implement full backups, the continuous
 * archive for point-in-time recovery, restores, the standby (a copy of the data that follows the
 * archive and can be promoted to a new cluster), and the export of stored data as JSON Lines.
 */
package io.pekkoraft.internal.recovery;
