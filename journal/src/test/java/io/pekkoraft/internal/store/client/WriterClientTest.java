package io.pekkoraft.internal.store.client;

import static io.pekkoraft.internal.projection.protocol.ProjectionRequestFormat.FORMAT;
import static io.pekkoraft.internal.store.TestEvents.MAX_BATCH_BYTES;
import static io.pekkoraft.internal.store.TestEvents.append;
import static io.pekkoraft.internal.store.TestEvents.event;
import static io.pekkoraft.internal.store.TestEvents.failureOf;
import static io.pekkoraft.internal.store.TestEvents.replay;
import static io.pekkoraft.internal.store.TestEvents.snapshot;
import static io.pekkoraft.internal.store.TestEvents.state;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import com.typesafe.config.ConfigFactory;
import io.pekkoraft.GoldenFile;
import io.pekkoraft.LogIndex;
import io.pekkoraft.PeerId;
import io.pekkoraft.RaftException;
import io.pekkoraft.RaftException.CommandFailed;
import io.pekkoraft.RaftException.CommandRefused;
import io.pekkoraft.RaftException.NotLeader;
import io.pekkoraft.RaftException.OutcomeUnknown;
import io.pekkoraft.RaftException.Overloaded;
import io.pekkoraft.admin.Configuration;
import io.pekkoraft.admin.VersionedConfiguration;
import io.pekkoraft.internal.core.common.settings.PeerSettings;
import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.core.common.util.LocalAsk;
import io.pekkoraft.internal.core.group.client.ClientSetup;
import io.pekkoraft.internal.core.group.client.PeerTransport;
import io.pekkoraft.internal.projection.rules.ProjectionRules;
import io.pekkoraft.internal.store.EventRequest;
import io.pekkoraft.internal.store.EventRequest.Append;
import io.pekkoraft.internal.store.EventRequest.DeleteEntity;
import io.pekkoraft.internal.store.EventRequest.DeleteEvents;
import io.pekkoraft.internal.store.EventRequest.DeleteSnapshots;
import io.pekkoraft.internal.store.EventRequest.DeleteState;
import io.pekkoraft.internal.store.EventRequest.Describe;
import io.pekkoraft.internal.store.EventRequest.Inspect;
import io.pekkoraft.internal.store.EventRequest.ListIds;
import io.pekkoraft.internal.store.EventRequest.ListNamespaces;
import io.pekkoraft.internal.store.EventRequest.LoadSnapshot;
import io.pekkoraft.internal.store.EventRequest.LoadState;
import io.pekkoraft.internal.store.EventRequest.Prune;
import io.pekkoraft.internal.store.EventRequest.Purge;
import io.pekkoraft.internal.store.EventRequest.ReplaceEvent;
import io.pekkoraft.internal.store.EventRequest.ResetNumbers;
import io.pekkoraft.internal.store.EventRequest.SaveSnapshot;
import io.pekkoraft.internal.store.EventRequest.SaveState;
import io.pekkoraft.internal.store.EventRequest.Undelete;
import io.pekkoraft.internal.store.ManualHost;
import io.pekkoraft.internal.store.RecordOutput;
import io.pekkoraft.internal.store.RequestSender;
import io.pekkoraft.internal.store.SequenceConflict;
import io.pekkoraft.internal.store.SnapshotCriteria;
import io.pekkoraft.internal.store.schema.InMemoryEventGroup;
import io.pekkoraft.protocol.ClientMessage.Request;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.pekko.Done;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.pattern.StatusReply;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/**
 * Tests {@link WriterClient}, which sends requests to the writer on an event group's leader,
 * together with the network format of its request lists and the server's replies. The test acts as
 * the network, so it can delay or lose messages.
 */
class WriterClientTest implements EventTransport, PeerTransport {
  private static final List<PeerId> PEERS = List.copyOf(PeerId.setOf("p1", "p2", "p3"));
  private static final Duration TIMEOUT = Duration.ofSeconds(10);

