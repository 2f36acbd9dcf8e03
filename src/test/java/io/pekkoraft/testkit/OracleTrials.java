package io.pekkoraft.testkit;

import io.pekkoraft.LogIndex;
import io.pekkoraft.PeerId;
import io.pekkoraft.SnapshotFormat;
import io.pekkoraft.Term;
import io.pekkoraft.admin.Configuration;
import io.pekkoraft.admin.GroupId;
import io.pekkoraft.admin.Incarnation;
import io.pekkoraft.admin.LogPosition;
import io.pekkoraft.admin.RaftEvent;
import io.pekkoraft.admin.RaftStatus;
import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.core.common.values.RaftStatusValue;
import io.pekkoraft.internal.core.raft.persistence.PeerEvent.EntriesAppended;
import io.pekkoraft.internal.core.raft.persistence.PeerEvent.GroupJoined;
import io.pekkoraft.internal.core.raft.persistence.PeerEvent.LogTruncated;
import io.pekkoraft.internal.core.raft.persistence.PeerEvent.PeerCreated;
import io.pekkoraft.internal.core.raft.persistence.PeerEvent.TermStarted;
import io.pekkoraft.internal.core.raft.persistence.PeerEvent.VoteCast;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.AppendAccepted;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.AppendEntries;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.InstallSnapshot;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.InstallSnapshotReply;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.RequestVote;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.VoteReply;
import io.pekkoraft.internal.core.raft.rules.log.EntryBatch;
import io.pekkoraft.internal.core.raft.rules.log.LogEntry;
import io.pekkoraft.internal.core.raft.rules.membership.ConfigurationFormat;
import io.pekkoraft.internal.core.raft.rules.session.SessionEntry;
import io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotChunk;
import io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotMeta;
import io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotReceiver;
import io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotSender.ChunkRange;
import io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotTransfer;
import io.pekkoraft.protocol.SerialNumber;
import io.pekkoraft.protocol.SessionId;
import io.pekkoraft.testkit.CountingStateMachine.Mark;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * Event sequences that test the oracles. The oracles must report a violation for each trial of
 * {@link #all}, and none for {@link #legalTruncation}.
 */
final class OracleTrials {
  private static final PeerId P1 = PeerId.of("p1");
  private static final PeerId P2 = PeerId.of("p2");
  private static final PeerId P3 = PeerId.of("p3");

  private OracleTrials() {}

  /**
   * The trials that violate a rule. Each trial returns the violations that the oracles report. Its
   * key in the map is a text that this report must contain.
   */
  static Map<String, Supplier<String>> all() {
    var trials = new LinkedHashMap<String, Supplier<String>>();
    trials.putAll(elections());
    trials.putAll(logs());
    trials.putAll(stateMachines());
    trials.putAll(configurations());
    return trials;
  }

  private static Map<String, Supplier<String>> elections() {
    var trials = new LinkedHashMap<String, Supplier<String>>();
    trials.put(
        "Election Safety",
        trial(oracles -> {
          oracles.sent(P1, P2, heartbeat(P1, 2, LogPosition.ORIGIN));
          oracles.sent(P3, P2, heartbeat(P3, 2, LogPosition.ORIGIN));
        }));
    trials.put(
        "one vote per term",
        trial(oracles -> {
          oracles.synced(P1, new VoteCast(Term.of(1), P2));
          oracles.sent(P1, P2, new VoteReply(P1, Term.of(1), true, Incarnation.of(1)));
          oracles.synced(P1, new VoteCast(Term.of(1), P3));
          oracles.sent(P1, P3, new VoteReply(P1, Term.of(1), true, Incarnation.of(1)));
        }));
    trials.put(
        "a vote is sent only when it is durable",
        trial(oracles ->
            oracles.sent(P1, P2, new VoteReply(P1, Term.of(1), true, Incarnation.of(1)))));
    trials.put(
        "a candidate's own vote is durable",
        trial(oracles ->
            oracles.sent(P1, P2, new RequestVote(P1, Term.of(1), LogPosition.ORIGIN, false))));
    trials.put(
        "a peer never acts in an older term",
        trial(oracles -> {
          oracles.sent(P1, P2, heartbeat(P1, 2, LogPosition.ORIGIN));
          oracles.sent(
              P1, P2, new AppendAccepted(P1, Term.of(1), LogIndex.ZERO, 0, Incarnation.of(1), 1));
        }));
    return trials;
  }

  private static Map<String, Supplier<String>> logs() {
    var trials = new LinkedHashMap<String, Supplier<String>>();
    trials.put(
        "an acknowledgement is sent only when it is durable",
        trial(oracles ->
            oracles.sent(
                P1,
                P2,
                new AppendAccepted(P1, Term.of(1), LogIndex.of(1), 0, Incarnation.of(1), 1))));
    trials.put(
        "an installed snapshot is durable",
        trial(oracles -> {
          var meta =
              new SnapshotMeta(new LogPosition(Term.of(1), LogIndex.of(5)), Bytes.EMPTY, 0, 0);
          var range = new ChunkRange(new SnapshotTransfer(Term.of(1), 1), 0, 0, 0);
          var chunk = SnapshotChunk.of(meta, range, Bytes.EMPTY);
          oracles.sent(P2, P1, new InstallSnapshot(P2, Term.of(1), chunk));
          oracles.sent(
              P1,
              P2,
              new InstallSnapshotReply(
                  P1, Term.of(1), SnapshotReceiver.replyInstalled(chunk), Incarnation.of(1)));
        }));
    trials.put(
        "a log has only requested entries",
        trial(oracles -> oracles.synced(P1, appended(1, LogEntry.noOp(Term.of(1))))));
    trials.put(
        "Leader Completeness",
        trial(oracles -> {
          oracles.sent(P1, P2, heartbeat(P1, 1, LogPosition.ORIGIN));
          oracles.applied(P1, LogIndex.of(1), Term.of(1), new Mark("x"));
          oracles.sent(P3, P2, heartbeat(P3, 3, new LogPosition(Term.of(2), LogIndex.of(1))));
        }));
    trials.put(
        "Log Matching",
        trial(oracles -> {
          oracles.synced(P1, appended(1, LogEntry.noOp(Term.of(1))));
          oracles.synced(P1, appended(2, LogEntry.noOp(Term.of(3))));
          oracles.synced(P2, appended(1, LogEntry.noOp(Term.of(2))));
          oracles.synced(P2, appended(2, LogEntry.noOp(Term.of(3))));
        }));
    trials.put(
        "a log has no gaps",
        trial(oracles -> oracles.synced(P1, appended(2, LogEntry.noOp(Term.of(1))))));
    trials.put(
        "no committed entry is truncated",
        trial(oracles -> {
          oracles.synced(P1, appended(1, LogEntry.noOp(Term.of(1))));
          oracles.applied(P2, LogIndex.of(1), Term.of(1), new Mark("x"));
          oracles.synced(P1, new LogTruncated(LogIndex.of(1)));
        }));
    trials.put(
        "terms never decrease",
        trial(oracles -> {
          oracles.synced(P1, new TermStarted(Term.of(2)));
          oracles.synced(P1, new TermStarted(Term.of(1)));
        }));
    trials.put(
        "the commit index never decreases",
        trial(oracles -> {
          oracles.sent(P1, P2, heartbeatWithCommitIndex(5));
          oracles.sent(P1, P2, heartbeatWithCommitIndex(4));
        }));
    trials.put(
        "a committed entry is on the disks of a quorum",
        trial(oracles -> {
          oracles.synced(P1, appended(1, LogEntry.noOp(Term.of(1))));
          oracles.applied(P1, LogIndex.of(1), Term.of(1), new Mark("x"));
        }));
    return trials;
  }

  private static Map<String, Supplier<String>> stateMachines() {
    var trials = new LinkedHashMap<String, Supplier<String>>();
    trials.put(
        "the handler is not deterministic",
        trial(oracles -> {
          var commandHistory = CommandHistory.none().append(LogIndex.of(1), new Mark("x"));
          var format =
              new SnapshotFormat<Long>() {
                @Override
                public void write(Long state, OutputStream out) throws IOException {
                  new DataOutputStream(out).writeLong(state);
                }

                @Override
                public Long read(InputStream in) throws IOException {
                  return new DataInputStream(in).readLong();
                }
              };
          var stateOfP1 = 978L;
          var differentStateOfP2 = 315L;
          oracles
              .states()
              .applied(
                  P1,
                  LogIndex.of(1),
                  new Mark("x"),
                  new ObservedStateMachine.ObservedState<>(stateOfP1, commandHistory),
                  format);
          oracles
              .states()
              .applied(
                  P2,
                  LogIndex.of(1),
                  new Mark("x"),
                  new ObservedStateMachine.ObservedState<>(differentStateOfP2, commandHistory),
                  format);
        }));
    trials.put(
        "terms, commit index and applied index never decrease",
        trial(oracles -> {
          oracles.reported(status(Term.of(2), LogIndex.of(2)));
          oracles.reported(status(Term.of(2), LogIndex.of(1)));
        }));
    trials.put(
        "State Machine Safety",
        trial(oracles -> {
          oracles.applied(P1, LogIndex.of(1), Term.of(1), new Mark("x"));
          oracles.applied(P2, LogIndex.of(1), Term.of(1), new Mark("y"));
        }));
    trials.put(
        "no entry is skipped",
        trial(oracles -> {
          oracles.applied(P1, LogIndex.of(1), Term.of(1), new Mark("x"));
          oracles.applied(P1, LogIndex.of(2), Term.of(1), new Mark("y"));
          oracles.applied(P2, LogIndex.of(2), Term.of(1), new Mark("y"));
        }));
    trials.put(
        "no entry is skipped: p2 skipped 1",
        trial(oracles -> {
          oracles.applied(P2, LogIndex.of(2), Term.of(1), new Mark("y"));
          oracles.applied(P1, LogIndex.of(1), Term.of(1), new Mark("x"));
        }));
    trials.put(
        "a command of a session takes effect once",
        trial(oracles -> {
          var number = new SerialNumber(SessionId.of(1), 1, 1);
          var command = new SessionEntry.Command(number, Bytes.EMPTY).toLogEntry(Term.of(1));
          oracles.synced(P1, appended(1, command));
          oracles.synced(P1, appended(2, command));
          oracles.applied(P1, LogIndex.of(1), Term.of(1), new Mark("x"));
          oracles.applied(P1, LogIndex.of(2), Term.of(1), new Mark("x"));
        }));
    trials.put(
        "each entry is applied once",
        trial(oracles -> {
          oracles.applied(P1, LogIndex.of(1), Term.of(1), new Mark("x"));
          oracles.applied(P1, LogIndex.of(1), Term.of(1), new Mark("x"));
        }));
    trials.putAll(snapshots());
    return trials;
  }

  private static Map<String, Supplier<String>> snapshots() {
    var trials = new LinkedHashMap<String, Supplier<String>>();
    trials.put(
        "p2 has a snapshot of other commands",
        trial(oracles -> {
          var first = LogIndex.of(1);
          oracles.applied().wroteSnapshot(P1, CommandHistory.none().append(first, new Mark("x")));
          oracles.applied().wroteSnapshot(P2, CommandHistory.none().append(first, new Mark("y")));
        }));
    trials.put(
        "a state is never replaced by an older one",
        trial(oracles -> {
          oracles.applied(P1, LogIndex.of(2), Term.of(1), new Mark("x"));
          oracles.applied().restored(P1, new LogPosition(Term.of(1), LogIndex.of(1)));
        }));
    trials.put(
        "a snapshot has only committed entries",
        trial(oracles -> {
          oracles.applied(P1, LogIndex.of(1), Term.of(1), new Mark("x"));
          oracles.applied().restored(P2, new LogPosition(Term.of(2), LogIndex.of(1)));
        }));
    return trials;
  }

  private static Map<String, Supplier<String>> configurations() {
    var joint = Configuration.of(PeerId.setOf("p4")).withOutgoing(PeerId.setOf("p1", "p2", "p3"));
    var trials = new LinkedHashMap<String, Supplier<String>>();
    trials.put(
        "a group is founded once",
        trial(oracles -> {
          var founders = Configuration.of(List.of(P1, P2, P3));
          oracles.synced(P1, new GroupJoined(GroupId.of(1), founders));
          oracles.synced(P2, new GroupJoined(GroupId.of(2), founders));
        }));
    trials.put(
        "each configuration is a legal successor of the previous one",
        trial(
            oracles -> oracles.synced(P1, appended(1, configurationEntry(1, joint.leaveJoint())))));
    trials.put(
        "one change at a time",
        trial(oracles -> {
          oracles.sent(P1, P2, appendConfigurationAt(1, joint));
          oracles.sent(P1, P2, appendConfigurationAt(2, joint.leaveJoint()));
        }));
    trials.put(
        "no change before an entry of the leader's term is committed",
        trial(oracles -> {
          oracles.published(becameLeader(P1, 1));
          oracles.sent(P1, P2, appendConfigurationAt(1, joint));
        }));
    trials.put(
        "a leader is elected by a quorum of the configuration in its log",
        trial(oracles -> {
          oracles.synced(P1, appended(1, configurationEntry(1, joint)));
          voteInTerm2(oracles, P1, P1);
          voteInTerm2(oracles, P2, P1);
          oracles.published(becameLeader(P1, 2));
        }));
    trials.put(
        "of a quorum: 1@1 is only on the disks of [p1, p2]",
        trial(oracles -> {
          oracles.synced(P1, appended(1, configurationEntry(1, joint)));
          oracles.synced(P2, appended(1, configurationEntry(1, joint)));
          oracles.applied(P1, LogIndex.of(1), Term.of(1), new Mark("x"));
        }));
    trials.put(
        "of a quorum: 1@1 is only on the disks of [p1, p3]",
        trial(oracles -> {
          // The disk of p3 does not count, because its incarnation is not the recorded one.
          var recorded =
              Configuration.of(List.of(P1, P2, P3)).withIncarnations(Map.of(P3, Incarnation.of(3)));
          oracles.synced(P3, new PeerCreated(Incarnation.of(33)));
          oracles.synced(P1, appended(1, configurationEntry(1, recorded)));
          oracles.synced(P3, appended(1, configurationEntry(1, recorded)));
          oracles.applied(P1, LogIndex.of(1), Term.of(1), new Mark("x"));
        }));
    return trials;
  }

  private static LogEntry configurationEntry(long term, Configuration configuration) {
    return LogEntry.configuration(Term.of(term), ConfigurationFormat.encode(configuration));
  }

  /** A message of P1, the leader of term 1, with a configuration at {@code index}. */
  private static AppendEntries appendConfigurationAt(long index, Configuration configuration) {
    return new AppendEntries(
        P1,
        Term.of(1),
        new LogPosition(Term.of(index == 1 ? 0 : 1), LogIndex.of(index - 1)),
        EntryBatch.of(configurationEntry(1, configuration)),
        LogIndex.ZERO,
        0,
        0);
  }

  private static void voteInTerm2(Oracles oracles, PeerId voter, PeerId candidate) {
    oracles.synced(voter, new VoteCast(Term.of(2), candidate));
    if (!voter.equals(candidate)) {
      oracles.sent(voter, candidate, new VoteReply(voter, Term.of(2), true, Incarnation.of(1)));
    }
  }

  private static RaftEvent becameLeader(PeerId peer, long term) {
    return new RaftEvent.RoleChanged(
        "trial", peer, RaftStatus.Role.LEADER, Term.of(term), Optional.of(peer));
  }

  /**
   * A trial in which a peer truncates a committed entry. This is legal, because the peer's term is
   * older than the term in which the entry was committed.
   */
  static Supplier<String> legalTruncation() {
    return trial(oracles -> {
      for (var i = 0; i < 3; i++) {
        oracles.countRequest();
      }
      for (var peer : List.of(P1, P2, P3)) {
        oracles.synced(peer, appended(1, LogEntry.noOp(Term.of(1))));
      }
      oracles.sent(P3, P2, heartbeat(P3, 3, new LogPosition(Term.of(1), LogIndex.of(1))));
      oracles.applied(P2, LogIndex.of(1), Term.of(1), new Mark("x"));
      oracles.synced(P1, new TermStarted(Term.of(2)));
      oracles.synced(P1, new LogTruncated(LogIndex.of(1)));
    });
  }

  private static Supplier<String> trial(Consumer<Oracles> events) {
    return () -> {
      var violations = new ArrayList<String>();
      events.accept(
          new Oracles(
              Configuration.of(List.of(P1, P2, P3)),
              violation -> violations.add(violation.getMessage()),
              new Coverage(),
              true));
      return String.join("; ", violations);
    };
  }

  private static AppendEntries heartbeat(PeerId from, long term, LogPosition previous) {
    return new AppendEntries(from, Term.of(term), previous, EntryBatch.EMPTY, LogIndex.ZERO, 0, 0);
  }

  private static RaftStatus status(Term term, LogIndex commit) {
    return RaftStatusValue.recovering(P1, "trial")
        .withRole(RaftStatus.Role.FOLLOWER)
        .withTerm(term)
        .withCommitIndex(commit)
        .withLastIndex(LogIndex.of(9));
  }

  private static AppendEntries heartbeatWithCommitIndex(long index) {
    return new AppendEntries(
        P1, Term.of(1), LogPosition.ORIGIN, EntryBatch.EMPTY, LogIndex.of(index), 0, 0);
  }

  private static EntriesAppended appended(long first, LogEntry entry) {
    return new EntriesAppended(LogIndex.of(first), EntryBatch.of(entry));
  }
}
