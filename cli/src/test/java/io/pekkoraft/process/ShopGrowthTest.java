package io.pekkoraft.process;

import static io.pekkoraft.Futures.awaitValue;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.pekkoraft.TestMatrix;
import io.pekkoraft.store.javadsl.RaftStore;
import io.pekkoraft.tool.cli.Shell;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.function.ToLongFunction;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.assertj.core.api.SoftAssertions;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIf;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import shop.BulkShop;

/**
 * Tests with real processes how an event store with one Raft group behaves as it grows, while a
 * projection and the archive (the continuous backup) are running; afterwards, a node loses its
 * disk, and a standby cluster with two groups replaces the cluster. The test methods are the steps
 * of one scenario, but an exceeded memory or time limit fails only the method that checks it. For
 * the long run, use {@code -Dprocess.gigabytes=5 -Dprocess.assert-times=true}; see {@link
 * StoreSize}.
 *
 * <p>The report corrects the measured event rate by the processor time that Pekko's own threads
 * need for each event, because that time reflects the drifting speed of the machine and the
 * progress of the JIT compilers.
 */
@Processes
@EnabledOnOs(OS.LINUX)
class ShopGrowthTest {
  private static final StoreSize SIZE = StoreSize.requested();
  private static final int STEPS = SIZE.isLarge() ? 20 : 10;
  private static final int FIFTH = STEPS / 5;

  /** Of memory and restart time, from a fifth of the size to the full size. */
  private static final double MAX_GROWTH = 1.5;

  private static final String GROUP = "--group=" + RaftStore.groupName(0);

  private final List<Sample> samples = new ArrayList<>();
  private final List<Restart> restarts = new ArrayList<>();
  private ShopCluster cluster;
  private Deliveries deliveries;
  private Disaster archive;
  private StandbyNodes standby;
  private Effort atLastStep;

  @BeforeAll
  void start() throws Exception {
    Jvm.archiveClasses();
    // docs/operations/deployment.md advises this variable.
    var host = new Host(Host.LOOPBACK.ip(), List.of("env", "MALLOC_ARENA_MAX=2"));
    cluster = new ShopCluster("growth", BulkShop.class, 1, number -> host);
    archive = new Disaster(cluster);
    deliveries = new Deliveries(cluster, archive, SIZE);
    assertThat(freeBytes())
        .as("the free bytes in %s", cluster.directory())
        .isGreaterThan(SIZE.neededDiskBytes());

    cluster.set("shop.note-bytes = " + SIZE.noteBytes());
    cluster.set("pekko.cluster.sharding.rebalance-interval = 1h"); // A rebalance drops requests.
    cluster.set("pekko-raft.archive.interval = 1s");
    if (SIZE.isLarge()) {
      configureForLargeStore();
    } else {
      cluster.set("pekko-raft { snapshots.keep-size = 1 MiB, event-store.copy-rate = 2 MiB }");
    }
    atLastStep = Effort.soFar();
    cluster.start(1, 2, 3);
    endStep("start");
  }

  private void configureForLargeStore() {
    cluster.set("pekko-raft { event-store.copy-rate = 1 GiB, proposals.max-command-size = 1 MiB }");
    // A downed node would end the run, and all nodes wait for the same busy disk.
    cluster.set("pekko-raft { downing.lease = 30s, leadership.disk-timeout = 30s }");
    // Each sample pauses the nodes for a full collection, and a base begins again after an
    // election.
    cluster.set(
        "pekko-raft { heartbeat-interval = 100ms, election-timeout { min = 1s, max = 2s } }");
    cluster.set("pekko-raft.node.unreachable-after = 3s");
    for (var node : cluster.nodes(1, 2, 3)) {
      // The whole heap is resident from the start, so that only other memory can grow.
      List.of("-Xms1g", "-Xmx1g", "-Xmn512m", "-XX:+AlwaysPreTouch").forEach(node::addJvmOption);
      node.addJvmOption("-XX:TieredStopAtLevel=4");
    }
  }

  @AfterAll
  void stop() {
    Optional.ofNullable(standby).ifPresent(StandbyNodes::close);
    cluster.close();
    deliveries.close();
  }

