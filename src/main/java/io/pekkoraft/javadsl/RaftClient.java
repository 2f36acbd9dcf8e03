package io.pekkoraft.javadsl;

import static java.util.Objects.requireNonNull;

import io.pekkoraft.Command;
import io.pekkoraft.IndexedResult;
import io.pekkoraft.Keys;
import io.pekkoraft.LogIndex;
import io.pekkoraft.Notification;
import io.pekkoraft.Query;
import io.pekkoraft.RaftException;
import io.pekkoraft.ReadConsistency;
import io.pekkoraft.internal.core.group.ClientHandle;
import io.pekkoraft.internal.core.group.OutsidePeers;
import io.pekkoraft.internal.core.group.client.SubscriptionStart;
import io.pekkoraft.protocol.RaftClientRequest;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import org.apache.pekko.Done;
import org.apache.pekko.NotUsed;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.annotation.ApiMayChange;
import org.apache.pekko.stream.javadsl.Source;

/**
 * A client that sends commands and queries to a Raft group, retries them safely, and subscribes to
 * the group's notifications. {@link #start} creates one on a node, and {@link #connect} in any
 * other process. Each command takes effect at most once, because the client uses a session in which
 * the group detects duplicates (thesis §6.3).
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
 * <p>A request fails if it has no result within {@code pekko-raft.client.timeout}, or within the
 * time given to {@link #withTimeout}. The error indicates whether the command had no effect ({@link
 * RaftException.NotLeader}, {@link RaftException.Overloaded}) or may have taken effect ({@link
 * RaftException.OutcomeUnknown}). The client does not send the command again after such an error.
 * While a group that has just been started has no leader yet, the configured timeout is extended by
 * up to 30 s.
 *
 * <p>These guarantees hold only within one client. A new client does not know which commands a
 * previous client has sent.
 *
 * <p>The methods return futures and are thread-safe. {@link #create} provides the same client as an
 * actor.
 */
public final class RaftClient {
  private static final Duration MAX_TIMEOUT = Duration.ofDays(1);

  private final ClientHandle handle;
  private final Optional<Duration> timeout;

  private RaftClient(ClientHandle handle, Optional<Duration> timeout) {
    this.handle = handle;
    this.timeout = timeout;
  }

  /**
   * Starts a client for {@code group}, regardless of where the group's peers run. The client uses
   * the actor system and the settings of {@code group}, and runs until it is {@linkplain #close
   * closed}.
   */
  public static RaftClient start(RaftGroup group) {
    var admin = requireNonNull(group, "group must not be null").admin();
    return new RaftClient(
        new ClientHandle(admin.groupPeers(), admin.settings(), admin::startTimeLeft, () -> {}),
        Optional.empty());
  }

  /**
   * Starts a client that only connects outward. The actor system needs no remoting and no open
   * port, and may be behind NAT. The client learns the other members from the nodes that it
   * reaches, and follows changes of the members and their addresses. It uses TLS if {@code
   * pekko-raft.tls} names a certificate.
   *
   * <p>The method does not wait for a connection. If no node answers, requests fail with {@link
   * RaftException.NotLeader}, whose message says what happened at each address.
   *
   * <p>The client stays with the group that it reaches first. If another group of the same name
   * takes its place, for example after a restore, requests fail with {@link
   * RaftException.CommandRefused.Reason#OTHER_GROUP}. Only a new client uses that group.
   *
   * @param group the name of a plain group or a machine group
   * @param addresses {@code host:port} of one or more nodes on which the application has spawned,
   *     joined or initialized the group. For a node with remoting, the port is the remoting port
   *     plus {@code pekko-raft.node.tcp.port-offset}
   * @throws IllegalArgumentException if the name, an address or a TLS file is invalid
   */
  public static RaftClient connect(ActorSystem<?> system, String group, List<String> addresses) {
    requireNonNull(system, "system must not be null");
    requireNonNull(group, "group must not be null");
    requireNonNull(addresses, "addresses must not be null");
    var settings = RaftSettings.create(system).values();
    var peers = OutsidePeers.connect(system, group, addresses);
    return new RaftClient(
        new ClientHandle(peers, settings, () -> Duration.ZERO, peers::close), Optional.empty());
  }

