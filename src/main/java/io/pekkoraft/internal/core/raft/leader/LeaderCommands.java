package io.pekkoraft.internal.core.raft.leader;

import io.pekkoraft.Command;
import io.pekkoraft.LogIndex;
import io.pekkoraft.PeerId;
import io.pekkoraft.RaftException;
import io.pekkoraft.RaftException.ChangeRefused;
import io.pekkoraft.RaftException.CommandRefused;
import io.pekkoraft.RaftException.NotLeader;
import io.pekkoraft.RaftException.OutcomeUnknown;
import io.pekkoraft.RaftException.Overloaded;
import io.pekkoraft.Term;
import io.pekkoraft.admin.LogPosition;
import io.pekkoraft.admin.RaftEvent.ProposalsRefused;
import io.pekkoraft.admin.RaftEvent.ProposalsRefused.Reason;
import io.pekkoraft.internal.core.common.util.ApplicationCode.ApplicationFailure;
import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.core.raft.leader.PendingReplies.ReplyFactory;
import io.pekkoraft.internal.core.raft.peer.ApplyRetry;
import io.pekkoraft.internal.core.raft.peer.PeerContext;
import io.pekkoraft.internal.core.raft.peer.PeerSnapshots;
import io.pekkoraft.internal.core.raft.peer.PeerState;
import io.pekkoraft.internal.core.raft.persistence.DiskState;
import io.pekkoraft.internal.core.raft.persistence.PeerEventWriter;
import io.pekkoraft.internal.core.raft.rules.apply.Applier.FailedEntry;
import io.pekkoraft.internal.core.raft.rules.apply.Applier.Outcome;
import io.pekkoraft.internal.core.raft.rules.apply.CommandCodec.Encoded;
import io.pekkoraft.internal.core.raft.rules.apply.DecodedCommands;
import io.pekkoraft.internal.core.raft.rules.log.LogEntry;
import io.pekkoraft.protocol.ClientMessage.Propose;
import io.pekkoraft.protocol.ClientMessage.Request;
import io.pekkoraft.protocol.ClientMessage.SkipEntry;
import java.time.Duration;
import java.util.EnumMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Predicate;
import org.apache.pekko.pattern.StatusReply;
import org.jspecify.annotations.Nullable;

/**
 * Appends the commands of a leader's clients to the log, within the configured limits, and replies
 * when they are applied (§5.3, §8).
 */
public final class LeaderCommands {
  private static final Duration REFUSALS_INTERVAL = Duration.ofSeconds(1);
  private static final Encoded NO_COMMAND = new Encoded(Bytes.EMPTY, null);

  private final PeerContext context;
  private final PeerState state;
  private final PeerEventWriter persistence;
  private final ApplyRetry applyRetry;
  private final PeerSnapshots snapshots;
  private final Term term;
  private final Replicator replicator;
  private final PendingReplies pending;
  private final DecodedCommands decoded;
  private final RefusalReporter refusalReporter;

  public LeaderCommands(
      PeerContext context,
      PeerState state,
      PeerEventWriter persistence,
      ApplyRetry applyRetry,
      PeerSnapshots snapshots,
      DecodedCommands decoded,
      Replicator replicator) {
    this.context = context;
    this.decoded = decoded;
    this.state = state;
    this.persistence = persistence;
    this.applyRetry = applyRetry;
    this.snapshots = snapshots;
    this.term = state.term();
    this.replicator = replicator;
    this.pending = new PendingReplies(context.settings().proposals());
    this.refusalReporter = new RefusalReporter(context, state);
  }

  /**
   * Appends a command to the log, and remembers the client until {@link #replyToClient} is called
   * for its entry. If a limit forbids the command, the client receives an error at once.
   *
   * @param successor the peer to which leadership is being transferred; empty if there is no
   *     transfer
   */
  public void append(Propose<?> request, Optional<PeerId> successor) {
    append(
        request,
        request.command(),
        successor,
        payload -> LogEntry.command(term, payload),
        LeaderCommands::reply);
  }

  /**
   * Appends an entry for a client if the limits allow it, and replies when the entry is applied.
   *
   * @param command null if the request has none
   * @param newEntry creates the entry from the serialized command
   */
  void append(
      Request<?> request,
      @Nullable Command<?> command,
      Optional<PeerId> successor,
      Function<Bytes, LogEntry> newEntry,
      ReplyFactory reply) {
    try {
      successor.ifPresent(this::refuseDuringTransfer);
      if (applyRetry.failedEntry().isPresent()) {
        throw cannotApplyError();
      }
      requireOpen();
      requireCapacityForStagedBytes();
      requireCapacityInLog();
      // Checked before serialization, so that refusing is cheap under overload.
      pending.requireCapacityFor(0);
      var encoded = command == null ? NO_COMMAND : encode(command);
      var entry = newEntry.apply(encoded.bytes());
      var size = entry.payload().size();
      pending.requireCapacityFor(size);
      var index = replicator.append(entry);
      pending.add(index, size, request.replyTo(), reply);
      if (encoded.readBack() instanceof Command<?> readBack) {
        decoded.add(index, readBack);
      }
      context.metrics().proposed(size);
    } catch (RaftException refusal) {
      refusalReporter.add(refusal);
      request.replyTo().tell(StatusReply.error(refusal));
    }
  }