  @Test
  @Order(1)
  @DisplayName("each node's disk gets the full size")
  void grow() throws Exception {
    samples.add(sample());
    growTo(FIFTH);
    if (SIZE.isLarge()) {
      restarts.add(restart());
    }
    growTo(STEPS);
    if (SIZE.isLarge()) {
      restarts.add(restart());
      reportSlowdown(
          new Stretch(samples.subList(1, FIFTH)),
          new Stretch(samples.subList(STEPS - FIFTH, STEPS + 1)));
    }
    for (var node : cluster.nodes(1, 2, 3)) {
      growToFullSize(node);
    }
  }

  /** Compacted events are smaller than estimated, so the size may take up to a tenth more. */
  private void growToFullSize(ShopNode node) throws Exception {
    Callable<Long> size = () -> Footprint.sizeOf(node.dataDir().toFile());
    if (size.call() < SIZE.bytes()) {
      deliveries.limit(SIZE.events() * 11 / 10);
      deliveries.start(Deliveries.CLIENTS, Duration.ZERO);
      deliveries.await(size, bytes -> bytes >= SIZE.bytes());
      deliveries.stop();
    }
  }

  private void growTo(int lastStep) throws Exception {
    deliveries.start(Deliveries.CLIENTS, Duration.ZERO);
    for (var step = samples.size(); step <= lastStep; step++) {
      var events = SIZE.events() * step / STEPS;
      // The load goes on during a sample.
      deliveries.limit(SIZE.events() * Math.min(step + 1, lastStep) / STEPS);
      deliveries.await(deliveries::stored, stored -> stored >= events);
      samples.add(sample());
      var stretch = new Stretch(samples.subList(step - 1, step + 1));
      cluster.report(
          "%s; %s; the archive is %.0f s behind", stretch, samples.get(step), archive.age());
    }
    deliveries.stop();
    endStep("fill to " + 100 * lastStep / STEPS + " %");
  }

  /**
   * @param seconds from the start of the process until it serves
   */
  private record Restart(double seconds, Footprint footprint) {}

  private Restart restart() throws Exception {
    awaitQuiet();
    var node = follower();
    node.kill();
    cluster.start(node.number());
    var restart = new Restart(endStep("restart").seconds(), Footprint.of(cluster, node));
    cluster.report("after the restart of %s: %s", node, sample());
    return restart;
  }

  /** Waits up to ten minutes for compactions to finish, because they would delay a start. */
  private void awaitQuiet() throws Exception {
    Effort effort;
    do {
      var before = Effort.soFar();
      cluster.runFor(Duration.ofSeconds(3));
      effort = Effort.since(before);
    } while (effort.processorSeconds() > 0.7 * effort.seconds()
        && Effort.since(atLastStep).seconds() < 600);
    endStep("background work");
  }

  @Test
  @Order(2)
  @DisplayName("heap, resident memory and open files level off while the store grows")
  void levelOff() {
    requireLevel("live heap, MiB", Footprint::heapMib, 16);
    requireLevel("open files except tables", Footprint::otherFiles, 16);
    if (SIZE.fillsCacheEarly()) {
      requireLevel("resident memory, MiB", Footprint::residentMib, 64);
    }
  }

  @Test
  @Order(3)
  @EnabledIf("isLarge")
  @DisplayName("memory and restart time are those of a fifth of the size, within a half")
  void independentOfSize() {
    var softly = new SoftAssertions();
    compareMemory(softly, "live heap, MiB", Footprint::heapMib);
    compareMemory(softly, "resident memory, MiB", Footprint::residentMib);
    if (Boolean.getBoolean("process.assert-times")) {
      compare(softly, "restart, s", restarts.get(0).seconds(), restarts.get(1).seconds());
    }
    softly.assertAll();
  }

  static boolean isLarge() {
    return SIZE.isLarge();
  }

  private void compareMemory(SoftAssertions softly, String name, ToLongFunction<Footprint> value) {
    compare(softly, "under load, " + name, meanUpTo(FIFTH, value), meanUpTo(STEPS, value));
    compare(
        softly,
        "after a restart, " + name,
        value.applyAsLong(restarts.get(0).footprint()),
        value.applyAsLong(restarts.get(1).footprint()));
  }

