package io.pekkoraft.internal.eventstore.client;

import static io.pekkoraft.internal.eventstore.TestEvents.MAX_BATCH_BYTES;
import static io.pekkoraft.internal.eventstore.TestEvents.append;
import static io.pekkoraft.internal.eventstore.TestEvents.event;
import static io.pekkoraft.internal.eventstore.TestEvents.failureOf;
import static io.pekkoraft.internal.eventstore.TestEvents.replay;
import static io.pekkoraft.internal.eventstore.TestEvents.snapshot;
import static io.pekkoraft.internal.eventstore.TestEvents.state;
import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.PeerId;
import io.pekkoraft.RaftException;
import io.pekkoraft.RaftException.CommandRefused;
import io.pekkoraft.RaftException.NotLeader;
import io.pekkoraft.RaftException.OutcomeUnknown;
import io.pekkoraft.internal.common.util.Ask;
import io.pekkoraft.internal.eventstore.EventRequest;
import io.pekkoraft.internal.eventstore.EventRequest.Append;
import io.pekkoraft.internal.eventstore.EventRequest.DeleteEntity;
import io.pekkoraft.internal.eventstore.EventRequest.DeleteEvents;
import io.pekkoraft.internal.eventstore.EventRequest.DeleteSnapshots;
import io.pekkoraft.internal.eventstore.EventRequest.DeleteState;
import io.pekkoraft.internal.eventstore.EventRequest.Describe;
import io.pekkoraft.internal.eventstore.EventRequest.ListIds;
import io.pekkoraft.internal.eventstore.EventRequest.ListTypes;
import io.pekkoraft.internal.eventstore.EventRequest.LoadSnapshot;
import io.pekkoraft.internal.eventstore.EventRequest.LoadState;
import io.pekkoraft.internal.eventstore.EventRequest.Purge;
import io.pekkoraft.internal.eventstore.EventRequest.SaveSnapshot;
import io.pekkoraft.internal.eventstore.EventRequest.SaveState;
import io.pekkoraft.internal.eventstore.ManualHost;
import io.pekkoraft.internal.eventstore.Sender;
import io.pekkoraft.internal.eventstore.SnapshotCriteria;
import io.pekkoraft.internal.eventstore.schema.InMemoryEventGroup;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class GroupRequestsTest implements EventTransport {
  private static final List<PeerId> PEERS = List.copyOf(PeerId.setOf("p1", "p2", "p3"));
  private static final Duration TIMEOUT = Duration.ofSeconds(10);

  private final ManualHost host = new ManualHost();
  private final InMemoryEventGroup store = new InMemoryEventGroup(MAX_BATCH_BYTES, () -> 42);
  private final GroupRequests requests =
      new GroupRequests(3, this, host, () -> host.currentTimeMillis() * 1_000_000);
  private final List<PeerId> asked = new ArrayList<>();
  private final List<PeerId> unreachable = new ArrayList<>();
  private Optional<PeerId> leader = Optional.of(PEERS.get(2));
  private Optional<RaftException> nextReply = Optional.empty();
  private Optional<RaftException> laterReplies = Optional.empty();

  @Override
  public List<PeerId> peers(int group) {
    return PEERS;
  }

  @Override
  public boolean isReachable(PeerId peer) {
    return !unreachable.contains(peer);
  }

  @Override
  public <R> void send(
      PeerId peer, EventRequest<R> request, Duration timeout, BiConsumer<R, Throwable> callback) {
    asked.add(peer);
    assertThat(
            RequestFormat.readRequest(
                    RequestFormat.writeRequest(Sender.LOCAL, request).toArrayUnsafe())
                .request())
        .isEqualTo(request);
    if (!leader.equals(Optional.of(peer))) {
      callback.accept(null, new NotLeader(leader));
      return;
    }
    var result = store.execute(request);
    assertThat(
            RequestFormat.readResult(
                request, RequestFormat.writeResult(request, result).toArrayUnsafe()))
        .isEqualTo(result);
    callback.accept(result, nextReply.orElse(null));
    nextReply = laterReplies;
  }

  private <R> CompletableFuture<R> ask(EventRequest<R> request) {
    var result = new CompletableFuture<R>();
    requests.ask(request, TIMEOUT, Ask.completing(result));
    return result;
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
                new ListTypes(0, 1023),
                new DeleteEntity("A|1", 2),
                new Purge("A|1"))
            .<CompletableFuture<?>>map(this::ask)
            .toList();
    host.runTasks();

    assertThat(results).allSatisfy(result -> assertThat(result).isCompleted());
    assertThat(asked).hasSize(results.size() + 1);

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

    host.pass(TIMEOUT.plusMillis(20));

    assertThat(failureOf(sent)).isInstanceOf(OutcomeUnknown.class);
    assertThat(failureOf(refused)).isInstanceOf(NotLeader.class).hasMessageContaining("quorum");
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
    assertThat(failureOf(refused)).isSameAs(refusal);
  }

  @Test
  @DisplayName("the search for the leader skips an unreachable node without a pause")
  void skipsUnreachable() {
    unreachable.add(PEERS.get(0));

    var write = ask(append("A|1", 1, 1));
    host.runTasks();

    assertThat(write).isCompleted();
    assertThat(asked).containsExactly(PEERS.get(1), PEERS.get(2));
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
    var channels = new GroupChannels(3, this, host, () -> 0);
    var answered = new ArrayList<String>();
    for (var id = 0; id < 1000; id++) {
      channels.ask(replay("B|" + id, 1), TIMEOUT, (page, failure) -> answered.add("load"));
    }
    channels.ask(append("A|1", 1, 1), TIMEOUT, (done, failure) -> answered.add("write"));
    host.runTasks();

    assertThat(answered.indexOf("write")).isBetween(0, 20);
  }
}
