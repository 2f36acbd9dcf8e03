/**
 * Simulates a cluster: the production peers and stores run on one thread, in virtual time, over a
 * network and disks that fail. A run can be repeated with its seed.
 *
 * <p>Oracles check the safety properties of Raft (Figure 3) during each run. Tests begin with
 * {@link io.pekkoraft.testkit.Simulation}.
 *
 * <p>May depend on all production packages, including the internal ones.
 */
package io.pekkoraft.testkit;
