package io.pekkoraft.testkit;

import io.pekkoraft.PeerId;
import io.pekkoraft.admin.Incarnation;
import io.pekkoraft.internal.core.raft.persistence.PeerEvent;
import io.pekkoraft.internal.core.raft.rules.membership.PeerIdentity;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.function.BiFunction;
import org.apache.pekko.serialization.Serialization;
import org.apache.pekko.serialization.Serializers;

/**
 * The simulated disk of a peer, into which a test can inject faults. Obtain it from {@link
 * Cluster#disk}.
 *
 * <p>The disk holds the peer's snapshots and its journal, which stores the term, the vote and the
 * log. The content survives restarts of the peer's process. Journal writes are atomic: after a
 * crash or a power loss, a write is either complete or missing.
 *
 * <p>All durations are in virtual time. Only the test's thread may use this class.
 */
public final class Disk {
  private static final long NANOS_PER_MILLI = 1_000_000;

  /**
   * The maximum duration of a blocking file operation, as a multiple of the maximum duration of a
   * sync.
   */
  private static final int FILE_OPERATION_LATENCY_FACTOR = 5;

  private final World world;
  private final PeerId peer;
  private final Optional<Oracles> oracles;
  private final SplittableRandom random;
  private final TreeMap<String, List<Record>> synced = new TreeMap<>();
  private final Deque<Write> cached = new ArrayDeque<>();
  private final Deque<Write> inProgress = new ArrayDeque<>();
  private final SimulatedSnapshots snapshots = new SimulatedSnapshots(this::isFull);
  private Conditions conditions = Conditions.FAST;
  private long busyUntilNanos;
  private long stalledUntilNanos;
  private long fullUntilNanos;
  private Node nodeWithFailedWrite;
  private Store store;

  /**
   * The records of each synced write, oldest first, including records that the peer has since
   * deleted. {@link #loseEnd} rebuilds an earlier state of the journal from this list.
   */
  private final List<List<Record>> history = new ArrayList<>();

  private long detectedLosses;

  /** One serialized event in the journal. */
  static final class Record {
    private final String persistenceId;
    private final long sequenceNr;
    private final String writer;
    private final Object event;
    private final int serializer;
    private final String manifest;
    private final int size;
    private byte[] bytes;
    private Object deserialized;

    Record(
        String persistenceId,
        long sequenceNr,
        String writer,
        Object event,
        int serializer,
        String manifest,
        byte[] bytes) {
      this.persistenceId = persistenceId;
      this.sequenceNr = sequenceNr;
      this.writer = writer;
      this.event = event;
      this.serializer = serializer;
      this.manifest = manifest;
      this.bytes = bytes;
      this.size = bytes.length;
    }

    String persistenceId() {
      return persistenceId;
    }

    long sequenceNr() {
      return sequenceNr;
    }

    String writer() {
      return writer;
    }

    Object event() {
      return event;
    }

    /**
     * Returns the deserialized event. The result is cached, because the journal is replayed each
     * time the peer starts.
     */
    Object read(Serialization serialization) {
      if (deserialized == null) {
        deserialized = serialization.deserialize(bytes, serializer, manifest).get();
        bytes = null;
      }
      return deserialized;
    }
  }

  /**
   * One atomic journal write: the records that are synced together, and the callback that receives
   * the result.
   */
  private record Write(List<Record> records, WriteCallback callback) {}

  interface WriteCallback {
    void done();

    void failed(IOException reason);
  }

  /**
   * The latency and reliability of a simulated disk.
   *
   * @param minNanos the minimum duration of a sync
   * @param maxNanos the maximum duration of a sync, which must be greater than {@code minNanos}
   * @param failureProbability the probability that a write fails. A failed write may still have
   *     reached the disk
   */
  record Conditions(long minNanos, long maxNanos, double failureProbability) {
    /** The default conditions, in which a sync takes 0.1 to 1 ms and no write fails. */
    static final Conditions FAST = new Conditions(NANOS_PER_MILLI / 10, NANOS_PER_MILLI, 0);

    Conditions withMinLatency(Duration latency) {
      return new Conditions(latency.toNanos(), maxNanos, failureProbability);
    }

    Conditions withMaxLatency(Duration latency) {
      return new Conditions(minNanos, latency.toNanos(), failureProbability);
    }

