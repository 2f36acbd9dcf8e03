package io.pekkoraft.internal.core.raft.leader;

import io.pekkoraft.Command;
import io.pekkoraft.LogIndex;
import io.pekkoraft.PeerId;
import io.pekkoraft.RaftException;
import io.pekkoraft.RaftException.ChangeRefused;
import io.pekkoraft.RaftException.CommandFailed;
import io.pekkoraft.RaftException.OutcomeUnknown;
import io.pekkoraft.Term;
import io.pekkoraft.admin.LogPosition;
import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.core.raft.leader.PendingReplies.ReplyFactory;
import io.pekkoraft.internal.core.raft.peer.PeerContext;
import io.pekkoraft.internal.core.raft.peer.PeerState;
import io.pekkoraft.internal.core.raft.rules.apply.Applier.Outcome;
import io.pekkoraft.internal.core.raft.rules.apply.CommandCodec.Encoded;
import io.pekkoraft.internal.core.raft.rules.apply.DecodedCommands;
import io.pekkoraft.internal.core.raft.rules.log.LogEntry;
import io.pekkoraft.protocol.ClientMessage.Propose;
import io.pekkoraft.protocol.ClientMessage.Request;
import io.pekkoraft.protocol.ClientMessage.SkipEntry;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.pekko.pattern.StatusReply;
import org.jspecify.annotations.Nullable;

/**
 * Handles client commands on the leader. This class appends each command to the log, remembers
 * which client waits for which index, and sends the client the result when the entry has been
 * applied (§5.3, §8). {@link CommandAdmission} decides whether a command is accepted.
 */
public final class LeaderCommands {
  private final PeerContext context;
  private final PeerState state;
  private final CommandAdmission admission;
  private final ReadabilityCheck readability;
  private final Supplier<Optional<PeerId>> currentSuccessor;
  private final Term term;
  private final Replicator replicator;
  private final PendingReplies pending;
  private final DecodedCommands decoded;
  private final RefusalReporter refusalReporter;

  /** The reasons for the entries that {@link #rejectFailedEntry} is skipping. */
  private final Map<LogIndex, String> rejections = new TreeMap<>();

  public LeaderCommands(
      PeerContext context,
      PeerState state,
      CommandAdmission admission,
      ReadabilityCheck readability,
      DecodedCommands decoded,
      Replicator replicator,
      Supplier<Optional<PeerId>> currentSuccessor) {
    this.readability = readability;
    this.currentSuccessor = currentSuccessor;
    this.context = context;
    this.decoded = decoded;
    this.state = state;
    this.admission = admission;
    this.term = state.term();
    this.replicator = replicator;
    this.pending = new PendingReplies(context.settings().proposals());
    this.refusalReporter = new RefusalReporter(context, state);
  }

  /**
   * Appends a command to the log, and remembers the client until {@link #replyToClient} is called
   * for its entry. If the command is rejected, for example because a limit is exceeded, the client
   * receives an error at once.
   *
   * @param successor the target of the current leadership transfer; empty if no transfer is in
   *     progress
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
   * Appends an entry for a client's request and remembers the client, which receives its reply when
   * the entry is applied. If the request is rejected, the client receives an error at once.
   *
   * @param command the command in the request; null if the request carries no command
   * @param newEntry creates the log entry from the serialized command
   */
  void append(
      Request<?> request,
      @Nullable Command<?> command,
      Optional<PeerId> successor,
      Function<Bytes, LogEntry> newEntry,
      ReplyFactory reply) {
    try {
      admission.requireAccepting(successor);
      // Check the number of pending commands before serializing, so that rejecting a command is
      // cheap under overload.
      pending.requireCapacityFor(0);
      var encoded = admission.encode(command);
      // Only the application's commands are read back. All members can read the library's own.
      var copy = encoded.readBack();
      if (copy == null || readability.passes(encoded.bytes(), copy)) {
        appendEncoded(request, encoded, newEntry, reply);
      } else {
        readability.requireCapacityFor(encoded.bytes().size());
        readability.hold(
            encoded.bytes(),
            copy,
            refusal ->
                refusal.ifPresentOrElse(
                    it -> refuse(request, it),
                    () -> appendHeld(request, encoded, newEntry, reply)));
      }
    } catch (RaftException refusal) {
      refuse(request, refusal);
    }
  }