  /** Of all nodes in three samples, since a single one depends on the writes in flight. */
  private double meanUpTo(int step, ToLongFunction<Footprint> value) {
    return samples.subList(step - 2, step + 1).stream()
        .flatMap(sample -> sample.nodes().stream())
        .mapToLong(value)
        .average()
        .orElseThrow();
  }

  private void compare(SoftAssertions softly, String name, double atFifth, double atFull) {
    cluster.report("%s: %.1f at a fifth, %.1f at the full size", name, atFifth, atFull);
    softly.assertThat(atFull).as(name).isLessThanOrEqualTo(MAX_GROWTH * atFifth);
  }

  @Test
  @Order(4)
  @EnabledIf("isLarge")
  @DisplayName("a base of the full store passes its restore drill")
  void base() throws Exception {
    var first = cluster.poll(this::lastBackup, JsonNode::isObject);
    cluster.poll(() -> leader().ctl("request-base"), it -> it.exitCode() == 0);
    awaitValue(
        Duration.ofMinutes(4 + SIZE.bytes() / 500_000_000), // A base shows no progress.
        () -> {
          cluster.runFor(SIZE.pollInterval());
          cluster.reportProgress(
              "no new base yet; the archive has %d MB", megabytesIn(Path.of(archive.location())));
          return lastBackup();
        },
        it -> it.isObject() && !it.equals(first));
    Shell.run("backup", "verify", "--restore", archive.location()).exits(0);
    endStep("base and drill");
  }

  private JsonNode lastBackup() throws Exception {
    return cluster.admin("/raft/cluster").json().path("lastBackup");
  }

  @Test
  @Order(5)
  @DisplayName(
      "a node that loses its disk under load is refilled although the leader is killed meanwhile,"
          + " and stocks and view are exact")
  void refill() throws Exception {
    startLightLoad();
    var emptied = follower();
    emptied.wipe();
    cluster.poll(
        () -> leader().ctl("snapshot", cluster.peerOf(leader()), GROUP), it -> it.exitCode() == 0);
    emptied.launch();
    deliveries.await(() -> copiedPercent(emptied), percent -> percent >= 30);
    endStep("start with an empty disk, and refill to " + copiedPercent(emptied) + " %");

    // Until the leader is back, the group has no quorum, and the members may down themselves.
    cluster.nodes(1, 2, 3).forEach(ShopNode::supervise);
    var leader = leader();
    leader.kill();
    leader.launch();
    cluster.start(
        IntStream.of(1, 2, 3).filter(number -> cluster.node(number) != emptied).toArray());
    endStep("kill and restart of the leader, and refill to " + copiedPercent(emptied) + " %");
    deliveries.await(
        () ->
            emptied.admin("/health/ready").isOk() && isVoter(emptied)
                ? "voter"
                : copiedPercent(emptied) + " %",
        "voter"::equals);
    cluster.start(1, 2, 3);
    cluster.nodes(1, 2, 3).forEach(ShopNode::forbidExit);
    endStep("rest of the refill");

    // The leader answers recoveries and queries, so the audit reads the copy.
    deliveries.await(
        () ->
            leader() == emptied
                || leader().ctl("transfer", cluster.peerOf(emptied), GROUP).exitCode() == 0,
        Boolean::booleanValue);
    writeAndAudit();
  }

  @Test
  @Order(6)
  @DisplayName("a standby with two groups catches up while writes go on")
  void follow() throws Exception {
    startLightLoad();
    standby = new StandbyNodes(cluster, archive.location(), /* groups= */ 2);
    deliveries.await(standby::progress, StandbyNodes.CAUGHT_UP::equals);
    endStep("loading of the standby");
    writeAndAudit();
  }

