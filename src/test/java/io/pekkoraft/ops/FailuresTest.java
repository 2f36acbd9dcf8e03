package io.pekkoraft.ops;

import static java.util.stream.Collectors.toSet;
import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.Diagnostic;
import io.pekkoraft.GroupId;
import io.pekkoraft.LogIndex;
import io.pekkoraft.LogPosition;
import io.pekkoraft.PeerId;
import io.pekkoraft.RaftStatus.FollowerStatus;
import io.pekkoraft.Term;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/**
 * Checks that docs/operations/failures.md matches the code's messages and the alerts of
 * ops/prometheus.
 */
class FailuresTest {
  private static final Pattern CODE_SPAN = Pattern.compile("`([^`]+)`");
  private static final Pattern HEADER = Pattern.compile("\\|[^|]*`/health/ready`");
  private static final Pattern ALERT = Pattern.compile("alert: (\\w+)");
  private static final String WILDCARD = "…";
  private static final Duration SECOND = Duration.ofSeconds(1);
  private static final PeerId OTHER_PEER = PeerId.of("p2");
  private static final LogPosition POSITION = new LogPosition(Term.of(2), LogIndex.of(9));

  /** One example of each kind of diagnostic. */
  private static final List<Diagnostic> DIAGNOSTICS =
      List.of(
          new Diagnostic.Quiescent(),
          new Diagnostic.Down(Optional.empty()),
          new Diagnostic.Unresponsive(SECOND),
          new Diagnostic.Recovering(SECOND),
          new Diagnostic.GroupProblem("belongs to no group and waits until a group adds it"),
          new Diagnostic.OtherGroupDetected(OTHER_PEER, GroupId.of(7)),
          new Diagnostic.NotAMember(),
          new Diagnostic.IncarnationMismatch(),
          new Diagnostic.DiskStalled(SECOND),
          new Diagnostic.DataLost("a snapshot"),
          new Diagnostic.MemoryFull(8, 8),
          new Diagnostic.PreparingToStop(),
          new Diagnostic.ApplyFailing(LogIndex.of(9), "StackOverflowError", SECOND),
          new Diagnostic.SnapshotFailed("no space"),
          new Diagnostic.ApplyingBacklog(9),
          new Diagnostic.NoLeader(SECOND),
          new Diagnostic.ElectionUndecided(PeerId.setOf("p2")),
          new Diagnostic.ReceivingSnapshot(POSITION),
          new Diagnostic.NoQuorum(new TreeMap<>(Map.of(OTHER_PEER, SECOND))),
          new Diagnostic.NothingCommitted(),
          new Diagnostic.TooManyPending(9),
          new Diagnostic.StateDiverged(OTHER_PEER, LogIndex.ZERO, LogIndex.of(9)),
          new Diagnostic.TransferringLeadership(OTHER_PEER),
          new Diagnostic.ChangingMembership(PeerId.setOf("p1"), PeerId.setOf("p2")),
          new Diagnostic.FollowerSilent(OTHER_PEER, SECOND),
          new Diagnostic.FollowerLagging(OTHER_PEER, 9, FollowerStatus.State.PROBE),
          new Diagnostic.SendingSnapshot(OTHER_PEER, 9));

  /** Obstacles that end by themselves, so that failures.md need not list them. */
  private static final Set<Class<?>> TRANSIENT =
      Set.of(
          Diagnostic.Recovering.class,
          Diagnostic.NothingCommitted.class,
          Diagnostic.TransferringLeadership.class);

  /**
   * The messages and alerts that failures.md lists. They are in the first column of each table
   * whose first header cell names {@code /health/ready}.
   */
  private static List<String> listedMessagesAndAlerts() throws IOException {
    var page = Files.readString(Path.of("docs/operations/failures.md"));
    return Stream.of(page.split("\n\n"))
        .filter(table -> HEADER.matcher(table).lookingAt())
        .flatMap(table -> table.lines().skip(2))
        .map(line -> line.split(" \\| ")[0])
        .flatMap(cell -> CODE_SPAN.matcher(cell).results().map(found -> found.group(1)))
        .toList();
  }

  private static Pattern pattern(String message) {
    return Pattern.compile(
        Arrays.stream(message.split(WILDCARD, -1))
            .map(Pattern::quote)
            .collect(Collectors.joining(".*")));
  }

  /** The main sources, with split string literals joined. */
  private static String sources() throws IOException {
    try (Stream<Path> files = Files.walk(Path.of("src/main/java"))) {
      var all = new StringBuilder();
      for (var file : files.filter(path -> path.toString().endsWith(".java")).toList()) {
        all.append(Files.readString(file).replaceAll("\"\\s*\\+\\s*\"", ""));
      }
      return all.toString();
    }
  }

  private static Set<String> alerts() throws IOException {
    return ALERT
        .matcher(Files.readString(AlertsTest.RULES))
        .results()
        .map(found -> found.group(1))
        .collect(toSet());
  }

  @Test
  @DisplayName("failures.md lists every alert of ops/prometheus")
  void alertsAreListed() throws IOException {
    assertThat(alerts()).isNotEmpty();
    assertThat(listedMessagesAndAlerts()).containsAll(alerts());
  }

  @Test
  @DisplayName("each message that failures.md quotes occurs in the main sources")
  void messagesExist() throws IOException {
    var alerts = alerts();
    var sources = sources();
    assertThat(listedMessagesAndAlerts())
        .filteredOn(message -> !alerts.contains(message))
        .hasSizeGreaterThan(30)
        .flatMap(message -> List.of(message.split("[" + WILDCARD + "\\[\\]]")))
        .allSatisfy(part -> assertThat(sources).contains(part.strip()));
  }

  @Test
  @DisplayName("the examples in this test include every kind of diagnostic")
  void examplesAreComplete() {
    assertThat(DIAGNOSTICS.stream().map(Object::getClass).collect(toSet()))
        .isEqualTo(Set.of(Diagnostic.class.getPermittedSubclasses()));
  }

  @Test
  @DisplayName("failures.md lists every obstacle that does not end by itself")
  void obstaclesAreListed() throws IOException {
    var patterns = listedMessagesAndAlerts().stream().map(FailuresTest::pattern).toList();
    assertThat(DIAGNOSTICS)
        .filteredOn(each -> each.isObstacle() && !TRANSIENT.contains(each.getClass()))
        .allSatisfy(
            each ->
                assertThat(patterns)
                    .anyMatch(pattern -> pattern.matcher(each.description()).find()));
  }
}
