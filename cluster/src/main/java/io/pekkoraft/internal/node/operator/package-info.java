/**
 * Internal implementations of operations that the admin HTTP routes offer: controlling which nodes
 * hold the replicas ({@code PlacementAdmin}), and reading stored entities ({@code EntityReader}).
 * The public API in {@code store.javadsl} delegates some of its reads to this package.
 */
@NullMarked
package io.pekkoraft.internal.node.operator;

import org.jspecify.annotations.NullMarked;
