/**
 * Applies the placement table to one node: saves it, opens the store, and starts, stops and deletes
 * replicas.
 *
 * <p>May depend on the other subpackages of {@code placement}, {@code internal.files} and {@code
 * internal.runtime}.
 */
package io.pekkoraft.internal.placement.node;
