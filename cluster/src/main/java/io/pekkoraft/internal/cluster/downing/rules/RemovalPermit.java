package io.pekkoraft.internal.cluster.downing.rules;

import java.util.Set;
import org.jspecify.annotations.NullMarked;

/**
 * Decides which downed members Pekko may remove, which starts their singletons and shards
 * elsewhere. A member that is down may still be running if the downing did not come from {@link
 * DowningNode}'s protocol, but from the member itself, from an operator, or from a second process
 * that joins with the member's address. Implementations are immutable.
 */
@NullMarked
@FunctionalInterface
public interface RemovalPermit {
  /** The permit of a node that knows no voters, and thus cannot learn that a member has stopped. */
  RemovalPermit ANY_MEMBER = (_, _) -> true;

  /**
   * Returns true if the downed member with this uid may be removed.
   *
   * @param isSuperseded true if another process asks to join with the member's address
   */
  boolean allows(long uid, boolean isSuperseded);

  /**
   * Returns the permit for the members that are known to have stopped.
   *
   * @param trustsAddresses true to assume that a superseded member has stopped too
   */
  static RemovalPermit of(Set<Long> stopped, boolean trustsAddresses) {
    var uids = Set.copyOf(stopped);
    return (uid, isSuperseded) -> uids.contains(uid) || (trustsAddresses && isSuperseded);
  }
}
