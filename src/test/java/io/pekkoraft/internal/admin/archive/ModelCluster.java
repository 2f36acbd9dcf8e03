package io.pekkoraft.internal.admin.archive;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.Bytes;
import io.pekkoraft.backup.BackupInfo;
import io.pekkoraft.internal.admin.api.AdminJson;
import io.pekkoraft.internal.admin.objectstore.ObjectStore;
import io.pekkoraft.internal.common.util.FormatVersions;
import io.pekkoraft.internal.common.util.Slices;
import io.pekkoraft.internal.eventstore.EventRequest;
import io.pekkoraft.internal.eventstore.EventRequest.Watch;
import io.pekkoraft.internal.eventstore.Offsets;
import io.pekkoraft.internal.eventstore.TestEvents;
import io.pekkoraft.internal.eventstore.replica.Backlog;
import io.pekkoraft.internal.eventstore.replica.BatchPosition;
import io.pekkoraft.internal.eventstore.replica.Fence;
import io.pekkoraft.internal.eventstore.replica.Mutations;
import io.pekkoraft.internal.eventstore.replica.StoreView;
import io.pekkoraft.internal.eventstore.schema.InMemoryEventGroup;
import io.pekkoraft.internal.eventstore.writer.LoggedGroup;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.temporal.ChronoUnit;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Three groups with real writers, on one thread and a virtual clock. */
final class ModelCluster implements Groups, InstantSource {
  static final int GROUPS = 3;

  /** So small that most rounds need several pages and segments. */
  private static final int SEGMENT_BYTES = 8 << 10;

  final List<LoggedGroup> groups = Stream.generate(LoggedGroup::new).limit(GROUPS).toList();
  final Archive archive;

  /** The backlog of each group has the batches after this one. */
  final long[] released = new long[GROUPS];

  boolean isConfirmed = true;
  int wakings;
  private final long id;
  private Instant now = Instant.EPOCH.plus(TestEvents.START_MICROS + 1000, ChronoUnit.MICROS);

  ModelCluster(long id, ObjectStore store) {
    this.id = id;
    this.archive = new Archive(store);
  }

  /** A node that takes itself for the archiver. */
  final class Member {
    final BaseBackups bases =
        new BaseBackups(
            archive,
            ModelCluster.this,
            new ArchiveSettings(
                "", Duration.ofSeconds(1), Duration.ofHours(1), Duration.ofHours(3), 1 << 20),
            ModelCluster.this,
            size -> {});
    final Archiver archiver =
        new Archiver(archive, ModelCluster.this, bases, ModelCluster.this, SEGMENT_BYTES);

    void maintain() {
      bases.maintain(archiver::written);
    }

    /** Runs rounds until nothing is left, also across a gap. */
    void rounds() {
      for (var gaps = 0; ; gaps++) {
        try {
          while (archiver.round()) {}
          return;
        } catch (SegmentBuilder.Gap gap) {
          assertThat(gaps).isLessThan(Archiver.GAP_ROUNDS);
        }
      }
    }

    void work() {
      pass(Duration.ofSeconds(1));
      rounds();
      maintain();
      pass(Duration.ofSeconds(1));
      rounds();
    }

    /** Returns the newest restorable instant. */
    Instant catchUp() {
      work();
      return archiver.newest().orElseThrow();
    }
  }

  void pass(Duration time) {
    now = now.plus(time);
    groups.forEach(group -> group.pass(time));
  }

  <R> CompletableFuture<R> submit(EventRequest<R> request) {
    return groupOf(request).submit(request);
  }

  /** Commits no more than the request needs. */
  <R> R run(EventRequest<R> request) {
    var result = submit(request);
    for (var steps = 0; !result.isDone(); steps++) {
      assertThat(steps).isLessThan(10_000);
      if (!groupOf(request).commit() && !result.isDone()) {
        pass(Duration.ofMillis(50));
      }
    }
    return result.join();
  }

  private LoggedGroup groupOf(EventRequest<?> request) {
    return groups.get(Slices.groupOfSlice(request.slice(), GROUPS));
  }

