package io.pekkoraft.internal.core.raft.protocol;

import io.pekkoraft.Term;
import org.apache.pekko.actor.typed.ActorRef;

/**
 * A period in which a peer of this node leads and has applied all that earlier leaders committed.
 *
 * @param sentinel an actor that terminates when the period ends, for whatever reason
 */
public record Leadership(Term term, ActorRef<Void> sentinel) {}
