package io.pekkoraft.internal.admin.archive;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.admin.backup.ArchiveStatus;
import io.pekkoraft.admin.backup.BackupException;
import io.pekkoraft.admin.backup.BackupInfo;
import io.pekkoraft.internal.admin.api.AdminJson;
import io.pekkoraft.internal.admin.backup.BackupContent;
import io.pekkoraft.internal.admin.objectstore.ObjectStore;
import io.pekkoraft.internal.common.util.Bytes;
import io.pekkoraft.internal.common.util.ClusterClock;
import io.pekkoraft.internal.common.util.FormatVersions;
import io.pekkoraft.internal.common.util.GroupLayout;
import io.pekkoraft.internal.common.util.LogicalClock;
import io.pekkoraft.internal.common.util.Slices;
import io.pekkoraft.internal.eventstore.EventRequest;
import io.pekkoraft.internal.eventstore.EventRequest.Watch;
import io.pekkoraft.internal.eventstore.Feed;
import io.pekkoraft.internal.eventstore.FeedPage;
import io.pekkoraft.internal.eventstore.Offsets;
import io.pekkoraft.internal.eventstore.TestEvents;
import io.pekkoraft.internal.eventstore.replica.Backlog;
import io.pekkoraft.internal.eventstore.replica.BatchPosition;
import io.pekkoraft.internal.eventstore.replica.Fence;
import io.pekkoraft.internal.eventstore.replica.Mutations;
import io.pekkoraft.internal.eventstore.replica.StoreView;
import io.pekkoraft.internal.eventstore.schema.InMemoryEventGroup;
import io.pekkoraft.internal.eventstore.writer.HybridClock;
import io.pekkoraft.internal.eventstore.writer.LoggedGroup;
import io.pekkoraft.internal.placement.Placement;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntFunction;
import java.util.function.LongSupplier;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/**
 * Nodes with the real clock, archiver and maintenance, and three groups with real writers, on one
 * thread and in virtual time. Raft is left out: the test says what commits, and which node leads.
 */
final class ModelCluster {
  static final int GROUPS = 3;

  static final ArchiveSettings SETTINGS =
      new ArchiveSettings(
          "", Duration.ofSeconds(1), Duration.ofHours(1), Duration.ofHours(3), 1 << 20);

  /** So small that most rounds need several pages and segments. */
  private static final int SEGMENT_BYTES = 8 << 10;

  /** So few that most drills need several passes. */
  private static final int DRILL_KEYS = 256;

  final List<Member> members = new ArrayList<>();
  final List<LoggedGroup> groups = new ArrayList<>();
  final Archive archive;

  /** The backlog of each group has the batches after this one. */
  final long[] released;

  final int groupCount;

  boolean isConfirmed = true;
  boolean doAllAnswer = true;
  int wakings;

  /** Changes each page of the next cuts, as damage in the store or a fault in the code would. */
  UnaryOperator<Mutations> pages = UnaryOperator.identity();

  private long id;
  private final World world;
  private final List<List<BatchPosition>> positions;
  private final Member[] leaders;

  /** The true time, which a cluster shares with its copies. */
  private static final class World {
    final List<ModelCluster> clusters = new ArrayList<>();
    long micros = TestEvents.START_MICROS;
    int writers;
  }

  ModelCluster(long id, ObjectStore store, int nodes) {
    this(id, store, nodes, GROUPS);
  }

  ModelCluster(long id, ObjectStore store, int nodes, int groupCount) {
    this(id, new Archive(store), new World(), nodes, groupCount);
    for (var group = 0; group < groupCount; group++) {
      groups.add(new LoggedGroup(leaders[group].offsets));
    }
  }

  private ModelCluster(long id, Archive archive, World world, int nodes, int groupCount) {
    this.groupCount = groupCount;
    this.released = new long[groupCount];
    this.leaders = new Member[groupCount];
    this.positions = each(group -> new ArrayList<>());
    this.id = id;
    this.archive = archive;
    this.world = world;
    world.clusters.add(this);
    IntStream.range(0, nodes).forEach(number -> members.add(new Member("n" + number)));
    members.forEach(Member::start);
    exchangeClocks();
    Arrays.setAll(leaders, group -> members.get(group % nodes));
  }

  /** Gives the groups new ids while the nodes run, as {@code pekko-raft recover} does. */
  void recover() {
    id += groupCount;
    positions.forEach(List::clear);
  }

  /** A cluster that starts on a copy of the disks. */
  ModelCluster copyAt(String path) {
    var copy = new ModelCluster(id, archive, world, members.size(), groupCount);
    System.arraycopy(released, 0, copy.released, 0, groupCount);
    for (var number = 0; number < members.size(); number++) {
      copy.members.get(number).saved = members.get(number).saved;
      copy.members.get(number).path = path;
      copy.members.get(number).start();
    }
    copy.exchangeClocks();
    for (var group = 0; group < groupCount; group++) {
      copy.groups.add(new LoggedGroup(groups.get(group), copy.leaders[group].offsets));
    }
    return copy;
  }

