package io.pekkoraft.protocol;

import org.apache.pekko.annotation.ApiMayChange;
import org.apache.pekko.annotation.DoNotInherit;

/**
 * The common type of all messages that the actor of a peer (one member of a Raft group) receives.
 * The messages that an application may send are defined in {@link ClientMessage}.
 */
@ApiMayChange
@DoNotInherit
public interface RaftMessage {}
