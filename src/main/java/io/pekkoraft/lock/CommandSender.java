package io.pekkoraft.lock;

import io.pekkoraft.Command;
import io.pekkoraft.RaftException;
import io.pekkoraft.protocol.RaftClientRequest;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.NavigableSet;
import java.util.TreeSet;
import java.util.function.LongSupplier;
import org.apache.pekko.Done;
import org.apache.pekko.actor.DeadLetterSuppression;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.PostStop;
import org.apache.pekko.actor.typed.javadsl.AbstractBehavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.javadsl.Receive;
import org.apache.pekko.util.Timeout;
import org.jspecify.annotations.Nullable;
import scala.reflect.ClassTag;

/**
 * The actor that sends the commands of one lock client to the Raft group, most urgent first. The
 * commands come from the client's {@link Claimant}s, each of which manages one <em>claim</em> (one
 * caller's request for a lock) and must renew it before it expires.
 *
 * <p>A {@code RaftClient} sends commands in the order of their arrival. If an application requested
 * 100,000 locks at once, a renewal would wait behind all these requests, and a healthy holder would
 * lose its lock. This actor therefore passes only a limited number of commands to the {@code
 * RaftClient} at a time, and queues the rest by {@link Urgency}. A new claim is sent only when no
 * renewal is queued, so the lock client also stops adding claims when the group cannot keep up with
 * the renewals.
 *
 * <p>This actor sends messages to the actor of the {@code RaftClient} instead of using its methods,
 * because the futures of those methods are completed on a dispatcher that the application's
 * callbacks can block.
 */
final class CommandSender extends AbstractBehavior<CommandSender.Message> {
  /**
   * The maximum number of commands that have been passed to the {@code RaftClient} and are not yet
   * answered. A holder's renewal waits behind at most this many commands, apart from the renewals
   * of other holders.
   */
  static final int MAX_IN_FLIGHT = 128;

  /**
   * The timeout for a request to the {@code RaftClient}. It is only a safeguard, because the {@code
   * RaftClient} has its own timeout for each request.
   */
  private static final Duration ASK_TIMEOUT = Duration.ofHours(1);

  /**
   * The priority of a command. The constants are declared in the order in which queued commands are
   * sent.
   */
  enum Urgency {
    /** The renewal of a lock that is held. */
    HOLDER,
    RELEASE,
    /**
     * The renewal of a claim that waits for its lock, or the retry of a failed request for a lock.
     */
    WAITER,
    /** The first command of a claim, which does not yet exist in the group. */
    NEW_CLAIM
  }

  /**
   * Receives the outcome of a command. The handler runs on the thread of the {@link CommandSender}
   * actor, and must not block.
   */
  interface ReplyHandler {
    /**
     * Handles the reply to a command, or its failure.
     *
     * @param failure the cause of the failure, or null if the command has succeeded
     * @param sentAt the time at which the command was passed to the {@code RaftClient}, or the
     *     current time if the command was never sent, in nanoseconds of the monotonic clock
     */
    void handle(@Nullable Object reply, @Nullable Throwable failure, long sentAt);
  }

  sealed interface Message extends DeadLetterSuppression {}

  /**
   * Queues a command. The command replaces any queued command of the same claim, so that the queue
   * cannot reorder a claim's commands.
   *
   * @param deadline a time of the monotonic clock, in nanoseconds. Among commands with the same
   *     urgency, the command with the earliest deadline is sent first
   */
  record Send(
      String claim, Command<?> command, Urgency urgency, long deadline, ReplyHandler handler)
      implements Message {}

  /**
   * Raises the urgency of a claim's queued command to {@link Urgency#HOLDER}, because the claim has
   * been granted its lock.
   */
  record Promote(String claim) implements Message {}

  /**
   * Removes the claim's command from the queue and fails it with {@code Overloaded}. A command that
   * has already been sent is not affected.
   */
  record Drop(String claim) implements Message {}

  private record Answered(
      Send send, @Nullable Object reply, @Nullable Throwable failure, long sentAt)
      implements Message {}

  private record Queued(Send send, long arrival) {}

  private static final Comparator<Queued> MOST_URGENT_FIRST =
      Comparator.<Queued, Urgency>comparing(queued -> queued.send().urgency())
          .thenComparing((a, b) -> Long.signum(a.send().deadline() - b.send().deadline()))
          .thenComparingLong(Queued::arrival);

