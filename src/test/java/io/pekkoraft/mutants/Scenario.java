package io.pekkoraft.mutants;

import io.pekkoraft.internal.recovery.archive.ArchiveSimulation;
import io.pekkoraft.internal.recovery.archive.ErasureSimulation;
import io.pekkoraft.internal.store.replica.StoreScenarios;
import io.pekkoraft.internal.store.writer.FencingScenarios;
import io.pekkoraft.lock.LockChaos;
import io.pekkoraft.lock.LockScenarios;
import io.pekkoraft.testkit.ArchiveScenarios;
import io.pekkoraft.testkit.CustomerViewChaos;
import io.pekkoraft.testkit.CustomerViewScenarios;
import io.pekkoraft.testkit.DisasterScenarios;
import io.pekkoraft.testkit.DivergenceScenarios;
import io.pekkoraft.testkit.DowningScenarios;
import io.pekkoraft.testkit.FoundingScenarios;
import io.pekkoraft.testkit.GrowthScenarios;
import io.pekkoraft.testkit.HistoryScenarios;
import io.pekkoraft.testkit.JournalScenarios;
import io.pekkoraft.testkit.LeaderActorScenarios;
import io.pekkoraft.testkit.LedgerChaos;
import io.pekkoraft.testkit.LedgerScenarios;
import io.pekkoraft.testkit.LocalReadScenarios;
import io.pekkoraft.testkit.NotificationChaos;
import io.pekkoraft.testkit.NotificationScenarios;
import io.pekkoraft.testkit.RecoveryScenarios;
import io.pekkoraft.testkit.RepairCommandScenarios;
import io.pekkoraft.testkit.ShelfLoad;
import io.pekkoraft.testkit.StopScenarios;
import io.pekkoraft.testkit.TimerChaos;
import io.pekkoraft.testkit.TimerScenarios;
import io.pekkoraft.testkit.UpgradeScenarios;
import io.pekkoraft.testkit.UpkeepScenarios;
import io.pekkoraft.testkit.VersionScenarios;
import io.pekkoraft.testkit.ViewMaintenanceScenarios;
import io.pekkoraft.testkit.ViewScenarios;
import java.time.Duration;
import java.util.function.LongConsumer;
import java.util.function.LongFunction;

/**
 * A test scenario: the events and faults of a simulated cluster, or a class of {@link UnitTests}.
 * {@link #apply} runs the scenario with one seed. It returns the message of the violated rule, or
 * null if the scenario passes.
 *
 * <p>Each mutant has a class loader that defines its own {@code Scenario} class. {@link
 * ScenarioRunner} therefore calls a scenario through {@link LongFunction}, which all class loaders
 * share.
 */
enum Scenario implements LongFunction<String> {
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
  TIMERS(20, TimerChaos::run),
  TIMER_RULES(1, new UnitTests("core.raft.rules.apply.TimerApplierTest")),
  VIEW_WAITS(1, new UnitTests("projection.view.ViewWaitTest")),
  VIEW_WAITS_IN_ONE_GROUP(1, new UnitTests("projection.view.ViewWaitInOneGroupTest")),
  HELD_WAITS(1, new UnitTests("store.writer.HeldWaitsTest")),
  COLLECTION_DELAY(1, new UnitTests("projection.runtime.CollectionDelayTest")),
  COLLECTING_VIEW(1, ViewScenarios::collecting),
  BACKLOGS(1, new UnitTests("store.schema.BacklogScannerTest")),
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
  SEALED_TYPE(1, new UnitTests("core.common.digest.RoundTripTest#sealedType")),
  CHANGED_ORDER(1, new UnitTests("core.common.digest.RoundTripTest#changedOrder")),
  ROUND_TRIP_SCHEDULE(1, new UnitTests("core.raft.feature.roundtrip.StateRoundTripsTest")),
  JOURNAL_PAGE(1, new UnitTests("core.raft.persistence.PageReaderTest")),
  SNAPSHOT_OVER_CONFLICT(20, SnapshotScenarios::snapshotOverConflict),
  SNAPSHOT_UNDER_LOAD(10, SnapshotScenarios::snapshotUnderLoad),
  CRASHED_FOLLOWER(10, SnapshotScenarios::crashedFollower),
  SLOW_DISKS(10, SnapshotScenarios::slowDisks),
  RESTARTED_FROM_SNAPSHOTS(10, SnapshotScenarios::restartedFromSnapshots),
  OUTDATED_WRITERS(5, StoreScenarios::outdatedWriters),
  CRASHES_AFTER_CHECKPOINTS(20, StoreScenarios::crashesAfterCheckpoints),
  LOST_STORES(5, StoreScenarios::lostStores),
  LONG_COPY(3, StoreScenarios::longCopy),
  MOVING_OFFER(3, StoreScenarios::movingOffer),
  CRASH_AFTER_COPY(10, StoreScenarios::crashAfterCopy),
  COPIES(1, new UnitTests("store.transfer.CopyTest")),
  REPLICA_FILES(1, new UnitTests("store.replica.ReplicaCopyTest")),

