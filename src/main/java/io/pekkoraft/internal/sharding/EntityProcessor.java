package io.pekkoraft.internal.sharding;

import io.pekkoraft.Query;
import io.pekkoraft.RaftException.CommandFailed;
import io.pekkoraft.RaftException.CommandRefused;
import io.pekkoraft.RaftException.NotLeader;
import io.pekkoraft.RaftException.OutcomeUnknown;
import io.pekkoraft.RaftException.Overloaded;
import io.pekkoraft.RaftException.ResultLost;
import io.pekkoraft.internal.sharding.CommandDelivery.DeliveryState;
import io.pekkoraft.internal.sharding.GroupCommand.SetAside;
import io.pekkoraft.internal.sharding.GroupCommand.Write;
import io.pekkoraft.internal.sharding.GroupResult.CurrentVersion;
import io.pekkoraft.internal.sharding.GroupResult.EntityLoaded;
import io.pekkoraft.internal.sharding.GroupResult.Persisted;
import io.pekkoraft.internal.util.ApplicationCode;
import io.pekkoraft.internal.util.ApplicationCode.ApplicationFailure;
import io.pekkoraft.sharding.EntityVersion;
import io.pekkoraft.sharding.EntityVersion.WriterEpoch;
import io.pekkoraft.sharding.ReplyEffect;
import io.pekkoraft.sharding.ShardingSettings;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * Decides the commands of one entity: runs the command handler and proposes the resulting events to
 * the group. Each command sees the events of all earlier commands, even if these are not committed
 * yet.
 *
 * <pre>
 *               deliver                loaded                  mismatch or failure
 *   UNLOADED ────────────▶ LOADING ────────────▶ READY ──────────────────────────▶ UNLOADING
 *      ▲                                                                              │
 *      └──────────────── the group has answered all decided commands ─────────────────┘
 * </pre>
 *
 * <p>If the entity can't be loaded, the phase is UNLOADED again.
 *
 * <p>A mismatch means that a command was decided on an outdated version of the entity. In
 * UNLOADING, the processor decides no commands and waits for the group's results of the decided
 * commands. Commands that certainly had no effect may then be decided again, after the entity has
 * been reloaded.
 */
final class EntityProcessor<Command, Event, State> {
  private final String id;
  private final EntityHandlers<Command, Event, State> handlers;
  private final PayloadCodec payloadCodec;
  private final GroupClient group;
  private final Supplier<WriterEpoch> writerEpochs;
  private final ShardingSettings settings;

  /** Commands that are not decided yet; at most {@code max-waiting} are accepted. */
  private final Deque<CommandDelivery> undecided = new ArrayDeque<>(2);

  /**
   * Returns a command to its sender after this node has lost the leadership. It is present from
   * {@link #stopDeciding} until the next {@link #deliver}.
   */
  private Optional<Consumer<CommandDelivery>> returnToSender = Optional.empty();

  /** Commands that are decided and not answered yet, oldest first. */
  private final Deque<DecidedCommand> decided = new ArrayDeque<>(2);

  private Phase phase = Phase.UNLOADED;
  private long lastRequest;
  private long lastRequestBeforeStop;

  /** The version that the entity had when it was loaded. */
  private EntityVersion loadedVersion = EntityVersion.NONE;

  /** The number of writes that were decided since the entity was loaded, committed or not. */
  private long decidedWrites;

  /** Whether one of these writes is known to be committed. */
  private boolean hasCommittedWrite;

  private WriterEpoch writerEpoch = EntityVersion.NONE.writerEpoch();
  private State state;
  private final EntityWriter writer;
  private boolean usedSinceCheck;
  private boolean hasSecondChance;

  private enum Phase {
    UNLOADED,
    LOADING,
    READY,
    UNLOADING
  }

  /**
   * Sends requests to the group; the results arrive at {@link #recordResult} with the same request
   * number.
   */
  interface GroupClient {
    void write(EntityProcessor<?, ?, ?> processor, long request, Write write);