  private final ActorRef<RaftClientRequest> client;
  private final LongSupplier clock;
  private final NavigableSet<Queued> queue = new TreeSet<>(MOST_URGENT_FIRST);
  private final Map<String, Queued> queuedByClaim = new HashMap<>();
  private long arrivals;
  private int inFlight;

  private CommandSender(
      ActorContext<Message> context, ActorRef<RaftClientRequest> client, LongSupplier clock) {
    super(context);
    this.client = client;
    this.clock = clock;
  }

  /**
   * Creates the actor.
   *
   * @param client the actor of the {@code RaftClient} that sends the commands. It is closed when
   *     this actor stops
   */
  static Behavior<Message> create(ActorRef<RaftClientRequest> client, LongSupplier clock) {
    return Behaviors.setup(context -> new CommandSender(context, client, clock));
  }

  @Override
  public Receive<Message> createReceive() {
    return newReceiveBuilder()
        .onMessage(Send.class, this::onSend)
        .onMessage(Answered.class, this::onAnswered)
        .onMessage(Promote.class, this::onPromote)
        .onMessage(Drop.class, this::onDrop)
        .onSignal(PostStop.class, signal -> closeClient())
        .build();
  }

  private Behavior<Message> onSend(Send send) {
    var replaced = remove(send.claim());
    if (send.urgency() == Urgency.RELEASE
        && replaced != null
        && replaced.urgency() == Urgency.NEW_CLAIM) {
      // Confirm the release without sending it, because the claim's first command was never sent
      // and the group has nothing to release.
      send.handler().handle(Done.done(), null, clock.getAsLong());
    } else {
      add(send);
    }
    return sendMostUrgent();
  }

  private Behavior<Message> onAnswered(Answered answered) {
    inFlight--;
    answered.send().handler().handle(answered.reply(), answered.failure(), answered.sentAt());
    return sendMostUrgent();
  }

  private Behavior<Message> onPromote(Promote promote) {
    var send = remove(promote.claim());
    if (send != null) {
      add(new Send(send.claim(), send.command(), Urgency.HOLDER, send.deadline(), send.handler()));
    }
    return this;
  }

  private Behavior<Message> onDrop(Drop drop) {
    var send = remove(drop.claim());
    if (send != null) {
      var error =
          new RaftException.Overloaded(
              "The request for a lock was not sent in time (pekko-raft.client.timeout), and had no"
                  + " effect. "
                  + (queue.size() + inFlight)
                  + " other requests of this client are pending: the group has no leader, or is"
                  + " too slow for so many locks.");
      send.handler().handle(null, error, clock.getAsLong());
    }
    return this;
  }

  private void add(Send send) {
    var queued = new Queued(send, ++arrivals);
    queue.add(queued);
    queuedByClaim.put(send.claim(), queued);
  }

  private @Nullable Send remove(String claim) {
    var queued = queuedByClaim.remove(claim);
    if (queued == null) {
      return null;
    }
    queue.remove(queued);
    return queued.send();
  }

  private Behavior<Message> sendMostUrgent() {
    while (inFlight < MAX_IN_FLIGHT && !queue.isEmpty()) {
      var send = queue.first().send();
      remove(send.claim());
      propose(send);
    }
    return this;
  }

  @SuppressWarnings("unchecked") // The handler knows the type of its command's reply.
  private void propose(Send send) {
    inFlight++;
    var sentAt = clock.getAsLong();
    var command = (Command<Object>) send.command();
    // Use the Scala API, because the Java variant passes the reply through the JVM's common
    // ForkJoinPool, which the application can block.
    getContext()
        .asScala()
        .<RaftClientRequest, Object>askWithStatus(
            client,
            replyTo -> new RaftClientRequest.Propose<>(command, replyTo),
            reply ->
                reply.isSuccess()
                    ? new Answered(send, reply.get(), null, sentAt)
                    : new Answered(send, null, reply.failed().get(), sentAt),
            Timeout.create(ASK_TIMEOUT),
            ClassTag.Object());
  }

  private Behavior<Message> closeClient() {
    client.tell(new RaftClientRequest.Close(getContext().getSystem().ignoreRef()));
    return this;
  }
}
