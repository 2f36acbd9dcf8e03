package io.pekkoraft.internal.core.raft.role;

import static io.pekkoraft.internal.core.raft.role.SampleGroup.GROUP;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.P1;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.P2;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.P3;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.P4;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.P5;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.accepted;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.entries;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.incarnationOf;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.withIncarnations;

import com.typesafe.config.ConfigFactory;
import io.pekkoraft.PeerId;
import io.pekkoraft.Term;
import io.pekkoraft.admin.Configuration;
import io.pekkoraft.admin.LogPosition;
import io.pekkoraft.admin.RaftEvent;
import io.pekkoraft.internal.core.common.handler.HandlerMode;
import io.pekkoraft.internal.core.common.settings.InternalLimits;
import io.pekkoraft.internal.core.common.settings.PeerSettings;
import io.pekkoraft.internal.core.raft.RaftMetrics;
import io.pekkoraft.internal.core.raft.peer.PeerSetup;
import io.pekkoraft.internal.core.raft.peer.PeerSetup.PeerEnvironment;
import io.pekkoraft.internal.core.raft.persistence.MemoryBudget;
import io.pekkoraft.internal.core.raft.protocol.ManualTimePeers;
import io.pekkoraft.internal.core.raft.protocol.PeerFailureDetector;
import io.pekkoraft.internal.core.raft.protocol.PeerNetwork;
import io.pekkoraft.internal.core.raft.protocol.SelfMessage.Recovered;
import io.pekkoraft.internal.core.raft.protocol.SnapshotProgress.Loaded;
import io.pekkoraft.internal.core.raft.protocol.SnapshotProgress.NotLoaded;
import io.pekkoraft.internal.core.raft.protocol.SnapshotProgress.State;
import io.pekkoraft.internal.core.raft.rules.apply.TextCodec;
import io.pekkoraft.internal.core.raft.rules.log.EntryList;
import io.pekkoraft.internal.core.raft.rules.log.LogEntry;
import io.pekkoraft.internal.core.raft.rules.membership.PeerIdentity;
import io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotMeta;
import io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotStorage;
import io.pekkoraft.protocol.RaftMessage;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import org.apache.pekko.actor.typed.javadsl.Behaviors;

/**
 * Builds a {@link PeerUnderTest}: sets the journal, the group and the settings with which the peer
 * p1 starts. By default, p1 belongs to a group of three peers, is in term 0 and has an empty log.
 */
public final class GivenPeer {
  private Term term = Term.ZERO;
  private Optional<PeerId> vote = Optional.empty();
  private Duration promisedLease = Duration.ZERO;
  private List<LogEntry> log = List.of();
  private Optional<Loaded> snapshot = Optional.empty();
  private LogPosition base = LogPosition.ORIGIN;
  private boolean inGroup = true;
  private Configuration founders = Configuration.of(List.of(P1, P2, P3));
  private Configuration configuration = founders;
  private boolean knowsIncarnations = true;
  private Optional<PeerIdentity> identityWithoutGroup = Optional.empty();
  private String settings = "";
  private MemoryBudget memory = MemoryBudget.unlimited();
  private Optional<ManualTimePeers> manualTime = Optional.empty();
  private Optional<String> whyClosed = Optional.empty();
  private Optional<String> whyOutdated = Optional.empty();
  private boolean diskStalled;
  private long journalLoss;
  private boolean isSnapshotLost;

  private GivenPeer() {}

  public static GivenPeer given() {
    return new GivenPeer();
  }

  public GivenPeer inTerm(long value) {
    term = Term.of(value);
    return this;
  }

  public GivenPeer havingVotedFor(PeerId candidate) {
    vote = Optional.of(candidate);
    return this;
  }

  public GivenPeer havingPromised(Duration lease) {
    promisedLease = lease;
    return this;
  }

  public GivenPeer withEntriesOfTerms(long... terms) {
    log = entries(terms);
    return this;
  }

  public GivenPeer withEntries(LogEntry... entries) {
    log = List.of(entries);
    return this;
  }

  /**
   * Sets the snapshot from which the peer recovers.
   *
   * @param base the log base; the entries of {@link #withEntries} follow it
   */
  public GivenPeer withSnapshot(SnapshotMeta meta, State state, LogPosition base) {
    this.snapshot = Optional.of(new Loaded(meta, state));
    this.base = base;
    return this;
  }

  public GivenPeer ofPeers(int count) {
    founders = Configuration.of(List.of(P1, P2, P3, P4, P5).subList(0, count));
    return in(founders);
  }

  /** Sets the configuration that the peer finds in its journal. */
  public GivenPeer in(Configuration configuration) {
    this.configuration = configuration;
    return this;
  }

  /** The configuration in the journal records no incarnations of its peers. */
  public GivenPeer withoutIncarnations() {
    knowsIncarnations = false;
    return this;
  }

