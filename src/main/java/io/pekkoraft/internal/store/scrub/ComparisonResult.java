package io.pekkoraft.internal.store.scrub;

import java.util.Collection;
import java.util.Collections;

/** The result of comparing this node's replica with the others, from the best to the worst. */
enum ComparisonResult {
  /** All replicas have the same data, or a majority votes for it. */
  SOUND,
  /** Too few replicas have answered, and none of them differs. */
  UNKNOWN,
  /** The replicas differ, and no majority agrees. */
  DISPUTED,
  /** A majority votes for other data. */
  OUTVOTED;

  /**
   * @param isCopy a copy has the faults of its source, so it has no vote until it was found sound
   */
  record Answer<D>(D digest, boolean isCopy) {}

  /**
   * @param answers those of the replicas that have answered, including this one
   * @param replicas the number of all replicas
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
