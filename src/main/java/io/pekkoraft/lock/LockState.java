package io.pekkoraft.lock;

import java.util.List;
import java.util.stream.Stream;

/**
 * The claims of one lock. Immutable.
 *
 * @param claims in the order of their arrival
 * @param token the fencing token of the first claim, or 0 while the lock is not granted
 */
record LockState(List<String> claims, long token) {
  static final LockState FREE = new LockState(List.of(), 0);

  boolean has(String claim) {
    return claims.contains(claim);
  }

  boolean isHeldBy(String claim) {
    return token != 0 && first().equals(claim);
  }

  /** Whether a claim waits, although none holds the lock. */
  boolean awaitsGrant() {
    return token == 0 && !claims.isEmpty();
  }

  String first() {
    return claims.get(0);
  }

  LockState with(String claim) {
    return new LockState(Stream.concat(claims.stream(), Stream.of(claim)).toList(), token);
  }

  LockState without(String claim) {
    var others = claims.stream().filter(other -> !other.equals(claim)).toList();
    return new LockState(others, isHeldBy(claim) ? 0 : token);
  }

  LockState granted(long newToken) {
    return new LockState(claims, newToken);
  }
}
