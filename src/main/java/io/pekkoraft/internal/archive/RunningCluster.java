package io.pekkoraft.internal.archive;

import com.fasterxml.jackson.annotation.JsonProperty;
import io.pekkoraft.PeerId;
import io.pekkoraft.admin.RaftStatus;
import io.pekkoraft.internal.backup.BackupContent;
import io.pekkoraft.internal.backup.BackupNode;
import io.pekkoraft.internal.backup.BackupSource;
import io.pekkoraft.internal.backup.ConsistentCut;
import io.pekkoraft.internal.backup.EventGroups;
import io.pekkoraft.internal.common.util.RaftDispatchers;
import io.pekkoraft.internal.common.util.Stages;
import io.pekkoraft.internal.common.util.SystemClock;
import io.pekkoraft.internal.eventstore.EventRequest.Watch;
import io.pekkoraft.internal.eventstore.GroupProgress;
import io.pekkoraft.internal.eventstore.Offsets;
import io.pekkoraft.internal.eventstore.client.EventClient;
import io.pekkoraft.internal.eventstore.replica.Backlog;
import io.pekkoraft.internal.eventstore.replica.BatchPosition;
import io.pekkoraft.internal.eventstore.replica.Fence;
import io.pekkoraft.internal.eventstore.replica.NodeStore;
import io.pekkoraft.internal.eventstore.replica.ReplicaCommand;
import io.pekkoraft.internal.placement.Placement;
import io.pekkoraft.internal.transport.node.RaftNode;
import io.pekkoraft.internal.transport.node.TypedService;
import io.pekkoraft.internal.transport.node.TypedService.Empty;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.IntFunction;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.typed.ActorSystem;

/**
 * The {@link ArchivedCluster} of a real node. It has both sides of the archive's requests between
 * nodes: it asks the others for their reports, the positions of their replicas and their backlogs,
 * and it answers the same requests from them. Thread-safe.
 */
final class RunningCluster implements ArchivedCluster {

  private static final Duration SURVEY_TIMEOUT = Duration.ofSeconds(2);
  private static final int MAX_IDLE_BYTES = 64 << 10;
  private static final Duration TIMEOUT = Duration.ofSeconds(10);
  private static final Optional<Address> THIS_NODE = Optional.empty();

  private final ActorSystem<?> system;
  private final EventGroups data;
  private final Placement placement;
  private final EventClient client;

  private final TypedService<Kind, Report> reports;
  private final TypedService<Empty, Replica[]> replicas;
  private final TypedService<BacklogRead, Backlog.Page> backlogs;
  private final TypedService<Damage, Empty> damages;
  private final TypedService<Empty, Boolean> baseRequests;

  /** Whether this node is shutting down, and waits for the upload of its last writes. */
  private volatile boolean isStopping;

  /** What a request for a node's report asks for. */
  enum Kind {
    REPORT,
    /** Also asks the archiver for a round at once. */
    AWAITED_REPORT,
    /** Also passes on an operator's override of the {@link OwnershipCheck}. */
    @JsonProperty("CONSENT")
    OVERRIDE
  }

  /** The reply to that request; empty while the node starts. */
  private record Report(Optional<ArchiveReport> report) {}

  private record BacklogRead(BatchPosition after, int maxBytes) {}

  private record OwnPeer(int group, PeerId peer) {}

  /**
   * @param isApplied whether the position includes the whole log of the peer
   */
  private record Replica(int group, BatchPosition position, boolean isApplied) {}

  /**
   * @param node empty for this node
   */
  private record ReplicaOnNode(Optional<Address> node, Replica report) {}

  RunningCluster(
      ActorSystem<?> system,
      EventGroups data,
      EventClient client,
      Function<Kind, Optional<ArchiveReport>> ownReport,
      Consumer<Damage> onDamage,
      Supplier<Boolean> onBaseRequest) {

    this.system = system;
    this.data = data;
    this.placement = data.placement();
    this.client = client;
    this.reports =
        serve("report", Kind.class, Report.class, kind -> new Report(ownReport.apply(kind)));
    this.replicas = serve("survey", Empty.class, Replica[].class, empty -> ownReplicas());
    this.damages =
        serve(
            "damage",
            Damage.class,
            Empty.class,
            damage -> {
              onDamage.accept(damage);
              return new Empty();
            });
    this.baseRequests =
        new TypedService<>(
            placement.node(),
            "raft-archive-base/1",
            Empty.class,
            Boolean.class,
            // It waits for the location, so it must not take a thread that the store needs.
            empty -> CompletableFuture.supplyAsync(onBaseRequest, RaftDispatchers.clients(system)));
    this.backlogs =
        serve(
            "backlog",
            BacklogRead.class,
            Backlog.Page.class,
            read -> NodeStore.get(system).backlog(read.after(), read.maxBytes()));
  }

