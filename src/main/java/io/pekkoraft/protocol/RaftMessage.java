package io.pekkoraft.protocol;

import org.apache.pekko.annotation.DoNotInherit;

/** A message that the actor of a peer receives. */
@DoNotInherit
public interface RaftMessage {}
