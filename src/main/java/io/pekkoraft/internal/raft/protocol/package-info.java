/**
 * The messages that a peer receives from other peers (Figure 2, thesis §9.6), from its own
 * components and from local readers, and the interfaces of its network and its failure detector.
 *
 * <p>May depend on the value types in {@code io.pekkoraft}, and on {@code internal.raft.rules.log},
 * {@code internal.raft.rules.membership}, {@code internal.raft.rules.snapshot} and {@code
 * internal.common.util}.
 */
package io.pekkoraft.internal.raft.protocol;
