package io.pekkoraft.mutants;

import io.pekkoraft.internal.recovery.archive.ArchiveSimulation;
import io.pekkoraft.internal.store.replica.StoreStories;
import io.pekkoraft.internal.store.writer.FencingStories;
import io.pekkoraft.lock.LockChaos;
import io.pekkoraft.lock.LockStories;
import io.pekkoraft.testkit.ArchiveStories;
import io.pekkoraft.testkit.CustomerViewChaos;
import io.pekkoraft.testkit.CustomerViewStories;
import io.pekkoraft.testkit.DisasterStories;
import io.pekkoraft.testkit.DowningStories;
import io.pekkoraft.testkit.FoundingStories;
import io.pekkoraft.testkit.HistoryStories;
import io.pekkoraft.testkit.JournalStories;
import io.pekkoraft.testkit.LeaderActorStories;
import io.pekkoraft.testkit.LedgerChaos;
import io.pekkoraft.testkit.LedgerStories;
import io.pekkoraft.testkit.LocalReadStories;
import io.pekkoraft.testkit.NotificationChaos;
import io.pekkoraft.testkit.NotificationStories;
import io.pekkoraft.testkit.RecoveryStories;
import io.pekkoraft.testkit.RepairCommandStories;
import io.pekkoraft.testkit.ShelfLoad;
import io.pekkoraft.testkit.StopStories;
import io.pekkoraft.testkit.TimerChaos;
import io.pekkoraft.testkit.TimerStories;
import io.pekkoraft.testkit.UpkeepStories;
import io.pekkoraft.testkit.VersionStories;
import io.pekkoraft.testkit.ViewMaintenanceStories;
import io.pekkoraft.testkit.ViewStories;
import java.time.Duration;
import java.util.function.LongConsumer;
import java.util.function.LongFunction;

/**
 * A test scenario: the events and faults of a simulated cluster, or a class of {@link UnitTests}.
 * {@link #apply} runs the story with one seed. It returns the message of the violated rule, or null
 * if the story passes.
 *
 * <p>Each mutant has a class loader that defines its own {@code Story} class. {@link StoryRunner}
 * therefore calls a story through {@link LongFunction}, which all class loaders share.
 */
