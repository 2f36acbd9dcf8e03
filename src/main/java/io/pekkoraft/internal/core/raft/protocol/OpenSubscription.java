package io.pekkoraft.internal.core.raft.protocol;

import io.pekkoraft.CborSerializable;
import io.pekkoraft.Query;

/**
 * The query that starts a subscription to the values that a state machine publishes. The peer
 * answers the query itself, without calling the state machine, and the result is the group's id as
 * a number.
 *
 * <p>The subscriber sends the query as an ordinary read, whose reply also contains a log index. A
 * subscriber that wants only future values uses a linearizable read, and thus learns the group's
 * current index. A subscriber that resumes after a given index uses {@code ReadConsistency.atLeast}
 * with that index. A peer answers such a read only after it has applied the index, so the reply
 * confirms that the group has committed the index.
 */
public record OpenSubscription() implements Query<Long>, CborSerializable {}