    Conditions withFailureProbability(double probability) {
      return new Conditions(minNanos, maxNanos, probability);
    }
  }

  /**
   * Creates an empty disk.
   *
   * @param oracles the checkers to which the disk reports its synced writes. They check a single
   *     Raft group, so pass empty for a disk that holds the journals of several groups
   */
  Disk(World world, PeerId peer, Optional<Oracles> oracles) {
    this.peer = peer;
    this.oracles = oracles;
    this.world = world;
    this.random = world.random();
    oracles.ifPresent(checks -> checks.disks().watchSnapshots(peer, snapshots));
  }

  void conditions(Conditions conditions) {
    this.conditions = conditions;
  }

  /**
   * Stalls the disk for {@code duration}. During that time no journal write completes, not even a
   * write that is already in progress.
   */
  public void stall(Duration duration) {
    stalledUntilNanos = Math.max(stalledUntilNanos, world.now() + duration.toNanos());
    busyUntilNanos = Math.max(busyUntilNanos, stalledUntilNanos);
  }

  /** Simulates a full disk for {@code duration}. During that time all writes fail. */
  public void fill(Duration duration) {
    fullUntilNanos = Math.max(fullUntilNanos, world.now() + duration.toNanos());
  }

  /**
   * The data that an {@code OnDiskStateMachine} (a state machine that can keep data in files as
   * well as in memory) stores on this disk in addition to the peer's journal and snapshots. The
   * disk notifies the store of a power loss, and of the removal of all injected faults by {@link
   * Disk#recover}.
   */
  interface Store {
    void losePower();

    void endFaults();
  }

  /**
   * Returns the {@link Store} on this disk. The first call creates the store with {@code create}.
   */
  Store store(BiFunction<World, SplittableRandom, Store> create) {
    if (store == null) {
      store = create.apply(world, random);
    }
    return store;
  }

  /**
   * Decides at random whether an operation of the {@link Store} fails. A peer that stops by itself
   * normally counts as a bug in a simulated run. A storage failure is a valid reason to stop, so if
   * the operation fails, this method records that the peer on {@code node} has had such a failure
   * (see {@link #hasFailedWriteBy}).
   *
   * @param certainly true to make the operation fail regardless of the failure probability
   */
  boolean storeFails(Node node, boolean certainly) {
    // Use a lower probability than for the journal, because a command causes several store
    // operations for each journal write.
    var fails = certainly || random.nextDouble() < conditions.failureProbability() / 4;
    if (fails) {
      nodeWithFailedWrite = node;
    }
    return fails;
  }

  /** Lets the stores of a {@code DiskStateMachine} on {@code node} fail, like the journal. */
  void injectStateFaults(Node node) {
    // A store is written far less often than the journal.
    snapshots
        .states()
        .faults(certainly ->
            storeFails(
                node,
                certainly
                    || isFull()
                    || random.nextDouble() < 20 * conditions.failureProbability()));
  }

  boolean isFull() {
    return world.now() < fullUntilNanos;
  }

  SimulatedSnapshots snapshots() {
    return snapshots;
  }

  /**
   * Clears all injected faults. If a stall has already begun, writes may still be delayed until the
   * time at which the stall was due to expire.
   */
  void recover() {
    conditions = Conditions.FAST;
    stalledUntilNanos = 0;
    fullUntilNanos = 0;
    if (store != null) {
      store.endFaults();
    }
  }

  boolean hasFailedWriteBy(Node node) {
    return nodeWithFailedWrite == node || snapshots.states().hasDetectedCorruption();
  }

  boolean isWriting() {
    return !inProgress.isEmpty();
  }

  List<String> persistenceIds() {
    return List.copyOf(synced.keySet());
  }

  List<Record> records(String persistenceId) {
    return Collections.unmodifiableList(synced.getOrDefault(persistenceId, List.of()));
  }

  /**
   * Appends an event directly to the journal, as an operator's tool does while the peer is stopped.
   */
  void add(PeerEvent event, Serialization serialization) {
    var records = synced.lastEntry().getValue();
    var last = records.get(records.size() - 1);
    records.add(
        recordOf(last.persistenceId(), last.sequenceNr() + 1, last.writer(), event, serialization));
    history.add(List.of(records.get(records.size() - 1)));
    oracles.ifPresent(checks -> checks.synced(peer, event));
  }

