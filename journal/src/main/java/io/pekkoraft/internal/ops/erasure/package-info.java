/**
 * Implements <em>erasure</em>, which removes the bytes of deleted data from the files of a node. A
 * deletion alone only hides the data from readers.
 *
 * <p>{@code NodeErasure} is the entry point on each node. {@code ErasureJob} decides when to erase,
 * {@code ErasurePass} rewrites the files, and {@code ClusterErasure} forwards a request to all
 * nodes. The design is described in docs/internals/decisions.md.
 */
package io.pekkoraft.internal.ops.erasure;
