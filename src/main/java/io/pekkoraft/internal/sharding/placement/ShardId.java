package io.pekkoraft.internal.sharding.placement;

/**
 * The id of the shard that runs the peers of a store.
 *
 * <p>The id changes when the store's node restarts. Pekko allocates the shards of a crashed node
 * again only after the downing provider's removal margin, 20 s with the split brain resolver. The
 * restarted node would have to wait that long for a shard with the previous id.
 *
 * @param store the number of the store
 * @param nodeUid the UID of the actor system that has opened the store
 */
record ShardId(int store, long nodeUid) {
  private static final String SEPARATOR = "_";

  /** The inverse of {@link #toString}. */
  static ShardId parse(String text) {
    var parts = text.split(SEPARATOR);
    return new ShardId(Integer.parseInt(parts[0]), Long.parseLong(parts[1]));
  }

  @Override
  public String toString() {
    return store + SEPARATOR + nodeUid;
  }
}