  NODE_STORE(1, new UnitTests("store.replica.NodeStoreTest")),
  WRITER(1, new UnitTests("store.writer.EventWriterTest")),
  FENCING(1, new UnitTests("store.writer.FencingTest")),
  EVICTED_NODES(10, FencingScenarios::chaos),
  WATERMARK(1, new UnitTests("store.writer.WatermarkTest")),
  CLOCK(1, new UnitTests("core.common.clock.ClusterClockTest")),
  TIME(1, new UnitTests("store.writer.TimeTest")),
  SUBSCRIPTIONS(1, new UnitTests("store.writer.SubscriptionsTest")),
  LIVE_QUERIES(1, new UnitTests("store.reader.LiveQueriesTest")),
  CONCURRENT_FETCH(1, new UnitTests("store.reader.LiveQueriesTest#concurrentFetch")),
  READERS(1, new UnitTests("store.reader.NodeReadersTest")),
  ACTORS(5, JournalScenarios::withoutFaults),
  LOST_REPLIES(5, JournalScenarios::lostReplies),
  SKEWED_CLOCKS(10, JournalScenarios::skewedClocks),
  PARTITIONS(1, new UnitTests("projection.runtime.KnownOffsetsTest")),
  INTAKE(1, new UnitTests("projection.runtime.EnvelopeTrackerTest")),
  RIVAL_INSTANCES(10, ViewScenarios::rivals),
  SKIPPING_RIVALS(5, ViewScenarios::skippingRivals),
  UNREADABLE_EVENT(3, ViewScenarios::unreadableEvent),
  SKIP_LIST(1, new UnitTests("projection.rules.SkipRulesTest")),
  RECOVERY_RULE(1, new UnitTests("projection.runtime.RecoveryRuleTest")),
  LOST_COMMIT_REPLY(5, ViewScenarios::lostReply),
  SOURCE_ORDER(1, new UnitTests("projection.runtime.SourceOrderTest")),
  ENTITY_TYPES(1, new UnitTests("projection.rules.EntityTypeRulesTest")),
  SEVERAL_FEEDS(1, new UnitTests("store.reader.NodeReadersTest#severalFeeds")),
  SLICE_HANDOVER(1, new UnitTests("projection.rules.SliceHandoverTest")),
  OWN_SLICES(1, new UnitTests("store.plugin.query.OwnSlicesTest")),
  MISSED_REBUILD(10, ViewScenarios::missedRebuild),
  SLOW_INSTANCE(5, ViewScenarios::slowInstance),
  NEW_INDEX(10, ViewScenarios::newIndex),
  FAILED_INDEX(1, ViewMaintenanceScenarios::failedIndex),
  FAILED_BACKFILL(1, ViewMaintenanceScenarios::failedBackfill),
  FAILED_INDEX_RULES(1, new UnitTests("projection.rules.FailedIndexTest")),
  RETIRED_INSTANCE(1, ViewMaintenanceScenarios::retiredInstance),
  RETIREMENT_RULES(1, new UnitTests("projection.rules.RetireInstanceTest")),
  OVERLAPPING_RANGES(5, ShelfLoad::overlappingRanges),
  LARGE_CHANGES(10, ShelfLoad::largeChanges),
  LOCAL_READS(1, new UnitTests("projection.view.LocalReadsTest")),
  WAITING_READERS(1, LocalReadScenarios::waitingReaders),
  WITHOUT_USABLE_REPLICA(1, LocalReadScenarios::withoutUsableReplica),
  ROW_BUFFER(1, new UnitTests("projection.view.RowBufferTest")),
  VIEW_CHANGE(1, new UnitTests("projection.rules.ViewChangeTest")),
  EMPTY_RANGES(1, new UnitTests("store.rocksdb.EmptyRangesTest")),
  VIEW_WITH_SLOW_CLOCK(5, ViewScenarios::skewedClocks),
  BUILD_RULES(1, new UnitTests("projection.rules.BuildRulesTest")),
  REBUILD_RULES(1, new UnitTests("projection.state.RebuildRulesTest")),
  SWITCHOVER(1, new UnitTests("projection.view.RebuildSwitchoverTest")),
  LEDGERS(12, seed -> LedgerChaos.run(seed)),
  SECOND_RELEASE(5, LedgerScenarios::secondRelease),
  CUSTOMER_VIEWS(5, seed -> CustomerViewChaos.run(seed)),
  BACKLOG_OF_TWO_TYPES(12, CustomerViewScenarios::backlogOfTwoTypes),
  PARTLY_REJECTED_VIEW(2, CustomerViewScenarios::partlyRejectedView),
  VIEWS_AFTER_ERASURE(2, CustomerViewScenarios::viewsAfterErasure),
  SKIPPED_LAST_EVENT(2, CustomerViewScenarios::skippedLastEvent),
  ERASURE_DURING_ROLLOUT(2, CustomerViewScenarios::erasureDuringRollout),
  WAITS_BEHIND_LOST_EVENTS(2, CustomerViewScenarios::waitsBehindLostEvents),
  LAGGING_SURVIVOR(3, RecoveryScenarios::laggingSurvivor),
  UNEQUAL_SURVIVORS(3, RecoveryScenarios::unequalSurvivors),
  OUTDATED_RECOVERY_PLAN(1, RecoveryScenarios::outdatedPlan),
  MOVE_WITHOUT_QUORUM(1, RecoveryScenarios::moveWithoutQuorum),
  RESTARTED_MOVE_TARGET(1, RecoveryScenarios::restartedMoveTarget),
  JOURNAL_OF_MOVE_TARGET(1, new UnitTests("cluster.placement.node.RecoveredGroupCheckTest")),
  OUTDATED_REPLICAS(1, new UnitTests("cluster.placement.OutdatedReplicasTest")),
  DEPOSED_SURVIVOR(1, RecoveryScenarios::deposedSurvivor),
  COMMITTED_BATCHES(1, new UnitTests("store.writer.LastCommittedWriteTest")),
  FOUNDER_IS_LOST(1, RecoveryScenarios::founderIsLost),
  ALL_SEEDS_ARE_EMPTIED(1, RecoveryScenarios::allSeedsAreEmptied),
  LOST_NODES_RETURN(2, RecoveryScenarios::lostNodesReturn),
  WRITTEN_AFTER_PREVIEW(1, RepairCommandScenarios::writtenMeanwhile),
  SNAPSHOT_OF_REPLACED_EVENT(1, RepairCommandScenarios::lateSnapshot),
  LOST_REPLY_OF_REPAIR(1, new UnitTests("store.client.WriterClientTest#conflictOfRepair")),
  PARTLY_REJECTED_CLEANUP(1, new UnitTests("ops.repair.RepairImpactTest#partlyRejected")),
  LATE_CONFLICT_OF_CLEANUP(1, new UnitTests("ops.repair.RepairImpactTest")),
  NEEDED_SNAPSHOT(1, RepairCommandScenarios::neededSnapshot),
  UNREAD_DAMAGE(3, UpkeepScenarios::flippedBit),
  DIVERGENCE(1, UpkeepScenarios::divergence),
  BUSY_SCRUB(3, UpkeepScenarios::busyScrub),
  LAST_COPIES(1, UpkeepScenarios::lastCopies),
  QUARANTINE_WATCH(1, new UnitTests("store.scrub.QuarantineWatchTest")),
  FOLLOWER_IS_DOWN(1, UpkeepScenarios::followerIsDown),
  ERASED_CHECKPOINTS(1, UpkeepScenarios::checkpoints),
  OPEN_VIEW(1, UpkeepScenarios::openView),
  ABANDONED_COPY(1, UpkeepScenarios::abandonedCopy),
  LATE_COPY(1, UpkeepScenarios::lateCopy),
  MOVED_REPLICA(1, UpkeepScenarios::movedReplica),
  REQUEST_AND_COPY(1, UpkeepScenarios::requestAndCopy),
  REQUEST_AND_ABANDONED_CHECKPOINT(1, UpkeepScenarios::requestAndAbandonedCheckpoint),
  REQUEST_AND_ABANDONED_COPY(1, UpkeepScenarios::requestAndAbandonedCopy),
  LONG_PAUSE(2, LedgerScenarios::longPause),
  ENTITY_REPAIR(1, new UnitTests("store.schema.RepairRulesTest")),
  FEEDS(1, new UnitTests("store.schema.FeedScanTest")),
  MISSING_DATA(1, new UnitTests("store.schema.MissingDataTest")),
  GROUP_REWRITE(1, new UnitTests("recovery.backup.GroupRewriteTest")),
  REGROUPING(1, new UnitTests("store.schema.RegroupingTest")),
  VOTES(1, new UnitTests("store.scrub.ComparisonTest")),
  HELD_EVENTS(1, new UnitTests("store.schema.HeldEventsTest")),
  REMOVALS(1, new UnitTests("store.schema.EntityRemovalTest")),
  SOURCE_STARTS(1, new UnitTests("projection.view.SourceStartsTest")),
  ERASURE_WAITS(1, new UnitTests("ops.erasure.ProjectionWaitTest")),
  REBUILD_AFTER_REMOVALS(2, LedgerScenarios::rebuildAfterDeletedEntities),
  SWEEPER(1, new UnitTests("store.writer.SweeperTest")),
  REQUESTS(1, new UnitTests("store.schema.RequestRulesTest")),
  BACKUP_FILES(1, new UnitTests("recovery.backup.EventGroupFilesTest")),
  RESTORED_FILES(1, new UnitTests("recovery.backup.StagedGroupsTest")),
  BACKUP_CUT(1, new UnitTests("recovery.backup.ConsistentCutTest")),
  ARCHIVE(6, seed -> ArchiveSimulation.run(seed, 3, Duration.ofHours(2))),
  ERASURES(4, ErasureSimulation::run),
  ARCHIVE_LOCATION(1, new UnitTests("recovery.archive.ArchiveLocationTest")),
  STANDBY(1, new UnitTests("recovery.archive.StandbyTest")),
  ABANDONED_PROMOTION(1, new UnitTests("recovery.archive.AbandonedPromotionTest")),
  PROMOTION(1, new UnitTests("recovery.archive.PromotionTest")),
  MACHINE_SETS(1, new UnitTests("recovery.archive.ArchivedMachinesTest")),
  LOCAL_RESTORE(1, new UnitTests("recovery.archive.LocalRestoreTest")),
  ARCHIVE_REQUESTS(1, new UnitTests("recovery.archive.ArchiverRequestsTest")),
  FORCED_FAILOVER(3, DisasterScenarios::forcedFailover),
  REOPENED_CLUSTER(1, DisasterScenarios::reopenedCluster),
  SECOND_FAILOVER(1, DisasterScenarios::abandonedFailover),
  FAILOVER_AFTER_ERASURE(2, DisasterScenarios::erasureBeforeFailover),
  RESTORE_INTO_OTHER_GROUPS(2, DisasterScenarios::restoreIntoOtherGroups),
  SUCCESSOR_WITH_SLOW_CLOCKS(1, DisasterScenarios::successorWithSlowClocks),
  BUSY_MACHINE_GROUP(3, DisasterScenarios::busyMachineGroup),
  ARCHIVE_FAILOVER(2, ArchiveScenarios::failover),
  ARCHIVE_EXPIRY(1, ArchiveScenarios::expiry),
  CLOSURE(1, new UnitTests("recovery.archive.DurableWriteGateTest")),
  STOP_ATTEMPT(1, new UnitTests("recovery.archive.StopAttemptTest")),
  ABSENT_AT_CLOSING(3, StopScenarios::absentNode),
  CLOSED_MACHINE(1, StopScenarios::machine),
  ARCHIVE_TIMES(1, new UnitTests("recovery.archive.ArchiveTimeTest")),
  DRILL(1, new UnitTests("recovery.archive.DrillTest")),
  MOVE_STEPS(1, new UnitTests("cluster.placement.driver.ReplicaMoveTest")),
  MOVE_PLANS(1, new UnitTests("cluster.placement.plan.MovePlannerTest")),
  JOINING_RULES(1, new UnitTests("cluster.placement.cluster.ClusterJoinerTest")),
  FOUNDING_STEPS(1, new UnitTests("cluster.placement.cluster.ClusterFounderTest")),
  RESTARTED_MAJORITY(2, FoundingScenarios::majorityRestarts),
  NEW_MEMBER(2, FoundingScenarios::newMemberWrites),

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
  TWO_FIRST_TABLES(1, seed -> FoundingScenarios.twoFirstTables(seed, "a", "b", 1)),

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
  FLOOD_OF_LOCKS(1, seed -> LockScenarios.flood(seed, 5000)),
  GROUP_AFTER_DELETION(1, new UnitTests("core.raft.identity.GroupFormationTest#afterDeletion")),
  PUBLISHING(1, new UnitTests("core.raft.rules.apply.PublishingTest")),
  SUBSCRIBERS(100, NotificationChaos::run),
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

  FAILOVER(2, JournalScenarios::failover),
  FAILED_MEMBER(100, DowningScenarios::failures),
  NO_FIRST_LEASE(5, DowningScenarios::withoutFirstLease),
  HARMLESS_FAULTS(20, DowningScenarios::harmlessFaults),
  LEASE_RULES(1, new UnitTests("cluster.downing.rules.LeaseRulesTest")),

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
  LOST_SNAPSHOTS(10, RepairScenarios::lostSnapshots);

  private final int seeds;
  private final LongConsumer scenario;

  Scenario(int seeds, LongConsumer scenario) {
    this.seeds = seeds;
    this.scenario = scenario;
  }

  /** The number of seeds within which this scenario must catch a mutant. */
  int seeds() {
    return seeds;
  }

  @Override
  public String apply(long seed) {
    try {
      scenario.accept(seed);
      return null;
    } catch (AssertionError failure) {
      return failure.getMessage();
    }
  }
}