  /** The peer belongs to no group yet and was started with these founders. */
  public GivenPeer withoutGroup(Configuration founders, Optional<PeerIdentity> identity) {
    this.inGroup = false;
    this.founders = founders;
    this.identityWithoutGroup = identity;
    return this;
  }

  /**
   * Overrides settings of {@code in-memory.conf}.
   *
   * @param config settings in HOCON, relative to {@code pekko-raft}
   */
  public GivenPeer withSettings(String config) {
    settings = config;
    return this;
  }

  /** The peer's node is closed for writes, as after {@code ctl close}. */
  public GivenPeer closedForWrites() {
    whyClosed = Optional.of("An operator has closed the cluster for writes.");
    return this;
  }

  public GivenPeer inOutdatedCluster() {
    whyOutdated = Optional.of("A standby has taken over.");
    return this;
  }

  public GivenPeer underManualTime() {
    manualTime = Optional.of(ManualTimePeers.NONE_RUNNING);
    return this;
  }

  public GivenPeer withMemoryBudget(MemoryBudget budget) {
    memory = budget;
    return this;
  }

  public GivenPeer afterJournalLoss(long loss) {
    journalLoss = loss;
    return this;
  }

  public GivenPeer withLostSnapshot(SnapshotMeta meta) {
    isSnapshotLost = true;
    return withSnapshot(meta, SnapshotDsl.state(""), meta.position());
  }

  public GivenPeer onStalledDisk() {
    diskStalled = true;
    return this;
  }

  // Methods that start the peer in each role.

  public PeerUnderTest follower() {
    return new PeerUnderTest(this);
  }

  public PeerUnderTest preCandidate() {
    var peer = follower();
    peer.electionTimerExpires();
    peer.clearOutput();
    return peer;
  }

  /** A candidate whose term is one higher than that of {@link #inTerm}. */
  public PeerUnderTest candidate() {
    var peer = follower();
    peer.electionTimerExpires();
    peer.winsPreVote();
    peer.clearOutput();
    return peer;
  }

  /** A {@link #candidate()} that has won its election and has appended its no-op to the log. */
  public PeerUnderTest leader() {
    var peer = candidate();
    peer.winsElection();
    peer.clearOutput();
    return peer;
  }

  /** A {@link #leader()} that replicates to its followers, which have acknowledged its log. */
  public PeerUnderTest replicatingLeader() {
    var peer = leader();
    for (var follower : configuration.peersExcept(P1)) {
      peer.receives(accepted(follower, peer.term(), peer.lastIndex()));
    }
    peer.clearOutput();
    return peer;
  }

  // Methods for PeerUnderTest.

  boolean isInGroup() {
    return inGroup;
  }

  boolean isOnStalledDisk() {
    return diskStalled;
  }

  /** The messages with which the peer recovers from its journal and its snapshot. */
  List<RaftMessage> recoveryMessages() {
    var known = knowsIncarnations ? withIncarnations(configuration) : configuration;
    var recovered =
        new Recovered(
            term,
            vote,
            promisedLease.toNanos(),
            snapshot.map(Loaded::meta),
            base,
            EntryList.of(log),
            inGroup
                ? Optional.of(new PeerIdentity(incarnationOf(P1), GROUP, known))
                : identityWithoutGroup,
            journalLoss == 0,
            journalLoss);
    if (isSnapshotLost) {
      return List.of(recovered, new NotLoaded("a bad checksum"));
    }
    return Stream.<RaftMessage>concat(Stream.of(recovered), snapshot.stream()).toList();
  }

  PeerSetup setup(
      PeerNetwork network,
      LongSupplier nanoTime,
      Consumer<RaftEvent> events,
      PeerFailureDetector failureDetector) {
    return new PeerSetup(
        "group",
        P1,
        founders,
        PeerSettings.create(
            InternalLimits.allowedIn(
                ConfigFactory.parseString(settings)
                    // A follower sends only what the test causes.
                    .withFallback(ConfigFactory.parseString("reads.index-refresh = 0s"))
                    .withFallback(ConfigFactory.parseString("monitoring.round-trip.max-size = 0"))
                    .withFallback(ConfigFactory.load("in-memory.conf").getConfig("pekko-raft")))),
        new Concatenation(),
        new TextCodec(),
        new Concatenation.Format(),
        Optional.empty(),
        (context, peer, dispatcher) -> context.spawn(Behaviors.ignore(), "persistence"),
        new PeerEnvironment(
            network,
            nanoTime,
            () -> 0,
            new Random(1),
            () -> 0,
            GivenPeer::noSnapshotPersistence,
            events,
            RaftMetrics.NONE,
            failureDetector,
            memory,
            () -> whyClosed,
            () -> whyOutdated,
            manualTime,
            HandlerMode.IN_PLACE));
  }

  private static SnapshotStorage noSnapshotPersistence() {
    throw new UnsupportedOperationException(
        "PeerUnderTest does not run the snapshot actors, so it has no snapshot store");
  }
}
