package io.pekkoraft.internal.projection.view;

import static io.pekkoraft.internal.store.writer.QueueBudget.MAX_WAITING_READERS;
import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.FullTier;
import io.pekkoraft.RaftException.Overloaded;
import io.pekkoraft.internal.core.common.util.GroupLayout;
import io.pekkoraft.internal.core.common.util.LocalAsk;
import io.pekkoraft.internal.core.common.util.Slices;
import io.pekkoraft.internal.projection.state.ProjectionRequests.ChangeRebuild;
import io.pekkoraft.internal.projection.state.ProjectionRequests.ChangeRebuild.Step;
import io.pekkoraft.internal.projection.state.ProjectionRequests.Commit;
import io.pekkoraft.internal.projection.state.ProjectionRequests.ReadProjection;
import io.pekkoraft.internal.projection.state.ProjectionRequests.RecordGap;
import io.pekkoraft.internal.projection.state.ProjectionRequests.Register;
import io.pekkoraft.internal.projection.state.ProjectionRequests.RetireInstance;
import io.pekkoraft.internal.projection.state.ProjectionState;
import io.pekkoraft.internal.projection.state.SkipRecord;
import io.pekkoraft.internal.projection.state.SourcePositions;
import io.pekkoraft.internal.store.DeletionHolds;
import io.pekkoraft.internal.store.EventRecord;
import io.pekkoraft.internal.store.EventRequest;
import io.pekkoraft.internal.store.EventRequest.Append;
import io.pekkoraft.internal.store.EventRequest.DeleteEvents;
import io.pekkoraft.internal.store.EventRequest.Sweep;
import io.pekkoraft.internal.store.Feed;
import io.pekkoraft.internal.store.Feed.Kind;
import io.pekkoraft.internal.store.FeedRequests.LocateEvent;
import io.pekkoraft.internal.store.TestClient;
import io.pekkoraft.internal.store.TestEvents;
import io.pekkoraft.internal.store.writer.ScriptedStore;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.NoSuchElementException;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeoutException;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/**
 * Tests how a reader waits until a view has processed certain events. The test acts as the
 * projection instances that fill the view, and the requests are handled by the production writers
 * of four in-memory event groups.
 */
@FullTier
class ViewWaitTest implements TestClient {
  private static final String VIEW = "v";
  private static final String ORDER = "Order|1";

  private static final int REQUESTS_PER_COMMIT = 2;
  private static final Duration TIMEOUT = Duration.ofMinutes(1);

  private final ScriptedStore store = new ScriptedStore(groups());
  private final List<Runnable> replies = new ArrayList<>();
  private final StoredProjection stored = new StoredProjection(VIEW, this, Duration.ZERO);

  /** In which the instances start and commit. */
  private long buildNumber;

  int groups() {
    return 4;
  }

  @Override
  public GroupLayout layout() {
    return store.layout();
  }

  /** The replies arrive in {@link #settle}, outside of the writers. */
  @Override
  public <R> CompletionStage<R> ask(EventRequest<R> request, Duration timeout) {
    var reply = new CompletableFuture<R>();
    store
        .ask(request, timeout)
        .whenComplete((result, failure) ->
            replies.add(() -> LocalAsk.completing(reply).accept(result, failure)));
    return reply;
  }

  private void settle() {
    while (!replies.isEmpty()) {
      replies.remove(0).run();
    }
  }

  private <R> R execute(EventRequest<R> request) {
    var result = store.ask(request, Duration.ZERO).join();
    settle();
    return result;
  }

  /** Returns the offset of the event. */
  private long write(String id, long number, String... tags) {
    var payload = TestEvents.event(number, "w", 1).payload();
    var event = new EventRecord(number, number, "w", payload, "", Optional.empty(), Set.of(tags));
    execute(new Append(id, Append.ANY, List.of(event)));
    return execute(new LocateEvent(id, number)).offset();
  }

