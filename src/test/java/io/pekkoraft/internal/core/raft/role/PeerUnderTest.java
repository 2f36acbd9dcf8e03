package io.pekkoraft.internal.core.raft.role;

import static io.pekkoraft.internal.core.raft.role.SampleGroup.GROUP;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.P2;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.P3;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.P4;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.P5;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.inRound;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.preVoteReply;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.vote;
import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.PeerId;
import io.pekkoraft.ReadConsistency;
import io.pekkoraft.Term;
import io.pekkoraft.admin.RaftEvent;
import io.pekkoraft.admin.RaftStatus;
import io.pekkoraft.internal.core.raft.persistence.PeerEvent;
import io.pekkoraft.internal.core.raft.persistence.PeerPersistence;
import io.pekkoraft.internal.core.raft.persistence.SnapshotReader;
import io.pekkoraft.internal.core.raft.persistence.SnapshotWriter;
import io.pekkoraft.internal.core.raft.protocol.PeerEnvelope;
import io.pekkoraft.internal.core.raft.protocol.PeerFailureDetector;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.AppendAccepted;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.AppendEntries;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.AppendRejected;
import io.pekkoraft.internal.core.raft.protocol.PeerNetwork;
import io.pekkoraft.internal.core.raft.protocol.SelfMessage.CheckElectionTimer;
import io.pekkoraft.internal.core.raft.protocol.SelfMessage.EntriesNotRead;
import io.pekkoraft.internal.core.raft.protocol.SelfMessage.HeartbeatTick;
import io.pekkoraft.internal.core.raft.protocol.SelfMessage.PeerDown;
import io.pekkoraft.internal.core.raft.protocol.SelfMessage.Stored;
import io.pekkoraft.internal.core.raft.rules.apply.TextCodec.Text;
import io.pekkoraft.internal.core.raft.rules.log.EntryBatch;
import io.pekkoraft.protocol.ClientMessage.GetStatus;
import io.pekkoraft.protocol.ClientMessage.Propose;
import io.pekkoraft.protocol.ClientMessage.Read;
import io.pekkoraft.protocol.ClientMessage.TransferLeadership;
import io.pekkoraft.protocol.RaftMessage;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.apache.pekko.actor.testkit.typed.javadsl.BehaviorTestKit;
import org.apache.pekko.actor.testkit.typed.javadsl.TestInbox;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.pattern.StatusReply;
import org.slf4j.event.Level;

/**
 * Runs the peer p1 synchronously in a {@link BehaviorTestKit}, with a simulated network, clock and
 * disk, and records the peer's output. Journal writes finish at once unless the test stalls the
 * disk.
 */
public final class PeerUnderTest {
  /** The uid that the failure detector reports for every running peer. */
  public static final long UID = 1;

  private final Set<PeerId> stoppedPeers = new TreeSet<>();
  private final Map<PeerId, Long> uidsOfOtherNodes = new TreeMap<>();

  /** The peers that a replica move is adding to the group or removing from it. */
  private final Set<PeerId> moving = new TreeSet<>();

  private Optional<Long> highestNumberOfDeletedGroup = Optional.empty();

  private final List<Sent> sent = new ArrayList<>();
  private final List<Sent> coalesced = new ArrayList<>();
  private final List<PeerEvent> written = new ArrayList<>();
  private final List<RaftEvent> events = new ArrayList<>();
  private final BehaviorTestKit<RaftMessage> kit;
  private final List<PeerPersistence.Write> pendingWrites = new ArrayList<>();
  private Runnable onUnregister = () -> {};
  private final List<PeerPersistence.Read> journalReads = new ArrayList<>();
  private PeerPersistence.Retain retention;
  private boolean retainsEntries;
  private boolean diskStalled;
  private Set<PeerId> contacts = Set.of();
  private long nowNanos = 1_000_000_000L;
  private Duration pendingJump = Duration.ZERO;

  record Sent(PeerId to, PeerMessage message) {}

  PeerUnderTest(GivenPeer given) {
    kit =
        BehaviorTestKit.create(
            Recovering.create(
                given.setup(new Network(), this::readClock, events::add, new FailureDetector())));
    diskStalled = given.isOnStalledDisk();
    given.recoveryMessages().forEach(this::receives);
    drainSnapshotWrites();
    if (given.isInGroup()) {
      clearOutput();
    }
  }

