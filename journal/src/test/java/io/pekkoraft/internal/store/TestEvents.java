package io.pekkoraft.internal.store;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.internal.cluster.placement.plan.Eviction;
import io.pekkoraft.internal.cluster.placement.plan.NodeIncarnation;
import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.core.common.util.ExceptionCauses;
import io.pekkoraft.internal.core.common.util.Slices;
import io.pekkoraft.internal.projection.rules.ProjectionRules;
import io.pekkoraft.internal.store.EventRequest.Append;
import io.pekkoraft.internal.store.EventRequest.Fetch;
import io.pekkoraft.internal.store.EventRequest.Recover;
import io.pekkoraft.internal.store.EventRequest.Replay;
import io.pekkoraft.internal.store.replica.ReadHandle;
import io.pekkoraft.internal.store.schema.MutationBuilder;
import io.pekkoraft.internal.store.schema.RequestRules;
import io.pekkoraft.internal.store.schema.RequestRules.Decided;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.random.RandomGenerator;
import java.util.stream.IntStream;
import java.util.stream.LongStream;

/**
 * Creates sample events, snapshots, durable states and requests for the tests of the event store.
 */
public final class TestEvents {
  /** The smallest limit that the settings allow. */
  public static final int MAX_BATCH_BYTES = 63 << 10;

  /** Where simulated wall clocks begin: in 2027, in microseconds since 1970. */
  public static final long START_MICROS = 1_800_000_000_000_000L;

  private TestEvents() {}

  public static Payload payload(int size) {
    var bytes = new byte[size];
    // The golden files have the bytes of Random, which is too slow for megabytes.
    RandomGenerator random = size < 10_000 ? new Random(size) : new SplittableRandom(size);
    random.nextBytes(bytes);
    return new Payload(33, "M", Bytes.wrap(bytes));
  }

  public static EventRecord event(long sequenceNr, String writer, int size) {
    return new EventRecord(
        sequenceNr, 7, writer, payload(size), "v2", Optional.of(payload(1)), Set.of("a", "b"));
  }

  public static Append append(String id, long from, long to) {
    return new Append(
        id,
        from - 1,
        LongStream.rangeClosed(from, to).mapToObj(number -> event(number, "w", 2)).toList());
  }

  public static SnapshotRecord snapshot(long sequenceNr, int size) {
    return new SnapshotRecord(sequenceNr, 100 + sequenceNr, payload(size));
  }

  public static StateRecord state(long revision, long writeId, int size) {
    return new StateRecord(revision, 7, writeId, Optional.of(payload(size)), "t");
  }

  public static Recover recover(String id) {
    return new Recover(id, SnapshotCriteria.ALL);
  }

  public static Replay replay(String id, long from) {
    return new Replay(id, from, Long.MAX_VALUE, Long.MAX_VALUE);
  }

  public static Eviction eviction(long uid) {
    return new Eviction(
        1, new NodeIncarnation("pekko://app@host:1", uid), Eviction.Reason.PROCESS_ENDED, 0);
  }

  /** The first letter of each stored key. */
  public static String keyKinds(ReadHandle handle) {
    var kinds = new StringBuilder();
    handle.scan(
        new byte[0], new byte[] {-1}, (key, value) -> !kinds.append((char) key[0]).isEmpty());
    return kinds.toString();
  }

  /** The failure of a future that has already failed. */
  public static Throwable failureOf(CompletableFuture<?> future) {
    assertThat(future).isCompletedExceptionally();
    return ExceptionCauses.unwrapped(future.handle((result, failure) -> failure).join());
  }

  /** A persistence id that belongs to the given one of {@code groups} groups. */
  public static String idInGroup(String type, int group, int groups) {
    return IntStream.iterate(0, i -> i + 1)
        .mapToObj(i -> type + "|" + i)
        .filter(id -> Slices.groupOf(id, groups) == group)
        .findFirst()
        .orElseThrow();
  }

  /** All pages of a feed in one group. */
  public static List<FeedPage> pages(ReadHandle handle, Feed feed) {
    var pages = new ArrayList<FeedPage>();
    for (var next = Optional.of(new Fetch(0, feed, 0)); next.isPresent(); ) {
      var decision = decideSome(List.of(next.get()), handle).get(0).decision();
      var page = (FeedPage) decision.applyTo(new MutationBuilder(0, 0, 0, MAX_BATCH_BYTES));
      pages.add(page);
      next = next.get().next(page);
    }
    return pages;
  }

  public static List<FeedPage.Entry> entries(ReadHandle handle, Feed feed) {
    return pages(handle, feed).stream().flatMap(page -> page.entries().stream()).toList();
  }

  /** Decides a request as the writer of a store with one group does. */
  public static Decided decide(EventRequest<?> request, ReadHandle handle) {
    return RequestRules.decide(request, handle, ProjectionRules.DECIDER, /* isOnlyGroup= */ true);
  }

  /** Decides the first requests, as one read of such a writer does. */
  public static List<Decided> decideSome(
      List<? extends EventRequest<?>> requests, ReadHandle handle) {
    return RequestRules.decideSome(
        requests, handle, ProjectionRules.DECIDER, /* isOnlyGroup= */ true, index -> bytes -> {});
  }
}
