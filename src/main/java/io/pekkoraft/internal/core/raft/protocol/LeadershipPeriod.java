package io.pekkoraft.internal.core.raft.protocol;

import io.pekkoraft.Term;
import io.pekkoraft.protocol.RaftMessage;
import org.apache.pekko.actor.typed.ActorRef;

/**
 * A period during which a peer on this node is the leader and has applied all entries that earlier
 * leaders committed. A peer sends this record in reply to {@code SelfMessage.GetLeadership}. The
 * node uses it to run an application's actor only while the local peer is the leader.
 *
 * @param peer the peer that is the leader
 * @param sentinel an actor that terminates when the period is over, for whatever reason, so that
 *     the recipient can watch it
 */
public record LeadershipPeriod(Term term, ActorRef<RaftMessage> peer, ActorRef<Void> sentinel) {}
