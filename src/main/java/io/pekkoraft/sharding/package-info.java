/**
 * Value types and base classes of event-sourced entities that Raft groups replicate. An application
 * extends {@code RaftEntity} with its command and event handlers. The API is modeled on Pekko
 * Cluster Sharding and Pekko Persistence.
 *
 * <p>The entry points are in {@code io.pekkoraft.sharding.javadsl}.
 *
 * <p>May depend on Typesafe Config, Pekko's actors and typed persistence, {@code
 * internal.common.pekko} and {@code internal.common.util}.
 */
@NullMarked
package io.pekkoraft.sharding;

import org.jspecify.annotations.NullMarked;
