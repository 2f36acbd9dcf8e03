/**
 * Runs Pekko's projections with their offsets in the event store. Pekko Projection has no public
 * interface for a further store, so this package, and no other, uses its internal types. The
 * streams and the restarts are our own: docs/internals/decisions/views.md says why.
 */
package io.pekkoraft.internal.projection.runtime;