  private final ManualHost host = new ManualHost();
  private final InMemoryEventGroup store =
      new InMemoryEventGroup(ProjectionRules.DECIDER, MAX_BATCH_BYTES, () -> 42);
  private final ActorRef<WriterClient.Message> client =
      host.spawn(
          WriterClient.create(
              new ClientSetup(
                  "g",
                  () -> PEERS,
                  PeerSettings.create(ConfigFactory.load().getConfig("pekko-raft")),
                  this,
                  this::now,
                  new SplittableRandom(1)),
              this,
              1));
  private final List<PeerId> searched = new ArrayList<>();
  private final List<Sent> lists = new ArrayList<>();
  private final List<byte[]> parts = new ArrayList<>();
  private boolean isHolding;
  private final List<PeerId> asked = new ArrayList<>();
  private final List<PeerId> unreachable = new ArrayList<>();
  private Optional<PeerId> leader = Optional.of(PEERS.get(2));
  private Optional<RaftException> nextReply = Optional.empty();
  private Optional<RaftException> laterReplies = Optional.empty();

  private record Sent(
      ListAttempt attempt, byte[] content, List<ListFormat.Entry> entries, ListReply reply) {
    void end(int position, @Nullable Throwable failure) {
      reply.ended(entries.get(position), Done.done(), failure);
    }
  }

  private long now() {
    return host.currentTimeMillis() * 1_000_000;
  }

  @Override
  public <A> boolean ask(
      PeerId to,
      Function<ActorRef<StatusReply<A>>, Request<A>> request,
      Duration timeout,
      Consumer<StatusReply<A>> onReply) {
    if (!unreachable.contains(to)) {
      searched.add(to);
      @SuppressWarnings("unchecked") // The search asks for the members.
      var members =
          (StatusReply<A>)
              StatusReply.success(
                  new VersionedConfiguration(LogIndex.ZERO, Configuration.of(PEERS)));
      onReply.accept(
          leader.equals(Optional.of(to)) ? members : StatusReply.error(new NotLeader(leader)));
    }
    return !unreachable.contains(to);
  }

  @Override
  public boolean send(PeerId to, ListAttempt list) {
    asked.add(to);
    var content =
        ListFormat.writeRequests(FORMAT, 0, list, request -> RequestSender.LOCAL).toArray();
    var entries = ListFormat.readRequests(FORMAT, content);
    var reply = new ListReply(FORMAT, entries.size(), parts::add, host::execute);
    reply.lastPart.thenAccept(part -> ListFormat.readPart(FORMAT, part.toArray(), list));
    lists.add(new Sent(list, content, entries, reply));
    for (var entry : isHolding ? List.<ListFormat.Entry>of() : entries) {
      assertThat(entry.request()).isEqualTo(list.request(entry.position()));
      if (leader.equals(Optional.of(to))) {
        reply.ended(entry, store.execute(entry.request()), nextReply.orElse(null));
        nextReply = laterReplies;
      } else {
        reply.ended(entry, null, new NotLeader(leader));
      }
    }
    return true;
  }

  private <R> CompletableFuture<R> ask(EventRequest<R> request) {
    return ask(request, TIMEOUT);
  }

  private <R> CompletableFuture<R> ask(EventRequest<R> request, Duration timeout) {
    var result = new CompletableFuture<R>();
    client.tell(new StoreRequest<>(request, now(), timeout, LocalAsk.completing(result)));
    return result;
  }

  /** Sends writes whose outcomes the test decides. */
  private List<CompletableFuture<Done>> holdWrites(int count) {
    isHolding = true;
    var writes = IntStream.range(0, count).mapToObj(id -> ask(append("A|" + id, 1, 1))).toList();
    host.runTasks();
    return writes;
  }

  @Test
  @DisplayName("one request finds the leader for all, and each kind survives the network format")
  void findsLeader() {
    var results =
        Stream.<EventRequest<?>>of(
                append("A|1", 1, 2),
                new Describe("A|1"),
                replay("A|1", 1),
                new SaveSnapshot("A|1", snapshot(1, 3)),
                new LoadSnapshot("A|1", SnapshotCriteria.ALL),
                new DeleteSnapshots("A|1", new SnapshotCriteria(1, 2, 3, 4)),
                new DeleteEvents("A|1", 1),
                new SaveState("A|1", state(1, -5, 3)),
                new LoadState("A|1"),
                new DeleteState("A|1", 2, 6),
                new ListIds(0, 1023, "A|", "", 5),
                new ListNamespaces(0, 1023),
                new DeleteEntity("A|1", 2),
                new Purge("A|1"))
            .<CompletableFuture<?>>map(request -> {
              var result = ask(request);
              host.runTasks();
              return result;
            })
            .toList();
    host.runTasks();

    assertThat(results).allSatisfy(result -> assertThat(result).isCompleted());
    assertThat(searched).containsExactly(PEERS.get(0), PEERS.get(2));
    assertThat(asked).containsOnly(PEERS.get(2));

    host.pass(TIMEOUT);
    assertThat(host.hasTimers()).as("an idle group has no timer").isFalse();
  }