enum Story implements LongFunction<String> {
  CHAOS(200, Stories::chaos),
  SHORT_TIMEOUTS(100, Stories::shortTimeouts),
  OVERLAPPING_ELECTIONS(100, Stories::overlappingElections),
  WITHOUT_FAULTS(10, Stories::withoutFaults),
  ONE_WAY_LINK(10, Stories::oneWayLink),
  RESTARTED_LEADER(5, Stories::restartedLeader),
  ISOLATED_FOLLOWER(10, Stories::isolatedFollower),
  SHORT_OUTAGE(10, Stories::shortOutage),
  REPLICATING_AGAIN(10, Stories::replicatingAgain),
  REORDERED_MESSAGES(10, Stories::reorderedMessages),
  PAUSED_LEADER(10, PaperStories::pausedLeader),
  MINORITY(10, PaperStories::minority),
  LONG_LOG(20, PaperStories::longLog),
  CONFLICTING_TAIL(20, PaperStories::conflictingTail),
  OLD_TERM(20, PaperStories::oldTerm),
  LATE_ACKNOWLEDGEMENT(20, PaperStories::lateAcknowledgement),
  LOST_TAIL(20, PaperStories::lostTail),
  FIGURE_8(80, PaperStories::figure8),
  ISOLATED_READ(20, PaperStories::isolatedRead),
  READS(60, Stories::reads),
  EXPIRING_SESSIONS(100, ClientStories::expiringSessions),
  LATE_DUPLICATES(10, ClientStories::lateDuplicates),
  PIPELINED_COMMANDS(20, ClientStories::pipelinedCommands),
  READS_WITHOUT_LEADER(5, ClientStories::readsWithoutLeader),
  MONOTONIC_READS(10, ClientStories::monotonicReads),
  READS_OWN_WRITES(10, ClientStories::readsOwnWrites),
  EVICTED_SESSION(20, ClientStories::evictedSession),
  COMMANDS_WITHOUT_SESSION(100, ClientStories::commandsWithoutSession),
  TIMERS(20, TimerChaos::run),
  TIMER_RULES(1, new UnitTests("core.raft.rules.apply.TimerApplierTest")),
  VIEW_WAITS(1, new UnitTests("projection.view.ViewWaitTest")),
  VIEW_WAITS_IN_ONE_GROUP(1, new UnitTests("projection.view.ViewWaitInOneGroupTest")),
  HELD_WAITS(1, new UnitTests("store.writer.HeldWaitsTest")),
  COLLECTION_DELAY(1, new UnitTests("projection.runtime.CollectionDelayTest")),
  COLLECTING_VIEW(1, ViewStories::collecting),
  BACKLOGS(1, new UnitTests("store.schema.BacklogsTest")),
  TIMER_IN_IDLE_GROUP(5, TimerStories::idleGroup),
  INSTANT_AND_JUMPS(2, TimerStories::instantFollowsWallClock),
  INSTANT_AND_DOWNTIME(2, TimerStories::instantAfterDowntime),
  FAILING_TIMER(1, TimerStories::failingCommand),
  ACTOR_FAILS_ON_PREFERRED(2, LeaderActorStories::failsOnPreferredLeader),
  ACTOR_FAILS_EVERYWHERE(2, LeaderActorStories::failsEverywhere),
  JUMPING_WALL_CLOCKS(5, TimerStories::jumpingWallClocks),
  FREQUENT_ELECTIONS(5, TimerStories::frequentElections),
  FREQUENT_RESTARTS(5, TimerStories::frequentRestarts),
  TIMER_IN_SNAPSHOTS(5, TimerStories::restartFromSnapshots),
  SUCCESSOR_WITH_LATER_CLOCK(5, TimerStories::successorWithLaterClock),
  TIMER_RESTARTED_UNDER_WAY(5, TimerStories::restartUnderWay),
  MANY_TIMERS(5, TimerStories::manyAtOnce),
  ROLLING_DEPLOYMENT(5, VersionStories::rollingDeployment),
  EARLY_ROLLBACK(5, VersionStories::rollbackBeforeRaise),
  OUTDATED_APPLIER(1, new UnitTests("core.raft.rules.apply.TimerApplierTest#outdated")),
  LEGACY_DELAY(1, new UnitTests("core.raft.rules.apply.TimerApplierTest#negativeDelay")),
  LARGE_REPLIES(1, new UnitTests("core.raft.rules.session.SessionTableTest#sizeExpiresNoSession")),
  NOTIFICATION_SERIALIZER_ADDED(2, HistoryStories::serializerOfNotificationAdded),
  TIMER_SERIALIZER_ADDED(2, HistoryStories::serializerOfTimerAdded),
  VERSION_DROPPED(2, HistoryStories::versionDroppedAfterRaise),
  RELEASE_SKIPPED(2, HistoryStories::releaseSkippedByOnePeer),
  VERSION_IN_EFFECT_DROPPED(5, HistoryStories::versionInEffectDropped),
  NEWER_SNAPSHOT(5, VersionStories::rollbackWithNewerSnapshot),
  OUTDATED_VOTER(5, VersionStories::outdatedNewVoter),
  VERSION_OF_NEW_GROUP(5, VersionStories::newGroup),
  LEADER_WITHOUT_REPLIES(10, SteppingDownStories::leaderWithoutReplies),
  FAILED_TRANSFER(10, SteppingDownStories::failedTransfer),
  TRANSFER(10, SteppingDownStories::transfer),
  LATE_REPLIES(20, SteppingDownStories::lateReplies),
  DUPLICATE_REPLIES(20, SteppingDownStories::duplicateReplies),
  LEASE(20, SteppingDownStories::lease),
  RENEWED_LEASE(40, SteppingDownStories::renewedLease),
  LEASE_DURING_TRANSFER(20, SteppingDownStories::leaseDuringTransfer),
  PREFERRED_LEADER_ISOLATED(10, LeadershipStories::preferredLeaderIsolated),
  REPLIES_BEFORE_TRANSFER(10, LeadershipStories::repliesBeforeTransfer),
  STALLED_DISK(20, LeadershipStories::stalledDisk),
  SNAPSHOTS(100, SnapshotStories::snapshots),
  SNAPSHOT_FILES(1, new UnitTests("core.raft.persistence.SnapshotWriterTest")),
  SHARED_MEMORY(1, new UnitTests("core.raft.peer.SharedMemoryTest")),
  STAGGERED_SNAPSHOTS(1, new UnitTests("core.raft.peer.StaggeredSnapshotsTest")),
  ROUND_TRIP(1, new UnitTests("core.common.digest.RoundTripTest")),
  ORDER_OF_SETS(1, new UnitTests("core.common.digest.RoundTripTest#unmodifiableViews")),
  SEALED_TYPE(1, new UnitTests("core.common.digest.RoundTripTest#sealedType")),
  CHANGED_ORDER(1, new UnitTests("core.common.digest.RoundTripTest#changedOrder")),
  ROUND_TRIP_SCHEDULE(1, new UnitTests("core.raft.feature.roundtrip.StateRoundTripsTest")),
  RETAINED_ENTRIES(100, SnapshotStories::retainedEntries),
  SNAPSHOT_OVER_CONFLICT(20, SnapshotStories::snapshotOverConflict),
  SNAPSHOT_UNDER_LOAD(10, SnapshotStories::snapshotUnderLoad),
  CRASHED_FOLLOWER(10, SnapshotStories::crashedFollower),
  SLOW_DISKS(10, SnapshotStories::slowDisks),
  RESTARTED_FROM_SNAPSHOTS(10, SnapshotStories::restartedFromSnapshots),
  OUTDATED_WRITERS(5, StoreStories::outdatedWriters),
  CRASHES_AFTER_CHECKPOINTS(20, StoreStories::crashesAfterCheckpoints),
  LOST_STORES(5, StoreStories::lostStores),
  LONG_COPY(3, StoreStories::longCopy),
  MOVING_OFFER(3, StoreStories::movingOffer),
  CRASH_AFTER_COPY(10, StoreStories::crashAfterCopy),
  COPIES(1, new UnitTests("store.transfer.CopyTest")),
  REPLICA_FILES(1, new UnitTests("store.replica.ReplicaCopyTest")),

