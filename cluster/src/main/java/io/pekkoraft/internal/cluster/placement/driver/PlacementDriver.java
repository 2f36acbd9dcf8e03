package io.pekkoraft.internal.cluster.placement.driver;

import io.pekkoraft.internal.cluster.placement.driver.ThrottledLog.Topic;
import io.pekkoraft.internal.cluster.placement.plan.LeaderPlanner;
import io.pekkoraft.internal.cluster.placement.plan.LeaderPlanner.Transfer;
import io.pekkoraft.internal.cluster.placement.plan.PlacementRules;
import io.pekkoraft.internal.cluster.placement.plan.PlacementRules.Observation;
import io.pekkoraft.internal.cluster.placement.plan.PlacementTable;
import io.pekkoraft.internal.cluster.placement.plan.PlacementTable.Move;
import io.pekkoraft.internal.core.common.util.ConditionDurations;
import io.pekkoraft.internal.core.common.util.ExceptionCauses;
import io.pekkoraft.internal.core.common.util.LocalAsk;
import io.pekkoraft.internal.core.common.util.LogLevels;
import io.pekkoraft.internal.core.group.ExplanationCollector;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.LongFunction;
import java.util.function.Supplier;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.AbstractBehavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.javadsl.Receive;
import org.apache.pekko.actor.typed.javadsl.TimerScheduler;
import org.jspecify.annotations.Nullable;

/**
 * The actor that moves replicas and leaders between nodes, to replace lost replicas, drain nodes
 * (move all replicas off them) and balance the load. It runs on the node that leads the placement
 * group, which is the Raft group that stores the {@link PlacementTable}. The table records which
 * nodes hold the replicas of each group, and which moves are in progress.
 *
 * <p>On each tick, the driver normally reads the table and runs a <em>planning round</em>: {@link
 * PlacementRules} computes the next table from the reports in which the nodes describe their state,
 * and the driver stores that table. The driver then carries out each move in the table step by step
 * with a {@link ReplicaMove}, and performs the leadership transfers that the {@link LeaderPlanner}
 * proposes.
 *
 * <p>For example, when an operator drains node C, a planning round adds a move of C's replica of
 * the group {@code events-0} to node D. The driver adds D's new peer to the group, removes C's
 * peer, and records the result in a later version of the table.
 *
 * <p>All state that has to survive a leader change is in the table, so a new driver continues where
 * the previous driver stopped.
 */
public final class PlacementDriver extends AbstractBehavior<PlacementDriver.Message> {
  private static final Duration TICK_INTERVAL = Duration.ofMillis(500);

  /**
   * The number of ticks for each planning round while there is nothing to plan. A node that changes
   * the table passes it on, which ends that state. The rare rounds find a change that was not
   * passed on, for example because its reply was lost.
   */
  private static final int IDLE_TICKS_PER_ROUND = 10;

  /**
   * How long a data directory (the storage of one node) must have been reachable before the driver
   * chooses its replicas as targets of leadership transfers. The delay lets the directory's node
   * finish starting.
   */
  private static final Duration WARM_UP = Duration.ofSeconds(3);

  /**
   * How long after a leadership transfer the driver assumes that the transfer target is the leader,
   * even if the nodes' reports still name another leader.
   */
  private static final Duration REPORT_DELAY = Duration.ofSeconds(2);

  /**
   * How long the driver waits for the target of a planned leadership transfer to report whether it
   * is able to lead.
   */
  private static final Duration SUCCESSOR_TIMEOUT = Duration.ofSeconds(5);

  private final Setup setup;
  private final PlacementGroup placement;

  private final ConditionDurations<Integer> presence = new ConditionDurations<>();

  /**
   * The targets of recent leadership transfers, by group name. The nodes' reports may not show
   * these new leaders yet.
   */
  private final Map<String, RecentTransfer> recentTransfers = new HashMap<>();

  /** True if {@link #plan} has run since the last tick. */
  private boolean hasPlannedThisTick;

  private long idleTicks;

  /** The latest placement table, or empty until it has been read from the placement group. */
  private Optional<PlacementTable> table = Optional.empty();

  /** True while a request to read or store the table for a planning round is in flight. */
  private boolean isAwaitingTable;

  /**
   * The reason why the last attempt to read or store the table for a planning round failed, or
   * empty if it succeeded.
   */
  private Optional<Throwable> tableFailure = Optional.empty();

  private final ThrottledLog throttledLog;

  /** The moves that have a step in progress. */
  private final Set<Move> runningMoves = new HashSet<>();

  private final EndedMoves endedMoves = new EndedMoves();