  private void start(String key, Feed... feeds) {
    execute(new Register(VIEW, buildNumber, key, Optional.of(List.of()), List.of(feeds)));
  }

  private void startTag(String tag) {
    start(tag, new Feed(Kind.EVENTS_BY_TAG, tag));
  }

  private void commit(String key, long offset, SkipRecord... skips) {
    var next = state().offsetOf(key).next(1, Optional.of(SourcePositions.payloadOf(offset)));
    execute(new Commit(VIEW, buildNumber, List.of(next), Optional.empty(), List.of(skips)));
  }

  private ProjectionState state() {
    return execute(new ReadProjection(VIEW, Optional.empty(), false)).in(buildNumber).orElseThrow();
  }

  private void deleteAndSweep(String id, long toNumber) {
    execute(new DeleteEvents(id, toNumber));
    execute(new Sweep(id, Optional.of(DeletionHolds.EXPIRED)));
  }

  private ViewWait awaitEvent(String id, long number) {
    var wait = ViewWait.forEvent(stored, id, number, TIMEOUT, store.clock()::nanoTime);
    settle();
    return wait;
  }

  private ViewWait awaitCurrent(String... sources) {
    var wait = ViewWait.forCurrent(stored, List.of(sources), TIMEOUT, store.clock()::nanoTime);
    settle();
    return wait;
  }

  private static Throwable failureOf(ViewWait wait) {
    wait.expire();
    return wait.result.handle((done, failure) -> failure).join();
  }

  private void pass(Duration time) {
    store.pass(time);
    settle();
  }

  private void assertTimesOut(ViewWait wait, String... texts) {
    pass(ViewWait.MAX_HOLD);
    assertThat(failureOf(wait)).isInstanceOf(TimeoutException.class).hasMessageContainingAll(texts);
  }

  @Test
  @DisplayName("a wait ends with the commit of its event, and writes nothing")
  void event() {
    startTag("a");
    var first = write(ORDER, 1, "a");
    var second = write(ORDER, 2, "a");
    write(ORDER, 3, "a");
    var batches = store.batches();
    var wait = awaitEvent(ORDER, 2);
    assertThat(store.batches()).isEqualTo(batches);

    commit("a", first);
    assertThat(wait.result).isNotDone();
    assertTimesOut(
        awaitEvent(ORDER, 2), "View v", "event 2 of Order|1", "60000 ms", "at offset " + first);

    commit("a", second);
    assertThat(wait.result).isCompleted();
  }

  @Test
  @DisplayName("a wait is one request, after the lookup of its event if there are several groups")
  void requests() {
    startTag("a");
    var offset = write(ORDER, 1, "a");
    var before = store.requests();
    var wait = awaitEvent(ORDER, 1);
    pass(ViewWait.MAX_HOLD.minusMillis(1));

    commit("a", offset);

    assertThat(wait.result).isCompleted();
    assertThat(store.requests() - before - REQUESTS_PER_COMMIT).isEqualTo(groups() == 1 ? 1 : 2);
  }

  private record Work(int requests, int decisions) {}

  /**
   * Lets a view catch up with 100 commits. Half of the readers wait for an event, and half for all
   * events. Returns the work of the store after the readers have begun to wait.
   */
  private Work catchUp(String tag, int readers, int commits) {
    startTag(tag);
    var id = "Order|" + tag;
    commit(tag, write(id, 1, tag));
    commit(tag, write(id, 2, tag));
    var offsets = LongStream.range(3, 103).map(number -> write(id, number, tag)).toArray();
    var waits =
        IntStream.range(0, readers)
            .mapToObj(it -> it % 2 == 0 ? awaitEvent(id, 102) : awaitCurrent(tag))
            .toList();
    var before = new Work(store.requests(), store.decisions());
    for (var i = 0; i < commits; i++) {
      commit(tag, offsets[i]);
    }
    assertThat(waits).allMatch(it -> it.result.isDone() == (commits == offsets.length));
    assertThat(waits).noneMatch(it -> it.result.isCompletedExceptionally());
    return new Work(store.requests() - before.requests(), store.decisions() - before.decisions());
  }

