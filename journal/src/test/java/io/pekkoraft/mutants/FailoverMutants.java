package io.pekkoraft.mutants;

import static io.pekkoraft.mutants.Mutant.edit;
import static io.pekkoraft.mutants.Mutant.mutant;

import java.util.stream.Stream;

/** Lists the {@link Mutant}s in the downing that only a simulation of whole nodes catches. */
final class FailoverMutants {
  private static final String ONE_SIDE = "own: a member has stopped before the others take over";

  private FailoverMutants() {}

  static Stream<Mutant> all() {
    return Stream.of(
        mutant(
            "downing: a node only logs that it downs itself",
            ONE_SIDE,
            JournalScenario.FAILOVER,
            edit("ClusterEnvironment", "cluster.down(cluster.self());", "")));
  }
}
