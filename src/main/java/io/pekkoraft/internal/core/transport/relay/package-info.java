/**
 * Relays the messages between two nodes through a third node while their direct link is broken, so
 * that the two nodes can communicate despite a partial network partition (Alfatafta et al., Toward
 * a Generic Fault Tolerance Technique for Partial Network Partitioning, OSDI 2020). This package
 * depends only on its parent package, and uses neither threads nor clocks.
 */
package io.pekkoraft.internal.core.transport.relay;