  @Test
  @DisplayName("a commit causes no request and no decision for 1000 readers that go on waiting")
  void thousandReaders() {
    assertThat(catchUp("a", 1000, 99)).isEqualTo(newTest().catchUp("a", 0, 99));
  }

  @Test
  @DisplayName("the commit that releases 1000 readers decides each of their requests once")
  void thousandReadersReleased() {
    var alone = newTest().catchUp("a", 0, 100);

    var work = catchUp("a", 1000, 100);

    // With several groups, each of the 500 waits for all events asks the groups twice at its end.
    var ofOtherGroups = groups() == 1 ? 0 : 500 * 2 * groups();
    assertThat(work.requests() - alone.requests()).isLessThanOrEqualTo(ofOtherGroups);
    assertThat(work.decisions() - alone.decisions()).isBetween(1000, 1000 + ofOtherGroups);
  }

  ViewWaitTest newTest() {
    return new ViewWaitTest();
  }

  @Test
  @DisplayName("a wait for all keeps its end when it repeats its request after a hold")
  void repeatedAfterHold() {
    startTag("a");
    var first = write(ORDER, 1, "a");
    var wait = awaitCurrent("a");
    write(ORDER, 2, "a");

    pass(ViewWait.MAX_HOLD);
    commit("a", first);

    assertThat(wait.result).isCompleted();
  }

  @Test
  @DisplayName("too many waits are rejected, until the cancelled ones are freed after their hold")
  void limit() {
    var waits = Stream.generate(() -> awaitCurrent("a")).limit(MAX_WAITING_READERS).toList();
    assertThat(waits).noneMatch(it -> it.result.isDone());
    assertThat(failureOf(awaitCurrent("a")))
        .isInstanceOf(Overloaded.class)
        .hasMessageContaining("4096 readers");

    waits.forEach(it -> it.result.cancel(false));
    var before = store.requests();
    pass(ViewWait.MAX_HOLD);

    assertThat(store.requests()).isEqualTo(before);
    assertThat(awaitCurrent("a").result).isNotDone();
  }

  @Test
  @DisplayName("a wait follows its slice to another instance")
  void rescaled() {
    var slice = Slices.sliceOf(ORDER);
    start("old", new Feed(Kind.EVENTS_BY_TYPE, "Order"));
    var offset = write(ORDER, 1);
    var waits = List.of(awaitEvent(ORDER, 1), awaitCurrent("Order"));

    start("old", new Feed(Kind.EVENTS_BY_TYPE, "Order", 0, slice - 1));
    start("new", new Feed(Kind.EVENTS_BY_TYPE, "Order", slice, Slices.COUNT - 1));
    assertThat(waits).allSatisfy(it -> assertThat(it.result).isNotDone());
    commit("new", offset);

    assertThat(waits).allSatisfy(it -> assertThat(it.result).isCompleted());
  }

  @Test
  @DisplayName("an instance that reads several entity types releases the waits for each of them")
  void severalTypes() {
    start("a", new Feed(Kind.EVENTS_BY_TYPE, "Customer"), new Feed(Kind.EVENTS_BY_TYPE, "Order"));
    commit("a", write(ORDER, 1));
    commit("a", write(ORDER, 2));
    var customer = write("Customer|1", 1);
    var order = write(ORDER, 3);
    var ofCustomer = awaitEvent("Customer|1", 1);
    var later = List.of(awaitEvent(ORDER, 3), awaitCurrent("Customer", "Order"));

    commit("a", customer);
    assertThat(ofCustomer.result).isCompleted();
    assertThat(later).allSatisfy(it -> assertThat(it.result).isNotDone());

    commit("a", order);
    assertThat(later).allSatisfy(it -> assertThat(it.result).isCompleted());
  }