    void read(EntityProcessor<?, ?, ?> processor, long request, Query<? extends GroupResult> query);

    /** Proposes the command without waiting for a result. */
    void report(SetAside setAside);
  }

  private static final class DecidedCommand {
    /** The number of the command's request to the group. */
    private final long request;

    private final CommandDelivery delivery;
    private final boolean isWrite;
    private final Runnable reply;
    private Outcome outcome = Outcome.IN_FLIGHT;
    private Throwable failure;

    private DecidedCommand(
        long request, CommandDelivery delivery, boolean isWrite, Runnable reply) {
      this.request = request;
      this.delivery = delivery;
      this.isWrite = isWrite;
      this.reply = reply;
    }
  }

  private enum Outcome {
    IN_FLIGHT,
    DONE,
    /** The command had no effect, because it was decided on an outdated version of the entity. */
    MISMATCH,
    FAILED
  }

  EntityProcessor(
      String id,
      EntityHandlers<Command, Event, State> handlers,
      PayloadCodec payloadCodec,
      GroupClient group,
      Supplier<WriterEpoch> writerEpochs,
      ShardingSettings settings,
      int maxCommandBytes) {
    this.id = id;
    this.handlers = handlers;
    this.payloadCodec = payloadCodec;
    this.writer = new EntityWriter(id, payloadCodec, maxCommandBytes);
    this.group = group;
    this.writerEpochs = writerEpochs;
    this.settings = settings;
    this.state = handlers.emptyState();
  }

  boolean isIdle() {
    return undecided.isEmpty() && decided.isEmpty();
  }

  /** Returns whether the processor is idle and has had no command since the last call. */
  boolean checkUnusedAndReset() {
    var unused = isIdle() && !usedSinceCheck;
    usedSinceCheck = false;
    return unused;
  }

  /**
   * Returns whether the entity has had a command since the last call, other than the command that
   * loaded it. That one does not count, so that entities with a single command are passivated
   * first.
   */
  boolean takeSecondChance() {
    var result = hasSecondChance;
    hasSecondChance = false;
    return result;
  }

  /**
   * Whether this node has lost the leadership ({@link #stopDeciding}) and the processor has no
   * command left.
   */
  boolean isStoppedAndIdle() {
    return returnToSender.isPresent() && isIdle();
  }

  String id() {
    return id;
  }

  /**
   * Whether each command from before the last {@link #stopDeciding} has been answered or returned
   * to its sender. From then on, later commands can't overtake these commands.
   */
  boolean hasFinishedCommandsBeforeStop() {
    return (returnToSender.isEmpty() || undecided.isEmpty())
        && (decided.isEmpty() || decided.getFirst().request > lastRequestBeforeStop);
  }

  /**
   * Stops deciding commands, because this node has lost the leadership. Undecided commands are
   * passed to {@code returnToSender} at once. A decided command is passed to it only when the
   * command is known to have had no effect. After the next call of {@link #deliver}, commands are
   * decided here again.
   */
  void stopDeciding(Consumer<CommandDelivery> returnToSender) {
    this.returnToSender = Optional.of(returnToSender);
    lastRequestBeforeStop = lastRequest;
    proceed();
  }

  void deliver(CommandDelivery delivery) {
    if (returnToSender.isPresent()) {
      returnToSender = Optional.empty();
    }
    usedSinceCheck = true;
    hasSecondChance = phase != Phase.UNLOADED;
    if (undecided.isEmpty() && mayDecide()) {
      decide(delivery);
      return;
    }
    if (undecided.size() >= settings.maxWaiting()) {
      delivery.fail(
          new Overloaded(
              undecided.size()
                  + " commands already wait for entity "
                  + id
                  + " (pekko-raft.sharding.max-waiting). Send the command again later."));
      return;
    }
    if (phase == Phase.READY) {
      delivery.waitsFor(DeliveryState.WAITS_FOR_EARLIER);
    }
    undecided.addLast(delivery);
    proceed();
  }