  private final class Network implements PeerNetwork {
    @Override
    public void register(ActorRef<RaftMessage> self) {}

    @Override
    public void unregister() {
      onUnregister.run();
    }

    @Override
    public void send(PeerId to, PeerEnvelope envelope) {
      sent.add(new Sent(to, envelope.message()));
    }

    @Override
    public void sendCoalesced(PeerId to, PeerEnvelope envelope) {
      send(to, envelope);
      coalesced.add(new Sent(to, envelope.message()));
    }

    @Override
    public boolean isMoving(PeerId peer) {
      return moving.contains(peer);
    }

    @Override
    public Optional<Long> highestNumberOfDeletedGroup() {
      return highestNumberOfDeletedGroup;
    }

    @Override
    public boolean mayHaveUnlistedMembers() {
      return !contacts.isEmpty();
    }

    @Override
    public Set<PeerId> contacts() {
      return contacts;
    }
  }

  /**
   * Notifies no watchers. A test reports the end of a peer's process with {@link #receivesEndOf}.
   */
  private final class FailureDetector implements PeerFailureDetector {
    @Override
    public OptionalLong uid(PeerId peer) {
      return stoppedPeers.contains(peer)
          ? OptionalLong.empty()
          : OptionalLong.of(uidsOfOtherNodes.getOrDefault(peer, UID));
    }

    @Override
    public boolean isOnOtherNode(PeerId peer) {
      return uidsOfOtherNodes.containsKey(peer);
    }

    @Override
    public void watch(PeerId peer, long uid, ActorRef<? super PeerDown> self) {}

    @Override
    public void unwatchAll() {}
  }

  /** The lines that the peer has logged at WARN. */
  List<String> warnings() {
    return kit.getAllLogEntries().stream()
        .filter(line -> line.level() == Level.WARN)
        .map(line -> line.message())
        .toList();
  }

  // Messages that the test sends to the peer.

  public void receives(RaftMessage... messages) {
    for (var message : messages) {
      kit.run(message instanceof PeerMessage toPeer ? new PeerEnvelope(GROUP, toPeer) : message);
    }
    settle();
  }

  /**
   * Finishes the pending writes, unless the disk is stalled, and delivers the peer's messages to
   * itself, until neither is left.
   */
  private void settle() {
    while (true) {
      persistence().getAllReceived().forEach(this::persistenceReceives);
      if (!diskStalled && !pendingWrites.isEmpty()) {
        finishOneWrite();
      } else if (kit.selfInbox().hasMessages()) {
        kit.run(kit.selfInbox().receiveMessage());
      } else {
        return;
      }
    }
  }

  private void persistenceReceives(PeerPersistence.Command command) {
    if (command instanceof PeerPersistence.Write write) {
      pendingWrites.add(write);
    } else if (command instanceof PeerPersistence.Retain retain) {
      retention = retain;
    } else if (command instanceof PeerPersistence.Read read) {
      if (retainsEntries) {
        journalReads.add(read);
      } else {
        kit.getRef().tell(new EntriesNotRead(read.number()));
      }
    }
  }

  /** Lets the test answer the reads from the journal. Otherwise they find nothing. */
  public void journalRetainsEntries() {
    retainsEntries = true;
  }

  public List<PeerPersistence.Read> journalReads() {
    return journalReads;
  }

  /** What the peer has last told its persistence actor to retain; null if nothing. */
  public PeerPersistence.Retain retention() {
    return retention;
  }

  private void finishOneWrite() {
    var write = pendingWrites.remove(0);
    written.addAll(write.events());
    kit.run(new Stored(write.lastEventNumber()));
  }

  private TestInbox<PeerPersistence.Command> persistence() {
    return kit.childInbox("persistence");
  }

  /** Removes and returns the commands that the peer has sent to its snapshot writer. */
  public List<SnapshotWriter.Command> drainSnapshotWrites() {
    return kit.<SnapshotWriter.Command>childInbox("snapshot-writer").getAllReceived();
  }

