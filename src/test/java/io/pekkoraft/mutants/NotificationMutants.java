package io.pekkoraft.mutants;

import static io.pekkoraft.mutants.Mutant.edit;
import static io.pekkoraft.mutants.Mutant.mutant;

import java.util.List;
import java.util.stream.Stream;

/**
 * Lists the {@link Mutant}s (deliberate mistakes that a test must detect) in notifications and in
 * the leader's actor. Notifications carry the values that commands publish to subscribers. The
 * leader's actor is an application actor that runs on a node while that node's peer is the leader.
 */
final class NotificationMutants {
  private static final String ONCE = "own: a subscriber gets each value once, or an error";
  private static final String GOES_ON = "own: a subscriber that has missed nothing goes on";
  private static final String LEADS = "own: the leader's actor runs only while its peer is ready";

  private static final String BUFFER = "NotificationBuffer";
  private static final String APPLIER = "Applier";
  private static final String POLLS = "NotificationPolls";
  private static final String SUBSCRIBER = "SubscriberActor";
  private static final String READINESS = "LeaderReadiness";

  private NotificationMutants() {}

  static Stream<Mutant> all() {
    return Stream.of(peers(), subscribers(), leaderActors()).flatMap(List::stream);
  }

  private static List<Mutant> peers() {
    return List.of(
        mutant(
            "notifications: a full buffer forgets that it has discarded values",
            ONCE,
            Scenario.SUBSCRIBERS,
            edit(BUFFER, "ranges = withKeysOf(oldest, ranges);", "")),
        mutant(
            "notifications: a page repeats the subscriber's last values",
            ONCE,
            Scenario.SUBSCRIBERS,
            edit(
                BUFFER,
                "buffered.apply(middle).index().isAfter(index)",
                "buffered.apply(middle).index().isAtLeast(index)")),
        mutant(
            "notifications: values count before their entry is applied",
            ONCE,
            Scenario.PUBLISHING,
            edit(
                APPLIER,
                "runtime = runtimeBefore;",
                "runtime = runtimeBefore.withNotifications(runtime.notifications());")),
        mutant(
            "notifications: an installed snapshot makes no gap",
            ONCE,
            Scenario.SNAPSHOT_UNDER_SUBSCRIBER,
            edit(
                APPLIER,
                "runtime = snapshot.runtime();",
                "runtime = snapshot.runtime().withNotifications(runtime.notifications());")),
        mutant(
            "notifications: each snapshot makes a gap",
            GOES_ON,
            Scenario.SUBSCRIBER_AND_RESTARTS,
            edit(
                "RuntimeStateFormat",
                "notifications = NotificationFormat.read(in);",
                "NotificationFormat.read(in);")),
        mutant(
            "notifications: a peer serves the subscriber of another group",
            ONCE,
            Scenario.SUBSCRIBER_OF_OTHER_GROUP,
            edit(POLLS, "!poll.groupId().equals(state.groupId())", "false")),
        mutant(
            "notifications: a peer that is cut off keeps its subscribers",
            GOES_ON,
            Scenario.SUBSCRIBER_AT_OLD_LEADER,
            edit(POLLS, "leader.isPresent() && canApply()", "canApply()")));
  }

  private static List<Mutant> subscribers() {
    return List.of(
        mutant(
            "notifications: a subscriber takes a late reply for the current one",
            ONCE,
            Scenario.LATE_PAGE,
            edit(
                SUBSCRIBER,
                "reply.attempt() == attempt ? onReply(reply) : this",
                "onReply(reply)")),
        mutant(
            "notifications: a resuming subscriber begins at the group's current index",
            ONCE,
            Scenario.SUBSCRIBERS,
            edit(SUBSCRIBER, "start.after().orElse(result.index())", "result.index()")),
        mutant(
            "notifications: a subscription from now on begins at any peer's index",
            ONCE,
            Scenario.SUBSCRIBER_AND_REPLAY,
            edit(
                SUBSCRIBER,
                ".orElseGet(ReadConsistency::linearizable)",
                ".orElse(ReadConsistency.atLeast(LogIndex.ZERO))")),
        mutant(
            "notifications: one peer's gap fails the subscriber",
            GOES_ON,
            Scenario.VALUES_ON_ONE_PEER,
            edit(SUBSCRIBER, "search.orElseThrow().isHopeless(peers)", "true")),
        mutant(
            "notifications: a subscriber stays with a follower",
            "own: a subscriber gets values without a heartbeat's delay",
            Scenario.SUBSCRIBER_AT_LEADER,
            edit("PeerChoice", "leader.filter(isTrusted)", "Optional.<PeerId>empty()")));
  }

  private static List<Mutant> leaderActors() {
    return List.of(
        mutant(
            "the leader's actor starts before the log is applied",
            LEADS,
            Scenario.JOB_AFTER_REPLAY,
            edit(READINESS, "&& applier.lastApplied().isAtLeast(firstOwnIndex)", "")),
        mutant(
            "the leader's actor goes on after a step-down",
            LEADS,
            Scenario.JOB_WITHOUT_QUORUM,
            edit(READINESS, "public void onRoleEnd() { end(); }", "public void onRoleEnd() {}")),
        mutant(
            "the leader's actor goes on while its peer can't apply",
            LEADS,
            Scenario.JOB_WITH_FAILED_ENTRY,
            edit(READINESS, "applier.failedEntry().isPresent()", "false")));
  }
}
