/**
 * The <em>scrub</em>, which verifies a node's stored data in the background, to find corruption
 * before a reader needs the data. It verifies the checksums of the node's files, and compares the
 * data of the node's replicas with the replicas on other nodes. {@link
 * io.pekkoraft.internal.store.scrub.Scrub} is the entry point.
 *
 * <p>There is no special repair mechanism for replicas. A corrupt replica is normally copied again
 * from another node, in the same way as for a peer that has lost its state.
 */
package io.pekkoraft.internal.store.scrub;
