package io.pekkoraft.javadsl;

import io.pekkoraft.Command;
import io.pekkoraft.Query;
import io.pekkoraft.RaftException;
import io.pekkoraft.ReadConsistency;
import io.pekkoraft.internal.core.common.settings.PeerSettings;
import io.pekkoraft.internal.core.common.util.LocalAsk;
import io.pekkoraft.internal.core.common.util.RaftDispatchers;
import io.pekkoraft.internal.core.group.PeerRegistry;
import io.pekkoraft.internal.core.group.SubscriptionRegistry;
import io.pekkoraft.internal.core.group.client.ClientSetup;
import io.pekkoraft.internal.core.group.client.RaftClientActor;
import io.pekkoraft.protocol.RaftClientRequest;
import java.time.Duration;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import org.apache.pekko.Done;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.annotation.ApiMayChange;
import org.apache.pekko.pattern.StatusReply;
import org.jspecify.annotations.Nullable;

/**
 * A client that sends requests to a Raft group and retries them safely. Each command takes effect
 * at most once, because the client uses a session in which the group detects duplicates (thesis
 * §6.3).
 *
 * <p>The client finds the leader, waits while the group has no leader, and limits the number of
 * requests in flight. It opens a session with its first command, keeps the session alive, and opens
 * a new session if the old one has expired.
 *
 * <pre>{@code
 * var client = RaftClient.start(counter);
 * client.propose(new Add(1)).whenComplete((sum, failure) -> client.close());
 * }</pre>
 *
 * <p>Commands take effect in the order in which {@link #propose} is called, even if the caller does
 * not wait for the replies. A command that fails does not prevent later commands from taking
 * effect. If the outcome of a command is unknown, the command either takes effect before all later
 * commands of this client, or never takes effect.
 *
 * <p>A request fails if it has no result within {@code pekko-raft.client.timeout}. The error
 * indicates whether the command had no effect ({@link RaftException.NotLeader}, {@link
 * RaftException.Overloaded}) or may have taken effect ({@link RaftException.OutcomeUnknown}). The
 * client does not send the command again after such an error. While a group that has just been
 * started has no leader yet, the timeout is extended by up to 30 s.
 *
 * <p>These guarantees hold only within one client. A new client does not know which commands a
 * previous client has sent.
 *
 * <p>The methods return futures and are thread-safe. {@link #create} provides the same client as an
 * actor.
 */
public final class RaftClient {
  private static final AtomicLong ACTOR_COUNTER = new AtomicLong();

  private final ActorSystem<?> system;
  private final String group;
  private final ActorRef<RaftClientRequest> client;
  private final SubscriptionRegistry subscriptions;
  private final Duration timeout;

  /**
   * The end of the period that a newly started group is given to elect its first leader, in
   * nanoseconds by the clock of {@link #registry}. The remainder of this period is added to {@link
   * #timeout} for each request.
   */
  private final long startDeadline;

  private final PeerRegistry registry;
  private final AtomicReference<CompletableFuture<Done>> closeResult = new AtomicReference<>();

  private RaftClient(
      ActorSystem<?> system,
      String group,
      ActorRef<RaftClientRequest> client,
      PeerSettings.Client settings,
      Duration startTime) {
    this.system = system;
    this.group = group;
    this.client = client;
    this.subscriptions = SubscriptionRegistry.get(system);
    this.registry = PeerRegistry.get(system);
    this.startDeadline = registry.nanoTime() + startTime.toNanos();
    // Wait longer than the client's actor does, so that the actor's reply arrives before this
    // timeout expires.
    this.timeout = settings.timeout().plus(settings.resendAfter());
  }

  /**
   * Starts a client for {@code group}, regardless of where the group's peers run. The client uses
   * the actor system and the settings of {@code group}, and runs until it is {@linkplain #close
   * closed}.
   */
  public static RaftClient start(RaftGroup group) {
    var behavior = create(group);
    var system = group.admin().groupPeers().system();
    var name = group.admin().name();
    var client =
        system.systemActorOf(
            behavior,
            "raft-client-" + name + "-" + ACTOR_COUNTER.incrementAndGet(),
            RaftDispatchers.PEERS);
    return new RaftClient(
        system, name, client, group.admin().settings().client(), group.admin().startTimeLeft());
  }

  /**
   * Creates the behavior of a client actor that accepts {@link RaftClientRequest}s. When the actor
   * is stopped, it replies to each pending request with an error.
   */
  @ApiMayChange
  public static Behavior<RaftClientRequest> create(RaftGroup group) {
    Objects.requireNonNull(group, "group must not be null");
    var peers = group.admin().groupPeers();
    return Behaviors.setup(context ->
        RaftClientActor.create(
            new ClientSetup(
                peers.group(),
                peers::all,
                group.admin().settings(),
                peers.forActor(),
                PeerRegistry.get(peers.system())::nanoTime,
                new SplittableRandom(ThreadLocalRandom.current().nextLong())),
            group.admin().startTimeLeft()));
  }