  public <W extends SnapshotWriter.Command> List<W> drainSnapshotWrites(Class<W> type) {
    return drainSnapshotWrites().stream().filter(type::isInstance).map(type::cast).toList();
  }

  /** Removes and returns the commands that the peer has sent to its snapshot reader. */
  public List<SnapshotReader.Command> drainSnapshotReads() {
    return kit.<SnapshotReader.Command>childInbox("snapshot-reader").getAllReceived();
  }

  public <R extends SnapshotReader.Command> List<R> drainSnapshotReads(Class<R> type) {
    return drainSnapshotReads().stream().filter(type::isInstance).map(type::cast).toList();
  }

  public void electionTimerExpires() {
    receivesNothingFor(Duration.ofMillis(301)); // The default election-timeout.max is 300 ms.
  }

  /** Delivers the failure detector's report that the process of another peer has ended. */
  public void receivesEndOf(PeerId other) {
    stoppedPeers.add(other);
    receives(new PeerDown(other, UID));
  }

  /**
   * Advances the clock in steps of 7 ms, and delivers only a tick of the election timer after each
   * step. The duration is rounded down to whole steps.
   */
  public void receivesNothingFor(Duration duration) {
    var step = Duration.ofMillis(7);
    for (var left = duration; left.compareTo(step) >= 0; left = left.minus(step)) {
      advanceTime(step);
      receives(new CheckElectionTimer());
    }
  }

  public void advanceTime(Duration duration) {
    nowNanos += duration.toNanos();
  }

  /** Advances the clock just after the peer has read it the next time. */
  public void advanceTimeAfterNextReading(Duration duration) {
    pendingJump = duration;
  }

  private long readClock() {
    var reading = nowNanos;
    advanceTime(pendingJump);
    pendingJump = Duration.ZERO;
    return reading;
  }

  /** Delivers one tick of the heartbeat timer, without advancing the clock. */
  public void heartbeats() {
    receives(new HeartbeatTick());
  }

  /**
   * Lets time pass for a leader, which sends a heartbeat every 50 ms.
   *
   * @param replies the followers' replies to each heartbeat
   */
  public void heartbeatsFor(Duration duration, RaftMessage... replies) {
    for (var left = duration; left.compareTo(Duration.ZERO) > 0; left = left.minusMillis(50)) {
      advanceTime(Duration.ofMillis(50));
      heartbeats();
      receives(replies);
    }
  }

  /** Puts a peer on a node of its own, or restarts that node. */
  public void seesNodeStart(PeerId other) {
    stoppedPeers.remove(other);
    uidsOfOtherNodes.merge(other, UID, Long::sum);
  }

  public void winsPreVote() {
    for (var voter : List.of(P2, P3, P4, P5)) {
      if (role() == RaftStatus.Role.PRE_CANDIDATE) {
        receives(preVoteReply(voter, term()).granting(term()));
      }
    }
  }

  public void winsElection() {
    for (var voter : List.of(P2, P3, P4, P5)) {
      if (role() == RaftStatus.Role.CANDIDATE) {
        receives(vote(voter, term().value()));
      }
    }
  }

  void onUnregister(Runnable action) {
    onUnregister = action;
  }

  public void markAsMoving(PeerId other) {
    moving.add(other);
  }

  /** The peer's node has deleted a group of the same name, and does not know that group's id. */
  public void markAsReplacingDeletedGroup() {
    highestNumberOfDeletedGroup = Optional.of(1L);
  }

  /** The peer's node accepts newcomers, and is connected to the node of the given peer. */
  public void meetsNewcomer(PeerId newcomer) {
    contacts = Set.of(newcomer);
  }

  public void diskStalls() {
    diskStalled = true;
  }

  public void diskRecovers() {
    diskStalled = false;
    settle();
  }

  /** Confirms the first of the stalled writes. */
  public void diskFinishesOneWrite() {
    finishOneWrite();
    settle();
  }

  public TestInbox<StatusReply<String>> receivesProposal(String command) {
    var inbox = TestInbox.<StatusReply<String>>create();
    receives(new Propose<>(new Text(command), inbox.getRef()));
    return inbox;
  }