  @Test
  @Order(7)
  @DisplayName("after `ctl close`, the promoted standby has the same events, stocks and view")
  void promote() throws Exception {
    var events = deliveries.auditEvents(cluster.node(1));
    endStep("audit of all events");
    if (SIZE.isLarge()) {
      stopAll();
      startAllAndWrite();
      endStep("restart of all nodes");
    }

    cluster.poll(() -> cluster.node(1).ctl("close"), it -> it.exitCode() == 0);
    stopAll();
    standby.promote();
    cluster.report("the standby is promoted after %s", Effort.since(atLastStep));
    for (var node : cluster.nodes(1, 2, 3)) {
      Files.move(node.dataDir(), node.dataDir().resolveSibling("former-" + node));
      Files.move(standby.directoryOf(node), node.dataDir());
      node.addJvmOption("-D" + TestMatrix.GROUPS + "=2");
    }
    archive.archiveElsewhere();
    startAllAndWrite();
    endStep("promotion, and start of all nodes");

    deliveries.audit();
    assertThat(deliveries.auditEvents(cluster.node(1)))
        .as("the hash of all events")
        .isEqualTo(events);
    for (var node : cluster.nodes(1, 2, 3)) {
      var handled = cluster.poll(() -> node.get("/handled"), ShopNode.Response::isOk);
      assertThat(handled.body()).as("the events that the promoted view lacked").isEqualTo("0");
    }
    endStep("audit of stocks, view and all events");

    startLightLoad();
    writeAndAudit();
  }

  private void stopAll() {
    cluster.signal("TERM", 1, 2, 3);
    cluster.nodes(1, 2, 3).forEach(ShopNode::awaitExit);
    cluster.report("all nodes have stopped after %s", Effort.since(atLastStep));
  }

  private void startAllAndWrite() throws Exception {
    for (var node : cluster.nodes(1, 2, 3)) {
      node.launch();
    }
    cluster.poll(() -> cluster.node(1).post("/first-write", ""), ShopNode.Response::isOk);
    cluster.report("the first write is acknowledged after %s", Effort.since(atLastStep));
    cluster.start(1, 2, 3);
  }

  @Test
  @Order(8)
  @DisplayName("a pass of the scrub finds the promoted replicas sound")
  void scrub() throws Exception {
    var node = cluster.node(1);
    deliveries.await(
        () ->
            node.get("/scrub").body().equals("true")
                ? "complete"
                : metric(node, "scrub_size") + " bytes",
        "complete"::equals);
    endStep("scrub of " + node);
    requireNoDamage();
  }

  private void startLightLoad() throws Exception {
    deliveries.stop();
    deliveries.limit(Long.MAX_VALUE);
    deliveries.start(1, Duration.ofMillis(SIZE.hasLargeEvents() ? 1000 : 500));
  }

  private void writeAndAudit() throws Exception {
    var before = deliveries.stored();
    deliveries.await(deliveries::stored, stored -> stored > before);
    deliveries.audit();
    requireNoDamage();
    endStep("audit of stocks and view");
  }

  /** The nodes would repair a wrong copy, and so hide it from an audit. */
  private void requireNoDamage() throws Exception {
    for (var node : cluster.nodes(1, 2, 3)) {
      assertThat(metric(node, "scrub_findings")).as("the findings of %s", node).isZero();
    }
  }

  private long metric(ShopNode node, String prefix) throws Exception {
    var line = Pattern.compile("(?m)^pekko_raft_" + prefix + "\\S* (\\S+)");
    var value =
        cluster.poll(
            () -> line.matcher(node.admin("/metrics").body()).results().findFirst(),
            Optional::isPresent);
    return (long) Double.parseDouble(value.orElseThrow().group(1));
  }

  /** Prints and returns the effort since the last step. */
  private Effort endStep(String name) throws IOException {
    var effort = Effort.since(atLastStep);
    cluster.report(
        "STEP %s: %s; %d events, nodes %s MB, archive %d MB, free %d MB",
        name,
        effort,
        deliveries.stored(),
        cluster.nodes(1, 2, 3).stream().map(node -> megabytesIn(node.dataDir())).toList(),
        megabytesIn(Path.of(archive.location())),
        freeBytes() / 1_000_000);
    atLastStep = Effort.soFar();
    return effort;
  }

  private static long megabytesIn(Path directory) {
    return Footprint.sizeOf(directory.toFile()) / 1_000_000;
  }

  private long freeBytes() throws IOException {
    return Files.getFileStore(cluster.directory()).getUsableSpace();
  }

  private ShopNode follower() throws Exception {
    return cluster.node(leader() == cluster.node(3) ? 2 : 3);
  }