  /**
   * Replicates a command and applies it to the state machine. The command takes effect at most
   * once, even if it has to be sent several times, and never after a later command of this client.
   *
   * @return a future that completes with the result of the state machine when the command has been
   *     applied. It fails with the same errors as {@link RaftGroup#propose}, or with an {@link
   *     IllegalStateException} if the client is closed
   */
  public <Result> CompletionStage<Result> propose(Command<Result> command) {
    Objects.requireNonNull(command, "command must not be null");
    if (isClosed()) {
      return CompletableFuture.failedFuture(RaftClientActor.clientClosedError(group));
    }
    return subscriptions.whenOpen(
        group, () -> send(replyTo -> new RaftClientRequest.Propose<>(command, replyTo)));
  }

  /**
   * Runs a linearizable query. The query sees a state that includes every write that was
   * acknowledged before this call.
   *
   * @return a future with the result of the query. It fails with a {@link RaftException}, or with
   *     an {@link IllegalStateException} if the client is closed
   */
  public <Result> CompletionStage<Result> read(Query<Result> query) {
    return read(query, ReadConsistency.linearizable());
  }

  /** Runs a query like {@link #read(Query)}, but with the given consistency. */
  public <Result> CompletionStage<Result> read(Query<Result> query, ReadConsistency consistency) {
    Objects.requireNonNull(query, "query must not be null");
    Objects.requireNonNull(consistency, "consistency must not be null");
    return ask(replyTo -> new RaftClientRequest.Read<>(query, consistency, replyTo));
  }

  private <Result> CompletionStage<Result> ask(
      Function<ActorRef<StatusReply<Result>>, RaftClientRequest> request) {
    return isClosed()
        ? CompletableFuture.failedFuture(RaftClientActor.clientClosedError(group))
        : send(request);
  }

  private boolean isClosed() {
    return closeResult.get() != null || system.whenTerminated().isCompleted();
  }

  private <Result> CompletionStage<Result> send(
      Function<ActorRef<StatusReply<Result>>, RaftClientRequest> request) {
    var result = new CompletableFuture<Result>();
    LocalAsk.<RaftClientRequest, StatusReply<Result>>ask(system, client, request, currentTimeout())
        .whenComplete((reply, failure) -> complete(result, reply, failure));
    return result;
  }

  private Duration currentTimeout() {
    return timeout.plusNanos(Math.max(0, startDeadline - registry.nanoTime()));
  }

  private <Result> void complete(
      CompletableFuture<Result> result, StatusReply<Result> reply, @Nullable Throwable failure) {
    if (failure == null && reply.isSuccess()) {
      result.complete(reply.getValue());
    } else if (failure == null) {
      result.completeExceptionally(reply.getError());
    } else if (failure instanceof TimeoutException) {
      result.completeExceptionally(
          new RaftException.OutcomeUnknown(
              "The client of group "
                  + group
                  + " did not answer within "
                  + timeout.toMillis()
                  + " ms: it has stopped, or this process is overloaded. A command may have taken"
                  + " effect."));
    } else {
      result.completeExceptionally(failure);
    }
  }

  /**
   * Closes the client. Further requests fail with an {@link IllegalStateException}. The client
   * waits for the replies to the requests in flight, closes its session, and stops.
   *
   * @return a future that completes when the client has stopped. It normally completes within twice
   *     {@code pekko-raft.client.timeout}, plus a margin of 2 s. For a group that has just been
   *     started, add the remainder of the 30 s that the group is given to elect its first leader
   */
  public CompletionStage<Done> close() {
    var newCloseResult = new CompletableFuture<Done>();
    if (closeResult.compareAndSet(null, newCloseResult)) {
      // Use whenOpen as propose does, so that the close request does not overtake commands that are
      // queued there. whenOpen queues this actor system's commands while a new subscription (see
      // RaftGroup.subscribe) asks the group for its current log index. The subscriber could
      // otherwise miss the values that these commands publish.
      subscriptions
          .whenOpen(
              group,
              () ->
                  LocalAsk.<RaftClientRequest, Done>ask(
                      system, client, RaftClientRequest.Close::new, currentTimeout().plus(timeout)))
          .whenComplete((done, ignoredFailure) -> newCloseResult.complete(Done.done()));
    }
    return closeResult.get();
  }
}