  /**
   * The last table that a planning round of this driver has tried to store. The driver compares
   * each new table with it to recognize its own changes.
   */
  private Optional<PlacementTable> proposed = Optional.empty();

  /**
   * For each move, the version that the table had when this driver first started a step of the
   * move. See {@link #mayChangeVoters}.
   */
  private final Map<Move, Long> firstVersions = new HashMap<>();

  /** The groups that have a leadership transfer in progress. */
  private final Set<String> transferring = new HashSet<>();

  /**
   * The leadership transfers that have failed, or whose target was not able to lead. They are
   * retried only when no other transfer is left to try.
   */
  private final Set<Transfer> refusedTransfers = new HashSet<>();

  /**
   * The dependencies of the driver.
   *
   * @param ownTable this node's copy of the placement table. If the placement group has no table
   *     yet, the driver stores this table as version 1
   * @param observation returns the current state of the cluster
   * @param dataDirsWithVersion returns the numbers of the data directories that are reachable and
   *     open (allowed to run their replicas), and whose own copy of the table has at least the
   *     given version
   * @param isSteady returns true if all data directories are present, and this node's table and the
   *     reports of the nodes have not changed for some time
   * @param onTable is called with each table that the driver has read or stored for a planning
   *     round, so that the table can be passed on to all nodes
   */
  public record Setup(
      PlacementRules rules,
      GroupClients groups,
      PlacementTable ownTable,
      Supplier<Observation> observation,
      LongFunction<Set<Integer>> dataDirsWithVersion,
      BooleanSupplier isSteady,
      Consumer<PlacementTable> onTable) {}

  private record RecentTransfer(int successor, long endedAtNanos) {}

  public sealed interface Message {}

  private record Tick() implements Message {}

  /**
   * The result of reading or storing the placement table.
   *
   * @param table the table that the placement group has now, or empty if the request failed
   * @param failure the reason for the failure if {@code table} is empty
   */
  private record TableResult(Optional<PlacementTable> table, Optional<Throwable> failure)
      implements Message {}

  /**
   * Reports that one step of a replica move has succeeded or failed.
   *
   * @param version the version of the placement table at the start of the step
   * @param result the result of the step, or null if the step failed
   * @param failure the reason why the step failed, or null if it succeeded. A failed step is
   *     retried
   */
  private record MoveStepEnded(
      Move move, long version, ReplicaMove.@Nullable StepResult result, @Nullable Throwable failure)
      implements Message {}

  private record TransferEnded(Transfer transfer, boolean hasSucceeded) implements Message {}

  private PlacementDriver(
      ActorContext<Message> context, TimerScheduler<Message> timers, Setup setup) {
    super(context);
    context.setLoggerName(PlacementDriver.class);
    this.setup = setup;
    this.placement = new PlacementGroup(setup.groups());
    this.throttledLog =
        new ThrottledLog(
            TICK_INTERVAL,
            (level, message) -> LogLevels.log(context.getLog(), level, "{}", message));

    timers.startTimerWithFixedDelay(new Tick(), Duration.ZERO, TICK_INTERVAL);
  }

  public static Behavior<Message> create(Setup setup) {
    return Behaviors.setup(
        context -> Behaviors.withTimers(timers -> new PlacementDriver(context, timers, setup)));
  }

  @Override
  public Receive<Message> createReceive() {
    return newReceiveBuilder()
        .onMessage(Tick.class, tick -> onTick())
        .onMessage(TableResult.class, this::onTableResult)
        .onMessage(MoveStepEnded.class, this::onMoveStepEnded)
        .onMessage(TransferEnded.class, this::onTransferEnded)
        .build();
  }

  /**
   * Continues the moves and reads the table again, because an operator may have changed it. A
   * planning round follows when the table has been read.
   */
  private Behavior<Message> onTick() {
    idleTicks = isIdle() ? idleTicks + 1 : 0;
    if (idleTicks % IDLE_TICKS_PER_ROUND != 0) {
      return this;
    }
    throttledLog.warnIfLasting(
        Topic.TABLE,
        tableFailure.map(reason ->
            "The placement driver can't read or update the placement table in group "
                + PlacementTable.GROUP
                + ", so it starts no new moves of replicas. The driver keeps trying. If nodes"
                + " are down, start them. Cause: "
                + reason));

    table.ifPresent(known -> known.moves().forEach(this::continueMove));
    hasPlannedThisTick = false;
    if (!isAwaitingTable) {
      awaitTable(
          placement
              .read()
              .thenCompose(stored ->
                  stored.map(CompletableFuture::completedStage).orElseGet(this::storeFirstTable)));
    }
    return this;
  }