  /** Creates the journal of a peer that has never run, as a restore from a backup does. */
  void addJournal(String persistenceId, List<PeerEvent> events, Serialization serialization) {
    var records = new ArrayList<Record>();
    for (var event : events) {
      records.add(recordOf(persistenceId, records.size() + 1, "restore", event, serialization));
    }
    history.add(List.copyOf(records));
    synced.put(persistenceId, records);
  }

  private static Record recordOf(
      String persistenceId,
      long sequenceNr,
      String writer,
      PeerEvent event,
      Serialization serialization) {
    var serializer = serialization.findSerializerFor(event);
    return new Record(
        persistenceId,
        sequenceNr,
        writer,
        event,
        serializer.identifier(),
        Serializers.manifestFor(serializer, event),
        serializer.toBinary(event));
  }

  PeerIdentity identity() {
    var identity = PeerIdentity.of(Incarnation.of(0));
    for (var record : synced.lastEntry().getValue()) {
      switch (record.event()) {
        case PeerEvent.PeerCreated created -> identity = PeerIdentity.of(created.incarnation());
        case PeerEvent.GroupJoined joined ->
            identity =
                new PeerIdentity(
                    identity.incarnation(), joined.group(), joined.initialConfiguration());
        case PeerEvent.GroupForced forced -> identity = forced.identity();
        case PeerEvent.Compacted compacted -> identity = compacted.identity();
        default -> {}
      }
    }
    return identity;
  }

  /**
   * Discards the history of writes, to free the memory of deleted records. Call this method only in
   * a run that never calls {@link #loseEnd}, which needs the history.
   */
  void forgetHistory() {
    history.clear();
  }

  long journalBytes() {
    return synced.values().stream().flatMap(List::stream).mapToLong(record -> record.size).sum();
  }

  void write(Node node, List<Record> records, WriteCallback callback) {
    var write = new Write(records, callback);
    inProgress.addLast(write);
    var latencyNanos = random.nextLong(conditions.minNanos(), conditions.maxNanos());
    busyUntilNanos = Math.max(world.now(), busyUntilNanos) + latencyNanos;
    var failing =
        conditions.failureProbability() > 0
            && random.nextDouble() < conditions.failureProbability();
    finishAt(busyUntilNanos, node, write, failing);
  }

  private void finishAt(long when, Node node, Write write, boolean failing) {
    world.after(
        when - world.now(),
        () -> {
          if (!node.isAlive()) {
            return;
          }
          if (world.now() < stalledUntilNanos) {
            finishAt(stalledUntilNanos, node, write, failing);
          } else {
            finish(node, write, failing);
          }
        });
  }

  private void finish(Node node, Write write, boolean failing) {
    inProgress.remove(write);
    var isFull = isFull();
    if (!isFull && (!failing || random.nextBoolean())) {
      sync(write);
    }
    if (isFull || failing) {
      nodeWithFailedWrite = node;
      var reason = isFull ? "no space left on the simulated disk" : "a simulated disk failure";
      world.runAs(node, () -> write.callback().failed(new IOException(reason)));
    } else {
      world.runAs(node, write.callback()::done);
    }
  }

  private void sync(Write write) {
    var isObserved =
        write.records().stream()
            .allMatch(record -> record.persistenceId().contains(PeerProcesses.GROUP));
    if (isObserved) {
      oracles.ifPresent(checks -> checks.writeSyncing(peer));
    }
    history.add(write.records());
    for (var record : write.records()) {
      synced.computeIfAbsent(record.persistenceId(), id -> new ArrayList<>()).add(record);
      if (isObserved && !isFromBeforeLoss(record.event())) {
        oracles.ifPresent(checks -> checks.synced(peer, record.event()));
      }
    }
  }

  /**
   * Returns true if the event is an outdated {@code Completeness} event. Such an event records
   * whether the journal contains everything that the peer has acknowledged. It is outdated if it
   * was created before the last call of {@link #detectLoss}, with which a test makes the journal
   * notice that it has lost writes.
   *
   * <p>A log compaction can write the peer's last {@code Completeness} event again. After a loss,
   * the peer may therefore repeat an outdated event that says that the journal is complete. The
   * {@link Oracles}, which check the run, must not see that copy, because they would conclude that
   * the peer has received the lost entries from a leader again.
   */
  private boolean isFromBeforeLoss(Object event) {
    return event instanceof PeerEvent.Completeness recorded
        && recorded.journalLoss() != detectedLosses;
  }

