package io.pekkoraft.mutants;

import io.pekkoraft.testkit.DowningScenarios;
import java.util.function.LongConsumer;

/** The scenarios that catch the mutants of the cluster module. */
@SuppressWarnings("ImmutableEnumChecker") // The scenarios have no state.
enum ClusterScenario implements SeededScenario {
  CLOCK(1, new UnitTests("core.common.clock.ClusterClockTest")),
  JOURNAL_OF_MOVE_TARGET(1, new UnitTests("cluster.placement.node.RecoveredGroupCheckTest")),
  OUTDATED_REPLICAS(1, new UnitTests("cluster.placement.OutdatedReplicasTest")),
  MOVE_STEPS(1, new UnitTests("cluster.placement.driver.ReplicaMoveTest")),
  MOVE_PLANS(1, new UnitTests("cluster.placement.plan.MovePlannerTest")),
  JOINING_RULES(1, new UnitTests("cluster.placement.cluster.ClusterJoinerTest")),
  FOUNDING_STEPS(1, new UnitTests("cluster.placement.cluster.ClusterFounderTest")),
  FAILED_MEMBER(100, DowningScenarios::failures),
  NO_FIRST_LEASE(5, DowningScenarios::withoutFirstLease),
  HARMLESS_FAULTS(20, DowningScenarios::harmlessFaults),
  LEASE_RULES(1, new UnitTests("cluster.downing.rules.LeaseRulesTest"));

  private final int seeds;
  private final LongConsumer scenario;

  ClusterScenario(int seeds, LongConsumer scenario) {
    this.seeds = seeds;
    this.scenario = scenario;
  }

  @Override
  public int seeds() {
    return seeds;
  }

  @Override
  public LongConsumer body() {
    return scenario;
  }
}