  /**
   * Records the group's result for a request, or the request's failure. The caller must then call
   * {@link #proceed}.
   *
   * @param result null when there is a {@code failure}
   */
  void recordResult(long request, GroupResult result, Throwable failure) {
    if (phase == Phase.LOADING) {
      onLoadResult(result, asReadFailure(failure));
    } else {
      var command = decidedCommand(request);
      command.failure = command.isWrite ? asWriteFailure(failure) : asReadFailure(failure);
      command.outcome = failure == null ? outcomeOf(result) : Outcome.FAILED;
      hasCommittedWrite |= result instanceof Persisted;
      if (command.outcome != Outcome.DONE) {
        phase = Phase.UNLOADING;
      }
    }
  }

  /** Finds a decided command. The group usually answers the oldest one first. */
  private DecidedCommand decidedCommand(long request) {
    for (var command : decided) {
      if (command.request == request) {
        return command;
      }
    }
    throw new IllegalStateException(
        "Entity " + id + " has no decided command with the request number " + request + ".");
  }

  /**
   * Converts {@code OutcomeUnknown} to {@code NotLeader}, which may be retried: a failed read has
   * certainly changed nothing.
   */
  private Throwable asReadFailure(Throwable failure) {
    return failure instanceof OutcomeUnknown
        ? new NotLeader(
            "Nothing was changed: entity "
                + id
                + " could not be read. Send the command again later.",
            Optional.empty())
        : failure;
  }

  /**
   * Adds the entity's id to the error for a write that is too large. The group's own message
   * mentions only the Raft command, not the entity or its events.
   */
  private Throwable asWriteFailure(Throwable failure) {
    return failure instanceof CommandRefused refused
            && refused.reason() == CommandRefused.Reason.TOO_LARGE
        ? new CommandRefused(
            CommandRefused.Reason.TOO_LARGE,
            "Nothing was changed: the events of the command to entity "
                + id
                + " are too large. "
                + refused.getMessage()
                + " Persist smaller events, or raise the limit on all nodes.")
        : failure;
  }

  private Outcome outcomeOf(GroupResult result) {
    var isAsExpected =
        result instanceof Persisted
            || result instanceof CurrentVersion currentVersion
                && isUnchangedByOthers(currentVersion.version());
    return isAsExpected ? Outcome.DONE : Outcome.MISMATCH;
  }

  /**
   * After a committed write, the loaded version counts as a change. If this processor has created
   * the entity, that version is {@code NONE}, which means that another node has deleted the entity.
   */
  private boolean isUnchangedByOthers(EntityVersion current) {
    return current.writerEpoch().equals(writerEpoch)
        || !hasCommittedWrite && current.equals(loadedVersion);
  }

  /** The version after all events that were decided here, committed or not. */
  private EntityVersion decidedVersion() {
    return decidedWrites == 0
        ? loadedVersion
        : new EntityVersion(loadedVersion.number() + decidedWrites, writerEpoch);
  }

  private boolean mayDecide() {
    return phase == Phase.READY && decided.size() < settings.maxInFlight();
  }

  /**
   * Sends replies, and decides the undecided commands or returns them to their senders, as far as
   * the phase allows.
   */
  void proceed() {
    if (phase == Phase.UNLOADING) {
      if (decided.stream().anyMatch(any -> any.outcome == Outcome.IN_FLIGHT)) {
        return;
      }
      resolveDecided();
      phase = Phase.UNLOADED;
    }
    if (phase == Phase.READY) {
      sendReplies();
    }
    if (returnToSender.isPresent()) {
      var returned = new ArrayList<>(undecided);
      undecided.clear();
      returned.forEach(returnToSender.get());
    }
    while (!undecided.isEmpty() && mayDecide()) {
      decide(undecided.removeFirst());
    }
    if (phase == Phase.UNLOADED && !undecided.isEmpty()) {
      phase = Phase.LOADING;
      group.read(this, ++lastRequest, new GroupCommand.LoadEntity(id));
    }
  }

