/**
 * The messages that a peer receives from other peers (Figure 2, thesis §9.6), from its own
 * components and from local readers, and the interfaces of its network and its failure detector.
 *
 * <p>May depend on the value types in {@code io.pekkoraft}, and on {@code internal.log}, {@code
 * internal.membership}, {@code internal.snapshot} and {@code internal.util}.
 */
package io.pekkoraft.internal.protocol;
