package io.pekkoraft.internal.eventstore.regroup;

import io.pekkoraft.internal.common.util.Stages;
import io.pekkoraft.internal.eventstore.CopyPosition;
import io.pekkoraft.internal.eventstore.EventRequest.Export;
import io.pekkoraft.internal.eventstore.EventRequest.Import;
import io.pekkoraft.internal.eventstore.EventRequest.KeepBatches;
import io.pekkoraft.internal.eventstore.EventRequest.LimitWrites;
import io.pekkoraft.internal.eventstore.Exported;
import io.pekkoraft.internal.eventstore.client.EventClient;
import io.pekkoraft.internal.eventstore.replica.Mutations;
import io.pekkoraft.internal.eventstore.schema.Regrouping;
import io.pekkoraft.internal.placement.plan.Grouping.Change;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.Function;

/**
 * Copies one old group of a regrouping, the <em>source</em>, into the new groups that take over its
 * persistence ids, the <em>targets</em>.
 *
 * <p>The source keeps changing during the copy. So each round reads a <em>part</em> from its
 * leader, which has the batches of writes since the last round, and then the next keys in ascending
 * order. The round divides the part among the targets, and each commits its share with the new
 * {@link CopyPosition}. For example, a round leads from "the keys before K, as of batch 70" to "the
 * keys before M, as of batch 73".
 *
 * <p>The fields only cache what the groups have committed, so any node can continue the copy. They
 * are confined to the executor {@code tasks}.
 */
final class SourceCopy {

  private static final Duration TIMEOUT = Duration.ofSeconds(10);

  /** How often the replicas learn that they may release batches. */
  private static final long RELEASE_MILLIS = 2_000;

  /** Far below the time after which a replica gives up the batches of an idle copy. */
  private static final long RENEWAL_MILLIS = 60_000;

  private final EventClient client;
  private final Executor tasks;

  /** Divides the keys, which would delay the peers on an event loop. */
  private final Executor blocking;

  private final Change change;
  private final int source;
  private final List<Integer> targets;

  /**
   * The position of each target. It is absent while a request to it is in flight, or has failed.
   */
  private final Map<Integer, CopyPosition> positions = new TreeMap<>();

  /** The parts that were requested while the last ones were stored, by where they begin. */
  private final Map<CopyPosition, CompletionStage<Exported>> readAhead = new HashMap<>();

  /**
   * The source keeps its batches after this one, as asked at {@link #keptAtMillis}; at first -1.
   */
  private long keptAfter = -1;

  private long keptAtMillis;

  /**
   * The result of a round, for the target that is furthest behind.
   *
   * @param hasCaughtUp whether the targets have all that the source had when it was read
   * @param isLost whether the source lacks batches that the copy needs, so that it must begin again
   * @param gainedBytes what the round has copied beyond the new writes
   * @param writtenBytes the size of the new writes that it has copied
   * @param batches the number of their batches
   * @param seal identifies the seal up to which the source is completely copied; otherwise 0
   * @param floor with a seal: the highest offset that the source has assigned or promised to
   *     readers
   */
  record Round(
      boolean hasCaughtUp,
      boolean isLost,
      int gainedBytes,
      int writtenBytes,
      long batches,
      int percent,
      long seal,
      long floor) {

    /** Whether more was written than a part can hold. */
    boolean isBehind() {
      return !hasCaughtUp && !isLost && gainedBytes <= 0;
    }

    private Round and(Round other) {
      return new Round(
          hasCaughtUp && other.hasCaughtUp,
          isLost || other.isLost,
          gainedBytes + other.gainedBytes,
          Math.max(writtenBytes, other.writtenBytes),
          Math.max(batches, other.batches),
          Math.min(percent, other.percent),
          seal == other.seal ? seal : 0,
          Math.max(floor, other.floor));
    }
  }

  SourceCopy(EventClient client, Executor tasks, Executor blocking, Change change, int source) {
    this.client = client;
    this.tasks = tasks;
    this.blocking = blocking;
    this.change = change;
    this.source = source;
    this.targets = change.to().overlapping(change.from(), source);
  }

  /**
   * Allows the application to write so many further bytes to the source. A failure needs no
   * handling: the next round repeats the request, or the limit expires.
   */
  void limitWrites(long bytes) {
    client.ask(change.from(), new LimitWrites(slice(), bytes), TIMEOUT);
  }

  /**
   * Copies one part. Call it again only after it has completed.
   *
   * @param newBytes about how many bytes the round gains on the writes
   * @param isUrgent whether requests wait for the copy
   * @param readsAhead whether the old group reads the next part while the new ones store this one
   */
  CompletionStage<Round> round(int newBytes, boolean isUrgent, boolean readsAhead, long nowMillis) {
    var requested = Map.copyOf(readAhead);
    readAhead.clear();
    var unknown = targets.stream().filter(target -> !positions.containsKey(target)).toList();
    return all(unknown, target -> store(target, CopyPosition.START, List.of()))
        .thenComposeAsync(known -> keepBatches(isUrgent, nowMillis), tasks)
        .thenComposeAsync(
            kept -> all(byPosition(), same -> copy(same, requested, newBytes, readsAhead)), tasks)
        .thenApply(rounds -> rounds.stream().reduce(Round::and).orElseThrow());
  }

