package io.pekkoraft.internal.core.group;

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
 * Sends requests to individual peers of a group, on any node.
 *
 * @param named the peers that the application has named; the group may have other peers too
 * @param whyClosed why the group must get no requests now, as sentences. It then seems to have no
 *     peers, so requests wait as they do for an election
 * @param repliesDirectly whether a reply is passed on by the thread that receives it, instead of by
 *     the dispatcher of the application's callbacks
 */
public record GroupPeers(
    ActorSystem<?> system,
    String group,
    SortedSet<PeerId> named,
    Supplier<Optional<String>> whyClosed,
    boolean repliesDirectly)
    implements PeerTransport {

  /** The peers for a caller whose callbacks may block. */
  public GroupPeers(
      ActorSystem<?> system,
      String group,
      SortedSet<PeerId> named,
      Supplier<Optional<String>> whyClosed) {
    this(system, group, named, whyClosed, false);
  }

  /** The peers of a group that is never closed. */
  public GroupPeers(ActorSystem<?> system, String group, SortedSet<PeerId> named) {
    this(system, group, named, Optional::empty);
  }

  /**
   * The same peers for an actor, which only puts each reply into its mailbox. Its replies then
   * arrive even while the application blocks all threads of its callbacks.
   */
  public PeerTransport forActor() {
    return new GroupPeers(system, group, named, whyClosed, true);
  }

  /** The named peers, and all other peers of the group that this actor system knows of. */
  public List<PeerId> all() {
    if (whyClosed.get().isPresent()) {
      return List.of();
    }
    var all = new TreeSet<>(named);
    all.addAll(PeerRegistry.get(system).peersOf(group));
    return List.copyOf(all);
  }

  /** The statuses of those of the peers that answer in time. */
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
        .map(
            node ->
                "The node of "
                    + peer
                    + ", "
                    + node
                    + ", does not answer this node. Check that it is running and can be reached. If"
                    + " it does not know this node, it needs pekko-raft.node.accept-newcomers ="
                    + " on.")
        .or(
            () ->
                Optional.of(
                    peer
                        + " does not run in this actor system, which knows no other node for it."));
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
   * The reply of a peer, or an {@link OutcomeUnknown} error if waiting for the reply has failed,
   * for example with a timeout.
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
   * The status of a peer; empty if the peer is not reachable or does not reply within {@code
   * timeout}.
   */
  public CompletionStage<Optional<RaftStatus>> status(PeerId peer, Duration timeout) {
    return PeerRegistry.get(system)
        .<RaftStatus>ask(group, peer, GetStatus::new, timeout)
        .map(reply -> reply.thenApply(Optional::of).exceptionally(noReply -> Optional.empty()))
        .orElse(CompletableFuture.completedFuture(Optional.empty()));
  }

  /**
   * The details of a peer in this actor system, with the last {@code entryCount} entries of its
   * log; empty if the peer does not run here or does not reply within {@code timeout}.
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
   * The status of the leader. If several peers claim to lead, the one with the newest term has
   * deposed the others.
   */
  public static Optional<RaftStatus> leaderAmong(Collection<RaftStatus> statuses) {
    return statuses.stream()
        .filter(RaftStatus::isLeader)
        .max(Comparator.comparing(RaftStatus::term));
  }
}
