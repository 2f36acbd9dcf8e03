package io.pekkoraft.internal.sharding.placement;

import java.util.function.IntUnaryOperator;

/**
 * The numbers of moves that may begin now. The limits do not apply to moves away from lost stores,
 * because the groups of a lost store have too few replicas.
 *
 * @param total the limit for the whole cluster
 * @param perStore maps the number of a store to the limit for moves from or to that store
 */
record MoveLimits(int total, IntUnaryOperator perStore) {
  static final MoveLimits UNLIMITED = new MoveLimits(Integer.MAX_VALUE, store -> Integer.MAX_VALUE);
}