  private void onLoadResult(GroupResult result, Throwable failure) {
    if (failure != null) {
      onLoadFailed(failure);
      return;
    }
    var entityLoaded = (EntityLoaded) result;
    try {
      state = new EntityLoader<>(handlers, payloadCodec, group::report).load(id, entityLoaded);
    } catch (CommandRefused refused) {
      onLoadFailed(refused);
      return;
    }
    loadedVersion = entityLoaded.current();
    decidedWrites = 0;
    hasCommittedWrite = false;
    writerEpoch = writerEpochs.get();
    writer.reset(entityLoaded);
    phase = Phase.READY;
  }

  private void onLoadFailed(Throwable reason) {
    phase = Phase.UNLOADED;
    var deliveries = new ArrayList<>(undecided);
    undecided.clear();
    for (var delivery : deliveries) {
      if (mayWait(delivery, reason)) {
        undecided.addLast(delivery);
      } else {
        delivery.fail(reason);
      }
    }
  }

  /** While the group has no leader, commands wait until their deadline. */
  private static boolean mayWait(CommandDelivery delivery, Throwable reason) {
    return reason instanceof NotLeader && !delivery.isExpired();
  }

  /**
   * Replies in order: the reply to a read that saw uncommitted events waits until they are
   * committed.
   */
  private void sendReplies() {
    while (!decided.isEmpty() && decided.getFirst().outcome == Outcome.DONE) {
      decided.removeFirst().reply.run();
    }
  }

  private void decide(CommandDelivery delivery) {
    if (!delivery.start()) {
      return; // It was cancelled.
    }
    ReplyEffect<Event, State> effect;
    State after;
    Write write;
    try {
      @SuppressWarnings("unchecked") // A command of another type fails like any unknown command.
      var command = (Command) delivery.command();
      effect = ApplicationCode.call(() -> handlers.commandHandler().apply(state, command));
      after = ApplicationCode.call(() -> handlers.apply(state, effect.events()));
      write = effect.events().isEmpty() ? null : toWrite(effect, after);
    } catch (CommandRefused refused) {
      confirmRead(delivery, () -> delivery.fail(refused));
      return;
    } catch (ApplicationFailure e) {
      // Uncommitted events may have caused the failure, so it is reported only when they are
      // committed.
      var failure =
          new CommandFailed(
              "Nothing was changed: the command handler or event handler of entity "
                  + id
                  + " failed: "
                  + e.getMessage(),
              e.getCause());
      confirmRead(delivery, () -> delivery.fail(failure));
      return;
    }
    if (write == null) {
      confirmRead(delivery, () -> sendReply(delivery, false, effect, after));
      return;
    }
    state = after;
    decidedWrites++;
    decided.addLast(
        new DecidedCommand(
            ++lastRequest, delivery, true, () -> sendReply(delivery, true, effect, after)));
    group.write(this, lastRequest, write);
  }

  /**
   * @param isWrite whether the command has persisted events
   */
  private void sendReply(
      CommandDelivery delivery, boolean isWrite, ReplyEffect<Event, State> effect, State after) {
    try {
      ApplicationCode.call(
          () -> {
            effect.reply().accept(after);
            return null;
          });
    } catch (ApplicationFailure e) {
      delivery.fail(
          isWrite
              ? new ResultLost(
                  "The events of the command to entity "
                      + id
                      + " are committed, but its reply function failed: "
                      + e.getMessage())
              : new CommandFailed(
                  "Nothing was changed: the reply function of a command to entity "
                      + id
                      + " failed: "
                      + e.getMessage(),
                  e.getCause()));
      return;
    }
    delivery.handled();
  }

