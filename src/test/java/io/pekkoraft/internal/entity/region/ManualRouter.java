package io.pekkoraft.internal.entity.region;

import io.pekkoraft.PeerId;
import io.pekkoraft.RaftException.NotLeader;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.pattern.StatusReply;

/** Lets a test receive and answer the commands that a region sends to other nodes. */
final class ManualRouter implements CommandRouter {
  private final List<PeerId> peers;
  private final CountDownLatch started = new CountDownLatch(1);
  private final BlockingQueue<Sent> sent = new LinkedBlockingQueue<>();
  private final Set<PeerId> unreachable = ConcurrentHashMap.newKeySet();
  private final AtomicBoolean failsNext = new AtomicBoolean();
  private volatile boolean hasCapacity = true;

  /** A command that the region has sent to the node of the peer {@code to}. */
  record Sent(
      PeerId to,
      CommandStream stream,
      CommandDelivery delivery,
      CompletableFuture<StatusReply<byte[]>> reply) {
    Object command() {
      return delivery.command();
    }

    void handled() {
      reply.complete(HANDLED);
    }

    /** Replies that the peer does not lead; {@code hint} is the leader, or null if unknown. */
    void refused(PeerId hint) {
      reply.complete(StatusReply.error(new NotLeader(Optional.ofNullable(hint))));
    }
  }

  /**
   * @param peers the peers of each group
   */
  ManualRouter(PeerId... peers) {
    this.peers = List.of(peers);
  }

  // Methods that the test calls.

  void awaitStart() throws InterruptedException {
    if (!started.await(10, TimeUnit.SECONDS)) {
      throw new AssertionError("The region has not started the router within 10 s.");
    }
  }

  /** Waits for the next command that the region sends. */
  Sent next() throws InterruptedException {
    var next = sent.poll(10, TimeUnit.SECONDS);
    if (next == null) {
      throw new AssertionError("The region has sent no command within 10 s.");
    }
    return next;
  }

  /** The commands that the region has sent and the test has not taken with {@link #next} yet. */
  List<Sent> sent() {
    return List.copyOf(sent);
  }

  void disconnect(PeerId... targets) {
    unreachable.addAll(Set.of(targets));
  }

  void reconnect(PeerId... targets) {
    unreachable.removeAll(Set.of(targets));
  }

  /** Makes the sending of the next command fail, although its receiver seems reachable. */
  void failNext() {
    failsNext.set(true);
  }

  void setHasCapacity(boolean value) {
    hasCapacity = value;
  }

  // Methods that the region calls.

  @Override
  public void start(ActorRef<EntityRegion.Message> region) {
    started.countDown();
  }

  @Override
  public List<PeerId> peers(int group) {
    return peers;
  }

  @Override
  public boolean isReachable(PeerId peer) {
    return !unreachable.contains(peer);
  }

  @Override
  public boolean hasCapacity(PeerId peer) {
    return hasCapacity;
  }

  @Override
  public Optional<CompletionStage<StatusReply<byte[]>>> send(
      PeerId leader, CommandStream stream, CommandDelivery delivery) {
    if (unreachable.contains(leader) || failsNext.getAndSet(false)) {
      return Optional.empty();
    }
    var next = new Sent(leader, stream, delivery, new CompletableFuture<>());
    sent.add(next);
    return Optional.of(next.reply());
  }
}
