package io.pekkoraft.model;

import io.pekkoraft.model.Run.Medium;
import io.pekkoraft.model.Step.Fault;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.Random;
import java.util.SplittableRandom;

/**
 * Derives the list of {@link Step}s for one run of the model test from the run's seed. With the
 * same seed, a higher number of rounds only appends steps and leaves the earlier steps unchanged.
 */
final class Plan {
  private static final int MAX_GROUPS = 4;

  private final SplittableRandom random;

  private Plan(long seed) {
    this.random = new SplittableRandom(seed);
  }

  static List<Step> of(long seed, int rounds) {
    var plan = new Plan(seed);
    var steps = new ArrayList<Step>(List.of(new Step.FoundCluster()));
    for (var round = 0; round < rounds; round++) {
      steps.addAll(plan.withChangesOfView(plan.withRepairs(plan.round())));
    }
    return steps;
  }

  /** A round has each kind of step. The steps of one line keep their order. */
  private List<Step> round() {
    return interleave(
        List.of(
            List.of(restart(Fault.STOP)),
            List.of(restart(Fault.KILL)),
            List.of(restart(Fault.LOSE_DISK)),
            List.of(new Step.RestartAll()),
            List.of(new Step.Scrub()),
            List.of(delete(), new Step.Erase(delete())),
            List.of(new Step.BackUp(), restore(Medium.BACKUP)),
            List.of(new Step.ChooseInstant(), restore(Medium.ARCHIVE))));
  }

  /**
   * One replacement precedes all faults. Another follows the saved instants, so a restore undoes
   * it.
   */
  private List<Step> withRepairs(List<Step> round) {
    var steps = new ArrayList<>(round);
    var lastSave =
        Math.max(steps.indexOf(new Step.BackUp()), steps.indexOf(new Step.ChooseInstant()));
    steps.add(lastSave + 1, new Step.Replace());
    steps.add(
        random.nextInt(steps.size()), new Step.CleanUp(random.nextInt(Model.ENTITIES_PER_TYPE)));
    steps.add(0, new Step.Replace());
    return steps;
  }

  /**
   * The number of instances rises and falls. A rebuild leaves the view incomplete, which would
   * excuse a false alarm, so it comes last.
   */
  private List<Step> withChangesOfView(List<Step> round) {
    var steps = new ArrayList<>(round);
    var rise = random.nextInt(steps.size());
    steps.add(rise, new Step.Deploy(4));
    steps.add(random.nextInt(rise + 1, steps.size() + 1), new Step.Deploy(1 + random.nextInt(2)));
    steps.add(new Step.Rebuild());
    return steps;
  }

  private Step.Restart restart(Fault fault) {
    return new Step.Restart(fault, random.nextBoolean() ? 0 : random.nextInt(1, Nodes.COUNT));
  }

  private Step.Restore restore(Medium medium) {
    return new Step.Restore(medium, 1 + random.nextInt(MAX_GROUPS));
  }

  private Step.Delete delete() {
    return new Step.Delete(random.nextInt(Model.ENTITIES_PER_TYPE));
  }

  private List<Step> interleave(List<List<Step>> sequences) {
    var turns = new ArrayList<Iterator<Step>>();
    sequences.forEach(steps -> turns.addAll(Collections.nCopies(steps.size(), steps.iterator())));
    Collections.shuffle(turns, new Random(random.nextLong()));
    return turns.stream().map(Iterator::next).toList();
  }
}