  @Test
  @DisplayName("a wait outlasts the start of the instance that reads its event")
  void lateInstance() {
    var offset = write(ORDER, 1, "b");
    var waits = List.of(awaitEvent(ORDER, 1), awaitCurrent("a", "b"));
    assertTimesOut(awaitEvent(ORDER, 1), "its tags [b]", "reads nothing");

    startTag("a");
    assertTimesOut(awaitCurrent("a", "b"), "No instance has begun to read \"b\"", "reads [a]");
    startTag("b");
    assertThat(waits).allSatisfy(it -> assertThat(it.result).isNotDone());

    commit("b", offset);
    assertThat(waits).allSatisfy(it -> assertThat(it.result).isCompleted());
  }

  @Test
  @DisplayName("a wait includes the earlier events of its entity under another tag, and no others")
  void earlierEvents() {
    startTag("a");
    startTag("b");
    var earlier = write(ORDER, 1, "a");
    write("Order|2", 1, "a");
    commit("b", write(ORDER, 2, "b"));
    var wait = awaitEvent(ORDER, 2);
    assertThat(wait.result).isNotDone();

    commit("a", earlier);
    assertThat(wait.result).isCompleted();
  }

  @Test
  @DisplayName("a wait for all covers each group, and no write after the call")
  void current() {
    startTag("a");
    startTag("idle");
    var offsets = new ArrayList<Long>();
    for (var id = 0; id < 8; id++) {
      offsets.add(write("Order|" + "x".repeat(id), 1, "a"));
    }
    var wait = awaitCurrent("a");
    write(ORDER, 1, "a");

    for (var offset : offsets) {
      assertThat(wait.result).isNotDone();
      commit("a", offset);
    }
    assertThat(wait.result).isCompleted();
  }

  @Test
  @DisplayName("slices that no instance reads keep their readers waiting")
  void uncoveredSlices() {
    var slice = Slices.sliceOf(ORDER);
    start("low", new Feed(Kind.EVENTS_BY_TYPE, "Order", 0, slice - 1));
    write(ORDER, 1);

    assertTimesOut(awaitEvent(ORDER, 1), "No instance reads slices " + slice);
    assertTimesOut(awaitCurrent("Order"), "No instance reads slices " + slice + " to 1023");
  }

  @Test
  @DisplayName("the same tag in another namespace is another source")
  void namespaces() {
    startTag("@tenant:a");
    write(ORDER, 1, "a");
    commit("@tenant:a", write("@tenant:" + ORDER, 1, "a"));

    assertThat(awaitEvent("@tenant:" + ORDER, 1).result).isCompleted();
    assertTimesOut(awaitEvent(ORDER, 1), "reads [@tenant:a]");
    assertTimesOut(awaitCurrent("a"), "reads [@tenant:a]");
  }

  @Test
  @DisplayName("a skipped event fails the waits for it and for the later events of its entity")
  void skipped() {
    startTag("a");
    write(ORDER, 1, "a");
    var offset = write(ORDER, 2, "a");
    var wait = awaitEvent(ORDER, 2);

    commit("a", offset, new SkipRecord("a", "" + offset, SkipRecord.Reason.STRATEGY, "Error", 1));
    write(ORDER, 3, "a");
    commit("a", write("Order|2", 1, "a"));

    assertThat(List.of(wait, awaitEvent(ORDER, 3)))
        .allSatisfy(it ->
            assertThat(failureOf(it))
                .isInstanceOf(IllegalStateException.class)
                .hasMessageContaining("skipped"));
    assertThat(awaitEvent(ORDER, 1).result).as("an earlier event").isCompleted();
    assertThat(awaitEvent("Order|2", 1).result).as("another entity").isCompleted();
    assertThat(awaitCurrent("a").result).isCompleted();
  }

  /** The view gets only the last two of five events of one entity, and all of another entity. */
  private void missThreeOfFive(boolean isAccepted) {
    start("a", new Feed(Kind.EVENTS_BY_TYPE, "Order"));
    LongStream.rangeClosed(1, 5).forEach(number -> write(ORDER, number));
    deleteAndSweep(ORDER, 3);
    execute(new RecordGap(VIEW, 0, isAccepted));
    commit("a", write("Order|2", 1));
  }