  /** The error for requests while this leader cannot apply a committed entry. */
  public Overloaded cannotApplyError() {
    var failedEntry = applyRetry.failedEntry().orElseThrow();
    return new Overloaded(
        state.id()
            + " leads, but can't apply the entry at index "
            + failedEntry.index()
            + ". Try again when it can, or when an operator has skipped the entry. The cause is: "
            + failedEntry.reason());
  }

  /**
   * Fails all pending commands, because none of them can be applied while this leader fails to
   * apply a committed entry.
   */
  public void applyFailed() {
    var failedEntry = applyRetry.failedEntry().orElseThrow();
    pending.abandon(
        new OutcomeUnknown(
            state.id()
                + " can't apply the entry at index "
                + failedEntry.index()
                + ", so the result of the command is unknown. The command may take effect, unless"
                + " it is that entry and an operator skips it. The cause is: "
                + failedEntry.reason()));
  }

  /** Appends an entry that makes all peers skip the command that cannot be applied. */
  public void skip(SkipEntry request) {
    var index = request.index();
    try {
      requireSkippable(index);
      var skipIndex = replicator.append(LogEntry.skip(term, index));
      pending.add(
          skipIndex,
          0,
          request.replyTo(),
          (appliedIndex, outcome) -> StatusReply.success(new LogPosition(term, appliedIndex)));
    } catch (ChangeRefused refusal) {
      request.replyTo().tell(StatusReply.error(refusal));
    }
  }

  /**
   * Checks that the entry at {@code index} is a command that this leader cannot apply and that is
   * not being skipped yet. An entry that the leader has applied must not be skipped, because a
   * client may already have received its result.
   */
  private void requireSkippable(LogIndex index) {
    if (context.diskState().isPresent()) {
      throw new ChangeRefused(
          ChangeRefused.Reason.MALFORMED,
          "Entries of "
              + state.group()
              + " can't be skipped, because a replica that has stored an entry's changes can't undo"
              + " them. Remove the cause of the failure instead.");
    }
    var failedEntry = applyRetry.failedEntry();
    if (!failedEntry.map(FailedEntry::index).equals(Optional.of(index))) {
      throw new ChangeRefused(
          ChangeRefused.Reason.OUTDATED,
          state.id()
              + " leads and "
              + failedEntry
                  .map(entry -> "can't apply the entry at index " + entry.index())
                  .orElse("is not blocked by an entry")
              + ". Only an entry that the leader can't apply can be skipped, not the one at index "
              + index
              + ".");
    }
    if (state.log().skippedBy(index).isPresent()) {
      throw new ChangeRefused(
          ChangeRefused.Reason.IN_PROGRESS,
          "The entry at index " + index + " is already being skipped.");
    }
    var kind = state.log().entry(index).kind();
    if (kind != LogEntry.Kind.COMMAND
        && kind != LogEntry.Kind.SESSION_COMMAND
        && kind != LogEntry.Kind.TIMER) {
      throw new ChangeRefused(
          ChangeRefused.Reason.MALFORMED,
          "The entry at index "
              + index
              + " can't be skipped, because it is not a command but "
              + kind
              + ".");
    }
  }

  /** Accepts no commands during a transfer, so that the successor can catch up. */
  private void refuseDuringTransfer(PeerId successor) {
    throw new NotLeader(
        state.id() + " is transferring leadership to " + successor + ".", Optional.of(successor));
  }

  /**
   * Limits the size of the entries that wait for the leader's disk. The limit on pending commands
   * does not bound them: an entry is committed once a quorum of followers has stored it, even if
   * the leader has not. Commands therefore complete while unwritten entries accumulate.
   */
  private void requireCapacityForStagedBytes() {
    var stagedBytes = persistence.stagedBytes();
    var max = context.settings().proposals().maxPendingBytes();
    if (stagedBytes > max) {
      throw new Overloaded(
          stagedBytes
              + " bytes wait for the disk of the leader, "
              + state.id()
              + "; the limit is "
              + max
              + ". Try again later.");
    }
  }

  private void requireOpen() {
    var refusal = context.whyClosed();
    if (refusal.isPresent()) {
      throw new Overloaded(refusal.get());
    }
  }

