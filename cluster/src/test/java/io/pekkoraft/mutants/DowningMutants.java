package io.pekkoraft.mutants;

import static io.pekkoraft.mutants.Mutant.edit;
import static io.pekkoraft.mutants.Mutant.mutant;

import java.util.stream.Stream;

/**
 * Lists the {@link Mutant}s (deliberate mistakes that a test must detect) in the library's downing
 * provider, which uses a Raft quorum to decide which members must leave the Pekko Cluster.
 */
final class DowningMutants {
  private static final String ONE_SIDE = "own: a member has stopped before the others take over";
  private static final String NO_HARM = "own: a healthy member stays";

  private DowningMutants() {}

  static Stream<Mutant> all() {
    return Stream.of(
        mutant(
            "downing: a member stays without a lease",
            ONE_SIDE,
            ClusterScenario.FAILED_MEMBER,
            edit("DowningNode", "lease.remainingNanos(now) == 0", "false")),
        mutant(
            "downing: a member is downed as soon as it is evicted",
            ONE_SIDE,
            ClusterScenario.FAILED_MEMBER,
            edit("DowningNode", "return hasEnded(member, now) ||", "return isEvicted(member) ||")),
        mutant(
            "downing: refused connections are trusted by default",
            ONE_SIDE,
            ClusterScenario.FAILED_MEMBER,
            edit(
                "DowningSettings",
                "config.getBoolean(\"pekko-raft.downing.trust-refused-connections\")",
                "true")),
        mutant(
            "downing: a downed member is removed before it has stopped",
            ONE_SIDE,
            ClusterScenario.FAILED_MEMBER,
            edit("RemovalPermit", "uids.contains(uid)", "true")),
        mutant(
            "downing: a second process at an address proves the end of the first",
            ONE_SIDE,
            ClusterScenario.FAILED_MEMBER,
            edit("RemovalPermit", "(trustsAddresses && isSuperseded)", "isSuperseded")),
        mutant(
            "downing: nodes without a disk bootstrap a second cluster",
            ONE_SIDE,
            ClusterScenario.JOINING_RULES,
            edit("ClusterJoiner", "!tables.isEmpty()", "true")),
        mutant(
            "downing: one voter grants a member's lease",
            ONE_SIDE,
            ClusterScenario.FAILED_MEMBER,
            edit("LeaseQuorum", "(values.length - 1) / 2", "values.length - 1")),
        mutant(
            "downing: a voter ignores the drift of a member's clock",
            ONE_SIDE,
            ClusterScenario.FAILED_MEMBER,
            edit("DowningSettings", "* (1 + maxClockDrift) / (1 - maxClockDrift)", "")),
        mutant(
            "downing: an exiting member is removed before its lease ends",
            ONE_SIDE,
            ClusterScenario.FAILED_MEMBER,
            edit("DowningNode", "next.put(member.node(), true);", "")),
        mutant(
            "downing: a voter does not wait for a member without a first lease",
            ONE_SIDE,
            ClusterScenario.NO_FIRST_LEASE,
            edit("LeaseGrantor", "settings.maxLeaseNanos() + settings.lease().toNanos()", "0")),
        mutant(
            "downing: a restarted voter forgets the leases of members",
            ONE_SIDE,
            ClusterScenario.LEASE_RULES,
            edit("LeaseGrantor", "&& now >= unknownGrantsExpireAt", "")),
        mutant(
            "downing: a voter renews the lease of an evicted member",
            ONE_SIDE,
            ClusterScenario.LEASE_RULES,
            edit("LeaseGrantor", "if (!evicted.contains(uid))", "if (true)")),
        mutant(
            "downing: a member's lease ignores a move of a voter",
            ONE_SIDE,
            ClusterScenario.LEASE_RULES,
            edit("LeaseQuorum", "votersOf(moved)", "votersOf(table)")),
        mutant(
            "downing: a member's lease counts from the grant's arrival",
            ONE_SIDE,
            ClusterScenario.LEASE_RULES,
            edit("MemberLease", "last.sentAt() + last.leaseNanos()", "now + last.leaseNanos()")),
        mutant(
            "downing: a member downs itself after a pause of all",
            NO_HARM,
            ClusterScenario.HARMLESS_FAULTS,
            edit("DowningNode", "lease.onResumed(now);", "")),
        mutant(
            "downing: a slow member gets no longer lease",
            NO_HARM,
            ClusterScenario.LEASE_RULES,
            edit("MemberLease", "GAPS_PER_LEASE = 4", "GAPS_PER_LEASE = 0")));
  }
}
