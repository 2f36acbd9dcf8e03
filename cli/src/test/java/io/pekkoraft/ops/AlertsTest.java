package io.pekkoraft.ops;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.FullTier;
import io.pekkoraft.PeerId;
import io.pekkoraft.Programs;
import io.pekkoraft.admin.RaftEvent.DataLost;
import io.pekkoraft.internal.ops.metrics.ScrapedNode;
import io.pekkoraft.internal.ops.metrics.ScrapedNode.Sample;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the alerting rules in ops/prometheus. */
@FullTier
class AlertsTest {
  static final Path RULES = Path.of("ops/prometheus/alerts.yaml");
  private static final Path TESTS = Path.of("ops/prometheus/alerts-test.yaml");

  private static List<String> find(String regex, Path file) throws IOException {
    return Pattern.compile(regex)
        .matcher(Files.readString(file))
        .results()
        .map(found -> found.group(1))
        .toList();
  }

  private static Process promtool() throws IOException {
    var program = Programs.require("prometheus", "promtool");
    return new ProcessBuilder(program.toString(), "test", "rules", TESTS.toString())
        .redirectErrorStream(true)
        .start();
  }

  @Test
  @DisplayName("each alert fires when it should, and only then")
  void alertsFire() throws Exception {
    assertThat(find("alertname=\"(\\w+)\"", TESTS)).containsAll(find("alert: (\\w+)", RULES));
    var promtool = promtool();
    var output = new String(promtool.getInputStream().readAllBytes(), UTF_8);
    assertThat(promtool.waitFor()).describedAs(output).isZero();
  }

  @Test
  @DisplayName("a node exports every metric of the rules, even if no group has metrics of its own")
  void metricsExist(@TempDir Path directory) throws Exception {
    var used = find("\\b(pekko_raft_[a-z_]+)", RULES);
    assertThat(used).hasSizeGreaterThan(10);
    try (var node = new ScrapedNode(directory, "pekko-raft.metrics.max-groups = 0").runWorkload()) {
      node.publish(new DataLost("kv", PeerId.of("p1"), "a snapshot"));
      node.eventually(
          () -> assertThat(node.samples().stream().map(Sample::name)).containsAll(used));
    }
  }
}
