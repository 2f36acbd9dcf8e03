package io.pekkoraft.internal.recovery.archive;

import io.pekkoraft.PeerId;
import java.util.List;

/**
 * One attempt of {@code ctl close} to close a cluster for writes.
 *
 * <p>Version 0.3.0 also began a stop when all nodes shut down, and recorded the difference in a
 * field {@code isHeld}. That field is ignored, so such a stop lasts until {@code ctl open} too.
 *
 * @param number counts the stops of an archive from 1
 * @param id random, so that a node can tell its archive from another one
 * @param peers those of the nodes that take part; empty without a Pekko Cluster
 */
record CloseAttempt(long number, String id, List<PeerId> peers) {}
