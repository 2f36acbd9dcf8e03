package io.pekkoraft.internal.core.raft.protocol;

import io.pekkoraft.CborSerializable;
import io.pekkoraft.Query;

/**
 * The query that starts a subscription to the values that a state machine publishes. The peer
 * answers the query itself, without calling the state machine, and the result is the group's id as
 * a number.
 *
 * <p>The subscriber sends the query as an ordinary read, whose reply also contains a log index. A
 * linearizable read thus gives the subscriber the group's current index. If the subscriber wants to
 * resume after an earlier index, it requests a read of at least that index instead, which confirms
 * that the group has committed the index.
 */
public record OpenSubscription() implements Query<Long>, CborSerializable {}