  private <Q, R> TypedService<Q, R> serve(
      String name, Class<Q> request, Class<R> reply, Function<Q, R> blockingHandler) {
    return new TypedService<>(
        placement.node(),
        "raft-archive-" + name + "/1",
        request,
        reply,
        it ->
            CompletableFuture.supplyAsync(
                () -> blockingHandler.apply(it), RaftDispatchers.blocking(system)));
  }

  @Override
  public int format() {
    return placement.formatVersion();
  }

  @Override
  public boolean isArchiver() {
    return data.writers().of(0).isLeading();
  }

  private boolean isThisNode(Optional<Address> node) {
    return node.equals(placement.node().map(RaftNode::address));
  }

  private Stream<OwnPeer> ownPeers() {
    return placement.layout().numbers().stream()
        .flatMap(group -> placement.peers(group).stream().map(peer -> new OwnPeer(group, peer)))
        .filter(it -> isThisNode(placement.nodeOf(it.peer())));
  }

  /** Blocks. */
  private Optional<BatchPosition> positionOf(OwnPeer own) {
    return NodeStore.ifUsed(system)
        .flatMap(store -> store.position(Placement.groupName(own.group()), own.peer()));
  }

  /** Reads each position after the status of its peer, so it has all that was applied. Blocks. */
  private Replica[] ownReplicas() {
    var statuses = new LinkedHashMap<OwnPeer, CompletableFuture<Optional<RaftStatus>>>();
    for (var own : ownPeers().toList()) {
      var status = placement.group(own.group()).admin().status(own.peer()).toCompletableFuture();
      status.completeOnTimeout(
          Optional.empty(), SURVEY_TIMEOUT.toMillis() / 2, TimeUnit.MILLISECONDS);
      statuses.put(own, status);
    }
    var found = new ArrayList<Replica>();
    statuses.forEach(
        (own, status) -> {
          var isApplied = status.join().filter(RunningCluster::hasAppliedItsLog).isPresent();
          positionOf(own).ifPresent(at -> found.add(new Replica(own.group(), at, isApplied)));
        });
    return found.toArray(Replica[]::new);
  }

  /**
   * If this holds for a majority of a group, one of them has applied each committed batch, because
   * each is in a log of any majority. Asking only the leader would not do: a new leader may not
   * have applied the last batch yet, and a deposed one lacks the latest.
   */
  static boolean hasAppliedItsLog(RaftStatus peer) {
    return (peer.role() == RaftStatus.Role.LEADER || peer.role() == RaftStatus.Role.FOLLOWER)
        && peer.dataLoss().isEmpty()
        && peer.lastApplied().equals(peer.lastIndex());
  }

  @Override
  public List<ArchiveReport> reports() {
    return reports(isStopping ? Kind.AWAITED_REPORT : Kind.REPORT);
  }

  /** Passes an operator's override to the other nodes that may be the archiver. Blocks. */
  void broadcastOverride() {
    reports(Kind.OVERRIDE);
  }

  /**
   * Tells this node and each possible archiver of damage. If the message is lost, the scrub finds
   * the damage later. Blocks.
   */
  void broadcastDamage(Damage damage) {
    allCandidates()
        .map(
            node -> damages.call(node, damage, SURVEY_TIMEOUT).exceptionally(silent -> new Empty()))
        .toList()
        .forEach(CompletableFuture::join);
  }

  /** Asks each node that may be the archiver, and tells whether one has recorded the request. */
  CompletionStage<Boolean> requestBase() {
    return allCandidates()
        .map(node -> baseRequests.call(node, new Empty(), TIMEOUT).exceptionally(silent -> false))
        .reduce((one, other) -> one.thenCombine(other, Boolean::logicalOr))
        .orElseThrow();
  }

  private Stream<Optional<Address>> allCandidates() {
    return Stream.concat(Stream.of(THIS_NODE), otherCandidates());
  }

  private List<ArchiveReport> reports(Kind kind) {
    var replies =
        otherCandidates()
            .map(
                node ->
                    reports
                        .call(node, kind, SURVEY_TIMEOUT)
                        .thenApply(reply -> reply.report().stream())
                        .exceptionally(silent -> Stream.empty()))
            .toList();
    return replies.stream().flatMap(CompletableFuture::join).toList();
  }

  /** The other nodes that may be the archiver: those with a replica of the first group. */
  private Stream<Optional<Address>> otherCandidates() {
    return placement.peers(0).stream()
        .map(placement::nodeOf)
        .filter(node -> node.isPresent() && !isThisNode(node))
        .distinct();
  }

  /** Whether this node needs no other to write the archive. */
  boolean isAlone() {
    return placement.layout().numbers().stream()
        .allMatch(
            group -> data.writers().of(group).isLeading() && placement.peers(group).size() == 1);
  }

  /** From now on, each round of this node asks the archiver for an immediate round. */
  void beginStopping() {
    isStopping = true;
  }