  NODE_STORE(1, new UnitTests("store.replica.NodeStoreTest")),
  WRITER(1, new UnitTests("store.writer.EventWriterTest")),
  FENCING(1, new UnitTests("store.writer.FencingTest")),
  EVICTED_NODES(10, FencingStories::chaos),
  WATERMARK(1, new UnitTests("store.writer.WatermarkTest")),
  CLOCK(1, new UnitTests("core.common.clock.ClusterClockTest")),
  TIME(1, new UnitTests("store.writer.TimeTest")),
  SUBSCRIPTIONS(1, new UnitTests("store.writer.SubscriptionsTest")),
  LIVE_QUERIES(1, new UnitTests("store.reader.LiveQueriesTest")),
  CONCURRENT_FETCH(1, new UnitTests("store.reader.LiveQueriesTest#concurrentFetch")),
  READERS(1, new UnitTests("store.reader.ReadersTest")),
  ACTORS(5, JournalStories::withoutFaults),
  LOST_REPLIES(5, JournalStories::lostReplies),
  SKEWED_CLOCKS(10, JournalStories::skewedClocks),
  PARTITIONS(1, new UnitTests("projection.runtime.KnownOffsetsTest")),
  INTAKE(1, new UnitTests("projection.runtime.IntakeTest")),
  RIVAL_INSTANCES(10, ViewStories::rivals),
  SKIPPING_RIVALS(5, ViewStories::skippingRivals),
  UNREADABLE_EVENT(3, ViewStories::unreadableEvent),
  SKIP_LIST(1, new UnitTests("projection.rules.SkipRulesTest")),
  RECOVERY_RULE(1, new UnitTests("projection.runtime.RecoveryRuleTest")),
  LOST_COMMIT_REPLY(5, ViewStories::lostReply),
  SOURCE_ORDER(1, new UnitTests("projection.runtime.SourceOrderTest")),
  ENTITY_TYPES(1, new UnitTests("projection.rules.EntityTypeRulesTest")),
  SEVERAL_FEEDS(1, new UnitTests("store.reader.ReadersTest#severalFeeds")),
  SLICE_HANDOVER(1, new UnitTests("projection.rules.SliceHandoverTest")),
  OWN_SLICES(1, new UnitTests("store.plugin.query.OwnSlicesTest")),
  MISSED_REBUILD(10, ViewStories::missedRebuild),
  SLOW_INSTANCE(5, ViewStories::slowInstance),
  NEW_INDEX(10, ViewStories::newIndex),
  FAILED_INDEX(1, ViewMaintenanceStories::failedIndex),
  FAILED_BACKFILL(1, ViewMaintenanceStories::failedBackfill),
  FAILED_INDEX_RULES(1, new UnitTests("projection.rules.FailedIndexTest")),
  RETIRED_INSTANCE(1, ViewMaintenanceStories::retiredInstance),
  RETIREMENT_RULES(1, new UnitTests("projection.rules.RetireInstanceTest")),
  OVERLAPPING_RANGES(5, ShelfLoad::overlappingRanges),
  LARGE_CHANGES(10, ShelfLoad::largeChanges),
  LOCAL_READS(1, new UnitTests("projection.view.LocalReadsTest")),
  WAITING_READERS(1, LocalReadStories::waitingReaders),
  WITHOUT_USABLE_REPLICA(1, LocalReadStories::withoutUsableReplica),
  ROW_BUFFER(1, new UnitTests("projection.view.RowBufferTest")),
  VIEW_CHANGE(1, new UnitTests("projection.rules.ViewChangeTest")),
  EMPTY_RANGES(1, new UnitTests("store.rocksdb.EmptyRangesTest")),
  VIEW_WITH_SLOW_CLOCK(5, ViewStories::skewedClocks),
  GENERATIONS(1, new UnitTests("projection.rules.GenerationsTest")),
  REBUILD_RULES(1, new UnitTests("projection.state.RebuildRulesTest")),
  SWITCHOVER(1, new UnitTests("projection.view.SwitchoverTest")),
  LEDGERS(12, seed -> LedgerChaos.run(seed)),
  SECOND_RELEASE(5, LedgerStories::secondRelease),
  CUSTOMER_VIEWS(5, seed -> CustomerViewChaos.run(seed)),
  BACKLOG_OF_TWO_TYPES(12, CustomerViewStories::backlogOfTwoTypes),
  PARTLY_REJECTED_VIEW(2, CustomerViewStories::partlyRejectedView),
  VIEWS_AFTER_ERASURE(2, CustomerViewStories::viewsAfterErasure),
  SKIPPED_LAST_EVENT(2, CustomerViewStories::skippedLastEvent),
  ERASURE_DURING_ROLLOUT(2, CustomerViewStories::erasureDuringRollout),
  WAITS_BEHIND_LOST_EVENTS(2, CustomerViewStories::waitsBehindLostEvents),
  LAGGING_SURVIVOR(3, RecoveryStories::laggingSurvivor),
  UNEQUAL_SURVIVORS(3, RecoveryStories::unequalSurvivors),
  OUTDATED_RECOVERY_PLAN(1, RecoveryStories::outdatedPlan),
  MOVE_WITHOUT_QUORUM(1, RecoveryStories::moveWithoutQuorum),
  RESTARTED_MOVE_TARGET(1, RecoveryStories::restartedMoveTarget),
  JOURNAL_OF_MOVE_TARGET(1, new UnitTests("cluster.placement.node.RecoveredGroupCheckTest")),
  OUTDATED_REPLICAS(1, new UnitTests("cluster.placement.OutdatedReplicasTest")),
  DEPOSED_SURVIVOR(1, RecoveryStories::deposedSurvivor),
  COMMITTED_BATCHES(1, new UnitTests("store.writer.LastCommittedWriteTest")),
  FOUNDER_IS_LOST(1, RecoveryStories::founderIsLost),
  ALL_SEEDS_ARE_EMPTIED(1, RecoveryStories::allSeedsAreEmptied),
  LOST_NODES_RETURN(2, RecoveryStories::lostNodesReturn),
  WRITTEN_AFTER_PREVIEW(1, RepairCommandStories::writtenMeanwhile),
  SNAPSHOT_OF_REPLACED_EVENT(1, RepairCommandStories::lateSnapshot),
  LOST_REPLY_OF_REPAIR(1, new UnitTests("store.client.WriterClientTest#conflictOfRepair")),
  PARTLY_REJECTED_CLEANUP(1, new UnitTests("ops.repair.ConsequencesTest#partlyRejected")),
  LATE_CONFLICT_OF_CLEANUP(1, new UnitTests("ops.repair.ConsequencesTest")),
  NEEDED_SNAPSHOT(1, RepairCommandStories::neededSnapshot),
  UNREAD_DAMAGE(3, UpkeepStories::flippedBit),
  DIVERGENCE(1, UpkeepStories::divergence),
  BUSY_SCRUB(3, UpkeepStories::busyScrub),
  LAST_COPIES(1, UpkeepStories::lastCopies),
  QUARANTINE_WATCH(1, new UnitTests("store.scrub.QuarantineWatchTest")),
  FOLLOWER_IS_DOWN(1, UpkeepStories::followerIsDown),
  ERASED_CHECKPOINTS(1, UpkeepStories::checkpoints),
  OPEN_VIEW(1, UpkeepStories::openView),
  ABANDONED_COPY(1, UpkeepStories::abandonedCopy),
  LATE_COPY(1, UpkeepStories::lateCopy),
  MOVED_REPLICA(1, UpkeepStories::movedReplica),
  REQUEST_AND_COPY(1, UpkeepStories::requestAndCopy),
  REQUEST_AND_ABANDONED_CHECKPOINT(1, UpkeepStories::requestAndAbandonedCheckpoint),
  REQUEST_AND_ABANDONED_COPY(1, UpkeepStories::requestAndAbandonedCopy),
  LONG_PAUSE(2, LedgerStories::longPause),
  ENTITY_REPAIR(1, new UnitTests("store.schema.RepairRulesTest")),
  FEEDS(1, new UnitTests("store.schema.FeedScanTest")),
  MISSING_DATA(1, new UnitTests("store.schema.MissingDataTest")),
  GROUP_REWRITE(1, new UnitTests("recovery.backup.GroupRewriteTest")),
  REGROUPING(1, new UnitTests("store.schema.RegroupingTest")),
  VOTES(1, new UnitTests("store.scrub.ComparisonTest")),
  HELD_EVENTS(1, new UnitTests("store.schema.HeldEventsTest")),
  REMOVALS(1, new UnitTests("store.schema.RemovalTest")),
  SOURCE_STARTS(1, new UnitTests("projection.view.SourceStartsTest")),
  ERASURE_WAITS(1, new UnitTests("ops.erasure.ProjectionWaitTest")),
  REBUILD_AFTER_REMOVALS(2, LedgerStories::rebuildAfterDeletedEntities),
  SWEEPER(1, new UnitTests("store.writer.SweeperTest")),
  REQUESTS(1, new UnitTests("store.schema.RequestRulesTest")),
  BACKUP_FILES(1, new UnitTests("recovery.backup.EventGroupFilesTest")),
  RESTORED_FILES(1, new UnitTests("recovery.backup.StagedGroupsTest")),
  BACKUP_CUT(1, new UnitTests("recovery.backup.ConsistentCutTest")),
  ARCHIVE(6, seed -> ArchiveSimulation.run(seed, 3, Duration.ofHours(2))),
  ARCHIVE_LOCATION(1, new UnitTests("recovery.archive.ArchiveLocationTest")),
  STANDBY(1, new UnitTests("recovery.archive.StandbyTest")),
  ABANDONED_PROMOTION(1, new UnitTests("recovery.archive.AbandonedPromotionTest")),
  PROMOTION(1, new UnitTests("recovery.archive.PromotionTest")),
  MACHINE_SETS(1, new UnitTests("recovery.archive.ArchivedMachinesTest")),
  LOCAL_RESTORE(1, new UnitTests("recovery.archive.LocalRestoreTest")),
  ARCHIVE_REQUESTS(1, new UnitTests("recovery.archive.ArchiverRequestsTest")),
  FORCED_FAILOVER(3, DisasterStories::forcedFailover),
  REOPENED_CLUSTER(1, DisasterStories::reopenedCluster),
  SECOND_FAILOVER(1, DisasterStories::abandonedFailover),
  FAILOVER_AFTER_ERASURE(2, DisasterStories::erasureBeforeFailover),
  RESTORE_INTO_OTHER_GROUPS(2, DisasterStories::restoreIntoOtherGroups),
  SUCCESSOR_WITH_SLOW_CLOCKS(1, DisasterStories::successorWithSlowClocks),
  BUSY_MACHINE_GROUP(3, DisasterStories::busyMachineGroup),
  ARCHIVE_FAILOVER(2, ArchiveStories::failover),
  ARCHIVE_EXPIRY(1, ArchiveStories::expiry),
  CLOSURE(1, new UnitTests("recovery.archive.DurableWriteGateTest")),
  STOP_ATTEMPT(1, new UnitTests("recovery.archive.StopAttemptTest")),
  ABSENT_AT_CLOSING(3, StopStories::absentNode),
  CLOSED_MACHINE(1, StopStories::machine),
  ARCHIVE_TIMES(1, new UnitTests("recovery.archive.ArchiveTimeTest")),
  DRILL(1, new UnitTests("recovery.archive.DrillTest")),
  MOVE_STEPS(1, new UnitTests("cluster.placement.driver.ReplicaMoveTest")),
  MOVE_PLANS(1, new UnitTests("cluster.placement.plan.MovePlannerTest")),
  FOUNDING_STEPS(1, new UnitTests("cluster.placement.cluster.ClusterFounderTest")),
  RESTARTED_MAJORITY(2, FoundingStories::majorityRestarts),
  NEW_MEMBER(2, FoundingStories::newMemberWrites),