  @Test
  @DisplayName("a write whose reply is lost in an election is repeated, and stored once")
  void repeats() {
    nextReply = Optional.of(new OutcomeUnknown("lost"));
    var write = ask(new Append("A|1", Append.ANY, List.of(event(1, "w", 1))));
    host.runTasks();
    leader = Optional.empty();
    host.pass(Duration.ofSeconds(3));
    assertThat(write).isNotDone();

    leader = Optional.of(PEERS.get(0));
    host.pass(Duration.ofMillis(100));

    assertThat(write).isCompleted();
    assertThat(store.execute(replay("A|1", 1)).events()).hasSize(1);
  }

  @Test
  @DisplayName("at the timeout, the error tells whether an attempt may have taken effect")
  void timesOut() {
    nextReply = Optional.of(new OutcomeUnknown("lost"));
    var sent = ask(append("A|1", 1, 1));
    host.runTasks();
    leader = Optional.empty();
    var refused = ask(append("A|2", 1, 1));

    host.pass(TIMEOUT.plus(CallQueue.TOLERANCE));

    assertThat(failureOf(sent)).isInstanceOf(OutcomeUnknown.class);
    assertThat(failureOf(refused)).isInstanceOf(NotLeader.class).hasMessageContaining("quorum");
  }

  @Test
  @DisplayName("if the writer has rejected a request, the timeout gives its reason, and no other")
  void timesOutWhileClosed() {
    laterReplies = Optional.of(new Overloaded("The cluster is closed for writes."));
    nextReply = laterReplies;
    var refused = ask(append("A|1", 1, 1));

    host.pass(TIMEOUT.plus(CallQueue.TOLERANCE));

    assertThat(failureOf(refused))
        .hasMessageContaining("closed for writes")
        .hasMessageNotContaining("quorum");
  }

  @Test
  @DisplayName("an eviction ends a request at once, and leaves an unknown outcome unknown")
  void evicted() {
    var refusal = new CommandRefused(CommandRefused.Reason.EVICTED, "evicted");
    nextReply = Optional.of(new OutcomeUnknown("lost"));
    laterReplies = Optional.of(refusal);
    var repeated = ask(new DeleteEvents("A|1", 1));
    host.pass(Duration.ofSeconds(1));
    var refused = ask(new DeleteEvents("A|2", 1));
    host.pass(Duration.ofSeconds(1));

    assertThat(failureOf(repeated))
        .isInstanceOf(OutcomeUnknown.class)
        .hasMessageContaining("evicted");
    assertThat(failureOf(refused)).isInstanceOf(CommandRefused.class);
  }

  @Test
  @DisplayName("a write whose reply is lost keeps its unknown outcome if the retry is rejected")
  void rejectedRetry() {
    for (var rejection :
        List.of(
            new CommandFailed("The event store can't read a record", null),
            new CommandRefused(CommandRefused.Reason.RECOVERY_FAILED, "Event 1 is missing"),
            new CommandRefused(CommandRefused.Reason.DISK_FULL, "The disk is full"))) {
      var lost = new OutcomeUnknown("lost");
      assertThat(failureAfter(lost, rejection, append("A|1", 1, 1)))
          .isInstanceOf(OutcomeUnknown.class)
          .hasMessageContaining(rejection.getMessage());
      assertThat(failureAfter(new Overloaded("busy"), rejection, append("A|1", 1, 1)))
          .as("the first attempt had no effect")
          .hasSameClassAs(rejection);
      assertThat(failureAfter(lost, rejection, replay("A|1", 1)))
          .as("a read has no effect")
          .hasSameClassAs(rejection);
    }
    var tooLarge = new CommandRefused(CommandRefused.Reason.TOO_LARGE, "too large");
    assertThat(failureAfter(new OutcomeUnknown("lost"), tooLarge, append("A|1", 1, 1)))
        .as("the first attempt had the same size")
        .isInstanceOf(CommandRefused.class);
  }

