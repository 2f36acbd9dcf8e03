package io.pekkoraft.mutants;

import io.pekkoraft.internal.recovery.archive.ArchiveSimulation;
import io.pekkoraft.internal.recovery.archive.ErasureSimulation;
import io.pekkoraft.internal.store.replica.StoreScenarios;
import io.pekkoraft.internal.store.writer.FencingScenarios;
import io.pekkoraft.testkit.ArchiveScenarios;
import io.pekkoraft.testkit.CustomerViewChaos;
import io.pekkoraft.testkit.CustomerViewScenarios;
import io.pekkoraft.testkit.DisasterScenarios;
import io.pekkoraft.testkit.FoundingScenarios;
import io.pekkoraft.testkit.JournalScenarios;
import io.pekkoraft.testkit.LedgerChaos;
import io.pekkoraft.testkit.LedgerScenarios;
import io.pekkoraft.testkit.LocalReadScenarios;
import io.pekkoraft.testkit.RecoveryScenarios;
import io.pekkoraft.testkit.RepairCommandScenarios;
import io.pekkoraft.testkit.ShelfLoad;
import io.pekkoraft.testkit.StopScenarios;
import io.pekkoraft.testkit.UpkeepScenarios;
import io.pekkoraft.testkit.ViewMaintenanceScenarios;
import io.pekkoraft.testkit.ViewScenarios;
import java.time.Duration;
import java.util.function.LongConsumer;

/** The scenarios that catch the mutants of the journal. */
@SuppressWarnings("ImmutableEnumChecker") // The scenarios have no state.
enum JournalScenario implements SeededScenario {
  VIEW_WAITS(1, new UnitTests("projection.view.ViewWaitTest")),
  VIEW_WAITS_IN_ONE_GROUP(1, new UnitTests("projection.view.ViewWaitInOneGroupTest")),
  WAIT_STORM(1, new UnitTests("store.writer.WritesComeFirstTest")),
  HELD_WAITS(1, new UnitTests("store.writer.HeldWaitsTest")),
  COLLECTION_DELAY(1, new UnitTests("projection.runtime.CollectionDelayTest")),
  COLLECTING_VIEW(1, ViewScenarios::collecting),
  BACKLOGS(1, new UnitTests("store.schema.BacklogScannerTest")),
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
  OPEN_VIEW(2, UpkeepScenarios::openView),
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
  SLOW_STANDBY(1, new UnitTests("recovery.archive.SlowStandbyTest")),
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
  RESTARTED_MAJORITY(2, FoundingScenarios::majorityRestarts),
  NEW_MEMBER(2, FoundingScenarios::newMemberWrites),
  COPY_AFTER_PARTITION(1, new UnitTests("store.transfer.CopyTest#partition")),
  LOSSY_COPY_SOURCE(1, new UnitTests("store.transfer.CopyTest#sourceIsBehindAndLosesRequests")),
  SILENT_COPY_SOURCE(1, new UnitTests("store.transfer.CopyTest#sourceIsSilent")),
  TURN_OF_OTHER_SOURCE(1, new UnitTests("store.transfer.CopyTest#turnPassesToOtherSource")),
  COPY_TIMEOUTS(1, new UnitTests("store.transfer.ReplyTimeoutTest")),
  OVERLAPPING_WRITES(1, new UnitTests("recovery.archive.SegmentBuilderTest")),
  TWO_FIRST_TABLES(1, seed -> FoundingScenarios.twoFirstTables(seed, "a", "b", 1)),
  FAILOVER(2, JournalScenarios::failover);

  private final int seeds;
  private final LongConsumer scenario;

  JournalScenario(int seeds, LongConsumer scenario) {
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
