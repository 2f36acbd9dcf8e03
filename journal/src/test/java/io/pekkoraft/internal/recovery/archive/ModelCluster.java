package io.pekkoraft.internal.recovery.archive;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.admin.backup.ArchiveStatus;
import io.pekkoraft.admin.backup.BackupException;
import io.pekkoraft.internal.core.common.clock.ClusterClock;
import io.pekkoraft.internal.core.common.clock.LogicalClock;
import io.pekkoraft.internal.core.common.util.BackgroundJob;
import io.pekkoraft.internal.core.common.util.FormatVersions;
import io.pekkoraft.internal.core.common.util.GroupLayout;
import io.pekkoraft.internal.core.common.util.Throttle;
import io.pekkoraft.internal.projection.rules.ProjectionRules;
import io.pekkoraft.internal.recovery.backup.ModelBackup;
import io.pekkoraft.internal.recovery.backup.ScratchArea;
import io.pekkoraft.internal.recovery.backup.StagedGroups;
import io.pekkoraft.internal.recovery.objectstore.ObjectStore;
import io.pekkoraft.internal.store.EventRequest;
import io.pekkoraft.internal.store.EventRequest.Watch;
import io.pekkoraft.internal.store.Feed;
import io.pekkoraft.internal.store.FeedPage;
import io.pekkoraft.internal.store.Offsets;
import io.pekkoraft.internal.store.TestEvents;
import io.pekkoraft.internal.store.replica.BatchPosition;
import io.pekkoraft.internal.store.replica.Fence;
import io.pekkoraft.internal.store.replica.Mutations;
import io.pekkoraft.internal.store.replica.ReadHandle;
import io.pekkoraft.internal.store.replica.RetainedBatches;
import io.pekkoraft.internal.store.schema.InMemoryEventGroup;
import io.pekkoraft.internal.store.writer.HybridClock;
import io.pekkoraft.internal.store.writer.LoggedGroup;
import io.pekkoraft.testkit.SimulatedFiles;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/**
 * A model of a cluster for tests of the archive, which runs on one thread and in virtual time. Its
 * nodes run the production clock, archiver and background tasks, and its event groups run the
 * production writers. The model has no Raft: the test decides which proposals commit and which node
 * leads.
 */
final class ModelCluster {
  static final int GROUPS = 3;

  static final ArchiveSettings SETTINGS =
      new ArchiveSettings(
          "",
          Duration.ofSeconds(1),
          Duration.ofHours(1),
          Duration.ofHours(3),
          Duration.ofHours(2),
          Duration.ofMinutes(5));

  /** So small that most rounds need several pages and segments. */
  private static final int SEGMENT_BYTES = 8 << 10;

  /** The interval of the jobs, because the test says when they run. */
  private static final Duration NEVER = Duration.ofDays(10_000);

  final List<Member> members = new ArrayList<>();

  final Archive archive;

  /** A node reads them at its start. */
  ArchiveSettings settings = SETTINGS;

  Duration eraseWithin = Duration.ofDays(7);

  boolean hasPlainGroups;
  List<String> silentNodes = List.of();
  int format = FormatVersions.SUPPORTED.newest();

  /** The disk of the scratch directory. */
  final SimulatedFiles disk = new SimulatedFiles();

  LongConsumer requireRoom = bytes -> {};
  boolean isConfirmed = true;
  boolean doAllAnswer = true;
  int quorumRequests;

  /** Changes each page of the next cuts, as damage in the store or a fault in the code would. */
  UnaryOperator<Mutations> pages = UnaryOperator.identity();

  /** Runs before the fences are read, which follows the other requests of a round. */
  Runnable beforeFences = () -> {};

  private long id;
  private final World world;
  private final GroupLayout layout;

  /** By their numbers. */
  private final Map<Integer, Group> existing = new TreeMap<>();

  private final class Group {
    final int number;
    final LoggedGroup logged;
    final List<BatchPosition> positions = new ArrayList<>();
    Member leader;

    /** The backlog has the batches after this one. */
    long trimmedTo;

    Group(int number, Function<HybridClock, LoggedGroup> start) {
      this.number = number;
      this.leader = members.get(number % members.size());
      this.logged = start.apply(leader.offsets);
      existing.put(number, this);
    }

    void elect(Member member, int surviving) {
      leader = member;
      logged.elect(member.offsets, surviving);
    }