  @Test
  @DisplayName("a deletion whose reply is lost is not reported as a conflict with a later write")
  void writtenAfterLostDeletion() {
    store.execute(append("A|1", 1, 2));
    var version = store.execute(new Inspect("A|1")).version();
    var request = new DeleteEntity("A|1", 2, Optional.of(version), false, 0, true);
    isHolding = true;
    var repeated = ask(request);
    host.runTasks();

    store.execute(request);
    store.execute(new SaveState("A|1", state(1, -5, 3)));
    lists.get(0).end(0, new OutcomeUnknown("lost"));
    host.pass(Duration.ofSeconds(1));
    lists.get(1).end(0, catchThrowable(() -> store.execute(request)));
    host.runTasks();

    assertThat(failureOf(repeated))
        .isInstanceOf(OutcomeUnknown.class)
        .hasMessageContaining("was written meanwhile");
  }

  @Test
  @DisplayName("the conflict of a repair is definite only if no earlier attempt can have committed")
  void conflictOfRepair() {
    var history = store.execute(replay("A|1", 1));
    var payload = event(1, "w", 1).payload();
    List<EventRequest<?>> repairs =
        List.of(
            new EventRequest.Append("A|1", 0, List.of(event(1, "w", 1)), List.of(), 0),
            new DeleteEntity("A|1", 2),
            new DeleteEvents("A|1", 1, 0),
            new Prune("A|1", Optional.empty(), Optional.empty(), 2, 0),
            new ResetNumbers("A|1", 2, 0, 0),
            new ReplaceEvent("A|1", 1, "", payload, true, 1, Optional.empty(), 0),
            new Undelete("A|1", 0, history, Optional.empty(), Optional.empty()));

    for (var repair : repairs) {
      assertThat(conflictAfter(new OutcomeUnknown("lost"), repair))
          .as("%s", repair)
          .isInstanceOf(OutcomeUnknown.class);
      assertThat(conflictAfter(new Overloaded("busy"), repair))
          .as("%s", repair)
          .isInstanceOf(SequenceConflict.class);
    }
    assertThat(conflictAfter(new OutcomeUnknown("lost"), append("A|1", 1, 1)))
        .as("the writer recognizes a stored append")
        .isInstanceOf(SequenceConflict.class);
  }

  /** The failure that the caller gets if the second attempt of a request has a conflict. */
  private Throwable conflictAfter(RaftException firstFailure, EventRequest<?> request) {
    return failureAfter(firstFailure, new SequenceConflict("changed"), request);
  }

  /** The failure that the caller gets if the first two attempts of a request fail. */
  private Throwable failureAfter(
      RaftException firstFailure, RuntimeException secondFailure, EventRequest<?> request) {
    isHolding = true;
    lists.clear();
    var result = ask(request);
    host.pass(Duration.ofSeconds(1));
    lists.get(0).end(0, firstFailure);
    host.pass(Duration.ofSeconds(1));
    lists.get(1).end(0, secondFailure);
    host.runTasks();
    return failureOf(result);
  }

  @Test
  @DisplayName("the search for the leader skips an unreachable node without a pause")
  void skipsUnreachable() {
    unreachable.add(PEERS.get(0));

    var write = ask(append("A|1", 1, 1));
    host.runTasks();

    assertThat(write).isCompleted();
    assertThat(searched).containsExactly(PEERS.get(1), PEERS.get(2));
  }

  @Test
  @DisplayName("an overloaded leader gets a pause, and then the refused request again")
  void pausesForOverload() {
    ask(new Describe("A|1"));
    host.runTasks();
    asked.clear();
    nextReply = Optional.of(new RaftException.Overloaded("busy"));

    var refused = ask(new Describe("A|1"));
    host.runTasks();
    assertThat(asked).hasSize(1);
    host.pass(Duration.ofMillis(20));

    assertThat(refused).isCompleted();
    assertThat(asked).containsExactly(PEERS.get(2), PEERS.get(2));
  }

  @Test
  @DisplayName("a write is not sent behind the loads of a recovery storm")
  void recoveryStorm() {
    isHolding = true;
    IntStream.range(0, 1000).forEach(id -> ask(replay("B|" + id, 1)));
    var write = append("A|1", 1, 1);
    ask(write);
    host.runTasks();

    assertThat(lists).hasSize(256 + 1).anyMatch(list -> list.attempt.request(0) == write);
  }

  @Test
  @DisplayName("large writes do not fill the connection on which small ones follow")
  void largeWrites() {
    isHolding = true;
    IntStream.range(0, 50).forEach(id -> ask(new SaveSnapshot("B|" + id, snapshot(0, 512 << 10))));
    host.runTasks();

    assertThat(lists).hasSize(4);
  }

