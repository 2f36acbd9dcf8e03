/**
 * The messages that a peer (one member of a Raft group) receives from other peers (Figure 2, thesis
 * §9.6), from its own components, and from clients that read in the same actor system. The package
 * also defines the interfaces of the peer's network and failure detector.
 */
package io.pekkoraft.internal.core.raft.protocol;
