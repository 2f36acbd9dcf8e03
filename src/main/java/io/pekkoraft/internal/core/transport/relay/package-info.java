/**
 * Sends the messages between two nodes over a third one while their direct link is broken, so that
 * the layers above see no partial partition (Alfatafta et al., Toward a Generic Fault Tolerance
 * Technique for Partial Network Partitioning, OSDI 2020). Depends only on the package above, and
 * has neither threads nor clocks.
 */
package io.pekkoraft.internal.core.transport.relay;
