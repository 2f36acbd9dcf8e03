/**
 * Continuous archiving for point-in-time recovery, as in PostgreSQL or Litestream. One node, the
 * <em>archiver</em>, uploads full <em>base backups</em>, and <em>archive segments</em> with the new
 * writes. By default, it uploads a base backup at least once a week, and a segment every 5 seconds.
 * A restore loads a base backup and then applies the subsequent segments up to the chosen time.
 * docs/internals/decisions.md explains the design decisions.
 *
 * <p>The event store consists of one or more Raft groups, called <em>event groups</em>. Each group
 * commits its writes in numbered <em>batches</em>, and each write has an <em>offset</em>, which is
 * its position in a single order across all groups. A node keeps the committed batches that have
 * not been archived yet in its <em>backlog</em>, which has a size limit.
 *
 * <p>Read the classes in this order:
 *
 * <ol>
 *   <li>What the archive stores: {@code Archive}, {@code ArchiveGeneration}, {@code
 *       ArchiveSegment}, {@code ArchiveCatalog} and {@code BackupChain}.
 *   <li>How writes are uploaded: {@code Archiver}, {@code UploadPlanner} and {@code
 *       SegmentBuilder}.
 *   <li>How writes are restored: {@code RestorePlanner} and {@code RollForward}.
 *   <li>Protection against cloned disks, missing mounts and wrong clocks: {@code OwnershipCheck}
 *       and {@code TrustedTimes}.
 *   <li>Base backups, verification and retention: {@code BackgroundTasks}.
 *   <li>Background jobs and communication between nodes: {@code ArchiveNode} and {@code
 *       RunningCluster}.
 *   <li>How command-line tools restore data into a temporary directory in order to read it: {@code
 *       ScratchRestore}.
 * </ol>
 *
 * The names of record components are part of the stored and transmitted formats. Where a component
 * has a different name in the code than in the format, a {@code JsonProperty} annotation specifies
 * the name in the format.
 */
package io.pekkoraft.internal.recovery.archive;