  @Test
  @DisplayName("a wait fails if the view has missed earlier events of its entity")
  void earlierEventsMissed() {
    missThreeOfFive(/* isAccepted= */ false);

    assertThat(failureOf(awaitEvent(ORDER, 5))).hasMessageContaining("missed");
    assertThat(awaitEvent("Order|2", 1).result).isCompleted();
  }

  @Test
  @DisplayName("that also holds for an accepted gap, which a wait for all events tolerates")
  void earlierEventsInAcceptedGap() {
    missThreeOfFive(/* isAccepted= */ true);

    assertThat(failureOf(awaitEvent(ORDER, 5))).hasMessageContainingAll("missed", "awaitCurrent");
    assertThat(awaitEvent("Order|2", 1).result).isCompleted();
    assertThat(awaitCurrent("Order").result).isCompleted();
  }

  @Test
  @DisplayName("a wait fails if an earlier event was swept before the instance of its tag read it")
  void earlierEventSweptUnderAnotherTag() {
    startTag("a");
    startTag("b");
    write(ORDER, 1, "b");
    commit("a", write(ORDER, 2, "a"));
    deleteAndSweep(ORDER, 1);

    assertThat(failureOf(awaitEvent(ORDER, 2))).hasMessageContaining("missed");
  }

  @Test
  @DisplayName("a wait fails if an earlier event has the tag of an instance that was retired")
  void earlierEventOfRetiredInstance() {
    startTag("a");
    startTag("b");
    write(ORDER, 1, "b");
    write(ORDER, 2, "a");
    commit("a", write("Order|2", 1, "a"));

    execute(new RetireInstance(VIEW, 0, "b", 0));

    assertThat(failureOf(awaitEvent(ORDER, 2))).hasMessageContaining("retired");
    assertThat(awaitEvent("Order|2", 1).result).isCompleted();
  }

  @Test
  @DisplayName("events that were deleted after the view had processed them fail no wait")
  void retention() {
    startTag("a");
    startTag("idle");
    commit("a", write(ORDER, 1, "a"));
    deleteAndSweep(ORDER, 1);
    commit("a", write(ORDER, 2, "a"));

    assertThat(awaitEvent(ORDER, 2).result).isCompleted();
  }

  @Test
  @DisplayName("after a view has missed events, only the waits for events that are stored succeed")
  void gap() {
    start("a", new Feed(Kind.EVENTS_BY_TYPE, "Order"));
    commit("a", write(ORDER, 2));
    assertThat(awaitEvent(ORDER, 1).result).as("an event that is gone").isCompleted();

    execute(new RecordGap(VIEW, 0, /* isAccepted= */ false));

    assertThat(failureOf(awaitEvent(ORDER, 1))).hasMessageContaining("missed");
    assertThat(failureOf(awaitCurrent("Order"))).hasMessageContaining("missed");
    assertThat(awaitEvent(ORDER, 2).result).isCompleted();
  }

  @Test
  @DisplayName("a wait fails if its event is swept meanwhile, and the view passes the gap")
  void sweptDuringWait() {
    startTag("a");
    write(ORDER, 1, "a");
    var second = write(ORDER, 2, "a");
    var waits = List.of(awaitEvent(ORDER, 1), awaitEvent(ORDER, 2));

    deleteAndSweep(ORDER, 1);
    execute(new RecordGap(VIEW, 0, /* isAccepted= */ false));
    commit("a", second);

    assertThat(waits).allSatisfy(it -> assertThat(failureOf(it)).hasMessageContaining("missed"));
  }

