package io.pekkoraft.mutants;

import static io.pekkoraft.mutants.Mutant.edit;
import static io.pekkoraft.mutants.Mutant.mutant;

import java.util.stream.Stream;

/**
 * Lists the {@link Mutant}s in the founding of a cluster and the recovery of a group that unit
 * tests catch, so that they need no simulation of whole nodes.
 */
final class PlacementMutants {
  private static final String ONE_CLUSTER = "own: the nodes never form two Pekko Clusters";
  private static final String FOUNDER = "ClusterFounder";
  private static final String SERVICE = "own: the guide's procedure restores service";
  private static final String GROUP_CHECK = "RecoveredGroupCheck";

  private PlacementMutants() {}

  static Stream<Mutant> all() {
    return Stream.of(
        mutant(
            "a cluster's founder counts voters that still renew former leases",
            ONE_CLUSTER,
            ClusterScenario.FOUNDING_STEPS,
            edit(FOUNDER, "hasQuorumWith(foundingVersion)", "hasQuorumWith(1)")),
        mutant(
            "the target of a move keeps an outdated replica after the group has completed a move",
            SERVICE,
            ClusterScenario.JOURNAL_OF_MOVE_TARGET,
            edit(GROUP_CHECK, " || generation.founder() == 0", "")),
        mutant(
            "a second recovery may continue from a peer that has never joined a group",
            SERVICE,
            ClusterScenario.OUTDATED_REPLICAS,
            edit("OutdatedReplicas", "it.hasGroup() && ", "")));
  }
}
