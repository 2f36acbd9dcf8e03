package io.pekkoraft.internal.core.group;

import io.pekkoraft.Command;
import io.pekkoraft.PeerId;
import io.pekkoraft.RaftException.ChangeRefused;
import io.pekkoraft.RaftException.OutcomeUnknown;
import io.pekkoraft.admin.RaftStatus;
import io.pekkoraft.internal.core.common.util.CompletionStages;
import io.pekkoraft.internal.core.common.util.LocalAsk;
import io.pekkoraft.internal.core.common.util.RaftDispatchers;
import io.pekkoraft.internal.core.group.client.PeerTransport;
import io.pekkoraft.internal.core.raft.protocol.PeerDetails;
import io.pekkoraft.internal.core.raft.protocol.SelfMessage.Inspect;
import io.pekkoraft.internal.core.transport.node.RaftNode;
import io.pekkoraft.protocol.ClientMessage.GetStatus;
import io.pekkoraft.protocol.ClientMessage.Request;
import io.pekkoraft.protocol.RaftMessage;
import java.time.Duration;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.pattern.StatusReply;
import org.jspecify.annotations.Nullable;

/**
 * Sends requests to individual peers of a Raft group. The peers may run in this actor system or on
 * other nodes.
 *
 * @param named the peers that the application has specified. The group may have other peers too
 * @param whyClosed supplies the reason, in full sentences, why the group must not receive requests
 *     at the moment, or empty if it may. For example, a group that {@code ClusterRaft} manages
 *     receives no requests before the cluster has formed. As long as {@code whyClosed} supplies a
 *     reason, {@link #all} returns no peers, so requests wait as they do during an election
 * @param repliesDirectly true if the caller's callback runs on the thread that receives the reply;
 *     false if it runs on the dispatcher for the application's callbacks
 */