    /** Commits no more than the condition needs. */
    void commitUntil(BooleanSupplier condition) {
      for (var steps = 0; !condition.getAsBoolean(); steps++) {
        assertThat(steps).isLessThan(10_000);
        if (!logged.commit() && !condition.getAsBoolean()) {
          pass(Duration.ofMillis(50));
        }
      }
    }

    <R> R run(EventRequest<R> request) {
      var result = logged.submit(request);
      commitUntil(result::isDone);
      return result.join();
    }

    BatchPosition position(int batch) {
      if (positions.isEmpty()) {
        positions.add(new BatchPosition(id + number, 0, 0));
      }
      for (var next = positions.size() - 1; next < batch; next++) {
        positions.add(positions.get(next).after(List.of(logged.log().get(next))));
      }
      return positions.get(batch);
    }

    BatchPosition end() {
      return position(logged.log().size());
    }

    RetainedBatches.Page page(BatchPosition start, int maxBytes) {
      var log = logged.log();
      var after = (int) start.batch();
      var end = after;
      for (var size = 0;
          after >= trimmedTo && end < log.size() && (size == 0 || size < maxBytes);
          end++) {
        size += log.get(end).size();
      }
      return new RetainedBatches.Page(List.copyOf(log.subList(after, end)), position(end).digest());
    }
  }

  /** The true time, which a cluster shares with its copies. */
  private static final class World {
    final List<ModelCluster> clusters = new ArrayList<>();
    long micros = TestEvents.START_MICROS;
    int archiverIds;
  }

  ModelCluster(long id, ObjectStore store, int nodes) {
    this(id, store, nodes, GROUPS);
  }

  ModelCluster(long id, ObjectStore store, int nodes, int groupCount) {
    this(id, new Archive(store), new World(), nodes, new GroupLayout(groupCount));
    layout.numbers().forEach(it -> new Group(it, LoggedGroup::new));
  }

  private ModelCluster(long id, Archive archive, World world, int nodes, GroupLayout layout) {
    this.layout = layout;
    this.id = id;
    this.archive = archive;
    this.world = world;
    world.clusters.add(this);
    IntStream.range(0, nodes).forEach(number -> members.add(new Member("n" + number)));
    members.forEach(Member::start);
    exchangeClocks();
  }

  private <T> List<T> each(Function<Group, T> ofGroup) {
    return existing.values().stream().map(ofGroup).toList();
  }

  List<LoggedGroup> groups() {
    return each(it -> it.logged);
  }

  List<Long> trimmedTo() {
    return each(it -> it.trimmedTo);
  }

  /** Gives the groups new ids while the nodes run, as {@code pekko-raft recover} does. */
  void recover() {
    id += 1000;
    existing.values().forEach(group -> group.positions.clear());
  }

  /** A cluster that starts on a copy of the disks. */
  ModelCluster copyAt(String path) {
    var copy = new ModelCluster(id, archive, world, members.size(), layout);
    for (var number = 0; number < members.size(); number++) {
      copy.members.get(number).saved = members.get(number).saved;
      copy.members.get(number).path = path;
      copy.members.get(number).start();
    }
    copy.exchangeClocks();
    for (var group : existing.values()) {
      var copied = copy.new Group(group.number, clock -> new LoggedGroup(group.logged, clock));
      copied.trimmedTo = group.trimmedTo;
    }
    return copy;
  }

  /** A node. Its record of the last segment outlasts its process. */
  final class Member implements ArchivedCluster {
    final String name;
    String path = "/data";
    Optional<ArchiveSettings> ownSettings = Optional.empty();
    String location = "";
    Optional<LastSeenSegment.Saved> saved = Optional.empty();

    /** By how much its wall clock is wrong. */
    Duration shift = Duration.ZERO;

    /** Whether it takes itself for the archiver although it was deposed. */
    boolean believesItLeads;

    Optional<String> writeRefusal;
    ClusterClock clock;
    HybridClock offsets;
    Archiver archiver;
    private BackgroundTasks backgroundTasks;
    private RetrySchedule rounds;
    private RetrySchedule runs;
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
      clock.setSources(others().map(it -> it.name).collect(Collectors.toSet()), true);
      offsets = new HybridClock(new LogicalClock(), clock);
      var environment =
          new Archiver.Environment(clock, nanoTime, () -> "w" + ++world.archiverIds, SEGMENT_BYTES);
      var lastSeen =
          new LastSeenSegment(
              location,
              new LastSeenSegment.Identity(List.of(name), path),
              saved,
              it -> saved = Optional.of(it));
      rounds = new RetrySchedule("segments", NEVER, 1, nanoTime);
      runs = new RetrySchedule("bases", NEVER, 1, nanoTime);
      archiver =
          new Archiver(
              archive,
              this,
              () -> lastSeen,
              settings.interval(),
              environment,
              rounds,
              Runnable::run,
              () -> {},
              new ForeignArchiveGuard(Optional.empty(), it -> writeRefusal = it));
      writeRefusal = Optional.empty();
      archiver.open();
      var throttle = new Throttle(Long.MAX_VALUE, nanoTime);
      backgroundTasks =
          new BackgroundTasks(archive, this, archiver, settings, environment, runs, throttle);
      problem = Optional.empty();
      believesItLeads = false;
    }

