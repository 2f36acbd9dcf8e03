package io.pekkoraft.internal.core.raft.protocol;

import io.pekkoraft.CborSerializable;
import io.pekkoraft.Query;

/**
 * The query with which a subscription begins. The peer itself answers it, with the value of its
 * group's id. As a read, it also finds the group's current index, or proves that an index exists.
 */
public record OpenSubscription() implements Query<Long>, CborSerializable {}