  private void appendHeld(
      Request<?> request, Encoded encoded, Function<Bytes, LogEntry> newEntry, ReplyFactory reply) {
    try {
      admission.requireAccepting(currentSuccessor.get());
      appendEncoded(request, encoded, newEntry, reply);
    } catch (RaftException refusal) {
      refuse(request, refusal);
    }
  }

  private void appendEncoded(
      Request<?> request, Encoded encoded, Function<Bytes, LogEntry> newEntry, ReplyFactory reply) {
    var entry = newEntry.apply(encoded.bytes());
    var size = entry.payload().size();
    pending.requireCapacityFor(size);
    admission.requireReserveIfLogIsFull(size);
    var index = replicator.append(entry);
    pending.add(index, size, request.replyTo(), reply);
    if (encoded.readBack() instanceof Command<?> readBack) {
      decoded.add(index, readBack); // The leader need not deserialize the command again.
    }
    context.metrics().proposed(size);
  }

  private void refuse(Request<?> request, RaftException refusal) {
    refusalReporter.add(refusal);
    request.replyTo().tell(StatusReply.error(refusal));
  }

  /** Sends the result of an applied entry to the client that waits for it, if there is one. */
  public void replyToClient(LogIndex index, Outcome outcome) {
    var reason = rejections.isEmpty() ? null : rejections.remove(index);
    pending.applied(
        index,
        reason == null
            ? outcome
            : new Outcome(null, new CommandFailed("The command had no effect. " + reason, null)));
  }

  /**
   * Skips the entry that this leader has failed to apply, if {@link CommandAdmission#entryToReject}
   * allows that. The client receives {@code CommandFailed} when the skip has been committed.
   *
   * @return true if the entry is being skipped
   */
  public boolean rejectFailedEntry() {
    var failed = admission.entryToReject();
    failed.ifPresent(entry -> {
      rejections.put(entry.index(), entry.reason());
      replicator.append(LogEntry.skip(term, entry.index()));
    });
    return failed.isPresent();
  }

  /**
   * Fails all pending commands with {@code OutcomeUnknown}. Called when this leader has failed to
   * apply a committed entry. The leader cannot apply any later command until a retry of that entry
   * succeeds or the entry is {@linkplain #skip skipped}.
   */
  public void applyFailed() {
    pending.abandon(admission.applyFailedError());
  }

  /**
   * Handles a request to skip a command that cannot be applied, by appending an entry that makes
   * all peers skip the command. The client receives a reply when that entry is applied, or an error
   * at once if the command must not be skipped.
   */
  public void skip(SkipEntry request) {
    var index = request.index();
    try {
      admission.requireSkippable(index);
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

  static StatusReply<Object> reply(LogIndex index, Outcome outcome) {
    return outcome.failure() == null
        ? StatusReply.success(outcome.result())
        : StatusReply.error(outcome.failure());
  }

  public int pendingCount() {
    return pending.size();
  }

  public CommandAdmission admission() {
    return admission;
  }

  public ReadabilityCheck readability() {
    return readability;
  }

  public RefusalReporter refusalReporter() {
    return refusalReporter;
  }

  /**
   * Fails all pending commands with {@code OutcomeUnknown}, because the next leader may or may not
   * commit them. Called when this peer stops leading.
   */
  public void abandon() {
    decoded.clear();
    readability.abandon();
    pending.abandon(
        new OutcomeUnknown(
            state.id() + " no longer leads term " + term + ". The command may still take effect."));
  }
}
