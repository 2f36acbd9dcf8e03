/**
 * For the tests of an application. {@link io.pekkoraft.testkit.Simulation} runs the production
 * peers and stores on one thread, in virtual time, over a network and disks that fail, and checks
 * the safety properties of Raft (Figure 3). A run can be repeated with its seed.
 *
 * <p>{@link io.pekkoraft.testkit.ProbedPeer} lets probes play the other peers of one real peer.
 *
 * <p>{@code Evolution} tests the compatibility of stored data.
 */
@ApiMayChange
package io.pekkoraft.testkit;

import org.apache.pekko.annotation.ApiMayChange;