  private boolean isIdle() {
    return setup.isSteady().getAsBoolean()
        && !isAwaitingTable
        && tableFailure.isEmpty()
        && refusedTransfers.isEmpty()
        && table.filter(known -> known.moves().isEmpty()).isPresent();
  }

  private CompletionStage<PlacementTable> storeFirstTable() {
    return placement.store(setup.ownTable().withVersion(1));
  }

  private void awaitTable(CompletionStage<PlacementTable> stored) {
    isAwaitingTable = true;
    getContext()
        .pipeToSelf(
            stored,
            (next, failure) ->
                new TableResult(
                    Optional.ofNullable(next),
                    Optional.ofNullable(failure).map(ExceptionCauses::unwrapped)));
  }

  /**
   * Passes on the table that was read or stored, and runs a planning round unless one has already
   * run since the last tick. After a failure, the next tick reads the table again.
   */
  private Behavior<Message> onTableResult(TableResult result) {
    isAwaitingTable = false;
    tableFailure = result.failure();
    if (result.table().isEmpty()) {
      return this;
    }
    var next = result.table().get();
    setup.onTable().accept(next);

    if (!table.equals(result.table())) {
      logDataDirChanges(next);
      logMoves(next);
      table = result.table();
      endedMoves.tableChanged(next, /* isOwn= */ table.equals(proposed));
      firstVersions.keySet().retainAll(next.moves());
      proposed = proposed.filter(own -> own.version() >= next.version());
    }
    if (!hasPlannedThisTick) {
      hasPlannedThisTick = true;
      plan();
    }
    return this;
  }

  /**
   * Runs a planning round, which stores the next table if anything has to change. The round also
   * starts leadership transfers, unless an operator has paused the moves or the round has planned a
   * new move.
   */
  private void plan() {

    var current = endedMoves.applyTo(table.get());
    var observation = setup.observation().get();
    var next = setup.rules().next(current, observation);
    var newMoves = next.moves().stream().filter(move -> !current.moves().contains(move)).toList();
    for (var move : newMoves) {
      // This round may have dropped a cancelled move from the table, and then planned an identical
      // move. The driver still remembers the cancellation. Forget it, or the next round would drop
      // the new move too.
      endedMoves.remove(move);
    }
    if (!next.equals(table.get())) {
      proposed = Optional.of(next.withVersion(current.version() + 1));
      awaitTable(placement.store(proposed.get()));
    }
    if (!next.paused() && newMoves.isEmpty()) {
      balanceLeaders();
    }
  }

  private void logDataDirChanges(PlacementTable next) {
    var before = table.map(PlacementTable::dataDirs).orElseGet(TreeMap::new);
    var changes =
        next.dataDirs().entrySet().stream()
            .filter(dataDir -> !dataDir.getValue().equals(before.get(dataDir.getKey())))
            .map(dataDir ->
                "data directory "
                    + dataDir.getKey()
                    + " on node "
                    + dataDir.getValue().node()
                    + " is "
                    + dataDir.getValue().state())
            .toList();
    if (!changes.isEmpty()) {
      getContext().getLog().info("In the placement table, {}.", String.join(", ", changes));
    }
  }

  private void logMoves(PlacementTable next) {
    var before = table.map(PlacementTable::moves).orElse(List.of());
    var log = getContext().getLog();
    for (var move : before) {
      if (!next.moves().contains(move)) {
        var isComplete = endedMoves.isComplete(move);
        log.info("{} is {}.", describe(move, table.get()), isComplete ? "complete" : "cancelled");
      }
    }
    for (var move : next.moves()) {
      if (!before.contains(move)) {
        log.info("{} is under way.", describe(move, next));
      }
    }
  }

  private static String describe(Move move, PlacementTable table) {
    return "The move of a replica of "
        + move.group()
        + (move.hasSource() ? " from " + describe(move.from(), table) : "")
        + (move.hasTarget() ? " to " + describe(move.to(), table) : "");
  }

  private static String describe(int number, PlacementTable table) {
    var dataDir = table.dataDirs().get(number);
    return "data directory " + number + (dataDir == null ? "" : " on node " + dataDir.node());
  }

  // Replica moves.

  private void continueMove(Move move) {
    if (!endedMoves.contains(move) && runningMoves.add(move)) {
      var target = table.get().dataDirs().get(move.to());
      var isTargetLost = target == null || target.state().isLost() || lacksMachine(move);
      var version = table.get().version();
      var successors = leaderPlanner().successorsFor(move);
      getContext()
          .pipeToSelf(
              new ReplicaMove(move, isTargetLost, successors, mayChangeVoters(move))
                  .step(setup.groups().of(move.group()).admin(), this::storedMoves),
              (result, failure) -> new MoveStepEnded(move, version, result, failure));
    }
  }

