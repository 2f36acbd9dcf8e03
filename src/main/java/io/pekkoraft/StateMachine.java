package io.pekkoraft;

import org.apache.pekko.serialization.Serialization;

/**
 * The replicated state machine of a group: a state, how each {@link Command} changes it, and how
 * each {@link Query} is answered from it. Applications extend this class. It resembles Pekko's
 * {@code EventSourcedBehavior}, but the log contains commands instead of events.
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
 * command handler must therefore be <em>deterministic</em>: no clock, no randomness, no I/O, no
 * iteration over unordered collections. The state must be <em>immutable</em>: a handler returns a
 * new state instead of changing the current one. A state that is stored off-heap needs an
 * implementation of {@link SnapshotFormat#freeze}, and a handler that fails must leave such a state
 * unchanged.
 *
 * <p>If the handler throws an exception or an {@code AssertionError}, the caller receives a {@link
 * RaftException.CommandFailed} and the state does not change. An I/O error (also as the cause of
 * another exception) or any other error, such as an {@code OutOfMemoryError}, does not count as the
 * command's result, because other peers may be able to apply the command. The peer then retries the
 * command, and applies no further entries until an attempt succeeds, or until all peers skip the
 * command with {@code RaftAdmin.skipEntry}. If the state is changed in place, an I/O error restarts
 * the peer, which rebuilds the state from its snapshot and its log.
 *
 * @param <State> the type of the replicated state
 */
public abstract class StateMachine<State> {
  /** The state before the first command. */
  public abstract State emptyState();

  /** The handler of the commands. Called once. */
  public abstract CommandHandler<State> commandHandler();

  /**
   * The handler of the queries. Called once. By default, every query fails with {@link
   * RaftException.CommandFailed}.
   *
   * <p>The handler must not modify the state: a query runs on one peer only, so a modification
   * would make the states of the peers diverge.
   */
  public QueryHandler<State> queryHandler() {
    return newQueryHandlerBuilder().build();
  }

  /**
   * The version of this machine's rules, from 1. Raise it when a release changes what a command
   * does, and let the handler follow the old rules while {@link CommandContext#version()} is lower.
   * The result must be a constant.
   */
  public int version() {
    return 1;
  }

  /**
   * The oldest version whose rules the command handler still implements, from 1 to {@link
   * #version()}. Raise it in the release that removes the code of an old version. The result must
   * be a constant.
   *
   * <p>A peer never applies a command of an older version, because the new rules could change a
   * result that a client has already received. Such a peer stops applying, reports the reason, and
   * continues when it has received a newer snapshot from its leader.
   */
  public int oldestVersion() {
    return 1;
  }

  /**
   * Whether other systems use the indexes or terms of this machine's group as fencing tokens. A
   * plain group that is founded on empty disks normally begins at 1, so it would repeat the tokens
   * of a former group whose disks were lost. If this method returns true, the group begins at a
   * term and an index that come from the wall clock, such as 630720000000000. A group on the
   * cluster always does. The result has no effect on an existing group or in the simulator, and
   * must be a constant.
   */
  public boolean issuesFencingTokens() {
    return false;
  }

  /** Creates the effects that a command handler returns. */
  protected final Effect.Factory<State> Effect() {
    return new Effect.Factory<>();
  }

  /** A new builder for the result of {@link #commandHandler()}. */
  protected final CommandHandlerBuilder<State> newCommandHandlerBuilder() {
    return new CommandHandlerBuilder<>();
  }

  /** A new builder for the result of {@link #queryHandler()}. */
  protected final QueryHandlerBuilder<State> newQueryHandlerBuilder() {
    return new QueryHandlerBuilder<>();
  }

  /**
   * How a state is written to a snapshot and read again (§7). By default Pekko Serialization is
   * used, so a state class of the application must implement {@link CborSerializable} or have
   * another serializer binding. A state that is a collection, a map or an enum needs neither, if
   * the machine declares its exact type, as in {@code StateMachine<Map<String, Long>>}.
   */
  public SnapshotFormat<State> snapshotFormat(Serialization serialization) {
    return DeclaredStateFormat.of(serialization, this);
  }
}
