package io.pekkoraft.mutants;

import static io.pekkoraft.mutants.Mutant.edit;
import static io.pekkoraft.mutants.Mutant.mutant;

import java.util.stream.Stream;

/** Mutants in the containment and the repair of states that differ. */
final class DivergenceMutants {
  private static final String RULE = "own: a state that differs is neither served nor lost";

  private DivergenceMutants() {}

  static Stream<Mutant> all() {
    return Stream.of(
        mutant(
            "an outvoted leader is not quarantined",
            RULE,
            Scenario.OUTVOTED_LEADER,
            edit("LeaderDigests", ".ifPresent(this::append);", ";")),
        mutant(
            "a peer that is far behind the commit index reports no fingerprint",
            RULE,
            Scenario.DIVERGENCE_UNDER_LOAD,
            edit("ConsistencyCheck", "|| !hasLaterNoOp(index)", "")),
        mutant(
            "a quarantined peer leads",
            RULE,
            Scenario.NO_MAJORITY,
            edit("QuarantineGuard", "case LEAD -> !trust.mayLead();", "case LEAD -> false;")),
        mutant(
            "a quarantined peer answers reads",
            RULE,
            Scenario.OUTVOTED_LEADER,
            edit("StateTrust", "return quarantine().isEmpty() &&", "return true &&")),
        mutant(
            "a peer does not preserve a state that differs",
            RULE,
            Scenario.NO_MAJORITY,
            edit(
                "QuarantineGuard",
                "snapshots.takeSoon(index);",
                "if (entry.kind() == LogEntry.Kind.STATE_REPAIR) {"
                    + " snapshots.takeSoon(index); }")),
        mutant(
            "a snapshot forgets the quarantine",
            RULE,
            Scenario.NO_MAJORITY,
            edit("RuntimeStateFormat", "quarantine = Optional.of(", "Optional.of(")),
        mutant(
            "a restarted peer overlooks the quarantine in its log",
            RULE,
            Scenario.UNSAVED_QUARANTINE,
            edit(
                "QuarantineGuard",
                "state.log().forEach(LogEntry.Kind.DIVERGENCE, this::announce);",
                "")),
        mutant(
            "the majority is quarantined too",
            RULE,
            Scenario.OUTVOTED_LEADER,
            edit("StateDigestComparison", "&& !isInMajority(peer, all, members);", ";")),
        mutant(
            "a repair leaves the states of the majority",
            RULE,
            Scenario.RIGHT_MINORITY,
            edit("RepairSource", "return source.equals(peer)", "return true")),
        mutant(
            "a replaced state is not kept aside",
            RULE,
            Scenario.OUTVOTED_LEADER,
            edit("PeerSnapshots", "if (trust.quarantine().isPresent()) {", "if (false) {")),
        mutant(
            "a replay with another result is accepted",
            RULE,
            Scenario.CHANGED_HANDLER,
            edit(
                "ReplayCheck",
                "replayed.filter(saved.fingerprint()::differsFrom).isPresent()",
                "false")),
        mutant(
            "a peer stores a replayed state that differs",
            RULE,
            Scenario.CHANGED_HANDLER,
            edit("PeerSnapshots", "} else if (!trust.mayStore()) {", "} else if (false) {")),
        mutant(
            "a peer whose replay differs overlooks a repair",
            RULE,
            Scenario.ONE_CHANGED_HANDLER,
            edit(
                "QuarantineGuard",
                "trust.hasFailedReplay() ? hasCommittedRepair()",
                "trust.hasFailedReplay() ? false")),
        mutant(
            "a peer whose replay differs gives up its log without a repair",
            RULE,
            Scenario.ONE_CHANGED_HANDLER,
            edit(
                "QuarantineGuard",
                "trust.hasFailedReplay() ? hasCommittedRepair()",
                "trust.hasFailedReplay() ? true")),
        mutant(
            "an outvoted peer can be removed",
            RULE,
            Scenario.OUTVOTED_LEADER,
            edit("LeaderMembership", ".forEach(this::requireDispensable);", ";")));
  }
}
