package io.pekkoraft.ops;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.pekkoraft.FullTier;
import io.pekkoraft.PeerId;
import io.pekkoraft.Term;
import io.pekkoraft.admin.RaftEvent.QuorumLost;
import io.pekkoraft.internal.ops.metrics.ScrapedNode;
import io.pekkoraft.internal.ops.metrics.ScrapedNode.Sample;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.StreamSupport;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Checks the dashboard in ops/grafana without running Grafana. */
@FullTier
class GrafanaTest {
  private static final Pattern METRIC =
      Pattern.compile("\\b(?:pekko|jvm|process|system)_[a-z0-9_]+");
  private static final Pattern LABEL_NAME = Pattern.compile("([a-z]+)=~?\"");
  private static final Pattern BY_CLAUSE = Pattern.compile("\\bby \\(([a-z, ]+)\\)");

  /** The number of columns of a Grafana dashboard. */
  private static final int GRID_COLUMNS = 24;

  @TempDir Path directory;

  private static List<JsonNode> panels() throws Exception {
    var dashboard = new ObjectMapper().readTree(Path.of("ops/grafana/pekko-raft.json").toFile());
    return StreamSupport.stream(dashboard.get("panels").spliterator(), false).toList();
  }

  private static List<String> queries() throws Exception {
    return panels().stream().flatMap(panel -> panel.findValuesAsText("expr").stream()).toList();
  }

  /** The labels of the samples, and those that Prometheus adds. */
  private static Set<String> labels(List<Sample> samples) {
    var labels = new TreeSet<>(Set.of("job", "instance"));
    for (var sample : samples) {
      LABEL_NAME.matcher(sample.labels()).results().forEach(found -> labels.add(found.group(1)));
    }
    return labels;
  }

  @Test
  @DisplayName("a node exports every metric and label that the dashboard uses")
  void metrics() throws Exception {
    try (var node = new ScrapedNode(directory, "").runWorkload()) {
      node.publish(
          new QuorumLost(
              "kv", PeerId.of("p1"), Term.of(1), PeerId.setOf("p2"), Duration.ofSeconds(1)));
      System.gc(); // Metrics of garbage collection exist only after the first collection.
      var used =
          queries().stream()
              .flatMap(query -> METRIC.matcher(query).results().map(found -> found.group()))
              .collect(Collectors.toCollection(TreeSet::new));
      assertThat(used).hasSizeGreaterThan(15);
      node.eventually(() ->
          assertThat(node.samples().stream().map(Sample::name).collect(Collectors.toSet()))
              .containsAll(used));
      var labels = labels(node.samples());
      for (var query : queries()) {
        assertThat(LABEL_NAME.matcher(query).results().map(found -> found.group(1)).toList())
            .describedAs(query)
            .isSubsetOf(labels);
        assertThat(
                BY_CLAUSE
                    .matcher(query)
                    .results()
                    .flatMap(found -> List.of(found.group(1).split(", *")).stream())
                    .toList())
            .describedAs(query)
            .isSubsetOf(labels);
      }
    }
  }

  @Test
  @DisplayName("each panel has an id of its own")
  void distinctIds() throws Exception {
    var ids = new HashSet<Integer>();
    for (var panel : panels()) {
      var title = panel.get("title").textValue();
      assertThat(ids.add(panel.get("id").intValue()))
          .describedAs("the panel %s has an id of its own", title)
          .isTrue();
    }
  }

  @Test
  @DisplayName("each panel has a position of its own within the grid")
  void positions() throws Exception {
    var positions = new HashSet<String>();
    for (var panel : panels()) {
      var title = panel.get("title").textValue();
      assertThat(positions.add(panel.at("/gridPos/x") + "," + panel.at("/gridPos/y")))
          .describedAs("the panel %s has a position of its own", title)
          .isTrue();
      assertThat(panel.at("/gridPos/x").intValue() + panel.at("/gridPos/w").intValue())
          .describedAs("the right edge of the panel %s", title)
          .isLessThanOrEqualTo(GRID_COLUMNS);
    }
  }

  @Test
  @DisplayName("each panel that is not a row has a query")
  void panelsHaveQueries() throws Exception {
    for (var panel : panels()) {
      var title = panel.get("title").textValue();
      if (!panel.get("type").textValue().equals("row")) {
        assertThat(panel.get("targets")).describedAs("the queries of %s", title).isNotEmpty();
      }
    }
  }

  @Test
  @DisplayName("the brackets of each query are balanced")
  void balancedBrackets() throws Exception {
    for (var query : queries()) {
      for (var pair : new String[] {"()", "{}", "[]"}) {
        assertThat(query.chars().filter(c -> c == pair.charAt(0)).count())
            .describedAs(query)
            .isEqualTo(query.chars().filter(c -> c == pair.charAt(1)).count());
      }
    }
  }
}
