/**
 * The value types for monitoring and administration: the status of a peer (a member of a Raft
 * group) and of a projection, monitoring events, problems, and membership changes.
 *
 * <p>Use {@code RaftGroup.admin()} to inspect and administer a single Raft group, and {@code
 * RaftStore.projections()} for projections. Monitoring events are published on the actor system's
 * {@code EventStream}.
 */
@ApiMayChange
@NullMarked
package io.pekkoraft.admin;

import org.apache.pekko.annotation.ApiMayChange;
import org.jspecify.annotations.NullMarked;
