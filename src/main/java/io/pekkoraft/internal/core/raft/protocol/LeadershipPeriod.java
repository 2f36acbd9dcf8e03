package io.pekkoraft.internal.core.raft.protocol;

import io.pekkoraft.Term;
import io.pekkoraft.protocol.RaftMessage;
import org.apache.pekko.actor.typed.ActorRef;

/**
 * A period in which a peer of this node leads and has applied all that earlier leaders committed.
 *
 * @param peer the peer that leads
 * @param sentinel an actor that terminates when the period ends, for whatever reason
 */
public record LeadershipPeriod(Term term, ActorRef<RaftMessage> peer, ActorRef<Void> sentinel) {}