    /** Its groups get new writers, without the proposals that were not committed. */
    void restart() {
      start();
      exchangeClocks();
      existing.values().stream().filter(it -> it.leader == this).forEach(it -> it.elect(this, 0));
    }

    void lead(int index, int surviving) {
      existing.get(index).elect(this, surviving);
    }

    private Stream<Member> others() {
      return members.stream().filter(it -> it != this);
    }

    /** Runs rounds until nothing is left. A failure becomes the problem in the status. */
    void rounds() {
      problem = Optional.empty();
      rounds.hurry();
      runDueRounds();
    }

    private void runDueRounds() {
      while (canGoOn(archiver.step())) {}
      note(rounds.failure());
    }

    /** With the rounds that they ask for. If such a round fails, they go on at the next call. */
    void runBackgroundTasks() {
      runs.hurry();
      BackgroundJob.Next next;
      do {
        next = backgroundTasks.step();
        if (next instanceof BackgroundJob.Next.When && !canGoOn(next)) {
          runDueRounds();
        }
      } while (canGoOn(next));
      note(runs.failure());
    }

    private static boolean canGoOn(BackgroundJob.Next next) {
      return next.equals(BackgroundJob.Next.NOW)
          || next instanceof BackgroundJob.Next.When when
              && when.stage().toCompletableFuture().isDone();
    }

    private void note(Optional<Throwable> failure) {
      var error = failure.orElse(null);
      if (error instanceof IllegalStateException) {
        assertThat(error).hasMessageStartingWith("No replica of");
      } else if (error != null
          && !(error instanceof BackupException
              || error instanceof SegmentBuilder.MissingBatch
              || error instanceof SegmentBuilder.Diverged)) {
        throw new AssertionError(error);
      }
      problem = problem.or(() -> failure.map(Throwable::getMessage));
    }

    ArchiveStatus status() {
      return ArchiveHealth.of(
          "",
          archiver,
          this,
          problem,
          settings,
          new ArchiveHealth.Times(
              Instant.ofEpochMilli(clock.baselineMicros() / 1000),
              Duration.of(world.micros - startMicros, ChronoUnit.MICROS)));
    }

    @Override
    public int format() {
      return format;
    }

    @Override
    public ArchivePeriods periods() {
      return ArchivePeriods.of(ownSettings.orElse(settings), eraseWithin);
    }

    @Override
    public boolean isArchiver() {
      return archiver() == this || believesItLeads;
    }

    @Override
    public CompletableFuture<List<ArchiveReport>> reports(boolean isUrgent) {
      return completedFuture(others().flatMap(it -> it.archiver.report().stream()).toList());
    }

    @Override
    public CompletableFuture<List<Survey>> survey() {
      return completedFuture(
          each(it -> new Survey(it.end(), isConfirmed, doAllAnswer, List.of(backlogOf(it)))));
    }

    private BacklogReader backlogOf(Group group) {
      return (after, maxBytes) -> completedFuture(group.page(after, maxBytes));
    }

    @Override
    public CompletableFuture<Long> watermark(long atLeast) {
      quorumRequests++;
      long highest =
          each(it -> it.run(Watch.end(0)).lastOffset()).stream().reduce(atLeast, Math::max);
      var target = Offsets.at(Offsets.microsOf(highest));
      for (var group : existing.values()) {
        while (group.run(Watch.until(0, target)).watermark() < target) {}
      }
      return completedFuture(target);
    }

    @Override
    public CompletableFuture<List<Fence>> fences() {
      quorumRequests++;
      beforeFences.run();
      return completedFuture(
          each(it -> new Fence(0, it.end().batch(), it.end().digest(), List.of())));
    }

    @Override
    public void trimBacklog(List<BatchPosition> archived) {
      for (var group : existing.values()) {
        archived.stream()
            .filter(it -> it.group() == id + group.number)
            .forEach(it -> group.trimmedTo = Math.max(group.trimmedTo, it.batch()));
      }
    }

