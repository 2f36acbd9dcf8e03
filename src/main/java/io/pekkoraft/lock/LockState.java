package io.pekkoraft.lock;

import java.util.List;
import java.util.stream.Stream;

/**
 * The replicated state of one lock in the {@link LockTable}: a queue of claims, each of which is
 * one caller's request for the lock. Once the lock is granted, the first claim holds it and the
 * other claims wait. This record is immutable.
 *
 * @param claims the ids of the claims, in the order of their arrival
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

  /** Returns true if at least one claim is waiting and no claim holds the lock. */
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
