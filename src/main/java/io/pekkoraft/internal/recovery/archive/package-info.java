/**
 * Continuous archiving for point-in-time recovery, as in PostgreSQL or Litestream. One node, the
 * <em>archiver</em>, uploads a full <em>base backup</em> about once a week, and a <em>segment</em>
 * with the new writes every 5 s. A restore loads a base backup, and applies the segments after it
 * up to the chosen time. docs/internals/decisions/recovery.md has a worked example and the reasons.
 *
 * <p>The event store consists of one or more Raft groups. Each commits its writes in numbered
 * <em>batches</em>, and each write has an <em>offset</em> in one order over all groups. A node
 * keeps the committed batches in its <em>backlog</em> until the archive has them.
 *
 * <p>Read the classes in this order:
 *
 * <ol>
 *   <li>What is stored: {@code Archive}, {@code ArchiveGeneration}, {@code ArchiveSegment}, {@code
 *       ArchiveCatalog} and {@code BackupChain}.
 *   <li>How writes get there: {@code Archiver}, {@code UploadPlanner} and {@code SegmentBuilder}.
 *   <li>How they are restored: {@code RestorePlanner} and {@code RollForward}.
 *   <li>Protection from cloned disks, lost mounts and wrong clocks: {@code OwnershipCheck} and
 *       {@code TrustedTimes}.
 *   <li>Base backups, verification and retention: {@code BackgroundTasks}.
 *   <li>Jobs and network: {@code ArchiveNode} and {@code RunningCluster}. All of it but the
 *       snapshots of machine groups runs in the simulator too.
 *   <li>What the command line reads in a scratch directory: {@code ScratchRestore}.
 * </ol>
 *
 * <p>The names of record components are stored or sent. Where the code uses another name than the
 * format, {@code JsonProperty} gives that of the format.
 */
package io.pekkoraft.internal.recovery.archive;
