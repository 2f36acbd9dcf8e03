package io.pekkoraft.mutants;

import static io.pekkoraft.mutants.Mutant.edit;
import static io.pekkoraft.mutants.Mutant.mutant;

import java.util.stream.Stream;

/**
 * Lists the {@link Mutant}s (deliberate mistakes that a test must detect) in the code that
 * bootstraps a Pekko Cluster. Each mutant breaks the rule that the nodes never form two clusters.
 */
final class FoundingMutants {
  private static final String ONE_CLUSTER = "own: the nodes never form two Pekko Clusters";
  private static final String FOUNDER = "ClusterFounder";

  private FoundingMutants() {}

  static Stream<Mutant> all() {
    return Stream.of(
        mutant(
            "a cluster's founder does not wait for the leases of the former members",
            ONE_CLUSTER,
            JournalScenario.RESTARTED_MAJORITY,
            edit(FOUNDER, "cluster.leaseTimeout().orElseThrow()", "Duration.ZERO")),
        mutant(
            "a member uses the store before the table records it",
            ONE_CLUSTER,
            JournalScenario.NEW_MEMBER,
            edit("PlacementActor", "joiner.isKnownToFounders(nodes, current)", "true")));
  }
}
