/**
 * Applies the placement table to one node: saves it, opens the data directory, and starts, stops
 * and deletes replicas.
 *
 * <p>May depend on the other subpackages of {@code placement}, {@code internal.common.files} and
 * {@code internal.group}.
 */
package io.pekkoraft.internal.placement.node;
