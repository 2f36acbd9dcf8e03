package io.pekkoraft.internal.store.writer;

import static io.pekkoraft.internal.store.TestEvents.append;
import static io.pekkoraft.internal.store.TestEvents.eviction;
import static io.pekkoraft.internal.store.TestEvents.replay;
import static io.pekkoraft.internal.store.TestEvents.snapshot;
import static io.pekkoraft.internal.store.TestEvents.state;
import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.PeerId;
import io.pekkoraft.RaftException.CommandRefused;
import io.pekkoraft.RaftException.OutcomeUnknown;
import io.pekkoraft.internal.cluster.placement.plan.Eviction;
import io.pekkoraft.internal.core.common.clock.ClusterClock;
import io.pekkoraft.internal.core.common.settings.PeerSettings;
import io.pekkoraft.internal.core.common.util.FormatVersions;
import io.pekkoraft.internal.core.common.util.LocalAsk;
import io.pekkoraft.internal.core.common.util.RaftDispatchers;
import io.pekkoraft.internal.core.group.GroupPeers;
import io.pekkoraft.internal.core.group.client.ClientSetup;
import io.pekkoraft.internal.core.group.client.PeerTransport;
import io.pekkoraft.internal.projection.rules.ProjectionRules;
import io.pekkoraft.internal.projection.state.ProjectionHolds;
import io.pekkoraft.internal.store.EventRequest;
import io.pekkoraft.internal.store.EventRequest.DeleteEvents;
import io.pekkoraft.internal.store.EventRequest.DeleteSnapshots;
import io.pekkoraft.internal.store.EventRequest.DeleteState;
import io.pekkoraft.internal.store.EventRequest.Describe;
import io.pekkoraft.internal.store.EventRequest.LoadState;
import io.pekkoraft.internal.store.EventRequest.Recover;
import io.pekkoraft.internal.store.EventRequest.SaveSnapshot;
import io.pekkoraft.internal.store.EventRequest.SaveState;
import io.pekkoraft.internal.store.IdSummary;
import io.pekkoraft.internal.store.RecordInput;
import io.pekkoraft.internal.store.RequestSender;
import io.pekkoraft.internal.store.SnapshotCriteria;
import io.pekkoraft.internal.store.client.EventTransport;
import io.pekkoraft.internal.store.client.ListAttempt;
import io.pekkoraft.internal.store.client.StoreRequest;
import io.pekkoraft.internal.store.client.WriterClient;
import io.pekkoraft.internal.store.replica.ReplicaCommand.Batch;
import io.pekkoraft.internal.store.transfer.SimulatedCopies;
import io.pekkoraft.protocol.ClientMessage.Request;
import io.pekkoraft.testkit.Cluster;
import io.pekkoraft.testkit.PeerProcess;
import io.pekkoraft.testkit.SimulatedStore;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.regex.Pattern;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.pattern.StatusReply;

/**
 * Simulates the production client, writer and event store under random faults, to check that the
 * store rejects the writes of evicted incarnations that keep writing. An incarnation is one run of
 * a node, and an eviction is the decision that it must leave the cluster. Each incarnation writes
 * to its own persistence id, so a changed key shows which incarnation changed it. Evictions occur
 * at random, and each process learns of them late, or forgets them in a crash.
 */
public final class FencingScenarios {
  private static final Duration LENGTH = Duration.ofMinutes(2);
  private static final Duration TIMEOUT = Duration.ofSeconds(3);
  private static final Duration ATTEMPT_TIMEOUT = Duration.ofSeconds(1);
  private static final Pattern ID = Pattern.compile("Node\\|(\\d+);");

  private final Cluster cluster;
  private final SplittableRandom random;
  private final List<PeerId> peers;
  private final Map<PeerId, Process> processes = new TreeMap<>();
  private final List<Eviction> evictions = new ArrayList<>();
  private final List<Recovery> recoveries = new ArrayList<>();
  private final List<Incarnation> incarnations = new ArrayList<>();
  private boolean isOver;
  private long writes;
  private long refusals;

  /** What a successor has read of an evicted incarnation's id. */
  private record Recovery(EventRequest<?> read, Object result) {}

  public record Counts(long seconds, long writes, long recoveries, long refusals) {
    public Counts plus(Counts other) {
      return new Counts(
          seconds + other.seconds,
          writes + other.writes,
          recoveries + other.recoveries,
          refusals + other.refusals);
    }
  }

  private final class Process {
    final PeerProcess self;
    final EventWriter writer;

    List<Eviction> known = List.of();
    Incarnation member;

    Process(PeerProcess self) {
      this.self = self;
      var system = self.system();
      this.writer =
          EventWriters.start(
                  system,
                  /* groups= */ 1,
                  self.group().replaceAll("0$", ""),
                  PeerSettings.create(system),
                  new ClusterClock(
                      () -> 1000 * (1 + cluster.time().toMillis()), () -> cluster.time().toNanos()),
                  /* cores= */ 2,
                  FormatVersions.SUPPORTED::newest,
                  () -> known,
                  ProjectionRules.DECIDER,
                  new SweepSetup(
                      Duration.ofDays(1),
                      0,
                      (mayBeStale, callback) ->
                          callback.accept(ProjectionHolds.of(List.of()), null)))
              .of(0);

      this.member = new Incarnation(this);
    }

