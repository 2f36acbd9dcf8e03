package io.pekkoraft.internal.sharding.placement;

import io.pekkoraft.internal.sharding.placement.LeaderPlanner.Transfer;
import io.pekkoraft.internal.sharding.placement.NodeDirectory.ClusterMember;
import io.pekkoraft.internal.sharding.placement.PlacementMessage.GetReport;
import io.pekkoraft.internal.sharding.placement.PlacementMessage.Report;
import io.pekkoraft.internal.sharding.placement.PlacementMessage.TableChanged;
import io.pekkoraft.internal.sharding.placement.PlacementTable.Move;
import io.pekkoraft.internal.sharding.placement.ThrottledLog.Topic;
import io.pekkoraft.internal.util.Causes;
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
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.AbstractBehavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.javadsl.Receive;
import org.apache.pekko.actor.typed.javadsl.TimerScheduler;
import org.apache.pekko.cluster.typed.Cluster;
import org.jspecify.annotations.Nullable;

/**
 * Decides which replicas and leaders move. The driver runs on the node that leads the placement
 * group. All state that has to survive a leader change is in the {@link PlacementTable}, so a new
 * driver continues where the last one stopped.
 */
final class PlacementDriver extends AbstractBehavior<PlacementDriver.Message> {
  private static final Duration TICK_INTERVAL = Duration.ofMillis(500);

  /** How long a store is present before it gets leaders, so that its node has finished starting. */
  private static final Duration WARM_UP = Duration.ofSeconds(3);

  /**
   * How long a driver runs before it refuses a node that joined earlier and has the data of another
   * cluster. See {@link #mayRefuse}.
   */
  private static final Duration REFUSE_OLDER_NODE_AFTER = Duration.ofSeconds(5);

  private final Setup setup;
  private final String self;
  private final ActorRef<Report> reportAdapter;
  private final ClusterObserver observer = new ClusterObserver(System.nanoTime());

  /** The placement table; empty until it has been read from its group. */
  private Optional<PlacementTable> table = Optional.empty();

  private final long startedAtNanos = System.nanoTime();

  /** Whether the table is being read or stored. */
  private boolean isAwaitingTable;

  /** Whether {@link #plan} has run since the last tick. */
  private boolean hasPlannedThisTick;

  /** Why the table could not be read or stored the last time. */
  private Optional<Throwable> tableFailure = Optional.empty();

  private final ThrottledLog throttledLog;

  /** The moves that have a step in progress. */
  private final Set<Move> runningMoves = new HashSet<>();

  /**
   * The moves that have ended but are still in the table. The next planning round removes them, so
   * that the table changes at most once per round.
   */
  private final Map<Move, ReplicaMove.StepResult> endedMoves = new HashMap<>();

  /** The groups that have a leadership transfer in progress. */
  private final Set<String> transferring = new HashSet<>();

  /** The dependencies of the driver. */
  record Setup(
      PlacementSettings settings,
      PlacementView placementView,
      GroupClients groups,
      PlacementGroup placement) {}

  sealed interface Message {}

  private record Tick() implements Message {}

  private record ReportReceived(Report report) implements Message {}

  /**
   * @param table the table that the group has now; empty when it could not be read or stored
   * @param failure the reason if {@code table} is empty
   */
  private record TableResult(Optional<PlacementTable> table, Optional<Throwable> failure)
      implements Message {}

  /**
   * @param result the result of the step; null if it failed
   * @param failure why the step failed; null if it succeeded. A failed step is retried
   */
  private record MoveStepEnded(
      Move move, ReplicaMove.@Nullable StepResult result, @Nullable Throwable failure)
      implements Message {}

  private record TransferEnded(Transfer transfer, boolean hasSucceeded) implements Message {}

  private PlacementDriver(
      ActorContext<Message> context, TimerScheduler<Message> timers, Setup setup) {
    super(context);
    context.setLoggerName(PlacementDriver.class);
    this.setup = setup;
    this.self = NodeDirectory.nameOf(Cluster.get(context.getSystem()).selfMember().uniqueAddress());
    this.throttledLog =
        new ThrottledLog(
            TICK_INTERVAL, (level, message) -> context.getLog().atLevel(level).log("{}", message));

    this.reportAdapter = context.messageAdapter(Report.class, ReportReceived::new);
    timers.startTimerWithFixedDelay(new Tick(), Duration.ZERO, TICK_INTERVAL);
  }