  public TestInbox<StatusReply<String>> receivesRead(String query) {
    var inbox = TestInbox.<StatusReply<String>>create();
    receives(new Read<>(new Text(query), inbox.getRef()));
    return inbox;
  }

  public TestInbox<StatusReply<String>> receivesRead(String query, ReadConsistency consistency) {
    var inbox = TestInbox.<StatusReply<String>>create();
    receives(new Read<>(new Text(query), consistency, inbox.getRef()));
    return inbox;
  }

  public TestInbox<StatusReply<PeerId>> receivesTransferTo(PeerId successor) {
    return receivesTransferTo(Optional.of(successor));
  }

  /**
   * @param successor the next leader, or empty if the leader may choose it
   */
  public TestInbox<StatusReply<PeerId>> receivesTransferTo(Optional<PeerId> successor) {
    var inbox = TestInbox.<StatusReply<PeerId>>create();
    receives(new TransferLeadership(successor, inbox.getRef()));
    return inbox;
  }

  // Messages that the peer sends, and the peer's state.

  /**
   * Forgets the messages that the peer has sent and the peer events that it has written. The
   * published events, which {@link #events()} returns, are kept.
   */
  public void clearOutput() {
    sent.clear();
    coalesced.clear();
    written.clear();
  }

  public List<Sent> sent() {
    return sent;
  }

  /** The receivers of the messages that the peer has sent with {@code sendCoalesced}. */
  public List<PeerId> coalescedTo() {
    return coalesced.stream().map(Sent::to).toList();
  }

  /**
   * Asserts that exactly these messages were sent to {@code to}, and then forgets them. Heartbeat
   * round numbers and the stamps of entries are not compared.
   */
  public void sends(PeerId to, PeerMessage... messages) {
    assertThat(
            sent.stream()
                .filter(s -> s.to().equals(to))
                .map(Sent::message)
                .map(PeerUnderTest::withoutRound))
        .as("messages to %s", to)
        .containsExactlyElementsOf(Stream.of(messages).map(PeerUnderTest::withoutRound).toList());
    sent.removeIf(s -> s.to().equals(to));
  }

  private static PeerMessage withoutRound(PeerMessage message) {
    if (message instanceof AppendEntries append) {
      return inRound(0, withoutStamps(append));
    } else if (message instanceof AppendAccepted accepted) {
      return inRound(0, accepted);
    } else if (message instanceof AppendRejected rejected) {
      return inRound(0, rejected);
    }
    return message;
  }

  private static AppendEntries withoutStamps(AppendEntries request) {
    var entries = request.entries().entries().stream().map(entry -> entry.withStamp(null)).toList();
    return new AppendEntries(
        request.from(),
        request.term(),
        request.previous(),
        EntryBatch.pack(entries),
        request.commitIndex(),
        request.round(),
        request.leaseNanos());
  }

  public void sendsNothing() {
    assertThat(sent).isEmpty();
  }

  public <M extends PeerMessage> List<M> sent(Class<M> type) {
    return sent.stream().map(Sent::message).filter(type::isInstance).map(type::cast).toList();
  }

  public <M extends PeerMessage> List<M> sentTo(PeerId to, Class<M> type) {
    return sent.stream()
        .filter(s -> s.to().equals(to))
        .map(Sent::message)
        .filter(type::isInstance)
        .map(type::cast)
        .toList();
  }

  public List<PeerEvent> written() {
    return written;
  }

  public <E extends PeerEvent> List<E> written(Class<E> type) {
    return written.stream().filter(type::isInstance).map(type::cast).toList();
  }

  public List<RaftEvent> events() {
    return events;
  }

  public <E extends RaftEvent> List<E> events(Class<E> type) {
    return events.stream().filter(type::isInstance).map(type::cast).toList();
  }

  public BehaviorTestKit<RaftMessage> kit() {
    return kit;
  }

  public RaftStatus status() {
    var inbox = TestInbox.<RaftStatus>create();
    kit.run(new GetStatus(inbox.getRef()));
    return inbox.receiveMessage();
  }

  public RaftStatus.Role role() {
    return status().role();
  }

  public Term term() {
    return status().term();
  }

  public long commitIndex() {
    return status().commitIndex().value();
  }

  public long lastIndex() {
    return status().lastIndex().value();
  }
}