    void learnEvictions() {
      known = evictions.stream().skip(Math.max(0, evictions.size() - Eviction.MAX_KEPT)).toList();
    }
  }

  /** An evicted one shares its process with the next, because restarts are slow to simulate. */
  private final class Incarnation implements EventTransport, PeerTransport {
    final long uid = incarnations.size() + 1;
    final String id = "Node|" + uid + ";";
    final Process process;
    final ActorRef<WriterClient.Message> client;
    long sequenceNr;
    long revision;
    boolean isEvicted;
    boolean wasRefused;
    boolean isStopped;

    Incarnation(Process process) {
      this.process = process;
      var system = process.self.system();
      var setup =
          new ClientSetup(
              process.self.group(),
              () -> peers,
              PeerSettings.create(system),
              this,
              process.self::nanoTime,
              random);
      var spawned = new AtomicReference<ActorRef<WriterClient.Message>>(system.ignoreRef());
      process.self.run(() ->
          spawned.set(
              system.systemActorOf(
                  WriterClient.create(setup, this, 1), "client-" + uid, RaftDispatchers.PEERS)));
      this.client = spawned.get();
      incarnations.add(this);
      cluster.later(upTo(100), this::keepWriting);
    }

    <R> CompletableFuture<R> ask(EventRequest<R> request) {
      var result = new CompletableFuture<R>();
      process.self.run(() ->
          client.tell(
              new StoreRequest<>(
                  request, process.self.nanoTime(), TIMEOUT, LocalAsk.completing(result))));
      return result;
    }

    void keepWriting() {
      if (isOver || isStopped) {
        return;
      }
      ask(nextWrite())
          .whenComplete((done, failure) -> {
            if (failure == null) {
              writes++;
            } else if (failure instanceof CommandRefused) {
              wasRefused = true;
              refusals++;
            } else {
              ask(new Describe(id)).thenAccept(this::continueFrom);
            }
            cluster.later(upTo(isEvicted && !wasRefused ? 200 : 4000), this::keepWriting);
          });
    }

    void continueFrom(IdSummary stored) {
      sequenceNr = stored.highestSequenceNr();
      revision = stored.revision();
    }

    EventRequest<?> nextWrite() {
      return switch (random.nextInt(8)) {
        case 0 -> new SaveSnapshot(id, snapshot(sequenceNr, 3));
        case 1 -> new DeleteSnapshots(id, SnapshotCriteria.ALL);
        case 2 -> new DeleteEvents(id, sequenceNr);
        case 3 -> new SaveState(id, state(++revision, revision, 3));
        case 4 -> new DeleteState(id, ++revision, revision);
        default -> append(id, ++sequenceNr, sequenceNr);
      };
    }

    @Override
    public <A> boolean ask(
        PeerId to,
        Function<ActorRef<StatusReply<A>>, Request<A>> request,
        Duration timeout,
        Consumer<StatusReply<A>> onReply) {
      var target = processes.get(to).self;
      Consumer<StatusReply<A>> sendBack =
          reply -> target.send(process.self, false, () -> onReply.accept(reply));
      return sendTo(
          to,
          () ->
              new GroupPeers(target.system(), target.group(), new TreeSet<>())
                  .ask(to, request, timeout, sendBack));
    }

    @Override
    public boolean send(PeerId to, ListAttempt list) {
      var target = processes.get(to);
      var requests = new ArrayList<WriterRequest>();
      for (var i = 0; i < list.size(); i++) {
        var position = i;
        var request = list.request(position);
        requests.add(
            new WriterRequest(
                RequestSender.of(request, uid, process.known),
                request,
                (result, failure) ->
                    target.self.send(
                        process.self, false, () -> list.answer(position, result, failure))));
      }
      if (!sendTo(to, () -> target.writer.submit(requests))) {
        return false;
      }
      cluster.later(
          ATTEMPT_TIMEOUT,
          () -> process.self.run(() -> list.failRest(new OutcomeUnknown("timeout"))));
      return true;
    }

    private boolean sendTo(PeerId peer, Runnable delivery) {
      if (cluster.isRunning(peer)) {
        process.self.send(processes.get(peer).self, false, delivery);
      }
      return cluster.isRunning(peer);
    }
  }

  private FencingScenarios(Cluster cluster) {
    this.cluster = cluster;
    this.random = cluster.random();
    this.peers = List.copyOf(cluster.peers());
    var copies = new SimulatedCopies();
    cluster.runInEachProcess(process -> {
      copies.start(process);
      processes.put(process.peer(), new Process(process));
    });
  }

  /** Two virtual minutes of faults and evictions. The log is short, so followers need copies. */
  public static Counts chaos(long seed) {
    var counts = new ArrayList<Counts>();
    SimulatedStore.simulation()
        .seed(seed)
        .peers(seed % 4 == 0 ? 5 : 3)
        .settings("snapshots { min-entries = 5, max-entries = 20, keep-size = 0 }")
        .run(cluster -> counts.add(new FencingScenarios(cluster).run()));
    return counts.get(0);
  }