  static Behavior<Message> create(Setup setup) {
    return Behaviors.setup(
        context -> Behaviors.withTimers(timers -> new PlacementDriver(context, timers, setup)));
  }

  @Override
  public Receive<Message> createReceive() {
    return newReceiveBuilder()
        .onMessage(Tick.class, tick -> onTick())
        .onMessage(ReportReceived.class, this::onReport)
        .onMessage(TableResult.class, this::onTableResult)
        .onMessage(MoveStepEnded.class, this::onMoveStepEnded)
        .onMessage(TransferEnded.class, this::onTransferEnded)
        .build();
  }

  /**
   * Requests the nodes' reports and reads the table, which an operator may have changed. A planning
   * round follows when the table has been read.
   */
  private Behavior<Message> onTick() {
    throttledLog.warnIfLasting(
        Topic.TABLE,
        tableFailure.map(
            reason ->
                "The placement driver can't read or update the placement table in group "
                    + PlacementTable.GROUP
                    + ", so it starts no new moves of replicas. The driver keeps trying. If nodes"
                    + " are down, start them. Cause: "
                    + reason));
    reachableMembers().forEach(member -> send(member, new GetReport(reportAdapter)));
    table.ifPresent(known -> known.moves().forEach(this::continueMove));
    hasPlannedThisTick = false;
    if (!isAwaitingTable) {
      awaitTable(
          setup
              .placement()
              .read()
              .thenCompose(
                  stored ->
                      stored
                          .map(CompletableFuture::completedStage)
                          .orElseGet(this::storeFirstTable)));
    }
    return this;
  }

  private CompletionStage<PlacementTable> storeFirstTable() {
    return setup.placement().store(setup.placementView().table().orElseThrow().withVersion(1));
  }

  private void awaitTable(CompletionStage<PlacementTable> stored) {
    isAwaitingTable = true;
    getContext()
        .pipeToSelf(
            stored,
            (next, failure) ->
                new TableResult(
                    Optional.ofNullable(next),
                    Optional.ofNullable(failure).map(Causes::unwrapped)));
  }

  /** After a failure, the table is read again with the next tick. */
  private Behavior<Message> onTableResult(TableResult result) {
    isAwaitingTable = false;
    tableFailure = result.failure();
    if (result.table().isEmpty()) {
      return this;
    }
    var next = result.table().get();

    if (!table.equals(result.table())) {
      logStoreChanges(next);
      announce(next);
      table = result.table();
      endedMoves.keySet().retainAll(next.moves());
    }
    if (!hasPlannedThisTick) {
      hasPlannedThisTick = true;
      plan();
    }
    return this;
  }

  private void announce(PlacementTable next) {
    reachableMembers().stream()
        .filter(member -> observer.hasReportedFromSameCluster(next, member.name()))
        .forEach(member -> sendTable(member, next));
  }

  private void sendTable(ClusterMember member, PlacementTable latest) {
    send(member, new TableChanged(latest));
  }

  /**
   * Runs a planning round: stores the next table if anything has to change, and schedules
   * leadership transfers.
   */
  private void plan() {
    var now = System.nanoTime();
    if (observer.isAwaitingFirstReports(reachableMembers(), now)) {
      return;
    }
    var current = withoutEndedMoves(table.get());
    var observation = observer.observe(current, directory(), now);
    var next = rules().next(current, observation);
    var newMoves = next.moves().stream().filter(move -> !current.moves().contains(move)).toList();
    for (var move : newMoves) {
      // A cancelled move may be planned again before it has left the table.
      endedMoves.remove(move);
    }
    if (!next.equals(table.get())) {
      awaitTable(setup.placement().store(next.withVersion(current.version() + 1)));
    }
    if (!next.paused() && newMoves.isEmpty()) {
      leaderPlanner(now).next(LeaderPlanner.MAX_TRANSFERS_PER_ROUND).forEach(this::transfer);
    }
  }

  private PlacementTable withoutEndedMoves(PlacementTable current) {
    var next = current;
    for (var ended : endedMoves.entrySet()) {
      next =
          ended.getValue() == ReplicaMove.StepResult.COMPLETED
              ? next.withCompleted(ended.getKey())
              : next.withCancelled(ended.getKey());
    }
    return next;
  }

  private void logStoreChanges(PlacementTable next) {
    var before = table.map(PlacementTable::stores).orElseGet(TreeMap::new);
    next.stores()
        .forEach(
            (number, store) -> {
              if (!store.equals(before.get(number))) {
                getContext()
                    .getLog()
                    .info(
                        "Store {} on node {} has the state {} in the placement table",
                        number,
                        store.node(),
                        store.state());
              }
            });
  }

