package io.pekkoraft.protocol;

/** A message that the actor of a peer receives. */
public interface RaftMessage {}