  /** How far this node's replicas are. Blocks. */
  List<BatchPosition> ownPositions() {
    return ownPeers().flatMap(own -> positionOf(own).stream()).toList();
  }

  /**
   * Whether this node's backlog shows that no write lies between a catalog and some positions.
   * Blocks.
   */
  boolean hasNoWrites(Catalog from, List<BatchPosition> to) {
    return to.stream()
        .allMatch(
            end ->
                from.positions().stream()
                    .anyMatch(start -> start.group() == end.group() && hasNoWrites(start, end)));
  }

  private boolean hasNoWrites(BatchPosition from, BatchPosition to) {
    var count = Math.max(0, to.batch() - from.batch());
    return NodeStore.get(system).backlog(from, MAX_IDLE_BYTES).batches().stream()
            .limit(count)
            .filter(batch -> batch.stamps().isEmpty())
            .count()
        == count;
  }

  @Override
  public List<Survey> survey() {
    var layout = placement.layout();
    var others =
        layout.numbers().stream()
            .flatMap(group -> placement.peers(group).stream())
            .map(placement::nodeOf)
            .filter(node -> !isThisNode(node));
    var replies =
        Stream.concat(Stream.of(THIS_NODE), others).distinct().map(this::replicasOn).toList();
    var answers =
        replies.stream()
            .flatMap(CompletableFuture::join)
            .collect(Collectors.groupingBy(replica -> replica.report().group()));
    return layout.numbers().stream()
        .map(group -> surveyOf(group, answers.getOrDefault(group, List.of())))
        .toList();
  }

  private CompletableFuture<Stream<ReplicaOnNode>> replicasOn(Optional<Address> node) {
    return replicas
        .call(node, new Empty(), SURVEY_TIMEOUT)
        .thenApply(reply -> Stream.of(reply).map(it -> new ReplicaOnNode(node, it)))
        .exceptionally(silent -> Stream.empty());
  }

  private Survey surveyOf(int group, List<ReplicaOnNode> answers) {
    var positions = answers.stream().map(replica -> replica.report().position()).toList();
    if (positions.stream().map(BatchPosition::group).distinct().count() != 1) {
      throw new IllegalStateException(
          "Group "
              + Placement.groupName(group)
              + " is being recovered, or none of its replicas answers. Each node needs"
              + " pekko-raft.archive.location.");
    }
    return new Survey(
        Collections.max(positions, Comparator.comparingLong(BatchPosition::batch)),
        2 * answers.stream().filter(replica -> replica.report().isApplied()).count()
            > placement.peers(group).size(),
        answers.size() >= placement.peers(group).size(),
        answers.stream().map(replica -> backlogOn(replica.node())).toList());
  }

  private BacklogReader backlogOn(Optional<Address> node) {
    return (after, maxBytes) ->
        backlogs.call(node, new BacklogRead(after, maxBytes), TIMEOUT).join();
  }

  @Override
  public long awaitWatermark(long atLeast) {
    var layout = placement.layout();
    var highest =
        ofAll(group -> client.ask(Watch.end(layout.firstSliceOf(group)), TIMEOUT)).stream()
            .mapToLong(GroupProgress::lastOffset)
            .reduce(atLeast, Math::max);
    var target = Offsets.at(Offsets.microsOf(highest));
    var deadline = System.nanoTime() + TIMEOUT.toNanos();
    ofAll(group -> watchUntilReached(Watch.until(layout.firstSliceOf(group), target), deadline));
    return target;
  }

  private CompletionStage<GroupProgress> watchUntilReached(Watch watch, long deadline) {
    return client
        .ask(watch, TIMEOUT)
        .thenCompose(
            progress -> {
              if (progress.watermark() >= watch.atLeast()) {
                return CompletableFuture.completedStage(progress);
              }
              return System.nanoTime() - deadline < 0
                  ? watchUntilReached(watch, deadline)
                  : CompletableFuture.failedStage(new TimeoutException());
            });
  }

  @Override
  public List<Fence> fences() {
    return ofAll(group -> placement.group(group).read(new ReplicaCommand.ReadFence()));
  }

  private <T> List<T> ofAll(IntFunction<CompletionStage<T>> request) {
    return Stages.await(
        ConsistentCut.forAll(
            placement.layout().count(),
            group ->
                SystemClock.of(system)
                    .orTimeout(request.apply(group).toCompletableFuture(), TIMEOUT),
            "did not answer"));
  }

  @Override
  public void trimBacklog(List<BatchPosition> archived) {
    if (Placement.hasDataDir(system)) {
      NodeStore.get(system).release(archived);
    }
  }

  @Override
  public boolean hasPlainGroups() {
    return BackupSource.hasPlainGroups(system);
  }

  @Override
  public BackupContent openCut() {
    return Stages.await(
        BackupSource.open(
            system,
            BackupNode.get(system),
            Optional.of(data),
            /* isForArchive= */ true,
            () -> !isArchiver()));
  }
}
