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
  private static final String IDLE = "own: a write costs a subscriber of other keys nothing";
  private static final String LEADS = "own: the leader's actor runs only while its peer is ready";

  private static final String BUFFER = "NotificationBuffer";
  private static final String APPLIER = "Applier";
  private static final String POLLS = "NotificationPolls";
  private static final String SUBSCRIBER = "SubscriberActor";
  private static final String READINESS = "LeaderReadiness";

  private NotificationMutants() {}

  static Stream<Mutant> all() {
    return Stream.of(peers(), subscribers(), watchers(), leaderActors()).flatMap(List::stream);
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
            edit(SUBSCRIBER, "isAwaited(reply) ? onReply(reply) : this", "onReply(reply)")),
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

  private static List<Mutant> watchers() {
    return List.of(
        mutant(
            "watches: a key also selects longer keys",
            ONCE,
            Scenario.WATCHERS,
            edit(
                "pekkoraft.Keys",
                "exact ? published.equals(key) : published.startsWith(key)",
                "published.startsWith(key)")),
        mutant(
            "watches: a woken poll continues behind the values that woke it",
            ONCE,
            Scenario.WATCHERS,
            edit(POLLS, "woken.position().max(checked)", "woken.position().max(announced)")),
        mutant(
            "watches: a snapshot forgets the discarded keys",
            ONCE,
            Scenario.WATCHER_OVERRUN,
            edit(
                "NotificationFormat",
                "writeRanges(buffer.discarded(), out);",
                "writeRanges(List.of(), out);")),
        mutant(
            "watches: a snapshot of 0.4.0 makes no gap",
            ONCE,
            Scenario.WATCHER_BEFORE_FINALIZATION,
            edit(BUFFER, "return start.isAfter(after)", "return false")),
        mutant(
            "watches: a lost value is passed over",
            ONCE,
            Scenario.WATCHER_LOSSES,
            edit("PublishedValues", "return hasLost(selected);", "return false;")),
        mutant(
            "watches: a lost value fails the subscribers of other keys",
            GOES_ON,
            Scenario.WATCHER_LOSSES,
            edit("PublishedValues", "it -> it.overlaps(selected)", "it -> true")),
        mutant(
            "watches: a large command fails a subscriber of one of its keys",
            GOES_ON,
            Scenario.WATCHER_BIG_DELETE,
            edit("PublishedValues", "MAX_KEPT_BYTES = 4 << 20", "MAX_KEPT_BYTES = MAX_BYTES")),
        mutant(
            "watches: an overrun fails the subscribers of other keys",
            GOES_ON,
            Scenario.WATCHER_OVERRUN,
            edit(BUFFER, "&& it.overlaps(keys)", "")),
        mutant(
            "watches: an idle subscriber keeps its old position",
            GOES_ON,
            Scenario.IDLE_AMONG_MANY_KEYS,
            edit(SUBSCRIBER, "advanceTo(through);", "")),
        mutant(
            "watches: only the nearest prefix is woken",
            "own: a subscriber gets its values at once",
            Scenario.WATCHED_KEYS,
            edit(
                "WaitingPolls",
                "candidate = byPrefix.floorKey(key.substring(0, shared));",
                "candidate = null;")),
        mutant(
            "watches: each write answers all polls",
            IDLE,
            Scenario.IDLE_WATCHERS,
            edit(
                POLLS,
                "for (var woken : takeConcernedAfter(checked)) {",
                "expire(waiting.takeAll()); for (var woken : takeConcernedAfter(checked)) {")));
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
