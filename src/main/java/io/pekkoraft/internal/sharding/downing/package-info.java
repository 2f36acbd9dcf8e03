/**
 * Downs unreachable members of the Pekko Cluster that keep other nodes from joining or from
 * starting their peers.
 *
 * <p>A wrong decision stops a node, which has to be restarted. It can't cause data loss or state
 * divergence.
 *
 * <p>May depend on Pekko Cluster and {@code internal.util}.
 */
package io.pekkoraft.internal.sharding.downing;