  UNUSED_SESSION(
      1,
      new UnitTests(
          "core.group.client.RaftClientActorTest$SessionExpiry#pausesAfterUnusedSession")),
  MISMATCH_REPORT(1, new UnitTests("core.raft.peer.IncarnationTest#configurationOfADeposedLeader")),
  AWAITED_SNAPSHOT(1, new UnitTests("core.raft.follower.SnapshotInstallerTest$Receiving#isBehind")),
  INTERRUPTED_SEGMENT_STARTS(1, new UnitTests("core.raft.wal.JournalCrashTest#interruptedStarts")),
  COPY_AFTER_PARTITION(1, new UnitTests("store.transfer.CopyTest#partition")),
  LOSSY_COPY_SOURCE(1, new UnitTests("store.transfer.CopyTest#sourceIsBehindAndLosesRequests")),
  SILENT_COPY_SOURCE(1, new UnitTests("store.transfer.CopyTest#sourceIsSilent")),
  TURN_OF_OTHER_SOURCE(1, new UnitTests("store.transfer.CopyTest#turnPassesToOtherSource")),
  COPY_TIMEOUTS(1, new UnitTests("store.transfer.ReplyTimeoutTest")),
  OVERLAPPING_WRITES(1, new UnitTests("recovery.archive.SegmentBuilderTest")),
  TWO_FIRST_TABLES(1, seed -> FoundingStories.twoFirstTables(seed, "a", "b", 1)),

