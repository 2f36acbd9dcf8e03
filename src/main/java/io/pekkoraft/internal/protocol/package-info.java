/**
 * The messages that a peer receives from other peers (Figure 2, thesis §9.6) and from its own
 * components, and the interfaces of its network and its failure detector.
 *
 * <p>May depend on the value types in {@code io.pekkoraft}, and on {@code internal.log}, {@code
 * internal.membership} and {@code internal.snapshot}.
 */
package io.pekkoraft.internal.protocol;
