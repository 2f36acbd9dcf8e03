/**
 * Runs Pekko projections whose offsets are stored in the event store. Pekko Projection has no
 * public interface for adding an offset store, so this package uses internal types of Pekko
 * Projection, and no other package does. The package has its own code to run a projection's stream
 * and to restart it: docs/internals/decisions.md explains why.
 */
package io.pekkoraft.internal.projection.runtime;
