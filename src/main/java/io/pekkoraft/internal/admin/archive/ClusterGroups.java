package io.pekkoraft.internal.admin.archive;

import io.pekkoraft.PeerId;
import io.pekkoraft.admin.RaftStatus;
import io.pekkoraft.admin.backup.BackupInfo;
import io.pekkoraft.internal.admin.api.AdminJson;
import io.pekkoraft.internal.admin.backup.BackupNode;
import io.pekkoraft.internal.admin.backup.BackupSource;
import io.pekkoraft.internal.admin.backup.ConsistentCut;
import io.pekkoraft.internal.admin.backup.EventGroups;
import io.pekkoraft.internal.common.util.Bytes;
import io.pekkoraft.internal.common.util.RaftDispatchers;
import io.pekkoraft.internal.common.util.Slices;
import io.pekkoraft.internal.eventstore.EventRequest.Watch;
import io.pekkoraft.internal.eventstore.GroupProgress;
import io.pekkoraft.internal.eventstore.Offsets;
import io.pekkoraft.internal.eventstore.RecordInput;
import io.pekkoraft.internal.eventstore.RecordOutput;
import io.pekkoraft.internal.eventstore.client.EventClient;
import io.pekkoraft.internal.eventstore.replica.Backlog;
import io.pekkoraft.internal.eventstore.replica.BatchPosition;
import io.pekkoraft.internal.eventstore.replica.Fence;
import io.pekkoraft.internal.eventstore.replica.Mutations;
import io.pekkoraft.internal.eventstore.replica.NodeStore;
import io.pekkoraft.internal.eventstore.replica.ReplicaCommand;
import io.pekkoraft.internal.placement.Placement;
import io.pekkoraft.internal.transport.node.RaftNode;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.pattern.StatusReply;

/** Reaches the groups of a running cluster, and serves this node's backlog to the archiver. */
final class ClusterGroups implements Groups {
  private static final String SERVICE = "raft-archive/1";
  private static final Duration SURVEY_TIMEOUT = Duration.ofSeconds(2);
  private static final int MAX_IDLE_BYTES = 64 << 10;
  private static final Duration TIMEOUT = Duration.ofSeconds(10);

  private final ActorSystem<?> system;
  private final EventGroups data;
  private final Placement placement;
  private final EventClient client;

  private final Function<Kind, Optional<ArchiveReport>> ownReport;
  private volatile boolean isStopping;

  enum Kind {
    REPORT,
    /** Also asks the archiver for a round at once. */
    AWAITED_REPORT,
    /** Also passes on an operator's consent. */
    CONSENT,
    SURVEY,
    BACKLOG
  }

  private record Request(Kind kind, Optional<BatchPosition> after, int maxBytes) {
    Request(Kind kind) {
      this(kind, Optional.empty(), 0);
    }
  }

  /**
   * @param isApplied whether the position includes the whole log of the peer
   */
  private record Replica(int group, BatchPosition position, boolean isApplied) {}

  /**
   * @param node empty for this node
   */
  private record Holder(Optional<Address> node, Replica report) {}

  ClusterGroups(
      ActorSystem<?> system,
      EventGroups data,
      EventClient client,
      Function<Kind, Optional<ArchiveReport>> ownReport) {
    this.ownReport = ownReport;
    this.system = system;
    this.data = data;
    this.placement = data.placement();
    this.client = client;
    placement
        .node()
        .ifPresent(
            node ->
                node.serve(
                    SERVICE,
                    (content, timeout) -> Optional.of(serve(content).handle(BackupNode::replyOf))));
  }

  private IntStream numbers() {
    return IntStream.range(0, data.groups().size());
  }

  @Override
  public int format() {
    return placement.formatVersion();
  }

  @Override
  public boolean isArchiver() {
    return data.writers().get(0).isLeading();
  }

  private CompletableFuture<byte[]> serve(byte[] content) {
    return CompletableFuture.supplyAsync(
        () -> {
          var request = AdminJson.read(content, Request.class);
          return switch (request.kind()) {
            case REPORT, AWAITED_REPORT, CONSENT ->
                AdminJson.write(ownReport.apply(request.kind()).stream().toList());
            case SURVEY -> AdminJson.write(replicas());
            case BACKLOG -> {
              var page =
                  NodeStore.get(system).backlog(request.after().orElseThrow(), request.maxBytes());
              yield Segment.write(new RecordOutput(), page.batches())
                  .number(page.digest())
                  .toArray();
            }
          };
        },
        RaftDispatchers.blocking(system));
  }