  List<InMemoryEventGroup> data() {
    return groups.stream().map(LoggedGroup::data).toList();
  }

  List<InMemoryEventGroup> restore(Optional<Instant> time) {
    var steps = archive.catalog().to(time);
    var restored = each(group -> new InMemoryEventGroup(TestEvents.MAX_BATCH_BYTES, () -> 1));
    steps.verifyBase(size -> {});
    IntStream.range(0, GROUPS)
        .forEach(group -> steps.base().readPages(group, restored.get(group)::write));
    while (steps.applyNext((group, changes) -> restored.get(group).write(changes), size -> {})) {}
    return restored;
  }

  private static <T> List<T> each(IntFunction<T> ofGroup) {
    return IntStream.range(0, GROUPS).mapToObj(ofGroup).toList();
  }

  private BatchPosition position(int group, int batch) {
    return new BatchPosition(id + group, 0, 0).after(groups.get(group).log().subList(0, batch));
  }

  private BatchPosition end(int group) {
    return position(group, groups.get(group).log().size());
  }

  @Override
  public Instant instant() {
    return now;
  }

  @Override
  public int format() {
    return FormatVersions.SUPPORTED.newest();
  }

  @Override
  public boolean isArchiver() {
    return true;
  }

  @Override
  public List<Survey> survey() {
    return each(
        group ->
            new Survey(
                end(group),
                isConfirmed,
                List.of((after, maxBytes) -> page(group, (int) after.batch(), maxBytes))));
  }

  private Backlog.Page page(int group, int after, int maxBytes) {
    var log = groups.get(group).log();
    var end = after;
    for (var size = 0; after >= released[group] && end < log.size() && size < maxBytes; end++) {
      size += log.get(end).size();
    }
    return new Backlog.Page(List.copyOf(log.subList(after, end)), position(group, end).digest());
  }

  @Override
  public long settle(long atLeast) {
    wakings++;
    var slices = each(group -> Slices.firstSliceOf(group, GROUPS));
    var highest =
        slices.stream()
            .mapToLong(slice -> run(Watch.end(slice)).lastOffset())
            .reduce(atLeast, Math::max);
    var target = Offsets.at(Offsets.microsOf(highest));
    for (int slice : slices) {
      while (run(Watch.until(slice, target)).watermark() < target) {}
    }
    return target;
  }

  @Override
  public List<Fence> fences() {
    wakings++;
    return each(group -> new Fence(0, end(group).batch(), end(group).digest(), List.of()));
  }

  @Override
  public void release(List<BatchPosition> archived) {
    Arrays.setAll(released, group -> Math.max(released[group], archived.get(group).batch()));
  }

  void dropBacklog() {
    release(each(this::end));
  }

  /** All keys but the ceiling, which each round may raise. */
  static Mutations content(StoreView view) {
    var puts = Mutations.builder();
    view.scan(
        new byte[0],
        new byte[] {-1},
        (key, value) -> key[0] == 'c' || puts.put(key, value).size() > 0);
    return puts.build();
  }

  @Override
  public Base openBase() {
    record Cut(List<Fence> fences, Map<String, Iterator<Bytes>> files) implements Base {
      @Override
      public void stored(BackupInfo backup) {}

      @Override
      public void close() {}
    }
    var manifest =
        Map.of(
            "format",
            format(),
            "id",
            "",
            "time",
            now,
            "entityGroups",
            GROUPS,
            "plainGroups",
            List.of());
    var files = new TreeMap<String, Iterator<Bytes>>();
    files.put("manifest.json", List.of(Bytes.wrap(AdminJson.write(manifest))).iterator());
    for (var group = 0; group < GROUPS; group++) {
      var page = content(data().get(group)).bytes();
      files.put(
          "entities-" + group + ".data",
          List.of(Bytes.wrap(ByteBuffer.allocate(Integer.BYTES).putInt(page.size()).array()), page)
              .iterator());
    }
    return new Cut(fences(), files);
  }
}
