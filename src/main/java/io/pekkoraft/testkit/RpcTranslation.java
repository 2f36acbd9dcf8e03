package io.pekkoraft.testkit;

import io.pekkoraft.Command;
import io.pekkoraft.admin.GroupId;
import io.pekkoraft.admin.Incarnation;
import io.pekkoraft.admin.LogPosition;
import io.pekkoraft.internal.core.raft.protocol.PeerEnvelope;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage;
import io.pekkoraft.internal.core.raft.rules.log.EntryBatch;
import io.pekkoraft.internal.core.raft.rules.log.LogEntry;
import io.pekkoraft.internal.core.raft.serialization.PekkoCommandCodec;
import java.util.List;
import java.util.Optional;
import org.apache.pekko.serialization.Serialization;

/**
 * Translates between the simplified {@link Rpc} messages that the probes of a {@link ProbedPeer}
 * use and the {@code PeerMessage}s that real peers exchange. Fields that an {@code Rpc} does not
 * have are filled with fixed values. This class is thread-safe.
 *
 * @param machineVersion the {@code StateMachine.version()} that the probes report in their
 *     acknowledgements
 */
record RpcTranslation(Serialization serialization, int machineVersion) {
  static final GroupId GROUP_ID = GroupId.of(1);

  /**
   * The incarnation of all peers in a probed group. An incarnation identifies the life of a peer on
   * one disk. These peers never lose their disks, so the value never changes.
   */
  static final Incarnation INCARNATION = Incarnation.of(1);

  /**
   * The heartbeat round number in the replies of probes. A leader numbers its rounds of heartbeats,
   * and a real follower normally repeats the number in its reply. The leader treats a reply with
   * this value as a reply to its latest round.
   */
  private static final long LATEST_ROUND = Long.MAX_VALUE;

  PeerEnvelope toPeer(Rpc rpc) {
    return new PeerEnvelope(GROUP_ID, messageOf(rpc));
  }

  private PeerMessage messageOf(Rpc rpc) {
    var term = rpc.term();
    return switch (rpc) {
      case Rpc.RequestVote request -> {
        var last = new LogPosition(request.lastLogTerm(), request.lastLogIndex());
        yield new PeerMessage.RequestVote(request.candidateId(), term, last, /* transfer= */ false);
      }
      case Rpc.VoteReply reply ->
          new PeerMessage.VoteReply(reply.voterId(), term, reply.voteGranted(), INCARNATION);
      case Rpc.AppendEntries request ->
          new PeerMessage.AppendEntries(
              request.leaderId(),
              term,
              new LogPosition(request.prevLogTerm(), request.prevLogIndex()),
              pack(request.entries()),
              request.leaderCommit(),
              /* round= */ 0,
              /* leaseNanos= */ 0);
      case Rpc.AppendAccepted reply ->
          new PeerMessage.AppendAccepted(
              reply.followerId(),
              term,
              reply.matchIndex(),
              LATEST_ROUND,
              INCARNATION,
              machineVersion);
      case Rpc.AppendRejected reply ->
          new PeerMessage.AppendRejected(
              reply.followerId(),
              term,
              reply.prevLogIndex(),
              reply.hint(),
              LATEST_ROUND,
              INCARNATION);
      case Rpc.PreVote request -> {
        var last = new LogPosition(request.lastLogTerm(), request.lastLogIndex());
        yield new PeerMessage.PreVote(request.candidateId(), term, last);
      }
      case Rpc.PreVoteReply reply ->
          new PeerMessage.PreVoteReply(
              reply.voterId(), term, reply.requestTerm(), reply.voteGranted(), INCARNATION);
    };
  }

  /**
   * Translates a real peer's message for a probe. Returns empty if no {@link Rpc} type corresponds
   * to the message.
   */
  Optional<Rpc> toProbe(PeerMessage message) {
    var term = message.term();
    var from = message.from();
    return switch (message) {
      case PeerMessage.RequestVote request -> {
        var last = request.last();
        yield Optional.of(new Rpc.RequestVote(term, from, last.index(), last.term()));
      }
      case PeerMessage.VoteReply reply ->
          Optional.of(new Rpc.VoteReply(term, from, reply.granted()));
      case PeerMessage.AppendEntries request -> {
        var previous = request.previous();
        var entries = unpack(request.entries().entries());
        yield Optional.of(
            new Rpc.AppendEntries(
                term, from, previous.index(), previous.term(), entries, request.commitIndex()));
      }
      case PeerMessage.AppendAccepted reply ->
          Optional.of(new Rpc.AppendAccepted(term, from, reply.matchIndex()));
      case PeerMessage.AppendRejected reply ->
          Optional.of(new Rpc.AppendRejected(term, from, reply.previous(), reply.hint()));
      case PeerMessage.PreVote request -> {
        var last = request.last();
        yield Optional.of(new Rpc.PreVote(term, from, last.index(), last.term()));
      }
      case PeerMessage.PreVoteReply reply ->
          Optional.of(new Rpc.PreVoteReply(term, from, reply.requestTerm(), reply.granted()));
      default -> Optional.empty();
    };
  }

  EntryBatch pack(List<Rpc.Entry> entries) {
    return EntryBatch.pack(
        entries.stream().map(it -> it.original().orElseGet(() -> encode(it))).toList());
  }

  private LogEntry encode(Rpc.Entry entry) {
    var codec = new PekkoCommandCodec(serialization);
    return entry
        .command()
        .map(command -> LogEntry.command(entry.term(), codec.encode(command)))
        .orElseGet(() -> LogEntry.noOp(entry.term()));
  }

  List<Rpc.Entry> unpack(List<LogEntry> entries) {
    return entries.stream()
        .map(it -> new Rpc.Entry(it.term(), commandOf(it), Optional.of(it)))
        .toList();
  }

  private Optional<Command<?>> commandOf(LogEntry entry) {
    return entry.kind() == LogEntry.Kind.COMMAND
        ? Optional.of((Command<?>) new PekkoCommandCodec(serialization).decode(entry.payload()))
        : Optional.empty();
  }
}
