/**
 * Tools for testing an application's state machines. {@link io.pekkoraft.testkit.Simulation} runs
 * the production code of the peers (the members of a Raft group) on one thread, in virtual time,
 * with a simulated network and simulated disks that can fail. It checks the safety properties of
 * Raft (Figure 3 of the Raft paper). A run can be reproduced from its seed.
 *
 * <p>{@link io.pekkoraft.testkit.ProbedPeer} runs one real peer, and lets test probes act as the
 * other peers of its group.
 *
 * <p>{@code Evolution} checks that a new version of the application can read the data that an
 * earlier version has stored.
 */
@ApiMayChange
package io.pekkoraft.testkit;

import org.apache.pekko.annotation.ApiMayChange;