  /**
   * Runs {@code then} after the simulated latency of a read, unless the node has been killed by
   * then. Writes that a killed process left in the operating system's cache are synced first, as
   * the production journal does during recovery.
   */
  void afterReadLatency(Node node, Runnable then) {
    world.after(
        random.nextLong(conditions.minNanos(), conditions.maxNanos()),
        () -> {
          if (node.isAlive()) {
            syncCached(cached.size());
            world.runAs(node, then);
          }
        });
  }

  /**
   * Runs blocking file operations after a delay that simulates their duration. The node's actors
   * continue during the delay, because in production these operations block a separate thread.
   */
  void runBlocking(Node node, Runnable work) {
    var latencyNanos =
        random.nextLong(
            conditions.minNanos(), FILE_OPERATION_LATENCY_FACTOR * conditions.maxNanos());
    var begins = Math.max(world.now(), stalledUntilNanos);
    world.after(begins + latencyNanos - world.now(), () -> node.execute(work));
  }

  void deleteThrough(String persistenceId, long sequenceNr) {
    synced
        .getOrDefault(persistenceId, new ArrayList<>())
        .removeIf(r -> r.sequenceNr() <= sequenceNr);
    if (records(persistenceId).isEmpty()) {
      // An empty journal means that the peer was deleted. Forget its writes, because a new peer may
      // use the same persistence id.
      history.removeIf(write -> write.get(0).persistenceId().equals(persistenceId));
    }
  }

  /**
   * Simulates the effect on the disk of killing the process. A random prefix of the writes in
   * progress survives in the operating system's cache, and the rest is lost.
   *
   * @return the number of lost writes
   */
  int kill() {
    var kept = randomPrefixLength(inProgress);
    for (var i = 0; i < kept; i++) {
      cached.addLast(inProgress.removeFirst());
    }
    return dropInProgress();
  }

  /**
   * Simulates a power loss. A random prefix of the writes that were not yet synced reaches the
   * disk, and the rest is lost.
   *
   * @return the number of lost writes
   */
  int losePower() {
    snapshots.losePower(random);
    if (store != null) {
      store.losePower();
    }
    cached.addAll(inProgress);
    inProgress.clear();
    syncCached(randomPrefixLength(cached));
    var lost = cached.size();
    cached.clear();
    return lost + dropInProgress();
  }

  /**
   * Reverts the journal to an earlier state by dropping up to {@code writes} synced writes from its
   * end. The older events that the peer has deleted during log compaction are restored, because the
   * dropped writes may include that compaction. The writes with which the peer was created and
   * joined its group are never dropped.
   */
  void loseEnd(int writes) {
    for (var i = 0;
        i < writes && !history.isEmpty() && !isFormation(history.get(history.size() - 1));
        i++) {
      history.remove(history.size() - 1);
    }
    var remaining = history.stream().flatMap(List::stream).toList();
    synced.values().forEach(List::clear);
    remaining.forEach(record -> synced.get(record.persistenceId()).add(record));
    oracles.ifPresent(
        checks -> checks.endOfLogLost(peer, remaining.stream().map(Record::event).toList()));
  }

  private static boolean isFormation(List<Record> write) {
    return write.stream()
        .map(Record::event)
        .anyMatch(event ->
            event instanceof PeerEvent.PeerCreated
                || event instanceof PeerEvent.GroupJoined
                || event instanceof PeerEvent.GroupForced);
  }

  void detectLoss() {
    detectedLosses++;
  }

  long detectedLosses() {
    return detectedLosses;
  }

  private int randomPrefixLength(Deque<Write> writes) {
    var kept = 0;
    while (kept < writes.size() && random.nextBoolean()) {
      kept++;
    }
    return kept;
  }

  private void syncCached(int count) {
    for (var i = 0; i < count; i++) {
      sync(cached.removeFirst());
    }
  }

  private int dropInProgress() {
    var lost = inProgress.size();
    inProgress.clear();
    busyUntilNanos = world.now();
    return lost;
  }
}