  // Nodes.

  private NodeDirectory directory() {
    return setup.placementView().directory();
  }

  private List<ClusterMember> reachableMembers() {
    return directory().members().stream().filter(ClusterMember::isReachable).toList();
  }

  private void send(ClusterMember member, PlacementMessage message) {
    PlacementMessage.actorOn(getContext().getSystem(), member.address()).tell(message);
  }

  private Behavior<Message> onReport(ReportReceived received) {
    var report = received.report();
    observer.recordReport(report, System.nanoTime());
    table
        .filter(known -> !report.knows(known))
        .filter(known -> !report.isFromOtherCluster(known) || mayRefuse(report.member()))
        .ifPresent(
            known ->
                reachableMembers().stream()
                    .filter(member -> member.name().equals(report.member()))
                    .forEach(member -> sendTable(member, known)));
    return this;
  }

  /**
   * Whether to refuse a node that has the data of another cluster. The driver refuses a node by
   * sending it this cluster's table, which makes the node stop its peers.
   *
   * <p>If the other node also runs a driver, only the node that joined later may be refused.
   * Otherwise a single node with another cluster's data could stop all nodes. So an older node is
   * refused only after {@link #REFUSE_OLDER_NODE_AFTER}: if the older node ran a driver, that
   * driver would have refused this node by then.
   */
  private boolean mayRefuse(String member) {
    var olderMembers =
        directory().members().stream()
            .map(ClusterMember::name)
            .takeWhile(name -> !name.equals(self))
            .toList();
    return !olderMembers.contains(member)
        || System.nanoTime() - startedAtNanos >= REFUSE_OLDER_NODE_AFTER.toNanos();
  }

  private PlacementRules rules() {
    return new PlacementRules(setup.settings().lostAfter(), setup.settings().movesPerStore());
  }

  // Moves.

  private void continueMove(Move move) {
    if (!endedMoves.containsKey(move) && runningMoves.add(move)) {
      var target = table.get().stores().get(move.to());
      var isTargetLost = target == null || target.state().isLost();
      var successors = leaderPlanner(System.nanoTime()).successorsFor(move);
      getContext()
          .pipeToSelf(
              new ReplicaMove(setup.groups(), move, isTargetLost, successors).step(),
              (result, failure) -> new MoveStepEnded(move, result, failure));
    }
  }

  private Behavior<Message> onMoveStepEnded(MoveStepEnded ended) {
    var move = ended.move();
    runningMoves.remove(move);
    if (ended.failure() != null) {
      getContext()
          .getLog()
          .debug(
              "A step in moving a replica of group {} from store {} to store {} has failed and will"
                  + " be retried. Cause: {}",
              move.group(),
              move.from(),
              move.to(),
              Causes.unwrapped(ended.failure()).toString());
    } else if (table.orElseThrow().moves().contains(move)) {
      if (ended.result() == ReplicaMove.StepResult.CONTINUE) {
        continueMove(move);
      } else if (ended.result() != ReplicaMove.StepResult.WAIT) {
        endedMoves.put(move, ended.result());
      }
    }
    return this;
  }

  // Leaders.

  private LeaderPlanner leaderPlanner(long now) {
    var current = withoutEndedMoves(table.get());
    var readyStores = new HashSet<>(observer.presentFor(WARM_UP, now));
    return new LeaderPlanner(current, readyStores, observer.leaders(current, directory(), now));
  }

  private void transfer(Transfer transfer) {
    if (transferring.add(transfer.group())) {
      var successor = PlacementTable.peerOn(transfer.to());
      var admin = setup.groups().of(transfer.group()).admin();
      getContext()
          .pipeToSelf(
              admin
                  .status(successor)
                  .thenCompose(
                      status ->
                          status.filter(known -> known.isVoter() && known.hasCaughtUp()).isPresent()
                              ? admin.transferLeadership(successor).thenApply(leader -> true)
                              : CompletableFuture.completedStage(false)),
              (hasTransferred, failure) ->
                  new TransferEnded(transfer, Boolean.TRUE.equals(hasTransferred)));
    }
  }

  private Behavior<Message> onTransferEnded(TransferEnded ended) {
    transferring.remove(ended.transfer().group());
    if (ended.hasSucceeded()) {
      observer.recordTransfer(ended.transfer(), System.nanoTime());
    }
    return this;
  }
}