  /** A crash may leave the new groups at different positions. Those at one share a read. */
  private List<List<Integer>> byPosition() {
    var same = new LinkedHashMap<CopyPosition, List<Integer>>();
    positions.forEach(
        (target, at) -> same.computeIfAbsent(at, it -> new ArrayList<>()).add(target));
    return List.copyOf(same.values());
  }

  /**
   * Tells the source which batches the copy still needs, which releases the earlier ones. That is
   * committed before the first read, so the copy survives a change of the source's leader.
   */
  private CompletionStage<?> keepBatches(boolean isUrgent, long nowMillis) {
    var needed = positions.values().stream().mapToLong(CopyPosition::batch).min().orElseThrow();
    // This request commits a batch itself, which must not cause the next request.
    var interval = needed > keptAfter + 1 ? RELEASE_MILLIS : RENEWAL_MILLIS;
    if (isUrgent || keptAfter >= 0 && nowMillis - keptAtMillis < interval) {
      return CompletableFuture.completedStage(needed);
    }
    return client
        .ask(change.from(), new KeepBatches(slice(), needed), TIMEOUT)
        .thenRunAsync(
            () -> {
              keptAfter = needed;
              keptAtMillis = nowMillis;
            },
            tasks);
  }

  private int slice() {
    return change.from().firstSliceOf(source);
  }

  private CompletionStage<Round> copy(
      List<Integer> same,
      Map<CopyPosition, CompletionStage<Exported>> requested,
      int newBytes,
      boolean readsAhead) {
    var from = positions.get(same.get(0));
    var reading = requested.containsKey(from) ? requested.get(from) : read(from, newBytes);
    return reading.thenComposeAsync(
        part -> {
          if (readsAhead && !part.hasCaughtUp() && !part.steps().isEmpty()) {
            readAhead.put(part.end(from), read(part.end(from), newBytes));
          }
          return CompletableFuture.supplyAsync(() -> divide(same, part), blocking)
              .thenComposeAsync(steps -> deliver(steps, from, part), tasks);
        },
        tasks);
  }

  private CompletionStage<Exported> read(CopyPosition from, int newBytes) {
    return client.ask(change.from(), new Export(slice(), from, newBytes), TIMEOUT);
  }

  private Map<Integer, List<Exported.Step>> divide(List<Integer> same, Exported part) {
    var steps = new TreeMap<Integer, List<Exported.Step>>();
    same.forEach(target -> steps.put(target, new ArrayList<>()));
    for (var step : part.steps()) {
      var divided =
          Regrouping.divide(Mutations.parse(step.changes()), change.from(), source, change.to());
      steps.forEach(
          (target, own) -> own.add(new Exported.Step(divided.get(target).bytes(), step.to())));
    }
    return steps;
  }

  /** Also sends a part without changes: the old groups are sealed only if the new ones answer. */
  private CompletionStage<Round> deliver(
      Map<Integer, List<Exported.Step>> steps, CopyPosition from, Exported part) {
    var end = part.end(from);
    return all(List.copyOf(steps.keySet()), target -> store(target, from, steps.get(target)))
        .thenApply(
            reached -> {
              var isStored = reached.stream().allMatch(end::equals);
              return new Round(
                  isStored && part.hasCaughtUp(),
                  // Otherwise another regrouper has gone on, and has released the batches.
                  isStored && part.isLost(),
                  part.gainedBytes(),
                  part.size() - part.gainedBytes(),
                  from.equals(CopyPosition.START) ? 0 : end.batch() - from.batch(),
                  part.percent(),
                  isStored && part.hasCaughtUp() ? end.seal() : 0,
                  part.floor());
            });
  }

  /**
   * Has a target commit the steps if it is at {@code from}. Returns its position in either case.
   */
  private CompletionStage<CopyPosition> store(
      int target, CopyPosition from, List<Exported.Step> steps) {
    var request = new Import(change.to().firstSliceOf(target), source, from, steps);
    positions.remove(target); // Until it answers, the group may be at either end of the part.
    return client
        .ask(change.to(), request, TIMEOUT)
        .thenApplyAsync(
            reached -> {
              positions.put(target, reached);
              return reached;
            },
            tasks);
  }

  /** Fails only when all have ended, so that no position changes after its round. */
  static <T, R> CompletionStage<List<R>> all(
      List<T> items, Function<T, CompletionStage<R>> request) {
    return Stages.all(items.stream().map(request).toList());
  }
}