public record GroupPeers(
    ActorSystem<?> system,
    String group,
    SortedSet<PeerId> named,
    Supplier<Optional<String>> whyClosed,
    boolean repliesDirectly)
    implements GroupTransport {

  /**
   * Creates an instance for a caller whose callbacks may block. Replies are passed on by the
   * dispatcher for the application's callbacks.
   */
  public GroupPeers(
      ActorSystem<?> system,
      String group,
      SortedSet<PeerId> named,
      Supplier<Optional<String>> whyClosed) {
    this(system, group, named, whyClosed, false);
  }

  /** Creates an instance for a group that may receive requests at any time. */
  public GroupPeers(ActorSystem<?> system, String group, SortedSet<PeerId> named) {
    this(system, group, named, Optional::empty);
  }

  /**
   * Returns a variant of this instance for an actor whose callback only puts each reply into its
   * mailbox. Replies are passed on by the thread that receives them, so they arrive even while the
   * application blocks all threads of the callback dispatcher.
   */
  @Override
  public PeerTransport forActor() {
    return new GroupPeers(system, group, named, whyClosed, true);
  }

  @Override
  public <R> Command<R> serialize(Command<R> command, boolean isLeaderLocal) {
    return PeerRegistry.get(system).codec().serialize(command, isLeaderLocal);
  }

  /**
   * Returns the peers that the application has specified, and all other peers of the group that are
   * known to this actor system. The list is empty while {@code whyClosed} supplies a reason.
   */
  @Override
  public List<PeerId> all() {
    if (whyClosed.get().isPresent()) {
      return List.of();
    }
    var all = new TreeSet<>(named);
    all.addAll(PeerRegistry.get(system).peersOf(group));
    return List.copyOf(all);
  }

  /**
   * Requests the status of each peer, and returns the statuses that arrive within {@code timeout}.
   */
  CompletableFuture<List<RaftStatus>> statuses(List<PeerId> peers, Duration timeout) {
    return CompletionStages.all(peers.stream().map(peer -> status(peer, timeout)).toList())
        .thenApply(replies -> replies.stream().flatMap(Optional::stream).toList());
  }

  boolean isReachable(PeerId peer) {
    return PeerRegistry.get(system).isReachable(group, peer);
  }

  @Override
  public Optional<String> whyUnreachable(PeerId peer) {
    if (isReachable(peer)) {
      return Optional.empty();
    }
    return PeerRegistry.get(system)
        .remoteNodeOf(group, peer)
        .map(node ->
            "The node of "
                + peer
                + ", "
                + node
                + ", does not answer this node. "
                + RaftNode.get(system).whyUnreachable(node))
        .or(() ->
            Optional.of(
                peer
                    + " does not run in this actor system, and no other node is known to run"
                    + " that peer."));
  }

  @Override
  public Optional<String> closedReason() {
    return whyClosed.get();
  }

  @Override
  public boolean isLocal(PeerId peer) {
    return PeerRegistry.get(system).find(group, peer).isPresent();
  }

  @Override
  public <A> boolean ask(
      PeerId to,
      Function<ActorRef<StatusReply<A>>, Request<A>> request,
      Duration timeout,
      Consumer<StatusReply<A>> onReply) {
    var registry = PeerRegistry.get(system);
    return registry.<StatusReply<A>>ask(
        group,
        to,
        request,
        registry.deadlineAfter(timeout),
        repliesDirectly ? Runnable::run : RaftDispatchers.clients(system),
        (reply, failure) -> onReply.accept(replyOrError(to, reply, failure)));
  }

  /**
   * Returns the reply of a peer, or an {@link OutcomeUnknown} error if waiting for the reply has
   * failed, for example with a timeout.
   */
  <A> StatusReply<A> replyOrError(
      PeerId peer, @Nullable StatusReply<A> reply, @Nullable Throwable failure) {
    return failure == null ? reply : StatusReply.error(noReply(peer, failure));
  }

  private OutcomeUnknown noReply(PeerId peer, Throwable reason) {
    return new OutcomeUnknown(
        "Peer "
            + peer
            + " of group "
            + group
            + " has not answered a request, which may still take effect: "
            + reason.getMessage());
  }

  /**
   * Sends a request to {@code peer}, without retries. The result fails with {@link ChangeRefused}
   * if the peer cannot be reached, and with {@link OutcomeUnknown} if it does not reply within
   * {@code timeout}.
   */
  public <A> CompletionStage<A> ask(
      PeerId peer, Function<ActorRef<StatusReply<A>>, Request<A>> request, Duration timeout) {
    var reply = new CompletableFuture<A>();
    var isReachable =
        this.<A>ask(
            peer,
            request,
            timeout,
            status -> {
              if (status.isSuccess()) {
                reply.complete(status.getValue());
              } else {
                reply.completeExceptionally(status.getError());
              }
            });
    return isReachable
        ? reply
        : CompletableFuture.failedStage(
            new ChangeRefused(
                ChangeRefused.Reason.NO_SUCH_PEER,
                "Peer "
                    + peer
                    + " of group "
                    + group
                    + " cannot be reached from this actor system. "
                    + whyUnreachable(peer).orElse("Try again.")));
  }

  /**
   * Requests the status of a peer. The result is empty if the peer is not reachable or does not
   * reply within {@code timeout}.
   */
  public CompletionStage<Optional<RaftStatus>> status(PeerId peer, Duration timeout) {
    return PeerRegistry.get(system)
        .<RaftStatus>ask(group, peer, GetStatus::new, timeout)
        .map(reply -> reply.thenApply(Optional::of).exceptionally(noReply -> Optional.empty()))
        .orElse(CompletableFuture.completedFuture(Optional.empty()));
  }

  /**
   * Requests the details of a peer in this actor system, including the last {@code entryCount}
   * entries of its log. The result is empty if the peer does not run in this actor system or does
   * not reply within {@code timeout}.
   */
  public static CompletionStage<Optional<PeerDetails>> inspect(
      ActorSystem<?> system, String group, PeerId peer, int entryCount, Duration timeout) {
    var ref = PeerRegistry.get(system).find(group, peer);
    if (ref.isEmpty()) {
      return CompletableFuture.completedStage(Optional.empty());
    }
    return LocalAsk.<RaftMessage, PeerDetails>ask(
            system, ref.get(), replyTo -> new Inspect(entryCount, replyTo), timeout)
        .thenApply(Optional::of)
        .exceptionally(noReply -> Optional.empty());
  }

  /**
   * Returns the status of the leader, or empty if no peer reports that it is the leader. If several
   * peers report this, the peer with the highest term is returned, because it has deposed the
   * others.
   */
  public static Optional<RaftStatus> leaderAmong(Collection<RaftStatus> statuses) {
    return statuses.stream()
        .filter(RaftStatus::isLeader)
        .max(Comparator.comparing(RaftStatus::term));
  }
}
