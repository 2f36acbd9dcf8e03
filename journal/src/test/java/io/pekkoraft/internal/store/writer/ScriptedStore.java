package io.pekkoraft.internal.store.writer;

import io.pekkoraft.RaftException.NotLeader;
import io.pekkoraft.internal.core.common.clock.ClusterClock;
import io.pekkoraft.internal.core.common.util.GroupLayout;
import io.pekkoraft.internal.core.common.util.Slices;
import io.pekkoraft.internal.node.Node;
import io.pekkoraft.internal.store.EventRequest;
import io.pekkoraft.internal.store.EventRequest.Fetch;
import io.pekkoraft.internal.store.EventRequest.Watch;
import io.pekkoraft.internal.store.FeedPage;
import io.pekkoraft.internal.store.GroupProgress;
import io.pekkoraft.internal.store.TestClient;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * An in-memory event store that runs the production writers of several event groups as if they were
 * on one node. Each write commits immediately. This class is thread-safe.
 */
public final class ScriptedStore implements TestClient {
  private final List<ScriptedGroup> groups;
  private final List<Runnable> unanswered = new ArrayList<>();
  private long clock;
  private int unavailableGroup = -1;
  private int requests;
  private long fetchedBytes;
  private Consumer<EventRequest<?>> beforeRequest = request -> {};

  public ScriptedStore() {
    this(16);
  }

  public ScriptedStore(int groupCount) {
    groups = Stream.generate(ScriptedGroup::new).limit(groupCount).toList();
    groups.forEach(group -> group.elect(group.new Node(), 0));
  }

  @Override
  public GroupLayout layout() {
    return new GroupLayout(groups.size());
  }

  @Override
  public synchronized <R> CompletableFuture<R> ask(EventRequest<R> request, Duration timeout) {
    beforeRequest.accept(request);
    requests++;
    var number = Slices.groupOfSlice(request.slice(), groups.size());
    if (number == unavailableGroup) {
      var reply = new CompletableFuture<R>();
      unanswered.add(() -> reply.completeExceptionally(new NotLeader(Optional.empty())));
      return reply;
    }
    var group = groups.get(number);
    group.leader.clock.observe(clock);
    var reply = group.leader.submit(request);
    group.settle();
    clock = group.leader.clock.now();
    if (request instanceof Fetch && !reply.isCompletedExceptionally()) {
      count((FeedPage) reply.join());
    } else if (request instanceof Watch) {
      reply.thenAccept(progress ->
          ((GroupProgress) progress).updates().forEach(it -> it.page().ifPresent(this::count)));
    }
    return reply;
  }

  private void count(FeedPage page) {
    page.entries().forEach(entry -> fetchedBytes += entry.bytes());
  }

  public ClusterClock clock() {
    return groups.get(0).leader.clock.time();
  }

  public void write(EventRequest<?> request) {
    ask(request, Duration.ZERO).join();
  }

  public synchronized void pass(Duration time) {
    groups.forEach(group -> group.host.pass(time));
  }

  public synchronized void beforeEachRequest(Consumer<EventRequest<?>> action) {
    beforeRequest = action;
  }

  public synchronized void loseQuorum(int group) {
    unavailableGroup = group;
  }

  /** The requests of the outage fail. */
  public synchronized void regainQuorum() {
    unavailableGroup = -1;
    unanswered.forEach(Runnable::run);
  }

  public synchronized int requests() {
    return requests;
  }

  /** How often the writers have decided a request on the stored data. */
  public synchronized int decisions() {
    return groups.stream().mapToInt(group -> group.decisions).sum();
  }

  public synchronized int batches() {
    return groups.stream().mapToInt(group -> group.log.size()).sum();
  }

  /** The number of linearizable reads, each of which needs a round trip to a quorum. */
  public synchronized int quorumReads() {
    return groups.stream().mapToInt(group -> group.fenceReads).sum();
  }

  /** The size of all entries in the replies to fetches and watches. */
  public synchronized long fetchedBytes() {
    return fetchedBytes;
  }

  /** The next request comes from a node that has seen none of the earlier ones. */
  public synchronized void forgetClock() {
    clock = 0;
  }
}
