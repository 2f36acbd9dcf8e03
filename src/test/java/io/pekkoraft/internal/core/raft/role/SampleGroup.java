package io.pekkoraft.internal.core.raft.role;

import io.pekkoraft.LogIndex;
import io.pekkoraft.PeerId;
import io.pekkoraft.Term;
import io.pekkoraft.admin.Configuration;
import io.pekkoraft.admin.GroupId;
import io.pekkoraft.admin.Incarnation;
import io.pekkoraft.admin.LogPosition;
import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.AppendAccepted;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.AppendEntries;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.AppendRejected;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.PreVoteReply;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.RequestVote;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.VoteReply;
import io.pekkoraft.internal.core.raft.rules.apply.TextCodec.Text;
import io.pekkoraft.internal.core.raft.rules.log.EntryBatch;
import io.pekkoraft.internal.core.raft.rules.log.LogEntry;
import io.pekkoraft.internal.core.raft.rules.membership.ConfigurationFormat;
import io.pekkoraft.protocol.ClientMessage.Propose;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.TreeMap;
import org.apache.pekko.actor.testkit.typed.javadsl.TestInbox;
import org.apache.pekko.pattern.StatusReply;

/**
 * Provides the peer ids p1 to p5 of a sample group, and factory methods for the group's log entries
 * and messages.
 */
public final class SampleGroup {
  public static final GroupId GROUP = GroupId.of(4711);
  public static final PeerId P1 = PeerId.of("p1");
  public static final PeerId P2 = PeerId.of("p2");
  public static final PeerId P3 = PeerId.of("p3");
  public static final PeerId P4 = PeerId.of("p4");
  public static final PeerId P5 = PeerId.of("p5");

  /**
   * The default heartbeat round of a reply. It is higher than any real round number, so a leader
   * treats the reply as one to its latest round.
   */
  private static final long LATEST_ROUND = Long.MAX_VALUE;

  private SampleGroup() {}

  public static Incarnation incarnationOf(PeerId id) {
    return Incarnation.of(id.hashCode());
  }

  /** The configuration with the incarnations of all its peers. */
  public static Configuration withIncarnations(Configuration configuration) {
    var incarnations = new TreeMap<PeerId, Incarnation>();
    configuration.peers().forEach(id -> incarnations.put(id, incarnationOf(id)));
    return configuration.withIncarnations(incarnations);
  }

  // Log positions and entries.

  public static Term term(long value) {
    return Term.of(value);
  }

  public static LogIndex index(long value) {
    return LogIndex.of(value);
  }

  public static LogPosition at(Term term, LogIndex index) {
    return new LogPosition(term, index);
  }

  public static LogEntry entry(long term, String command) {
    return LogEntry.command(Term.of(term), Bytes.wrap(command.getBytes(StandardCharsets.UTF_8)));
  }

  public static LogEntry entry(long term, Configuration configuration) {
    return LogEntry.configuration(Term.of(term), ConfigurationFormat.encode(configuration));
  }

  /** One entry for each of {@code terms}, with the commands c1, c2 and so on. */
  public static List<LogEntry> entries(long... terms) {
    var entries = new ArrayList<LogEntry>();
    for (var term : terms) {
      entries.add(entry(term, "c" + (entries.size() + 1)));
    }
    return entries;
  }

  /** A proposal whose reply the test ignores. */
  public static Propose<String> proposal(String command) {
    return new Propose<>(new Text(command), TestInbox.<StatusReply<String>>create().getRef());
  }

  // Replication messages.

  public static AppendEntries append(
      long term, PeerId leader, LogPosition previous, LogEntry... entries) {
    return append(term, leader, previous, 0, entries);
  }

  public static AppendEntries append(
      long term, PeerId leader, LogPosition previous, long commitIndex, LogEntry... entries) {
    return new AppendEntries(
        leader,
        Term.of(term),
        previous,
        EntryBatch.pack(Arrays.asList(entries)),
        LogIndex.of(commitIndex),
        0,
        0);
  }

  public static AppendEntries inRound(long round, AppendEntries request) {
    return new AppendEntries(
        request.from(),
        request.term(),
        request.previous(),
        request.entries(),
        request.commitIndex(),
        round,
        request.leaseNanos());
  }

  /** A copy of {@code request} that asks the follower to promise a lease (thesis §6.4.1). */
  public static AppendEntries withLease(Duration lease, AppendEntries request) {
    return new AppendEntries(
        request.from(),
        request.term(),
        request.previous(),
        request.entries(),
        request.commitIndex(),
        request.round(),
        lease.toNanos());
  }

  /** A reply in term 1. */
  public static AppendAccepted accepted(PeerId from, long matchIndex) {
    return accepted(from, Term.of(1), matchIndex);
  }

  public static AppendAccepted accepted(PeerId from, Term term, long matchIndex) {
    return new AppendAccepted(
        from, term, LogIndex.of(matchIndex), LATEST_ROUND, incarnationOf(from), 1);
  }

  /** A reply in term 1. */
  public static AppendAccepted accepted(PeerId from, long matchIndex, Incarnation incarnation) {
    return new AppendAccepted(
        from, Term.of(1), LogIndex.of(matchIndex), LATEST_ROUND, incarnation, 1);
  }

  public static AppendAccepted inRound(long round, AppendAccepted reply) {
    return new AppendAccepted(
        reply.from(),
        reply.term(),
        reply.matchIndex(),
        round,
        reply.incarnation(),
        reply.machineVersion());
  }

  /** A reply in term 1. */
  public static AppendRejected rejected(PeerId from, long previous, LogPosition hint) {
    return rejected(from, Term.of(1), previous, hint);
  }

  public static AppendRejected rejected(PeerId from, Term term, long previous, LogPosition hint) {
    return new AppendRejected(
        from, term, LogIndex.of(previous), hint, LATEST_ROUND, incarnationOf(from));
  }

  public static AppendRejected inRound(long round, AppendRejected reply) {
    return new AppendRejected(
        reply.from(), reply.term(), reply.previous(), reply.hint(), round, reply.incarnation());
  }

  // Election messages.

  public static RequestVote requestVote(PeerId candidate, long term, LogPosition last) {
    return new RequestVote(candidate, Term.of(term), last, false);
  }

  /** The request of a candidate to which the leader transfers leadership (thesis §3.10). */
  public static RequestVote requestVoteInTransfer(PeerId candidate, long term, LogPosition last) {
    return new RequestVote(candidate, Term.of(term), last, true);
  }

  public static VoteReply vote(PeerId voter, long term) {
    return new VoteReply(voter, Term.of(term), true, incarnationOf(voter));
  }

  static VoteReply refusal(PeerId voter, long term) {
    return new VoteReply(voter, Term.of(term), false, incarnationOf(voter));
  }

  /**
   * Starts the reply to a pre-vote request, from a voter whose current term is {@code voterTerm}.
   */
  public static PreVoteReplyBuilder preVoteReply(PeerId voter, Term voterTerm) {
    return new PreVoteReplyBuilder(voter, voterTerm);
  }

  public record PreVoteReplyBuilder(PeerId voter, Term voterTerm) {
    PreVoteReply granting(Term requestTerm) {
      return new PreVoteReply(voter, voterTerm, requestTerm, true, incarnationOf(voter));
    }

    public PreVoteReply refusing(Term requestTerm) {
      return new PreVoteReply(voter, voterTerm, requestTerm, false, incarnationOf(voter));
    }
  }
}
