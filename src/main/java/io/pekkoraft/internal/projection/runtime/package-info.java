/**
 * Runs Pekko projections whose offsets are stored in the event store. Pekko Projection has no
 * public interface for adding an offset store, so this package uses its internal types, and no
 * other package does. The package implements the streams and the restarts itself:
 * docs/internals/decisions/views.md explains why.
 */
package io.pekkoraft.internal.projection.runtime;
