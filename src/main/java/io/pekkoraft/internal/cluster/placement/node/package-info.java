/**
 * Applies the placement table to one node: saves it, opens the data directory, and starts, stops
 * and deletes replicas.
 */
package io.pekkoraft.internal.cluster.placement.node;