  /** A node. Its bookmark outlasts its process. */
  final class Member implements Groups {
    final String name;
    String path = "/data";
    String location = "";
    Optional<Bookmark.Saved> saved = Optional.empty();

    /** By how much its wall clock is wrong. */
    Duration shift = Duration.ZERO;

    /** Whether it takes itself for the archiver although it was deposed. */
    boolean isDeluded;

    ClusterClock clock;
    HybridClock offsets;
    Archiver archiver;
    private Maintenance maintenance;
    private long startMicros;
    private Optional<String> problem;

    Member(String name) {
      this.name = name;
    }

    private void start() {
      var born = world.micros;
      LongSupplier nanoTime = () -> 1000 * (world.micros - born);
      startMicros = born;
      clock = ClusterClock.ofClusterNode(() -> world.micros + 1000 * shift.toMillis(), nanoTime);
      clock.setVoters(others().map(it -> it.name).collect(Collectors.toSet()), true);
      offsets = new HybridClock(new LogicalClock(), clock);
      var environment =
          new Archiver.Environment(clock, nanoTime, () -> "w" + ++world.writers, SEGMENT_BYTES);
      var bookmark =
          new Bookmark(
              location,
              new Bookmark.Home(List.of(name), path),
              saved,
              it -> saved = Optional.of(it));
      archiver = new Archiver(archive, this, bookmark, SETTINGS.interval(), environment);
      maintenance =
          new Maintenance(archive, this, archiver, SETTINGS, environment, size -> {}, DRILL_KEYS);
      problem = Optional.empty();
      isDeluded = false;
    }

    /** Its groups get new writers, without the proposals that were not committed. */
    void restart() {
      start();
      exchangeClocks();
      IntStream.range(0, groupCount).filter(it -> leaders[it] == this).forEach(it -> lead(it, 0));
    }

    void lead(int group, int surviving) {
      leaders[group] = this;
      groups.get(group).elect(offsets, surviving);
    }

    private Stream<Member> others() {
      return members.stream().filter(it -> it != this);
    }

    /** Runs rounds until nothing is left. A failure becomes the problem in the status. */
    void rounds() {
      problem = Optional.empty();
      attempt(
          () -> {
            while (archiver.round()) {}
          });
    }

    void maintain() {
      attempt(maintenance::run);
    }

    private void attempt(Runnable task) {
      try {
        task.run();
      } catch (BackupException | SegmentBuilder.Gap | SegmentBuilder.Diverged e) {
        problem = problem.or(() -> Optional.of(e.getMessage()));
      } catch (IllegalStateException e) {
        assertThat(e).hasMessageStartingWith("No replica of");
        problem = problem.or(() -> Optional.of(e.getMessage()));
      }
    }

    ArchiveStatus status() {
      return ArchiveHealth.of(
          "",
          Optional.of(archiver),
          problem,
          SETTINGS,
          new ArchiveHealth.Times(
              Instant.ofEpochMilli(clock.steadyMicros() / 1000),
              Duration.of(world.micros - startMicros, ChronoUnit.MICROS)));
    }

    @Override
    public int format() {
      return FormatVersions.SUPPORTED.newest();
    }

    @Override
    public boolean isArchiver() {
      return leaders[0] == this || isDeluded;
    }

    @Override
    public List<ArchiveReport> reports() {
      return others().map(it -> it.archiver.report()).toList();
    }

    @Override
    public List<Survey> survey() {
      return each(
          group ->
              new Survey(
                  end(group),
                  isConfirmed,
                  doAllAnswer,
                  List.of((after, maxBytes) -> page(group, (int) after.batch(), maxBytes))));
    }

    @Override
    public long settle(long atLeast) {
      wakings++;
      var slices = each(group -> Slices.firstSliceOf(group, groupCount));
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

    @Override
    public BackupContent openCut() {
      var fences = fences();
      return new ModelCut(
          fences, each(group -> keysOf(data().get(group), "")).stream().map(pages).toList());
    }
  }

  private final class ModelCut implements BackupContent {
    final List<Fence> fences;
    final List<Mutations> unread;

    ModelCut(List<Fence> fences, List<Mutations> pages) {
      this.fences = fences;
      this.unread = new ArrayList<>(pages);
    }

    @Override
    public List<Fence> fences() {
      return fences;
    }

    @Override
    public GroupLayout layout() {
      return new GroupLayout(0, groupCount);
    }

    @Override
    public Mutations nextPage(int group) {
      return unread.set(group, Mutations.NONE);
    }

    @Override
    public Map<String, Iterator<Bytes>> files() {
      var manifest =
          Map.of(
              "format", FormatVersions.SUPPORTED.newest(),
              "id", "",
              "time", now(),
              "eventGroups", groupCount,
              "plainGroups", List.of());
      var files = new LinkedHashMap<String, Iterator<Bytes>>();
      files.put("manifest.json", List.of(Bytes.wrap(AdminJson.write(manifest))).iterator());
      for (var group = 0; group < groupCount; group++) {
        var page = unread.get(group).bytes();
        var length = Bytes.wrap(ByteBuffer.allocate(Integer.BYTES).putInt(page.size()).array());
        files.put(Placement.groupName(group) + ".data", List.of(length, page).iterator());
      }
      return files;
    }

