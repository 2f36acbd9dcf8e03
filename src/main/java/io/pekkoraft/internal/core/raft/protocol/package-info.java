/**
 * The messages that a peer receives from other peers (Figure 2, thesis §9.6), from its own
 * components and from local readers, and the interfaces of its network and its failure detector.
 */
package io.pekkoraft.internal.core.raft.protocol;
