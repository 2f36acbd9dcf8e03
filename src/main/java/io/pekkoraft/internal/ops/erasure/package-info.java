/**
 * Removes deleted payloads from the files of a node. {@code ErasureJob} decides when, {@code
 * ErasurePass} does it, and {@code ClusterErasure} asks all nodes.
 * docs/internals/decisions/event-store.md has the design.
 */
package io.pekkoraft.internal.ops.erasure;