    @Override
    public boolean hasPlainGroups() {
      return hasPlainGroups;
    }

    @Override
    public boolean mayBeSilent(List<String> nodes) {
      return nodes.stream().anyMatch(silentNodes::contains);
    }

    @Override
    public CompletableFuture<ModelBackup> openCut() {
      quorumRequests++;
      beforeFences.run();
      var groups =
          each(it -> new ModelBackup.Group(it.end(), pages.apply(keysOf(it.logged.data(), ""))));
      var backup = new ModelBackup(now(), groups);
      backup.silentNodes = silentNodes;
      return completedFuture(backup);
    }
  }

  ScratchRestore scratchRestore() {
    return new ScratchRestore(
        new ScratchArea(disk, Path.of("/scratch"), requireRoom), progress -> {});
  }

  /** Runs a restore drill, as the command line does, and returns its failure. */
  Optional<String> drill() {
    return Archive.damageOf(() -> scratchRestore().drill(archive, this::now))
        .map(Throwable::getMessage);
  }

  /** The true time. */
  Instant now() {
    return Instant.EPOCH.plus(world.micros, ChronoUnit.MICROS);
  }

  Member archiver() {
    return existing.get(0).leader;
  }

  /** No round runs meanwhile. */
  void pass(Duration time) {
    world.micros += 1000 * time.toMillis();
    for (var cluster : world.clusters) {
      cluster.exchangeClocks();
      cluster.existing.values().forEach(group -> group.logged.pass(time));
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
    existing.values().forEach(group -> group.elect(group.leader, 0));
  }

  /** Lets time pass, and each node do what is due; the archiver first. */
  void step(Duration time) {
    pass(time);
    archiver().rounds();
    archiver().runBackgroundTasks();
    archiver().others().forEach(Member::rounds);
  }

  /** Takes steps of a minute. */
  void runFor(Duration time) {
    LongStream.range(0, time.toMinutes()).forEach(minute -> step(Duration.ofMinutes(1)));
  }

  /** Takes as many steps as a new archiver, a gap and a base need together. */
  ArchiveStatus work() {
    IntStream.range(0, UploadPlanner.MISSING_BATCH_ROUNDS + 5)
        .forEach(step -> step(SETTINGS.interval()));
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
    return groupOf(request).logged.submit(request);
  }

  /** Commits no more than the request needs. */
  <R> R run(EventRequest<R> request) {
    return groupOf(request).run(request);
  }

  /** Commits the proposals that nothing has waited for. */
  void commitAll() {
    for (var group : groups()) {
      while (group.commit()) {}
    }
  }

  private Group groupOf(EventRequest<?> request) {
    return existing.get(layout.numberOfSlice(request.slice()));
  }

  List<InMemoryEventGroup> data() {
    return groups().stream().map(LoggedGroup::data).toList();
  }

  List<InMemoryEventGroup> restore(RestorePoint point) {
    return restore(archive.planner().to(point));
  }

  static List<InMemoryEventGroup> restore(RollForward steps) {
    var restored = restoreBase(steps);
    while (steps.applyNext((group, changes) -> restored.get(group).write(changes), size -> {})) {}
    return restored;
  }

  static List<InMemoryEventGroup> restoreBase(RollForward steps) {
    var restored =
        Stream.generate(() ->
                new InMemoryEventGroup(
                    ProjectionRules.DECIDER, TestEvents.MAX_BATCH_BYTES, () -> 1))
            .limit(steps.groups())
            .toList();
    for (var index = 0; index < steps.groups(); index++) {
      var group = index;
      steps.readBase(base ->
          StagedGroups.readPages(
              base,
              group,
              new SimulatedFiles(),
              Path.of("/restore"),
              restored.get(group)::write,
              size -> {}));
    }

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

  void dropBacklog() {
    existing.values().forEach(group -> group.trimmedTo = group.end().batch());
  }

  /** All keys but the ceiling, which each round may raise. */
  static Mutations content(ReadHandle handle) {
    return keysOf(handle, "c");
  }

  private static Mutations keysOf(ReadHandle handle, String withoutKinds) {
    var puts = Mutations.builder();
    handle.scan(
        new byte[0],
        new byte[] {-1},
        (key, value) -> withoutKinds.indexOf(key[0]) >= 0 || puts.put(key, value).size() > 0);
    return puts.build();
  }
}
