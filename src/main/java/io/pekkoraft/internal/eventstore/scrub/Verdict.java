package io.pekkoraft.internal.eventstore.scrub;

import java.util.Collection;
import java.util.Collections;

/** The result of comparing this node's replica with the others, from the best to the worst. */
enum Verdict {
  /** A majority of the replicas has the same data. */
  SOUND,
  /** Too few replicas have answered, and none of them differs. */
  UNKNOWN,
  /** The replicas differ, and no majority agrees. */
  DISPUTED,
  /** A majority agrees on other data. */
  OUTVOTED;

  /**
   * @param answers the digests of the replicas that have answered, including {@code own}
   * @param replicas the number of all replicas
   */
  static <D> Verdict of(D own, Collection<D> answers, int replicas) {
    return answers.stream()
        .filter(digest -> Collections.frequency(answers, digest) > replicas / 2)
        .findFirst()
        .map(majority -> majority.equals(own) ? SOUND : OUTVOTED)
        .orElse(answers.stream().allMatch(own::equals) ? UNKNOWN : DISPUTED);
  }
}