    @Override
    public void stored(BackupInfo backup) {}

    @Override
    public void close() {}
  }

  /** The true time. */
  Instant now() {
    return Instant.EPOCH.plus(world.micros, ChronoUnit.MICROS);
  }

  Member archiver() {
    return leaders[0];
  }

  /** No round runs meanwhile. */
  void pass(Duration time) {
    world.micros += 1000 * time.toMillis();
    for (var cluster : world.clusters) {
      cluster.exchangeClocks();
      cluster.groups.forEach(group -> group.pass(time));
    }
  }

  void exchangeClocks() {
    for (var member : members) {
      member
          .others()
          .forEach(it -> member.clock.receive(it.name, member.clock.nanoTime(), it.clock.report()));
    }
  }

  /** All nodes are down for a while, and then start. */
  void restartAfter(Duration downtime) {
    pass(downtime);
    members.forEach(Member::start);
    exchangeClocks();
    IntStream.range(0, groupCount).forEach(group -> leaders[group].lead(group, 0));
  }

  /** Lets time pass, and each node do what is due; the archiver first. */
  void step(Duration time) {
    pass(time);
    archiver().rounds();
    archiver().maintain();
    archiver().others().forEach(Member::rounds);
  }

  /** Takes steps of a minute. */
  void runFor(Duration time) {
    LongStream.range(0, time.toMinutes()).forEach(minute -> step(Duration.ofMinutes(1)));
  }

  /** Takes as many steps as a new archiver, a gap and a base need together. */
  ArchiveStatus work() {
    IntStream.range(0, Archiver.GAP_ROUNDS + 5).forEach(step -> step(SETTINGS.interval()));
    return archiver().status();
  }

  /** Returns the newest restorable instant, which must be the present. */
  Instant catchUp() {
    var status = work();
    assertThat(status.problem()).isEmpty();
    assertThat(status.newest().orElseThrow()).isBetween(now().minusSeconds(1), now());
    return status.newest().orElseThrow();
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
    return groups.get(Slices.groupOfSlice(request.slice(), groupCount));
  }

  List<InMemoryEventGroup> data() {
    return groups.stream().map(LoggedGroup::data).toList();
  }

  List<InMemoryEventGroup> restore(RestorePoint point) {
    return restore(archive.catalog().to(point));
  }

  static List<InMemoryEventGroup> restore(RollForward steps) {
    var restored =
        Stream.generate(() -> new InMemoryEventGroup(TestEvents.MAX_BATCH_BYTES, () -> 1))
            .limit(steps.positions().size())
            .toList();
    steps.verifyBase(size -> {});
    IntStream.range(0, restored.size())
        .forEach(group -> steps.readPages(group, restored.get(group)::write));
    while (steps.applyNext((group, changes) -> restored.get(group).write(changes), size -> {})) {}
    return restored;
  }

  /** Events that get their timestamps from the writer. */
  static EventRequest.Append append(String id, long from, long to) {
    var events = TestEvents.append(id, from, to).events().stream().map(it -> it.withTimestamp(0));
    return new EventRequest.Append(id, EventRequest.Append.ANY, events.toList());
  }

  /** The events of {@link TestEvents#append}, by their offsets. */
  static List<FeedPage.Entry> orderOf(List<InMemoryEventGroup> groups) {
    return groups.stream()
        .flatMap(it -> TestEvents.entries(it, new Feed(Feed.Kind.EVENTS_BY_TAG, "a")).stream())
        .sorted(Comparator.comparingLong(FeedPage.Entry::offset))
        .toList();
  }

  private <T> List<T> each(IntFunction<T> ofGroup) {
    return IntStream.range(0, groupCount).mapToObj(ofGroup).toList();
  }

  private BatchPosition position(int group, int batch) {
    var known = positions.get(group);
    if (known.isEmpty()) {
      known.add(new BatchPosition(id + group, 0, 0));
    }
    for (var next = known.size() - 1; next < batch; next++) {
      known.add(known.get(next).after(List.of(groups.get(group).log().get(next))));
    }
    return known.get(batch);
  }

  private BatchPosition end(int group) {
    return position(group, groups.get(group).log().size());
  }

  private Backlog.Page page(int group, int after, int maxBytes) {
    var log = groups.get(group).log();
    var end = after;
    for (var size = 0;
        after >= released[group] && end < log.size() && (size == 0 || size < maxBytes);
        end++) {
      size += log.get(end).size();
    }
    return new Backlog.Page(List.copyOf(log.subList(after, end)), position(group, end).digest());
  }

  void dropBacklog() {
    archiver().release(each(this::end));
  }

  /** All keys but the ceiling, which each round may raise. */
  static Mutations content(StoreView view) {
    return keysOf(view, "c");
  }

  private static Mutations keysOf(StoreView view, String withoutKinds) {
    var puts = Mutations.builder();
    view.scan(
        new byte[0],
        new byte[] {-1},
        (key, value) -> withoutKinds.indexOf(key[0]) >= 0 || puts.put(key, value).size() > 0);
    return puts.build();
  }
}