  /**
   * Creates the behavior of a client actor that accepts {@link RaftClientRequest}s. When the actor
   * is stopped, it replies to each pending request with an error.
   */
  @ApiMayChange
  public static Behavior<RaftClientRequest> create(RaftGroup group) {
    var admin = requireNonNull(group, "group must not be null").admin();
    return ClientHandle.actor(admin.groupPeers(), admin.settings(), admin::startTimeLeft);
  }

  /**
   * Creates the behavior of a client actor like {@link #create}. The actor has a session of its own
   * and the configured timeout. It shares this client's connections, so stop it before you close
   * this client.
   */
  @ApiMayChange
  public Behavior<RaftClientRequest> newActor() {
    return handle.newActor();
  }

  /**
   * Returns this client with another timeout for each command and query. Both objects share the
   * session, the order of commands and {@link #close}, so the call is cheap enough for one request:
   * {@code client.withTimeout(Duration.ofMillis(200)).read(query)}.
   *
   * @param timeout positive, and at most one day
   * @throws IllegalArgumentException if {@code timeout} is outside that range
   */
  public RaftClient withTimeout(Duration timeout) {
    requireNonNull(timeout, "timeout must not be null");
    if (!timeout.isPositive() || timeout.compareTo(MAX_TIMEOUT) > 0) {
      throw new IllegalArgumentException(
          "timeout must be more than 0 and at most one day, but was " + timeout + ".");
    }
    return new RaftClient(handle, Optional.of(timeout));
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
    return handle.propose(requireNonNull(command, "command must not be null"), timeout);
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
    requireNonNull(query, "query must not be null");
    requireNonNull(consistency, "consistency must not be null");
    return handle.read(query, consistency, timeout, IndexedResult::result);
  }

  /**
   * Runs a linearizable query, and also returns the log index of the state that the query saw. See
   * {@link RaftGroup#readWithIndex}.
   */
  public <Result> CompletionStage<IndexedResult<Result>> readWithIndex(Query<Result> query) {
    requireNonNull(query, "query must not be null");
    return handle.read(query, ReadConsistency.linearizable(), timeout, Function.identity());
  }

  /**
   * Returns a source of the values that are published after a log index, like {@link
   * RaftGroup#subscribe(Class, LogIndex)}. All subscriptions of a client fail with an {@link
   * IllegalStateException} when the client is closed.
   */
  public <T> Source<Notification<T>, NotUsed> subscribe(Class<T> type, LogIndex after) {
    requireNonNull(after, "after must not be null");
    return notifications(type, Optional.of(after), UnaryOperator.identity())
        .mapMaterializedValue(opened -> NotUsed.getInstance());
  }

  /** Returns a source of the values from now on, like {@link RaftGroup#subscribe(Class)}. */
  public <T> Source<Notification<T>, CompletionStage<LogIndex>> subscribe(Class<T> type) {
    return notifications(type, Optional.empty(), UnaryOperator.identity());
  }

  /** Returns a source of the values that are published under some keys, after a log index. */
  public <T> Source<Notification<T>, NotUsed> subscribe(Class<T> type, Keys keys, LogIndex after) {
    requireNonNull(keys, "keys must not be null");
    requireNonNull(after, "after must not be null");
    return notifications(type, Optional.of(after), start -> start.withKeys(keys))
        .mapMaterializedValue(opened -> NotUsed.getInstance());
  }

  /** Returns a source of the values that are published under some keys from now on. */
  public <T> Source<Notification<T>, CompletionStage<LogIndex>> subscribe(
      Class<T> type, Keys keys) {
    requireNonNull(keys, "keys must not be null");
    return notifications(type, Optional.empty(), start -> start.withKeys(keys));
  }

  private <T> Source<Notification<T>, CompletionStage<LogIndex>> notifications(
      Class<T> type, Optional<LogIndex> after, UnaryOperator<SubscriptionStart> options) {
    return handle.subscribe(requireNonNull(type, "type must not be null"), after, options);
  }

  /** Returns the time of this process's monotonic clock; see {@link RaftGroup#nanoTime}. */
  public long nanoTime() {
    return handle.nanoTime();
  }

  /**
   * Closes the client. Further requests fail with an {@link IllegalStateException}. The client
   * waits for the replies to the requests in flight, closes its session and its connections, and
   * stops.
   *
   * @return a future that completes when the client has stopped. It normally completes within twice
   *     the timeout, plus a margin of 2 s. For a group that has just been started, add the
   *     remainder of the 30 s that the group is given to elect its first leader
   */
  public CompletionStage<Done> close() {
    return handle.close();
  }
}