  LOCK_CHAOS(10, LockChaos::run),
  FAIR_QUEUE(2, LockStories::fairQueue),
  CUT_OFF_HOLDER(2, LockStories::cutOffHolder),
  PAUSED_HOLDER(5, LockStories::pausedHolder),
  UNRENEWED_GRANT(2, LockStories::unrenewedGrant),
  WITHDRAWALS(2, LockStories::withdrawals),
  FINISHED_JOBS(1, LockStories::finishedJobs),
  IMPATIENT_CALLERS(1, LockStories::impatientCallers),
  ABANDONED_JOBS(1, LockStories::abandonedJobs),
  CLOSING_HOLDERS(1, LockStories::closingHolders),
  FLOOD_OF_LOCKS(1, seed -> LockStories.flood(seed, 5000)),
  GROUP_AFTER_DELETION(1, new UnitTests("core.raft.identity.GroupFormationTest#afterDeletion")),
  PUBLISHING(1, new UnitTests("core.raft.rules.apply.PublishingTest")),
  SUBSCRIBERS(100, NotificationChaos::run),
  LATE_PAGE(3, NotificationStories::lateReply),
  SUBSCRIBER_AND_REPLAY(3, NotificationStories::replay),
  SUBSCRIBER_AT_LEADER(3, NotificationStories::followsTheLeader),
  SUBSCRIBER_AT_OLD_LEADER(3, NotificationStories::leaderIsCutOff),
  SUBSCRIBER_AND_RESTARTS(3, NotificationStories::restartFromSnapshots),
  SUBSCRIBER_OF_OTHER_GROUP(3, NotificationStories::otherGroup),
  SNAPSHOT_UNDER_SUBSCRIBER(3, NotificationStories::snapshotUnderSubscriber),
  VALUES_ON_ONE_PEER(5, NotificationStories::onePeerHasTheValues),
  JOB_AFTER_REPLAY(3, LeaderActorStories::startsAfterReplay),
  JOB_WITHOUT_QUORUM(3, LeaderActorStories::lostQuorum),
  JOB_WITH_FAILED_ENTRY(3, LeaderActorStories::cannotApply),