  /** Reads each position after the status of its peer. Blocks. */
  private List<Replica> replicas() {
    record Asked(int group, PeerId peer, CompletableFuture<Optional<RaftStatus>> status) {}
    var self = placement.node().map(RaftNode::address);
    var asked = new ArrayList<Asked>();
    for (var group : numbers().toArray()) {
      for (var peer : placement.peers(group)) {
        if (placement.nodeOf(peer).equals(self)) {
          var status = data.groups().get(group).admin().status(peer).toCompletableFuture();
          status.completeOnTimeout(
              Optional.empty(), SURVEY_TIMEOUT.toMillis() / 2, TimeUnit.MILLISECONDS);
          asked.add(new Asked(group, peer, status));
        }
      }
    }
    var reports = new ArrayList<Replica>();
    for (var each : asked) {
      var isApplied = each.status().join().filter(ClusterGroups::hasAppliedItsLog).isPresent();
      NodeStore.ifUsed(system)
          .flatMap(store -> store.position(Placement.groupName(each.group()), each.peer()))
          .ifPresent(position -> reports.add(new Replica(each.group(), position, isApplied)));
    }
    return reports;
  }

  /**
   * Each committed batch is in a log of any majority. A leader's position proves less: a new one
   * may not have applied its predecessor's last batch, and a deposed one lacks those of its
   * successor.
   */
  static boolean hasAppliedItsLog(RaftStatus peer) {
    return (peer.role() == RaftStatus.Role.LEADER || peer.role() == RaftStatus.Role.FOLLOWER)
        && peer.dataLoss().isEmpty()
        && peer.lastApplied().equals(peer.lastIndex());
  }

  private CompletableFuture<byte[]> call(
      Optional<Address> node, Request request, Duration timeout) {
    var content = AdminJson.write(request);
    return node.map(
            address ->
                placement
                    .node()
                    .orElseThrow()
                    .call(address, SERVICE, content, timeout)
                    .thenApply(StatusReply::getValue))
        .orElseGet(() -> serve(content))
        .orTimeout(timeout.toMillis(), TimeUnit.MILLISECONDS);
  }

  @Override
  public List<ArchiveReport> reports() {
    return reports(isStopping ? Kind.AWAITED_REPORT : Kind.REPORT);
  }

  /** Blocks. */
  void passOnConsent() {
    reports(Kind.CONSENT);
  }

  private List<ArchiveReport> reports(Kind kind) {
    var replies =
        otherCandidates()
            .map(
                node ->
                    call(node, new Request(kind), SURVEY_TIMEOUT)
                        .thenApply(reply -> Stream.of(AdminJson.read(reply, ArchiveReport[].class)))
                        .exceptionally(silent -> Stream.empty()))
            .toList();
    return replies.stream().flatMap(CompletableFuture::join).toList();
  }

  private Stream<Optional<Address>> otherCandidates() {
    var self = placement.node().map(RaftNode::address);
    return placement.peers(0).stream()
        .map(placement::nodeOf)
        .filter(node -> node.isPresent() && !node.equals(self))
        .distinct();
  }

  /** Whether this node needs no other to write the archive. */
  boolean isAlone() {
    return numbers()
        .allMatch(
            group -> data.writers().get(group).isLeading() && placement.peers(group).size() == 1);
  }

  /** Asks the archiver for a round at once, now and in each round of this node. */
  void beginStopping() {
    isStopping = true;
  }

  /** Of the replicas on this node. Blocks. */
  List<BatchPosition> ownPositions() {
    var self = placement.node().map(RaftNode::address);
    var positions = new ArrayList<BatchPosition>();
    for (var group : numbers().toArray()) {
      placement.peers(group).stream()
          .filter(peer -> placement.nodeOf(peer).equals(self))
          .flatMap(
              peer -> NodeStore.get(system).position(Placement.groupName(group), peer).stream())
          .forEach(positions::add);
    }
    return positions;
  }

