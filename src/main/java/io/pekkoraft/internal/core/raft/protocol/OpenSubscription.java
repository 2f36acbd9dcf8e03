package io.pekkoraft.internal.core.raft.protocol;

import io.pekkoraft.CborSerializable;
import io.pekkoraft.Query;

/**
 * The query that starts a subscription to the values that a state machine publishes. The peer
 * answers the query itself, without calling the state machine, and the result is the group's id as
 * a number. Because the query is executed as a read, it also determines the group's current log
 * index, or confirms that the group has committed a log index that the subscriber has specified.
 */
public record OpenSubscription() implements Query<Long>, CborSerializable {}
