package io.pekkoraft.internal.recovery.archive;

import io.pekkoraft.PeerId;
import java.util.List;

/**
 * One attempt by {@code ctl close} to close a cluster for writes, so that a standby can take over
 * without losing any write. A standby is a copy of the data that is kept up to date from the
 * <em>archive</em>, the cluster's continuous backup. Such an attempt is also called a
 * <em>stop</em>. This record is stored in the archive (see {@link ArchivedStops}) and on the disk
 * of each node that the stop has closed.
 *
 * <p>Version 0.3.0 also started a stop when all nodes shut down. The records that this version
 * wrote have a field {@code isHeld} that distinguishes such a stop from a stop by {@code ctl
 * close}. That field is now ignored, so a stop that was started by a shutdown also lasts until an
 * operator runs {@code ctl open}.
 *
 * @param number the number of the stop. The stops of an archive are numbered consecutively from 1
 * @param id a random ID, with which a closed node can distinguish its own archive from another
 *     archive that has a stop with the same number
 * @param peers the Raft peers on the nodes that take part in the stop. Empty if Pekko Cluster is
 *     not used
 */
record CloseAttempt(long number, String id, List<PeerId> peers) {}