  /** Whether the batches between two sets of positions are known to have no write. Blocks. */
  boolean hasNoWrites(List<BatchPosition> from, List<BatchPosition> to) {
    return to.stream()
        .allMatch(
            end ->
                from.stream()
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
    var self = placement.node().map(RaftNode::address);
    var others =
        numbers()
            .boxed()
            .flatMap(group -> placement.peers(group).stream())
            .map(placement::nodeOf)
            .filter(node -> !node.equals(self));
    var replies =
        Stream.concat(Stream.of(Optional.<Address>empty()), others)
            .distinct()
            .map(this::holdersOn)
            .toList();
    var holders =
        replies.stream()
            .flatMap(CompletableFuture::join)
            .collect(Collectors.groupingBy(holder -> holder.report().group()));
    return numbers()
        .mapToObj(group -> surveyOf(group, holders.getOrDefault(group, List.of())))
        .toList();
  }

  private CompletableFuture<Stream<Holder>> holdersOn(Optional<Address> node) {
    return call(node, new Request(Kind.SURVEY), SURVEY_TIMEOUT)
        .thenApply(
            reply ->
                Stream.of(AdminJson.read(reply, Replica[].class)).map(it -> new Holder(node, it)))
        .exceptionally(silent -> Stream.empty());
  }

  private Survey surveyOf(int group, List<Holder> holders) {
    var positions = holders.stream().map(holder -> holder.report().position()).toList();
    if (positions.stream().map(BatchPosition::group).distinct().count() != 1) {
      throw new IllegalStateException(
          "Group "
              + Placement.groupName(group)
              + " is being recovered, or none of its replicas answers. Each node needs"
              + " pekko-raft.archive.location.");
    }
    return new Survey(
        Collections.max(positions, Comparator.comparingLong(BatchPosition::batch)),
        2 * holders.stream().filter(holder -> holder.report().isApplied()).count()
            > placement.peers(group).size(),
        holders.size() >= placement.peers(group).size(),
        holders.stream().map(holder -> backlogOn(holder.node())).toList());
  }

  private BacklogReader backlogOn(Optional<Address> node) {
    return (after, maxBytes) -> {
      var in =
          new RecordInput(
              call(node, new Request(Kind.BACKLOG, Optional.of(after), maxBytes), TIMEOUT).join());
      return new Backlog.Page(Segment.batchesIn(in), in.number());
    };
  }

  @Override
  public long settle(long atLeast) {
    var highest =
        ofAll(group -> client.ask(Watch.end(sliceOf(group)), TIMEOUT)).stream()
            .mapToLong(GroupProgress::lastOffset)
            .reduce(atLeast, Math::max);
    var target = Offsets.at(Offsets.microsOf(highest));
    var deadline = System.nanoTime() + TIMEOUT.toNanos();
    ofAll(group -> reach(Watch.until(sliceOf(group), target), deadline));
    return target;
  }

  private CompletionStage<GroupProgress> reach(Watch watch, long deadline) {
    return client
        .ask(watch, TIMEOUT)
        .thenCompose(
            progress -> {
              if (progress.watermark() >= watch.atLeast()) {
                return CompletableFuture.completedStage(progress);
              }
              return System.nanoTime() - deadline < 0
                  ? reach(watch, deadline)
                  : CompletableFuture.failedStage(new TimeoutException());
            });
  }

  private int sliceOf(int group) {
    return Slices.firstSliceOf(group, data.groups().size());
  }

  @Override
  public List<Fence> fences() {
    return ofAll(group -> data.groups().get(group).read(new ReplicaCommand.ReadFence()));
  }

  private <T> List<T> ofAll(IntFunction<CompletionStage<T>> request) {
    return ConsistentCut.forAll(
        data.groups().size(), request, System.nanoTime() + TIMEOUT.toNanos(), "did not answer");
  }

  @Override
  public void release(List<BatchPosition> archived) {
    if (Placement.hasDataDir(system)) {
      NodeStore.get(system).release(archived);
    }
  }

  @Override
  public Cut openCut() {
    var node = BackupNode.get(system);
    var source = new BackupSource(system, node, Optional.of(data), () -> !isArchiver());
    return new Cut() {
      @Override
      public List<Fence> fences() {
        return source.fences();
      }

      @Override
      public Map<String, Iterator<Bytes>> files() {
        return source.files();
      }

      @Override
      public Mutations nextPage(int group) {
        return source.nextPage(group);
      }

      @Override
      public void stored(BackupInfo backup) {
        node.announce(backup);
      }

      @Override
      public void close() {
        source.close();
      }
    };
  }
}