  private static int copiedPercent(ShopNode node) throws InterruptedException {
    var response = node.get("/copied-percent");
    return response.isOk() ? Integer.parseInt(response.body()) : 0;
  }

  private boolean isVoter(ShopNode node) throws Exception {
    var status = cluster.admin("/raft/status?group=" + RaftStore.groupName(0)).json();
    return status.at("/configuration/voters").toString().contains('"' + cluster.peerOf(node) + '"');
  }

  private ShopNode leader() throws Exception {
    return cluster.leaderOf(RaftStore.groupName(0));
  }

  private record Sample(long nanoTime, long events, List<Footprint> nodes) {
    @Override
    public String toString() {
      return "heap %s MiB, resident %s MiB, cache %s MiB, open tables %s, other files %s"
          .formatted(
              each(Footprint::heapMib),
              each(Footprint::residentMib),
              each(Footprint::cacheMib),
              each(Footprint::tables),
              each(Footprint::otherFiles));
    }

    private List<Long> each(ToLongFunction<Footprint> value) {
      return nodes.stream().map(value::applyAsLong).toList();
    }
  }

  private Sample sample() throws Exception {
    var nodes = new ArrayList<Footprint>();
    for (var node : cluster.nodes(1, 2, 3)) {
      nodes.add(Footprint.of(cluster, node));
    }
    return new Sample(System.nanoTime(), deliveries.stored(), nodes);
  }

  /** The time between consecutive samples. */
  private record Stretch(List<Sample> samples) {
    private Sample last() {
      return samples.get(samples.size() - 1);
    }

    private double events() {
      return Math.max(1, last().events() - samples.get(0).events());
    }

    double perSecond() {
      return 1e9 * events() / (last().nanoTime() - samples.get(0).nanoTime());
    }

    /** The processor time for an event on all nodes, in threads whose names begin thus. */
    double micros(String prefix) {
      var nanos = 0L;
      for (var i = 1; i < samples.size(); i++) {
        for (var node = 0; node < last().nodes().size(); node++) {
          nanos +=
              samples
                  .get(i)
                  .nodes()
                  .get(node)
                  .nanosSince(samples.get(i - 1).nodes().get(node), prefix);
        }
      }
      return nanos / 1e3 / events();
    }

    double pekkoMicros() {
      return micros("shop-pekko.");
    }

    @Override
    public String toString() {
      return ("events %d to %d: %.0f events/s in %.0f writes/s; an event takes %.0f us, of which"
              + " Pekko's threads %.0f, flushes and compactions %.0f, compilers %.0f")
          .formatted(
              samples.get(0).events(),
              last().events(),
              perSecond(),
              perSecond() / Deliveries.EVENTS_PER_WRITE,
              micros(""),
              pekkoMicros(),
              micros("rocksdb"),
              micros("C1 ") + micros("C2 "));
    }
  }

  private void reportSlowdown(Stretch early, Stretch late) {
    var drift = late.pekkoMicros() / early.pekkoMicros();
    cluster.report("early: %s", early);
    cluster.report("late: %s", late);
    cluster.report(
        "late divided by early: rate %.2f, processor time %.2f, that of Pekko's threads %.2f."
            + " Corrected by the last: rate %.2f, processor time %.2f. %d writes had no answer",
        late.perSecond() / early.perSecond(),
        late.micros("") / early.micros(""),
        drift,
        late.perSecond() / early.perSecond() * drift,
        late.micros("") / early.micros("") / drift,
        deliveries.unanswered());
  }

  /**
   * On each node, the lowest of the last quarter may exceed the first half's highest by a slack.
   */
  private void requireLevel(String name, ToLongFunction<Footprint> value, long slack) {
    for (var node = 0; node < 3; node++) {
      var index = node;
      var series =
          samples.stream().map(sample -> value.applyAsLong(sample.nodes().get(index))).toList();
      assertThat(Collections.min(series.subList(STEPS - STEPS / 4 + 1, STEPS + 1)))
          .as("%s of n%d: %s", name, node + 1, series)
          .isLessThanOrEqualTo(Collections.max(series.subList(0, STEPS / 2 + 1)) + slack);
    }
  }
}