  @Test
  @DisplayName("the instance of one tag does not stand for a swept event, whose tags are unknown")
  void sweptUnderAnotherTag() {
    startTag("a");
    write(ORDER, 1, "b");
    deleteAndSweep(ORDER, 1);

    assertThat(failureOf(awaitEvent(ORDER, 1)))
        .isInstanceOf(IllegalStateException.class)
        .hasMessageContaining("awaitCurrent");
  }

  @Test
  @DisplayName("an event that was swept in slices that no instance has read is not included")
  void sweptInUncoveredSlices() {
    start("low", new Feed(Kind.EVENTS_BY_TYPE, "Order", 0, Slices.sliceOf(ORDER) - 1));
    write(ORDER, 1);
    deleteAndSweep(ORDER, 1);

    assertThat(failureOf(awaitEvent(ORDER, 1))).hasMessageContaining("missed");
    assertThat(failureOf(awaitCurrent("Order"))).hasMessageContaining("missed");
  }

  @Test
  @DisplayName(
      "a wait follows the switch to a rebuild, and relies on nothing that the old rows had")
  void acrossSwitch() {
    startTag("a");
    startTag("b");
    var first = write(ORDER, 1, "a");
    commit("a", first);
    var second = write(ORDER, 2, "b");
    var waits = List.of(awaitEvent(ORDER, 2), awaitCurrent("a", "b"));

    buildNumber = 1;
    execute(new ChangeRebuild(VIEW, buildNumber, Step.BEGIN));
    startTag("a");
    startTag("b");
    commit("b", second);
    execute(new ChangeRebuild(VIEW, buildNumber, Step.FREEZE));
    execute(new ChangeRebuild(VIEW, buildNumber, Step.SWITCH));
    assertThat(waits).allSatisfy(it -> assertThat(it.result).isNotDone());

    commit("a", first);
    assertThat(waits).allSatisfy(it -> assertThat(it.result).isCompleted());
  }

  @Test
  @DisplayName("an instance can't add a tag whose events it has passed, and would seem to include")
  void addedTag() {
    startTag("a");
    write(ORDER, 1, "early");
    commit("a", write(ORDER, 2, "a"));
    write(ORDER, 3, "late");

    assertThat(admit("a", "a")).isCompleted();
    assertThat(admit("a", "late")).isCompleted();
    assertThat(admit("other", "early")).isCompleted();
    assertThat(admit("a", "early").handle((done, failure) -> failure).join())
        .hasMessageContainingAll("events before its offset", "rebuild");
  }

  @Test
  @DisplayName(
      "an instance may take over slices with swept events from one that has never committed")
  void slicesWithoutCommit() {
    var slice = Slices.sliceOf(ORDER);
    start("first", new Feed(Kind.EVENTS_BY_TYPE, "Order", 0, slice));
    start("first", new Feed(Kind.EVENTS_BY_TYPE, "Order", 0, slice - 1));
    write(ORDER, 1);
    deleteAndSweep(ORDER, 1);

    assertThat(admit("second", new Feed(Kind.EVENTS_BY_TYPE, "Order", slice, slice))).isCompleted();
  }

  private CompletableFuture<?> admit(String key, String tag) {
    return admit(key, new Feed(Kind.EVENTS_BY_TAG, tag));
  }

  private CompletableFuture<?> admit(String key, Feed feed) {
    var admitted =
        new GapDetector(stored, buildNumber)
            .admit(
                state(),
                key,
                feed,
                new GapDetector.Beginning(/* isFromScratch= */ true, /* acceptsGap= */ false));
    settle();
    return admitted.toCompletableFuture();
  }

  @Test
  @DisplayName("an event that was never stored, and a source outside of the store, are refused")
  void refusals() {
    write(ORDER, 1, "a");
    assertThat(failureOf(awaitEvent(ORDER, 2))).isInstanceOf(NoSuchElementException.class);

    start("other");
    var wait = awaitEvent(ORDER, 1);
    commit("other", 1);
    commit("other", 2);
    assertThat(failureOf(wait))
        .isInstanceOf(IllegalStateException.class)
        .hasMessageContaining("not a query of this event store");
  }
}
