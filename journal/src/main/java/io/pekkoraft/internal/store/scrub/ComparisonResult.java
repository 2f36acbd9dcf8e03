package io.pekkoraft.internal.store.scrub;

import java.util.Collection;
import java.util.Collections;

/**
 * The result of comparing this node's replica of a group with the replicas on other nodes, as the
 * {@link Scrub} does for each range of keys. The replicas compute digests of their data, and the
 * digests normally count as votes.
 *
 * <p>The constants are ordered from best to worst, and {@link KeyCheck} relies on that order.
 */
enum ComparisonResult {
  /**
   * This replica's data is confirmed: either a majority of the replicas votes for it, or all
   * replicas have the same data.
   */
  SOUND,
  /**
   * The comparison has neither confirmed this replica's data nor found a differing digest, for
   * example because too few replicas have answered.
   */
  UNKNOWN,
  /**
   * At least one replica differs from this replica, and no version of the data has the votes of a
   * majority.
   */
  DISPUTED,
  /** A majority of the replicas agrees on data that differs from this replica's data. */
  OUTVOTED;

  /**
   * The answer of one replica to a comparison.
   *
   * @param isCopy true if the replica was copied from another node and has not been confirmed by a
   *     comparison since. Such a replica would repeat any corruption of its source, so its digest
   *     does not count as a vote
   */
  record Answer<D>(D digest, boolean isCopy) {}

  /**
   * Determines the result for this node's replica.
   *
   * @param own the digest of this node's replica
   * @param answers the answers that have been received, including the answer of this node's replica
   * @param replicas the total number of replicas in the group
   */
  static <D> ComparisonResult of(D own, Collection<Answer<D>> answers, int replicas) {
    var votes = answers.stream().filter(it -> !it.isCopy()).map(Answer::digest).toList();
    for (var digest : votes) {
      if (Collections.frequency(votes, digest) > replicas / 2) {
        return digest.equals(own) ? SOUND : OUTVOTED;
      }
    }
    if (!answers.stream().map(Answer::digest).allMatch(own::equals)) {
      return DISPUTED;
    }
    return answers.size() == replicas ? SOUND : UNKNOWN;
  }
}
