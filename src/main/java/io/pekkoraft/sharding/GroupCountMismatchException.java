package io.pekkoraft.sharding;

import org.apache.pekko.annotation.InternalApi;

/**
 * Signals that {@code pekko-raft.sharding.groups} differs from the number of groups with which an
 * entity type was first started.
 */
public final class GroupCountMismatchException extends IllegalStateException {
  private static final long serialVersionUID = 1L;

  @InternalApi
  public GroupCountMismatchException(String type, int existing, ShardingSettings settings) {
    super(
        "The entities of type "
            + type
            + " are hashed into "
            + existing
            + " groups, but this node is configured for "
            + settings.groups()
            + ". Set pekko-raft.sharding.groups = "
            + existing
            + ": the number can't be changed later.");
  }
}