  private Counts run() {
    cluster.startFailureDetectors();
    cluster.network().varyLatency(upTo(30).plusMillis(1));
    var end = cluster.time().plus(LENGTH);
    while (cluster.time().compareTo(end) < 0) {
      cluster.runFor(upTo(5000));
      injectFault(victim());
      if (random.nextBoolean()) {
        cluster.runFor(upTo(300));
        evictMemberOn(victim());
      }
    }
    isOver = true;
    cluster.runFor(TIMEOUT);
    cluster.recover();
    requireRecoveriesAreFinal();
    requireNoWriteAfterFencing();
    assertThat(incarnations.stream().filter(it -> it.wasRefused && !it.isEvicted).map(it -> it.uid))
        .as("refused without an eviction")
        .isEmpty();
    return new Counts(LENGTH.toSeconds(), writes, recoveries.size(), refusals);
  }

  private void injectFault(PeerId victim) {
    var other = oneOf(cluster.others(victim));
    var network = cluster.network();
    switch (random.nextInt(13)) {
      case 0, 1 -> cluster.isolate(victim);
      case 2, 3 -> network.partition(List.of(victim), List.of(other));
      case 4 -> network.cut(victim, other);
      case 5 -> cluster.others(victim).forEach(from -> network.cut(from, victim));
      case 6 -> network.slow(other, victim, upTo(1500));
      case 7, 8 -> cluster.pause(victim, upTo(2000));
      case 9 -> cluster.drift(victim, random.nextDouble(0.8, 1.25));
      case 10 -> cluster.disk(victim).stall(upTo(1000));
      case 11 -> cluster.admin().transfer(victim, Optional.of(other));
      default -> cluster.losePower(victim);
    }
    cluster.later(
        upTo(3000),
        () -> {
          cluster.heal(victim);
          cluster.start(victim);
        });
  }

  private void evictMemberOn(PeerId peer) {
    var process = processes.get(peer);
    var evicted = process.member;
    evicted.isEvicted = true;
    evicted.keepWriting(); // A second writer, so that writes are in flight during the recovery.
    evictions.add(eviction(evicted.uid));
    process.member = new Incarnation(process);
    cluster.later(upTo(10_000), () -> evicted.isStopped = true);
    cluster.later(upTo(10_000), processes.get(oneOf(peers))::learnEvictions);
    cluster.later(upTo(500), () -> recover(evicted.id, processes.get(oneOf(cluster.others(peer)))));
  }

  private void recover(String id, Process successor) {
    EventRequest<?> read =
        oneOf(
            List.<EventRequest<?>>of(
                new Describe(id),
                replay(id, 1),
                new Recover(id, SnapshotCriteria.ALL),
                new LoadState(id)));
    successor.learnEvictions();
    successor.member.ask(read).thenAccept(result -> recoveries.add(new Recovery(read, result)));
  }

  private void requireRecoveriesAreFinal() {
    var reader = processes.get(cluster.awaitLeader()).member;
    for (var recovery : List.copyOf(recoveries)) {
      var again = reader.ask(recovery.read());
      cluster.await("a read", again::isDone);
      if (!again.join().equals(recovery.result())) {
        throw new AssertionError(
            "An evicted node has changed what its successor had read: " + recovery.read());
      }
    }
  }

  /** Follows the mutations of the accepted batches, in the order of the log. */
  private void requireNoWriteAfterFencing() {
    var fenced = new HashSet<Long>();
    Consumer<byte[]> changed =
        key -> {
          var id = ID.matcher(new String(key, StandardCharsets.ISO_8859_1));
          if (id.find() && fenced.contains(Long.valueOf(id.group(1)))) {
            throw new AssertionError(
                "Incarnation " + id.group(1) + " has written after its group had fenced it.");
          }
        };
    var epoch = 0L;
    var lastBatch = 0L;
    for (var command : cluster.applied(cluster.awaitLeader())) {
      if (!(command instanceof Batch batch)) {
        epoch++;
      } else if (batch.epoch() == epoch && batch.number() == lastBatch + 1) {
        lastBatch++;
        batch
            .mutations()
            .forEach(
                (key, value) -> {
                  changed.accept(key);
                  if (key[0] == 'f') {
                    fenced.addAll(new RecordInput(value).list(RecordInput::number));
                  }
                },
                changed);
      }
    }
    assertThat(fenced.size()).as("fenced incarnations").isGreaterThanOrEqualTo(recoveries.size());
  }

  /** The leader, at least half of the time. */
  private PeerId victim() {
    return cluster
        .lastLeader()
        .filter(leader -> random.nextBoolean())
        .orElseGet(() -> oneOf(peers));
  }

  private <T> T oneOf(List<T> values) {
    return values.get(random.nextInt(values.size()));
  }

  private Duration upTo(int millis) {
    return Duration.ofMillis(1 + random.nextInt(millis));
  }
}
