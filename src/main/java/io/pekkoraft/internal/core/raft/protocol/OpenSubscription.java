package io.pekkoraft.internal.core.raft.protocol;

import io.pekkoraft.CborSerializable;
import io.pekkoraft.Query;

/**
 * The query that starts a subscription to the values that a state machine publishes. The peer
 * answers the query itself, without calling the state machine, and the result is the value of the
 * group's id. Because the query is executed as a read, it also determines the group's current
 * index, or confirms that a given index exists.
 */
public record OpenSubscription() implements Query<Long>, CborSerializable {}