  FAILOVER(2, JournalStories::failover),
  FAILED_MEMBER(100, DowningStories::failures),
  NO_FIRST_LEASE(5, DowningStories::withoutFirstLease),
  HARMLESS_FAULTS(20, DowningStories::harmlessFaults),
  LEASE_RULES(1, new UnitTests("cluster.downing.rules.LeaseRulesTest")),

  REPLACED_PEERS(20, MembershipStories::replacedPeers),
  CHANGE_IN_MINORITY(20, MembershipStories::changeInMinority),
  CHANGE_AFTER_ELECTION(20, MembershipStories::changeAfterElection),
  LEARNERS(10, MembershipStories::learners),
  REMOVED_LEADER(10, MembershipStories::removedLeader),
  UNKNOWN_CANDIDATE(20, MembershipStories::unknownCandidate),
  LOST_DISK(20, MembershipStories::lostDisk),
  OTHER_GROUP(10, MembershipStories::otherGroup),
  REMOVAL_NOTICE(10, MembershipStories::removalNotice),
  UNREACHABLE_VOTER(10, MembershipStories::unreachableVoter),
  LEARNER_WITHOUT_DISK(10, MembershipStories::learnerWithoutDisk),
  LOST_END(10, RepairStories::lostEnd),
  FORGOTTEN_TERM(10, RepairStories::forgottenTerm),
  CRASH_DURING_REPAIR(10, RepairStories::crashDuringRepair),
  REPAIR_WHILE_IDLE(10, RepairStories::idleGroup),
  ONLY_LOG_WITHOUT_STATE(10, RepairStories::onlyLogWithoutState),
  LOST_SNAPSHOT_OF_NEW_PEER(10, RepairStories::lostSnapshotOfNewPeer),
  LOST_SNAPSHOTS(10, RepairStories::lostSnapshots);

  private final int seeds;
  private final LongConsumer story;

  Story(int seeds, LongConsumer story) {
    this.seeds = seeds;
    this.story = story;
  }

  /** The number of seeds within which this story must catch a mutant. */
  int seeds() {
    return seeds;
  }

  @Override
  public String apply(long seed) {
    try {
      story.accept(seed);
      return null;
    } catch (AssertionError failure) {
      return failure.getMessage();
    }
  }
}
