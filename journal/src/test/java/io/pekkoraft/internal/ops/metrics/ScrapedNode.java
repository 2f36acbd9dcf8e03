package io.pekkoraft.internal.ops.metrics;

import static io.pekkoraft.Futures.await;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.pekkoraft.CborSerializable;
import io.pekkoraft.Command;
import io.pekkoraft.CommandHandler;
import io.pekkoraft.PeerId;
import io.pekkoraft.SumMachine;
import io.pekkoraft.admin.ProjectionStatus;
import io.pekkoraft.admin.RaftEvent;
import io.pekkoraft.internal.core.group.EntityTraffic;
import io.pekkoraft.javadsl.RaftGroup;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.regex.Pattern;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.typed.eventstream.EventStream;

/**
 * A test node that runs a group on the embedded journal, and returns its metrics as Prometheus
 * would scrape them.
 */
public final class ScrapedNode implements AutoCloseable {
  /** The number of commands, and also the number of reads, in {@link #runWorkload}. */
  static final int REQUESTS = 10;

  /** The size of the value that each command of {@link #runWorkload} writes. */
  static final int VALUE_BYTES = 100;

  private static final Pattern SAMPLE =
      Pattern.compile("(?m)^([a-zA-Z_:][a-zA-Z0-9_:]*)(\\{[^}]*})? (\\S+)$");

  private final ActorTestKit kit;
  private final RaftGroup group;

  record Write(String value) implements Command<Long>, CborSerializable {}

  /** Sums the lengths of the values. */
  private static final class Lengths extends SumMachine {
    @Override
    public CommandHandler<Long> commandHandler() {
      return newCommandHandlerBuilder()
          .onCommand(
              Write.class,
              (sum, write) -> Effect().persist(sum + write.value().length()).thenReply(sum))
          .build();
    }
  }

  /** One sample in the format of Prometheus. */
  public record Sample(String name, String labels, double value) {}

  /**
   * Starts a node with the group {@code kv}.
   *
   * @param directory the parent of the node's data directory
   * @param settings further settings, in HOCON
   */
  public ScrapedNode(Path directory, String settings) {
    kit = ActorTestKit.create(config(directory, settings));
    group = spawn("kv");
  }

  private static Config config(Path directory, String settings) {
    return ConfigFactory.parseString(
            """
            pekko-raft.data-dir = "%s"
            pekko-raft.monitoring.metrics = micrometer
            pekko-raft.limits-for-tests.metrics.interval = 100ms
            # Long timeouts make elections rare on a busy machine.
            pekko-raft.election-timeout { min = 1s, max = 2s }
            %s
            """
                .formatted(directory.resolve("data"), settings))
        .withFallback(ConfigFactory.load());
  }

  RaftGroup spawn(String name) {
    return RaftGroup.spawn(kit.system(), name, PeerId.setOf("p1", "p2", "p3"), Lengths::new);
  }

  ActorTestKit kit() {
    return kit;
  }

  /**
   * Runs commands, reads, snapshots and a refused leadership transfer, so that meters have values.
   */
  public ScrapedNode runWorkload() throws Exception {
    for (var i = 0; i < REQUESTS; i++) {
      await(group.propose(new Write("x".repeat(VALUE_BYTES))));
      await(group.read(new SumMachine.Get()));
    }
    EntityTraffic.get(kit.system()).of("Cart").completed(System.nanoTime(), false);
    var view = Optional.of(new ProjectionStatus.ViewSize(1, 100, List.of(), List.of(), List.of()));
    var carts =
        new ProjectionStatus(
            "carts",
            ProjectionStatus.State.RUNNING,
            view,
            List.of(),
            0,
            new TreeMap<>(),
            Optional.empty(),
            ProjectionStatus.Gap.NONE,
            Optional.empty());
    new ProjectionGauges(MeterRegistration.get(kit.system()).registry()).update(List.of(carts));
    for (var peer : group.admin().peers()) {
      await(group.admin().takeSnapshot(peer, Duration.ofSeconds(10)));
    }
    await(group.admin().transferLeadership(PeerId.of("unknown")).handle((to, refused) -> refused));
    return this;
  }

  /** The current metrics, in Prometheus's text format. */
  public String text() {
    return PrometheusExposition.of(kit.system()).orElseThrow();
  }

  public List<Sample> samples() {
    return SAMPLE
        .matcher(text())
        .results()
        .map(found ->
            new Sample(
                found.group(1),
                Optional.ofNullable(found.group(2)).orElse(""),
                Double.parseDouble(found.group(3))))
        .toList();
  }

  /** Publishes an event as a peer does. */
  public void publish(RaftEvent event) {
    kit.system().eventStream().tell(new EventStream.Publish<>(event));
  }

  public void eventually(Runnable assertion) {
    kit.createTestProbe()
        .awaitAssert(
            Duration.ofSeconds(20),
            () -> {
              assertion.run();
              return null;
            });
  }

  /** The sum of the samples with this name whose labels contain the text {@code label}. */
  double sum(String name, String label) {
    return samples().stream()
        .filter(sample -> sample.name().equals(name) && sample.labels().contains(label))
        .mapToDouble(Sample::value)
        .sum();
  }

  @Override
  public void close() {
    kit.shutdownTestKit();
  }
}
