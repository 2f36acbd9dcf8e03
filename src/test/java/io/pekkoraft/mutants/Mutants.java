package io.pekkoraft.mutants;

import static io.pekkoraft.mutants.Mutant.edit;
import static io.pekkoraft.mutants.Mutant.mutant;

import java.util.function.Function;
import java.util.stream.Stream;

/**
 * The list of all {@link Mutant}s. A mutant is a deliberate mistake in the main source code that a
 * test scenario must detect.
 */
final class Mutants {
  /** The unchanged source, with which no scenario may fail. */
  static final Mutant NONE = mutant("none", "nothing", Scenario.CHAOS);

  /**
   * Makes a leader probe from the match index after each rejection. This is correct (§5.3), but
   * slower. Some mutants of the follower need this edit. The unchanged leader searches for the
   * first entry in which the logs differ, and that search would hide the follower's mistake.
   */
  static final Mutant.Edit PROBE_FROM_MATCH =
      edit("Progress", "candidate.min(beforeRejected).max(match).next();", "match.next();");

  /** A correct variant of the leader, which must not be caught. */
  static final Mutant SLOWER_LEADER =
      mutant("a slower leader", "nothing", Scenario.CONFLICTING_TAIL, PROBE_FROM_MATCH);

  private Mutants() {}

  static Stream<Mutant> all() {
    return Stream.of(
            ElectionMutants.all(),
            ReplicationMutants.all(),
            DurabilityMutants.all(),
            ReadMutants.all(),
            MembershipMutants.all(),
            SessionMutants.all(),
            TimerMutants.all(),
            HistoryMutants.all(),
            LeadershipMutants.all(),
            SnapshotMutants.all(),
            ValueMutants.all(),
            StoreMutants.all(),
            CopyMutants.all(),
            ReplicaMutants.all(),
            PluginMutants.all(),
            OrderMutants.all(),
            RegroupingMutants.all(),
            RegressionMutants.all(),
            ArchiveMutants.all(),
            StandbyMutants.all(),
            DisasterMutants.all(),
            StopMutants.all(),
            ClockMutants.all(),
            LockMutants.all(),
            JournalMutants.all(),
            LocalReadMutants.all(),
            DeletionMutants.all(),
            RemovalMutants.all(),
            UpkeepMutants.all(),
            RecoveryMutants.all(),
            MoveMutants.all(),
            DowningMutants.all(),
            FoundingMutants.all(),
            NotificationMutants.all(),
            RepairMutants.all(),
            DivergenceMutants.all(),
            ReleaseMutants.all(),
            SliceMutants.all(),
            SourceMutants.all(),
            LedgerMutants.all(),
            CustomerViewMutants.all(),
            WaitMutants.all(),
            ViewMutants.all(),
            TableMutants.all())
        .flatMap(Function.identity());
  }
}
