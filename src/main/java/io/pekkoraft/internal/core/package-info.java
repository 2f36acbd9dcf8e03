/**
 * The core of the Raft library: everything that a group of peers needs, in one JVM or on several
 * nodes. The package {@code raft} implements a single peer, {@code transport} connects nodes,
 * {@code group} spawns peers and their clients, and {@code common} contains the utilities that the
 * whole library shares. The core does not depend on the other packages under {@code internal}.
 */
package io.pekkoraft.internal.core;