  /**
   * Handles a command that writes nothing. Runs {@code reply} when the group has confirmed that the
   * state on which the command was decided is committed and current.
   */
  private void confirmRead(CommandDelivery delivery, Runnable reply) {
    decided.addLast(new DecidedCommand(++lastRequest, delivery, false, reply));
    group.read(this, lastRequest, new GroupCommand.GetVersion(id));
  }

  /**
   * Serializes the effect. Refuses the command if an event or the state can't be deserialized
   * again, so that unreadable data is not committed.
   */
  private Write toWrite(ReplyEffect<Event, State> effect, State after) {
    try {
      return writer.write(decidedVersion(), writerEpoch, effect.events(), state, after);
    } catch (ApplicationFailure e) {
      throw new CommandRefused(
          CommandRefused.Reason.NOT_SERIALIZABLE,
          "Nothing was changed: an event of the command to entity "
              + id
              + ", or the state after it, can't be serialized and read back ("
              + e.getMessage()
              + "). Make it a record that implements CborSerializable, or bind a serializer to its"
              + " class.",
          e);
    }
  }

  /** Ends UNLOADING: each decided command gets its reply, fails, or waits to be decided again. */
  private void resolveDecided() {
    var commands = new ArrayList<>(decided);
    decided.clear();
    var lastCommittedWrite = -1;
    for (var i = 0; i < commands.size(); i++) {
      if (commands.get(i).isWrite && commands.get(i).outcome == Outcome.DONE) {
        lastCommittedWrite = i;
      }
    }
    var toRetry = new ArrayDeque<CommandDelivery>();
    // Another writer has changed the entity only if the first command without effect reports a
    // mismatch. If that command has failed instead, the mismatches of the later commands are only a
    // consequence: they were decided on a state that included the failed command's events.
    var isConflict =
        commands.stream()
            .skip(lastCommittedWrite + 1)
            .filter(command -> command.outcome != Outcome.DONE)
            .findFirst()
            .filter(first -> first.outcome == Outcome.MISMATCH)
            .isPresent();
    var isUnconfirmed = false;
    for (var i = 0; i < commands.size(); i++) {
      var command = commands.get(i);
      // A committed write confirms all commands before it, even those whose own requests failed:
      // their events are committed, and their reads saw committed state. After the last committed
      // write, the first unsuccessful command and all commands behind it are unconfirmed.
      isUnconfirmed |= i > lastCommittedWrite && command.outcome != Outcome.DONE;
      if (!isUnconfirmed) {
        command.reply.run();
      } else {
        retryOrFail(command, isConflict).ifPresent(toRetry::addLast);
      }
    }
    while (!toRetry.isEmpty()) {
      undecided.addFirst(toRetry.removeLast());
    }
  }

  /**
   * Returns the command if it has to be decided again; empty if it has failed permanently.
   *
   * @param isConflict whether another writer has changed the entity; only then does the retry count
   *     towards {@code max-retries}
   */
  private Optional<CommandDelivery> retryOrFail(DecidedCommand command, boolean isConflict) {
    var delivery = command.delivery;
    var hasFailed = command.outcome == Outcome.FAILED;
    if (hasFailed && !mayWait(delivery, command.failure)
        || isConflict && delivery.retries() >= settings.maxRetries()) {
      delivery.fail(hasFailed ? command.failure : tooManyAttempts());
      return Optional.empty();
    }
    delivery.waitsFor(hasFailed ? DeliveryState.WAITS_FOR_LEADER : DeliveryState.WAITS_FOR_EARLIER);
    return Optional.of(isConflict ? delivery.withRetry() : delivery);
  }

  private Overloaded tooManyAttempts() {
    return new Overloaded(
        "The command had no effect in "
            + (settings.maxRetries() + 1)
            + " attempts, because other writers changed entity "
            + id
            + ". Send it again later.");
  }
}
