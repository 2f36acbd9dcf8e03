package io.pekkoraft;

import org.apache.pekko.serialization.Serialization;

/**
 * A replicated state machine. An application extends this class to define a state, how each {@link
 * Command} changes the state, and how each {@link Query} is answered from it. The state machine
 * runs in a <em>group</em> (one Raft cluster), and each <em>peer</em> (member of the group) has its
 * own copy of the state. The class resembles Pekko's {@code EventSourcedBehavior}, but the log
 * contains commands instead of events.
 *
 * <pre>{@code
 * class Counter extends StateMachine<Long> {
 *   record Add(long amount) implements Command<Long>, CborSerializable {}
 *
 *   public Long emptyState() {
 *     return 0L;
 *   }
 *
 *   public CommandHandler<Long> commandHandler() {
 *     return newCommandHandlerBuilder()
 *         .onCommand(Add.class, (sum, add) ->
 *             Effect().persist(sum + add.amount()).thenReply(sum + add.amount()))
 *         .build();
 *   }
 * }
 * }</pre>
 *
 * <p>Every peer applies the same commands in the same order and must arrive at the same state. The
 * command handler must therefore be <em>deterministic</em>: it must not read a clock, use
 * randomness, perform I/O or iterate over unordered collections. The state must be
 * <em>immutable</em>: a handler returns a new state instead of changing the current state. As an
 * exception, a state that is stored off-heap may be changed in place. Such a state needs an
 * implementation of {@link SnapshotFormat#freeze}, and a handler that fails must leave it
 * unchanged.
 *
 * <p>If the handler throws an exception or an {@code AssertionError}, the caller receives a {@link
 * RaftException.CommandFailed} and the state does not change. An I/O error, a {@code
 * TimeoutException}, an interrupt or an error of the JVM such as {@code OutOfMemoryError} (even as
 * the cause of another exception), or any other {@code Error}, does not count as the command's
 * result, because other peers may be able to apply the command. The peer then retries the command.
 * It normally applies no further entries until an attempt succeeds, or until all peers skip the
 * command with {@code RaftAdmin.skipEntry}. If the state is changed in place, such an error
 * restarts the peer instead, because it may have interrupted a change. The peer then rebuilds the
 * state from its snapshot and its log.
 *
 * @param <State> the type of the replicated state
 */
public abstract class StateMachine<State> {
  /** Returns the initial state, before any command has been applied. */
  public abstract State emptyState();

  /**
   * Returns the handler that applies commands to the state. A peer calls this method when it
   * starts, and not for each command.
   */
  public abstract CommandHandler<State> commandHandler();

  /**
   * Returns the handler that answers queries. A peer calls this method when it starts, and not for
   * each query. With the default handler, every query fails with {@link
   * RaftException.CommandFailed}.
   *
   * <p>The handler must not modify the state. A query runs on one peer only, so a modification
   * would make the states of the peers diverge.
   */
  public QueryHandler<State> queryHandler() {
    return newQueryHandlerBuilder().build();
  }

  /**
   * Returns true if a query may run on another thread while a command is applied, so that a slow
   * query does not delay the commands. The default is false, and the result must be a constant.
   *
   * <p>Return true only if no handler changes the state in place, and if every other object that
   * both handlers use, such as a cache in a field, is thread-safe. The result has no effect if
   * {@link SnapshotFormat#freeze} copies the state.
   */
  public boolean allowsConcurrentQueries() {
    return false;
  }

  /**
   * Returns the version of this state machine's rules, starting at 1. The result must be a
   * constant. Raise the version when a release of the application changes what a command does.
   *
   * <p>The group normally switches to the new version when all its peers support that version, and
   * {@link CommandContext#version()} tells the handler which version applies to a command. The
   * handler must follow the old rules until the switch, so that peers with the old and the new
   * release compute the same state.
   */
  public int version() {
    return 1;
  }

  /**
   * Returns the oldest version whose rules the command handler still implements, from 1 to {@link
   * #version()}. Raise this value in the release that removes the code for an old version. The
   * result must be a constant.
   *
   * <p>The log may still contain commands to which an older version applies. A peer never applies
   * such a command with the new rules, because they could change a result that a client has already
   * received. Instead, the peer stops applying entries, reports the reason, and continues when its
   * leader has sent a snapshot that includes the command.
   */
  public int oldestVersion() {
    return 1;
  }

  /**
   * Returns true if other systems use the log indexes or terms of this state machine's group as
   * fencing tokens, that is, as increasing numbers by which they reject outdated requests. The
   * default is false, and the result must be a constant.
   *
   * <p>When a group is bootstrapped on empty disks, its terms and indexes normally start at 1. The
   * group would then repeat the tokens of a former group whose disks were lost. If this method
   * returns true, the group instead starts at a term and an index that are derived from the wall
   * clock, such as 630720000000000 (the time since the start of 2025, in units of 100 ns).
   *
   * <p>The result matters only if the application spawns the group's peers itself. A group that
   * {@code ClusterRaft} runs always derives its first term and index from the wall clock. The
   * result has no effect on an existing group, or on a simulated group of the test kit.
   */
  public boolean issuesFencingTokens() {
    return false;
  }

  /** Returns the factory for the effects that a command handler returns. */
  protected final Effect.Factory<State> Effect() {
    return new Effect.Factory<>();
  }

  /** Returns a new builder for use in {@link #commandHandler()}. */
  protected final CommandHandlerBuilder<State> newCommandHandlerBuilder() {
    return new CommandHandlerBuilder<>();
  }

  /** Returns a new builder for use in {@link #queryHandler()}. */
  protected final QueryHandlerBuilder<State> newQueryHandlerBuilder() {
    return new QueryHandlerBuilder<>();
  }

  /**
   * Returns the format that writes the state to a snapshot and reads it back (§7). The default
   * format uses Pekko Serialization, so a state class of the application must implement {@link
   * CborSerializable} or have another serializer binding. A state that is a collection, a map or an
   * enum needs neither the marker interface nor a binding if the state machine declares its exact
   * type, as in {@code StateMachine<Map<String, Long>>}.
   */
  public SnapshotFormat<State> snapshotFormat(Serialization serialization) {
    return DeclaredStateFormat.of(serialization, this);
  }
}