  /**
   * Returns true if the move belongs to a machine group (a Raft group that runs a state machine of
   * the application), and the target node does not currently report both that the group's state
   * machine is initialized and that its data directory is open (allowed to run its replicas). For
   * example, the target may have restarted with a release of the application that does not have
   * that state machine.
   */
  private boolean lacksMachine(Move move) {
    return table.orElseThrow().isMachineGroup(move.group())
        && !setup.observation().get().machines().of(move.group()).contains(move.to());
  }

  private CompletionStage<List<Move>> storedMoves() {
    return placement.read().thenApply(stored -> stored.orElseThrow().moves());
  }

  /**
   * Returns true if the move may proceed to the step that changes the group's voters. A move of the
   * placement group must wait until a quorum of that group's voters have each saved a local copy of
   * the table that lists the move.
   *
   * <p>The reason is that these voters also grant the member leases (the time-limited permissions
   * of cluster members to keep running). A lease needs a quorum of the voters, and each node looks
   * up the voters in its own copy of the table. Without the wait, a majority of the old voters
   * could be unaware of the move, and keep granting leases without the new voters. See {@code
   * LeaseQuorum}.
   */
  private boolean mayChangeVoters(Move move) {
    var current = table.orElseThrow();
    var version = firstVersions.computeIfAbsent(move, first -> current.version());
    return !move.group().equals(PlacementTable.GROUP)
        || current.hasQuorumOn(move.group(), setup.dataDirsWithVersion().apply(version));
  }

  private Behavior<Message> onMoveStepEnded(MoveStepEnded ended) {
    var move = ended.move();
    runningMoves.remove(move);
    if (ended.failure() != null) {
      getContext()
          .getLog()
          .debug(
              "A step of {} has failed and will be retried. Cause: {}",
              move,
              ExceptionCauses.unwrapped(ended.failure()).toString());
    } else if (table.orElseThrow().moves().contains(move)) {
      if (ended.result() == ReplicaMove.StepResult.CONTINUE) {
        continueMove(move);
      } else if (ended.result() != ReplicaMove.StepResult.WAIT) {
        endedMoves.add(move, ended.result(), ended.version());
      }
    }
    return this;
  }

  // Leadership transfers.

  private long nanoTime() {
    return LocalAsk.in(getContext().getSystem()).nanoTime();
  }

  private LeaderPlanner leaderPlanner() {
    var now = nanoTime();
    var current = endedMoves.applyTo(table.get());
    var observation = setup.observation().get();
    var leaders = new TreeMap<>(observation.leaders());
    recentTransfers
        .values()
        .removeIf(recent -> now - recent.endedAtNanos() > REPORT_DELAY.toNanos());
    recentTransfers.forEach((group, recent) -> leaders.put(group, recent.successor()));
    return new LeaderPlanner(
        current,
        presence.heldFor(
            WARM_UP, PlacementRules.dataDirNumbers(current, observation.dataDirs()), now),
        leaders);
  }

  private void balanceLeaders() {
    var transfers = leaderPlanner().next(LeaderPlanner.MAX_TRANSFERS_PER_ROUND, refusedTransfers);
    if (transfers.isEmpty()) {
      refusedTransfers.clear();
    }
    transfers.forEach(this::transfer);
  }

  private void transfer(Transfer transfer) {
    if (transferring.add(transfer.group())) {
      var successor = PlacementTable.peerOn(transfer.to());
      var admin = setup.groups().of(transfer.group()).admin();
      getContext()
          .pipeToSelf(
              ExplanationCollector.of(
                      getContext().getSystem(),
                      transfer.group(),
                      Set.of(successor),
                      SUCCESSOR_TIMEOUT)
                  .thenCompose(answers ->
                      answers.stream().anyMatch(LeaderPlanner::canTakeOver)
                          ? admin.transferLeadership(successor).thenApply(leader -> true)
                          : CompletableFuture.completedStage(false)),
              (hasTransferred, failure) ->
                  new TransferEnded(transfer, Boolean.TRUE.equals(hasTransferred)));
    }
  }

  private Behavior<Message> onTransferEnded(TransferEnded ended) {
    transferring.remove(ended.transfer().group());
    if (ended.hasSucceeded()) {
      recentTransfers.put(
          ended.transfer().group(), new RecentTransfer(ended.transfer().to(), nanoTime()));
    } else {
      refusedTransfers.add(ended.transfer());
    }
    return this;
  }
}
