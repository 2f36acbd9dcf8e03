package io.pekkoraft.mutants;

import io.pekkoraft.lock.LockChaos;
import io.pekkoraft.lock.LockScenarios;
import io.pekkoraft.testkit.ApplyPaceScenarios;
import io.pekkoraft.testkit.DiskStateScenarios;
import io.pekkoraft.testkit.DivergenceScenarios;
import io.pekkoraft.testkit.GrowthScenarios;
import io.pekkoraft.testkit.HistoryScenarios;
import io.pekkoraft.testkit.LeaderActorScenarios;
import io.pekkoraft.testkit.NotificationChaos;
import io.pekkoraft.testkit.NotificationScenarios;
import io.pekkoraft.testkit.OutsideClientScenarios;
import io.pekkoraft.testkit.SlowHandlerScenarios;
import io.pekkoraft.testkit.TimerChaos;
import io.pekkoraft.testkit.TimerScenarios;
import io.pekkoraft.testkit.UpgradeScenarios;
import io.pekkoraft.testkit.VersionScenarios;
import io.pekkoraft.testkit.WatchChaos;
import io.pekkoraft.testkit.WatchScenarios;
import java.util.function.LongConsumer;

/** The scenarios that catch the mutants of the Raft library. */
@SuppressWarnings("ImmutableEnumChecker") // The scenarios have no state.
enum Scenario implements SeededScenario {
  CHAOS(200, Scenarios::chaos),
  SHORT_TIMEOUTS(100, Scenarios::shortTimeouts),
  OVERLAPPING_ELECTIONS(100, Scenarios::overlappingElections),
  WITHOUT_FAULTS(10, Scenarios::withoutFaults),
  ONE_WAY_LINK(10, Scenarios::oneWayLink),
  RESTARTED_LEADER(5, Scenarios::restartedLeader),
  ISOLATED_FOLLOWER(10, Scenarios::isolatedFollower),
  SHORT_OUTAGE(10, Scenarios::shortOutage),
  REPLICATING_AGAIN(10, Scenarios::replicatingAgain),
  REORDERED_MESSAGES(10, Scenarios::reorderedMessages),
  PAUSED_LEADER(10, PaperScenarios::pausedLeader),
  MINORITY(10, PaperScenarios::minority),
  LONG_LOG(20, PaperScenarios::longLog),
  CONFLICTING_TAIL(20, PaperScenarios::conflictingTail),
  OLD_TERM(20, PaperScenarios::oldTerm),
  LATE_ACKNOWLEDGEMENT(20, PaperScenarios::lateAcknowledgement),
  LOST_TAIL(20, PaperScenarios::lostTail),
  FIGURE_8(80, PaperScenarios::figure8),
  ISOLATED_READ(20, PaperScenarios::isolatedRead),
  READS(60, Scenarios::reads),
  EXPIRING_SESSIONS(100, ClientScenarios::expiringSessions),
  LATE_DUPLICATES(10, ClientScenarios::lateDuplicates),
  PIPELINED_COMMANDS(20, ClientScenarios::pipelinedCommands),
  READS_WITHOUT_LEADER(5, ClientScenarios::readsWithoutLeader),
  MONOTONIC_READS(10, ClientScenarios::monotonicReads),
  READS_OWN_WRITES(10, ClientScenarios::readsOwnWrites),
  EVICTED_SESSION(20, ClientScenarios::evictedSession),
  COMMANDS_WITHOUT_SESSION(100, ClientScenarios::commandsWithoutSession),
  REQUEST_VOTE(1, new UnitTests("core.raft.figure2.RequestVoteTest")),
  APPEND_ENTRIES(1, new UnitTests("core.raft.figure2.AppendEntriesTest")),
  ENTRY_OF_OLDER_TERM(1, new UnitTests("core.raft.figure2.LeaderRulesTest#figure8")),
  TERM_ON_STALLED_DISK(
      1, new UnitTests("core.raft.role.FollowerTest$Appends#replyWaitsForTheTerm")),
  VOTE_IN_SAME_TERM(1, new UnitTests("core.raft.role.CandidateTest$PreCandidates#keepsItsVote")),
  NEW_LEADER(1, new UnitTests("core.raft.role.LeaderTest$BecomingLeader#stampsItsNoOp")),
  READ_AT_NEW_LEADER(
      1, new UnitTests("core.raft.role.LeaderTest$BecomingLeader#readWaitsForTheNoOp")),
  REPLY_OF_OLDER_TERM(1, new UnitTests("core.raft.role.LeaderTest$WhileLeading#ignoresOldReplies")),
  REPLY_OF_NEWER_TERM(
      1, new UnitTests("core.raft.role.LeaderTest$SteppingDown#stepsDownOnARejection")),
  REPLACED_ENTRY(1, new UnitTests("core.raft.role.LeaderTest$SteppingDown#entryOfAnotherLeader")),
  STAGED_TRUNCATION(1, new UnitTests("core.raft.persistence.StagedEventsTest#keepsTheOrder")),
  REPLAYED_TRUNCATION(1, new UnitTests("core.raft.persistence.RecoveredStateTest")),
  FOLLOWER_READ(1, new UnitTests("core.raft.follower.FollowerReadsTest#waitsForTheReadIndex")),
  END_OF_LEASE(1, new UnitTests("core.raft.leader.LeaderReadsTest#answersDuringTheLease")),
  LEASE_PROMISE(1, new UnitTests("core.raft.peer.LeasePromiseTest#promisesTheLeadersLease")),
  PROMISE_ON_STALLED_DISK(1, new UnitTests("core.raft.peer.LeasePromiseTest#promiseIsDurable")),
  EXPIRED_SESSION(1, new UnitTests("core.raft.rules.session.SessionTableTest#staysExpired")),
  RESTORED_SESSION(1, new UnitTests("core.raft.rules.apply.SessionApplierTest#restored")),
  RESENT_COMMAND(1, new UnitTests("core.group.client.RaftClientActorTest$Retries#resends")),
  EXPIRY_AFTER_RESEND(
      1, new UnitTests("core.group.client.RaftClientActorTest$SessionExpiry#sentTwice")),
  UNANSWERED_COMMAND(1, new UnitTests("core.group.client.RaftClientActorTest$Results#unknown")),
  REFUSED_COMMAND(1, new UnitTests("core.group.client.RequestRetrierTest#noRetryAfterTimeout")),
  AT_MOST_ONCE(1, new UnitTests("core.group.client.RequestRetrierTest#once")),
  COMPACTION(1, new UnitTests("core.raft.peer.PeerSnapshotsTest$Taking#compactsWhenDurable")),
  SNAPSHOT_POSITION(
      1, new UnitTests("core.raft.peer.PeerSnapshotsTest$Taking#endsAtTheLastAppliedEntry")),
  SNAPSHOT_ON_STALLED_DISK(
      1,
      new UnitTests("core.raft.follower.SnapshotInstallerTest$Installing#acknowledgesWhenDurable")),
  ROUND_AFTER_SNAPSHOT(
      1, new UnitTests("core.raft.follower.SnapshotInstallerTest$Installing#roundsWait")),
  INSTALLED_SNAPSHOT(
      1, new UnitTests("core.raft.follower.SnapshotInstallerTest$Installing#installsAtomically")),
  DISCARDED_ENTRIES(
      1, new UnitTests("core.raft.leader.LeaderSnapshotsTest$Sending#beginsWithAProbe")),
  LOST_CHUNKS(1, new UnitTests("core.raft.rules.snapshot.SnapshotSenderTest#silentFollower")),
  TIMERS(20, TimerChaos::run),
  TIMER_RULES(1, new UnitTests("core.raft.rules.apply.TimerApplierTest")),
  ANNOUNCED_COMMIT(1, new UnitTests("core.raft.leader.AnnouncedCommitTest")),
  TIMER_WITH_NEW_SUBTYPE(
      1, new UnitTests("core.raft.leader.ReadabilityCheckTest#timerWithNewSubtype")),
  TIMER_IN_IDLE_GROUP(5, TimerScenarios::idleGroup),
  INSTANT_AND_JUMPS(2, TimerScenarios::instantFollowsWallClock),
  INSTANT_AND_DOWNTIME(2, TimerScenarios::instantAfterDowntime),
  FAILING_TIMER(1, TimerScenarios::failingCommand),
  ACTOR_FAILS_ON_PREFERRED(2, LeaderActorScenarios::failsOnPreferredLeader),
  ACTOR_FAILS_EVERYWHERE(2, LeaderActorScenarios::failsEverywhere),
  JUMPING_WALL_CLOCKS(5, TimerScenarios::jumpingWallClocks),
  FREQUENT_ELECTIONS(5, TimerScenarios::frequentElections),
  FREQUENT_RESTARTS(5, TimerScenarios::frequentRestarts),
  TIMER_IN_SNAPSHOTS(5, TimerScenarios::restartFromSnapshots),
  SUCCESSOR_WITH_LATER_CLOCK(5, TimerScenarios::successorWithLaterClock),
  TIMER_RESTARTED_UNDER_WAY(5, TimerScenarios::restartUnderWay),
  MANY_TIMERS(5, TimerScenarios::manyAtOnce),
  ROLLING_DEPLOYMENT(5, VersionScenarios::rollingDeployment),
  EARLY_ROLLBACK(5, VersionScenarios::rollbackBeforeRaise),
  OUTDATED_APPLIER(1, new UnitTests("core.raft.rules.apply.TimerApplierTest#outdated")),
  LEGACY_DELAY(1, new UnitTests("core.raft.rules.apply.TimerApplierTest#negativeDelay")),
  LARGE_REPLIES(1, new UnitTests("core.raft.rules.session.SessionTableTest#sizeExpiresNoSession")),
  TIMER_SERIALIZER_REMOVED(2, HistoryScenarios::serializerOfTimerRemoved),
  NOTIFICATION_SERIALIZER_ADDED(2, HistoryScenarios::serializerOfNotificationAdded),
  TIMER_SERIALIZER_ADDED(2, HistoryScenarios::serializerOfTimerAdded),
  VERSION_DROPPED(2, HistoryScenarios::versionDroppedAfterRaise),
  RELEASE_SKIPPED(2, HistoryScenarios::releaseSkippedByOnePeer),
  VERSION_IN_EFFECT_DROPPED(5, HistoryScenarios::versionInEffectDropped),
  NEWER_SNAPSHOT(5, VersionScenarios::rollbackWithNewerSnapshot),
  OUTDATED_VOTER(5, VersionScenarios::outdatedNewVoter),
  ROLLING_UPGRADE(2, UpgradeScenarios::rollingUpgrade),
  FORMAT_OF_NEW_GROUP(2, UpgradeScenarios::newGroup),
  OLD_NEWCOMER(2, UpgradeScenarios::oldNewcomer),
  VERSION_OF_NEW_GROUP(5, VersionScenarios::newGroup),
  LEADER_WITHOUT_REPLIES(10, SteppingDownScenarios::leaderWithoutReplies),
  FAILED_TRANSFER(10, SteppingDownScenarios::failedTransfer),
  TRANSFER(10, SteppingDownScenarios::transfer),
  LATE_REPLIES(20, SteppingDownScenarios::lateReplies),
  DUPLICATE_REPLIES(20, SteppingDownScenarios::duplicateReplies),
  LEASE(20, SteppingDownScenarios::lease),
  RENEWED_LEASE(40, SteppingDownScenarios::renewedLease),
  LEASE_DURING_TRANSFER(20, SteppingDownScenarios::leaseDuringTransfer),
  PREFERRED_LEADER_ISOLATED(10, LeadershipScenarios::preferredLeaderIsolated),
  REPLIES_BEFORE_TRANSFER(10, LeadershipScenarios::repliesBeforeTransfer),
  STALLED_DISK(20, LeadershipScenarios::stalledDisk),
  SNAPSHOTS(100, SnapshotScenarios::snapshots),
  SNAPSHOT_FILES(1, new UnitTests("core.raft.persistence.SnapshotWriterTest")),
  SHARED_MEMORY(1, new UnitTests("core.raft.peer.SharedMemoryTest")),
  STAGGERED_SNAPSHOTS(1, new UnitTests("core.raft.peer.StaggeredSnapshotsTest")),
  ROUND_TRIP(1, new UnitTests("core.common.digest.RoundTripTest")),
  ORDER_OF_SETS(1, new UnitTests("core.common.digest.RoundTripTest#unmodifiableViews")),
  STORED_VALUES(1, new UnitTests("core.common.jackson.StoredValuesTest")),
  REUSED_PARSER(1, new UnitTests("core.common.jackson.CborStreamsTest")),
  OWN_PEER_READS(1, new UnitTests("core.raft.follower.OwnPeerReadsTest")),
  LEADER_READS(1, new UnitTests("core.raft.leader.LeaderReadsTest")),
  REQUEST_BATCH(1, new UnitTests("core.raft.leader.RequestBatchTest")),
  SEALED_TYPE(1, new UnitTests("core.common.digest.RoundTripTest#sealedType")),
  CHANGED_ORDER(1, new UnitTests("core.common.digest.RoundTripTest#changedOrder")),
  ROUND_TRIP_SCHEDULE(1, new UnitTests("core.raft.feature.roundtrip.StateRoundTripsTest")),
  JOURNAL_PAGE(1, new UnitTests("core.raft.persistence.PageReaderTest")),
  SNAPSHOT_OVER_CONFLICT(20, SnapshotScenarios::snapshotOverConflict),
  SNAPSHOT_UNDER_LOAD(10, SnapshotScenarios::snapshotUnderLoad),
  CRASHED_FOLLOWER(10, SnapshotScenarios::crashedFollower),
  SLOW_DISKS(10, SnapshotScenarios::slowDisks),
  RESTARTED_FROM_SNAPSHOTS(10, SnapshotScenarios::restartedFromSnapshots),
  UNUSED_SESSION(
      1,
      new UnitTests(
          "core.group.client.RaftClientActorTest$SessionExpiry#pausesAfterUnusedSession")),
  MISMATCH_REPORT(1, new UnitTests("core.raft.peer.IncarnationTest#configurationOfADeposedLeader")),
  AWAITED_SNAPSHOT(1, new UnitTests("core.raft.follower.SnapshotInstallerTest$Receiving#isBehind")),
  INTERRUPTED_SEGMENT_STARTS(1, new UnitTests("core.raft.wal.JournalCrashTest#interruptedStarts")),
  LOCK_CHAOS(10, LockChaos::run),
  FAIR_QUEUE(2, LockScenarios::fairQueue),
  CUT_OFF_HOLDER(2, LockScenarios::cutOffHolder),
  PAUSED_HOLDER(5, LockScenarios::pausedHolder),
  UNRENEWED_GRANT(2, LockScenarios::unrenewedGrant),
  WITHDRAWALS(2, LockScenarios::withdrawals),
  FINISHED_JOBS(1, LockScenarios::finishedJobs),
  IMPATIENT_CALLERS(1, LockScenarios::impatientCallers),
  ABANDONED_JOBS(1, LockScenarios::abandonedJobs),
  CLOSING_HOLDERS(1, LockScenarios::closingHolders),
  SECRET_OF_CLAIM(1, new UnitTests("io.pekkoraft.lock.LockMachineTest#secretOfClaim")),
  FLOOD_OF_LOCKS(1, seed -> LockScenarios.flood(seed, 5000)),
  GROUP_AFTER_DELETION(1, new UnitTests("core.raft.identity.GroupFormationTest#afterDeletion")),
  PUBLISHING(1, new UnitTests("core.raft.rules.apply.PublishingTest")),
  SUBSCRIBERS(100, NotificationChaos::run),
  BROKEN_CONNECTIONS(5, OutsideClientScenarios::brokenConnections),
  ALL_ADDRESSES_CHANGE(5, OutsideClientScenarios::allAddressesChange),
  WATCHERS_WITHOUT_MEMORY(1, OutsideClientScenarios::watchersCatchUpWithoutMemory),
  SEED_NEVER_RETURNS(2, OutsideClientScenarios::seedNeverReturns),
  CLIENT_CONNECTIONS(1, new UnitTests("core.transport.outside.GroupConnectionsTest")),
  ADDRESS_BOOK(1, new UnitTests("core.transport.node.AddressBookTest")),
  CHANGED_ADDRESS(1, new UnitTests("core.transport.PeerAddressesTest#changedAddress")),
  FOLLOWED_ADDRESS(1, new UnitTests("core.transport.PeerAddressesTest#followsMembers")),
  SERVED_WHILE_BUSY(1, new UnitTests("core.transport.outside.ServedConnectionTest#busy")),
  SERVED_GROUPS(1, new UnitTests("core.transport.outside.ServedConnectionTest#otherGroups")),
  SERVED_REQUESTS(1, new UnitTests("core.transport.outside.ServedConnectionTest#adminRequests")),
  SERVED_CLASSES(1, new UnitTests("core.transport.outside.ServedConnectionTest#deserialization")),
  UNREAD_REPLIES(1, new UnitTests("core.transport.outside.ServedConnectionTest#neverReads")),
  REQUEST_LISTS(1, new UnitTests("core.transport.request.RequestListsTest")),
  UNKNOWN_FIELDS(1, new UnitTests("core.transport.outside.ServedConnectionTest#unknownFields")),
  DISK_MAP(1, new UnitTests("core.common.disk.LayeredMapTest#model")),
  DISK_STATE_GROWTH(3, DiskStateScenarios::growthAndRestart),
  STORE_AHEAD(8, DiskStateScenarios::storeAheadOfSnapshot),
  LOST_STORE(2, DiskStateScenarios::lostStore),
  CORRUPT_STORE(2, DiskStateScenarios::corruptStore),
  CORRUPT_EXPORT(1, DiskStateScenarios::corruptExport),
  LOST_SNAPSHOT_FILE(2, DiskStateScenarios::lostSnapshotFile),
  NEARLY_FULL_STORES(1, DiskStateScenarios::nearlyFullDisks),
  TRANSFER_WITHOUT_ROOM(2, DiskStateScenarios::transferWithoutRoom),
  FOLLOWER_NEEDS_EXPORT(2, DiskStateScenarios::laggingFollower),
  WATCHERS(40, WatchChaos::run),
  WATCHED_KEYS(1, WatchScenarios::selection),
  IDLE_WATCHERS(1, WatchScenarios::thousandIdleWatchers),
  IDLE_AMONG_MANY_KEYS(1, WatchScenarios::idleAmongManyKeys),
  WATCHER_OVERRUN(1, WatchScenarios::overrun),
  WATCHER_LOSSES(1, WatchScenarios::lostValues),
  WATCHER_BIG_DELETE(1, WatchScenarios::bigDelete),
  WATCHER_BEFORE_FINALIZATION(1, WatchScenarios::beforeFinalization),
  LATE_PAGE(3, NotificationScenarios::lateReply),
  SUBSCRIBER_AND_REPLAY(3, NotificationScenarios::replay),
  SUBSCRIBER_AT_LEADER(3, NotificationScenarios::followsTheLeader),
  SUBSCRIBER_AT_OLD_LEADER(3, NotificationScenarios::leaderIsCutOff),
  SUBSCRIBER_AND_RESTARTS(3, NotificationScenarios::restartFromSnapshots),
  SUBSCRIBER_OF_OTHER_GROUP(3, NotificationScenarios::otherGroup),
  SNAPSHOT_UNDER_SUBSCRIBER(3, NotificationScenarios::snapshotUnderSubscriber),
  VALUES_ON_ONE_PEER(5, NotificationScenarios::onePeerHasTheValues),
  JOB_AFTER_REPLAY(3, LeaderActorScenarios::startsAfterReplay),
  JOB_WITHOUT_QUORUM(3, LeaderActorScenarios::lostQuorum),
  JOB_WITH_FAILED_ENTRY(3, LeaderActorScenarios::cannotApply),
  REPLACED_PEERS(20, MembershipScenarios::replacedPeers),
  CHANGE_IN_MINORITY(20, MembershipScenarios::changeInMinority),
  CHANGE_AFTER_ELECTION(20, MembershipScenarios::changeAfterElection),
  LEARNERS(10, MembershipScenarios::learners),
  REMOVED_LEADER(10, MembershipScenarios::removedLeader),
  UNKNOWN_CANDIDATE(20, MembershipScenarios::unknownCandidate),
  LOST_DISK(20, MembershipScenarios::lostDisk),
  FOUNDERS_LOSE_DISKS(8, GrowthScenarios::foundersLoseDisks),
  DUPLICATE_GROUP(1, new UnitTests("core.raft.identity.DuplicateGroupTest")),
  OTHER_GROUP(10, MembershipScenarios::otherGroup),
  REMOVAL_NOTICE(10, MembershipScenarios::removalNotice),
  UNREACHABLE_VOTER(10, MembershipScenarios::unreachableVoter),
  LEARNER_WITHOUT_DISK(10, MembershipScenarios::learnerWithoutDisk),
  OUTVOTED_LEADER(3, DivergenceScenarios::outvotedLeader),
  DIVERGENCE_UNDER_LOAD(1, DivergenceScenarios::underLoad),
  RIGHT_MINORITY(3, DivergenceScenarios::rightMinority),
  NO_MAJORITY(3, DivergenceScenarios::noMajority),
  UNSAVED_QUARANTINE(3, DivergenceScenarios::quarantineWithoutSnapshot),
  CHANGED_HANDLER(3, DivergenceScenarios::changedHandlerOnAllPeers),
  ONE_CHANGED_HANDLER(3, DivergenceScenarios::changedHandlerOnOnePeer),
  LOST_END(10, RepairScenarios::lostEnd),
  FORGOTTEN_TERM(10, RepairScenarios::forgottenTerm),
  CRASH_DURING_REPAIR(10, RepairScenarios::crashDuringRepair),
  REPAIR_WHILE_IDLE(10, RepairScenarios::idleGroup),
  ONLY_LOG_WITHOUT_STATE(10, RepairScenarios::onlyLogWithoutState),
  LOST_SNAPSHOT_OF_NEW_PEER(10, RepairScenarios::lostSnapshotOfNewPeer),
  BLOCKED_HANDLER(1, SlowHandlerScenarios::blockedForAMinute),
  BLOCKED_FOLLOWER(1, SlowHandlerScenarios::blockedFollowerBoundsItsLog),
  COLLECTING_WITHOUT_LEADER(3, ApplyPaceScenarios::leaderFallsSilent),
  READ_WHILE_COLLECTING(3, ApplyPaceScenarios::readArrives),
  SNAPSHOT_DURING_BATCH(3, SlowHandlerScenarios::snapshotDuringBatch),
  CRASH_WITH_BACKLOG(20, SlowHandlerScenarios::crashWithBackloggedFollower),
  TRANSFER_WITH_BACKLOG(3, SlowHandlerScenarios::transferWithBackloggedFollower),
  ELECTED_WITH_BACKLOG(3, SlowHandlerScenarios::onlyBackloggedFollowerCanWin),
  LOST_SNAPSHOTS(10, RepairScenarios::lostSnapshots);

  private final int seeds;
  private final LongConsumer scenario;

  Scenario(int seeds, LongConsumer scenario) {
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
