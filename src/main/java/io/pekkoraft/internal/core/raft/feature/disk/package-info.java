/**
 * Keeps a group available while the disk of one peer is nearly full or is stalled (does not
 * complete its writes), mainly by transferring leadership to another peer.
 */
package io.pekkoraft.internal.core.raft.feature.disk;