  /** Whether the limits allow an entry that no client has requested. */
  public boolean hasCapacityInLog() {
    try {
      requireOpen();
      requireCapacityForStagedBytes();
      requireCapacityInLog();
      return true;
    } catch (Overloaded e) {
      return false;
    }
  }

  /** Limits the size of the log, which is kept in memory, in case a snapshot is slow or fails. */
  private void requireCapacityInLog() {
    snapshots.freeMemoryIfNeeded();
    if (snapshots.isLogFull()) {
      throw new Overloaded(
          "The log of "
              + state.id()
              + " has "
              + state.log().bytes()
              + " bytes; pekko-raft.snapshots.max-log-size allows "
              + context.settings().snapshots().maxLogBytes()
              + ". Try again after its next snapshot.");
    }
    context.sharedMemory().requireCapacity();
  }

  /**
   * @throws CommandRefused when the command cannot be serialized or is too large
   */
  private Encoded encode(Command<?> command) {
    Encoded encoded;
    try {
      // A committed command that no peer can deserialize would stop all of them.
      encoded = context.codec().encodeAndReadBack(command);
    } catch (ApplicationFailure e) {
      throw new CommandRefused(
          CommandRefused.Reason.NOT_SERIALIZABLE,
          "The command can't be serialized and deserialized ("
              + e.getMessage()
              + "). Make it a record that implements CborSerializable, or bind a serializer to its"
              + " class.",
          e.getCause());
    }
    var payload = encoded.bytes();
    var max =
        context.settings().proposals().maxCommandBytes()
            + (context.diskState().isPresent() ? DiskState.COMMAND_ALLOWANCE : 0);
    if (payload.size() > max) {
      throw new CommandRefused(
          CommandRefused.Reason.TOO_LARGE,
          "The command has "
              + payload.size()
              + " bytes; pekko-raft.proposals.max-command-size allows "
              + max
              + ".");
    }
    return encoded;
  }

  static StatusReply<Object> reply(LogIndex index, Outcome outcome) {
    return outcome.failure() == null
        ? StatusReply.success(outcome.result())
        : StatusReply.error(outcome.failure());
  }

  public int pendingCount() {
    return pending.size();
  }

  /** Sends the result of an applied entry to the client that waits for it, if there is one. */
  public void replyToClient(LogIndex index, Outcome outcome) {
    pending.applied(index, outcome);
  }

  public RefusalReporter refusalReporter() {
    return refusalReporter;
  }

  public void abandon() {
    decoded.clear();
    pending.abandon(
        new OutcomeUnknown(
            state.id() + " no longer leads term " + term + ". The command may still take effect."));
  }

  /**
   * Publishes the number of refused commands, for each reason at most once per second, and once
   * more when the leader steps down.
   */
  public static final class RefusalReporter {
    private final PeerContext context;

    private final PeerState state;
    private final Map<Reason, Unreported> unreported = new EnumMap<>(Reason.class);

    /**
     * The number of refusals since the last report, which was made at {@code reportedAt} (in
     * nanoseconds).
     */
    private record Unreported(int count, long reportedAt) {}

    RefusalReporter(PeerContext context, PeerState state) {
      this.context = context;
      this.state = state;
    }

    void add(RaftException refusal) {
      var reason = reason(refusal);
      context.metrics().refused(reason);
      var before = unreported.get(reason);
      if (before == null) {
        publish(reason, 1);
      } else {
        unreported.put(reason, new Unreported(before.count() + 1, before.reportedAt()));
        publishDue();
      }
    }

    /** Publishes the unreported refusals of each reason whose interval has passed. */
    public void publishDue() {
      var interval = REFUSALS_INTERVAL.toNanos();
      publishIf(refusals -> context.nanoTime() - refusals.reportedAt() >= interval);
    }

    /** Publishes all unreported refusals, without waiting for the interval. */
    public void publishAll() {
      publishIf(refusals -> true);
    }

    private void publishIf(Predicate<Unreported> isDue) {
      unreported.forEach(
          (reason, refusals) -> {
            if (refusals.count() > 0 && isDue.test(refusals)) {
              publish(reason, refusals.count());
            }
          });
    }

    private void publish(Reason reason, int count) {
      unreported.put(reason, new Unreported(0, context.nanoTime()));
      context.publish(new ProposalsRefused(state.group(), state.id(), reason, count));
    }

    private static Reason reason(RaftException refusal) {
      if (refusal instanceof Overloaded) {
        return Reason.OVERLOADED;
      }
      if (refusal instanceof CommandRefused refused) {
        return refused.reason() == CommandRefused.Reason.TOO_LARGE
            ? Reason.TOO_LARGE
            : Reason.NOT_SERIALIZABLE;
      }
      return Reason.TRANSFERRING_LEADERSHIP;
    }
  }
}