  @Test
  @DisplayName("a request behind a full window times out, and has had no effect")
  void expiresInQueue() {
    isHolding = true;
    IntStream.range(0, 256).forEach(id -> ask(replay("B|" + id, 1)));
    var queued = ask(replay("A|1", 1), Duration.ofSeconds(1));
    host.pass(Duration.ofSeconds(1).plus(CallQueue.TOLERANCE));

    assertThat(failureOf(queued)).isInstanceOf(NotLeader.class);
  }

  @Test
  @DisplayName(
      "each write of a list has its own outcome, and only the unserved go to the new leader")
  void ownOutcomes() {
    var writes = holdWrites(3);
    var list = lists.get(0);
    leader = Optional.of(PEERS.get(1));
    list.end(2, new NotLeader("Ask p2.", leader));
    list.end(0, null);
    list.end(1, new SequenceConflict("Taken."));
    isHolding = false;
    host.runTasks();

    assertThat(parts).isEmpty();
    assertThat(writes.get(0)).isCompleted();
    assertThat(failureOf(writes.get(1))).isInstanceOf(SequenceConflict.class).hasMessage("Taken.");
    assertThat(writes.get(2)).isCompleted();
    assertThat(lists).extracting(sent -> sent.entries.size()).containsExactly(3, 1);
    assertThat(asked).containsExactly(PEERS.get(2), PEERS.get(1));
    GoldenFile.matching(
        "request/list/2",
        new RecordOutput()
            .bytes(Bytes.wrap(list.content))
            .bytes(Bytes.wrap(list.reply.lastPart.join().toArray()))
            .toArray());
  }

  @Test
  @DisplayName("a write that hangs delays no other, and a repeated part changes nothing")
  void stalledWrite() {
    var writes = holdWrites(3);
    var list = lists.get(0);
    list.end(1, null);
    list.end(2, null);
    host.runTasks();
    ListFormat.readPart(FORMAT, parts.get(0), list.attempt);
    ListFormat.readPart(FORMAT, parts.get(0), list.attempt);
    isHolding = false;
    var later = ask(append("B|1", 1, 1));
    host.pass(Duration.ofMillis(20));

    assertThat(writes).map(CompletableFuture::isDone).containsExactly(false, true, true);
    assertThat(later).isCompleted();
    list.attempt.failRest(new TimeoutException("No reply."));
    host.pass(Duration.ofMillis(20));
    assertThat(writes.get(0)).isCompleted();
  }

  @Test
  @DisplayName("a request that can't be encoded fails alone")
  void notEncodable() {
    var invalid = ask(append("A|" + Character.MIN_SURROGATE, 1, 1));
    var valid = ask(append("A|1", 1, 1));
    host.runTasks();

    assertThat(failureOf(invalid)).isInstanceOf(CommandRefused.class);
    assertThat(valid).isCompleted();
  }

  @Test
  @DisplayName("a malformed list is refused as a whole, and a malformed reply confirms nothing")
  void malformed() {
    var writes = holdWrites(2);
    var list = lists.get(0);
    assertThatThrownBy(() ->
            ListFormat.readRequests(FORMAT, Arrays.copyOf(list.content, list.content.length - 1)))
        .isInstanceOf(RuntimeException.class);

    leader = Optional.empty();
    ListFormat.readPart(FORMAT, ListFormat.newPart().number(2).flag(true).toArray(), list.attempt);
    host.pass(TIMEOUT.plus(CallQueue.TOLERANCE));
    assertThat(writes).allMatch(write -> failureOf(write) instanceof OutcomeUnknown);
  }

  @Test
  @DisplayName("a list has a bounded size, and requests with about the same deadline")
  void bounds() {
    IntStream.rangeClosed(0, CallQueue.MAX_LIST_CALLS).forEach(id -> ask(append("A|" + id, 1, 1)));
    ask(new SaveSnapshot("B|1", snapshot(0, CallQueue.MAX_LIST_BYTES / 2)));
    ask(new SaveSnapshot("B|2", snapshot(0, CallQueue.MAX_LIST_BYTES / 2)));
    ask(append("B|3", 1, 1), Duration.ofSeconds(1));
    host.runTasks();

    assertThat(lists)
        .extracting(sent -> sent.entries.size())
        .containsExactly(CallQueue.MAX_LIST_CALLS, 2, 1, 1);
  }
}
