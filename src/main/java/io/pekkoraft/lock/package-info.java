/**
 * Distributed locks with a time to live, a fair queue and fencing tokens. {@link
 * io.pekkoraft.lock.Locks} is the entry point, and {@link io.pekkoraft.lock.RaftLease} provides the
 * same locks to Cluster Sharding.
 *
 * <p>The package uses only the public API of Pekko Raft, so it is also an example of an application
 * with timers (commands that a state machine schedules for later) and notifications (values that a
 * state machine publishes to subscribers). To study it, read the state machine {@code LockMachine}
 * first, and then {@code Claimant}, the client-side actor that acquires and renews a lock for one
 * caller.
 */
@NullMarked
package io.pekkoraft.lock;

import org.jspecify.annotations.NullMarked;
