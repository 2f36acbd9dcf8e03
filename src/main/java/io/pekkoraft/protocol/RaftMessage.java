package io.pekkoraft.protocol;

import org.apache.pekko.annotation.ApiMayChange;
import org.apache.pekko.annotation.DoNotInherit;

/** A message that the actor of a peer receives. */
@ApiMayChange
@DoNotInherit
public interface RaftMessage {}
