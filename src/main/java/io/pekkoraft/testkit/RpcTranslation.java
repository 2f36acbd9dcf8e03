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
 * Translates between an {@link Rpc} and the message that real peers exchange. Thread-safe.
 *
 * @param machineVersion the version of the state machine that the probes claim to have
 */
record RpcTranslation(Serialization serialization, int machineVersion) {
  static final GroupId GROUP_ID = GroupId.of(1);

  /** A probe never loses its disk, so each keeps the first incarnation. */
  static final Incarnation INCARNATION = Incarnation.of(1);

  /** A leader takes a reply with this round as one to its latest round. */
  private static final long LATEST_ROUND = Long.MAX_VALUE;

  PeerEnvelope toPeer(Rpc rpc) {
    return new PeerEnvelope(GROUP_ID, messageOf(rpc));
  }

  private PeerMessage messageOf(Rpc rpc) {
    var term = rpc.term();
    if (rpc instanceof Rpc.RequestVote request) {
      var last = new LogPosition(request.lastLogTerm(), request.lastLogIndex());
      return new PeerMessage.RequestVote(request.candidateId(), term, last, /* transfer= */ false);
    } else if (rpc instanceof Rpc.VoteReply reply) {
      return new PeerMessage.VoteReply(reply.voterId(), term, reply.voteGranted(), INCARNATION);
    } else if (rpc instanceof Rpc.AppendEntries request) {
      return new PeerMessage.AppendEntries(
          request.leaderId(),
          term,
          new LogPosition(request.prevLogTerm(), request.prevLogIndex()),
          pack(request.entries()),
          request.leaderCommit(),
          /* round= */ 0,
          /* leaseNanos= */ 0);
    } else if (rpc instanceof Rpc.AppendAccepted reply) {
      return new PeerMessage.AppendAccepted(
          reply.followerId(), term, reply.matchIndex(), LATEST_ROUND, INCARNATION, machineVersion);
    } else if (rpc instanceof Rpc.AppendRejected reply) {
      return new PeerMessage.AppendRejected(
          reply.followerId(), term, reply.prevLogIndex(), reply.hint(), LATEST_ROUND, INCARNATION);
    } else if (rpc instanceof Rpc.PreVote request) {
      var last = new LogPosition(request.lastLogTerm(), request.lastLogIndex());
      return new PeerMessage.PreVote(request.candidateId(), term, last);
    }
    var reply = (Rpc.PreVoteReply) rpc;
    return new PeerMessage.PreVoteReply(
        reply.voterId(), term, reply.requestTerm(), reply.voteGranted(), INCARNATION);
  }

  /** Empty for a message that has no {@link Rpc}. */
  Optional<Rpc> toProbe(PeerMessage message) {
    var term = message.term();
    var from = message.from();
    if (message instanceof PeerMessage.RequestVote request) {
      var last = request.last();
      return Optional.of(new Rpc.RequestVote(term, from, last.index(), last.term()));
    } else if (message instanceof PeerMessage.VoteReply reply) {
      return Optional.of(new Rpc.VoteReply(term, from, reply.granted()));
    } else if (message instanceof PeerMessage.AppendEntries request) {
      var previous = request.previous();
      var entries = unpack(request.entries().entries());
      return Optional.of(
          new Rpc.AppendEntries(
              term, from, previous.index(), previous.term(), entries, request.commitIndex()));
    } else if (message instanceof PeerMessage.AppendAccepted reply) {
      return Optional.of(new Rpc.AppendAccepted(term, from, reply.matchIndex()));
    } else if (message instanceof PeerMessage.AppendRejected reply) {
      return Optional.of(new Rpc.AppendRejected(term, from, reply.previous(), reply.hint()));
    } else if (message instanceof PeerMessage.PreVote request) {
      var last = request.last();
      return Optional.of(new Rpc.PreVote(term, from, last.index(), last.term()));
    } else if (message instanceof PeerMessage.PreVoteReply reply) {
      return Optional.of(new Rpc.PreVoteReply(term, from, reply.requestTerm(), reply.granted()));
    }
    return Optional.empty();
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
