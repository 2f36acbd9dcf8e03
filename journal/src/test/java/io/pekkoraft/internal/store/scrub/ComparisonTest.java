package io.pekkoraft.internal.store.scrub;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.GoldenFile;
import io.pekkoraft.PeerId;
import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.store.replica.PinnedHandle;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ComparisonTest {

  @ParameterizedTest
  @DisplayName(
      "only a majority of all replicas decides about the replica with the digest a, and a copy, in"
          + " upper case, has no vote")
  @CsvSource({
    "a,1,SOUND",
    "aab,3,SOUND",
    "aa,3,SOUND",
    "a,3,UNKNOWN",
    "abb,3,OUTVOTED",
    "ab,2,DISPUTED",
    "ab,3,DISPUTED",
    "abc,3,DISPUTED",
    "aabb,4,DISPUTED",
    "abb,5,DISPUTED",
    "aAb,3,DISPUTED",
    "aBB,3,DISPUTED",
    "Abb,3,OUTVOTED",
    "Aaa,3,SOUND",
    "AAA,3,SOUND",
    "aA,3,UNKNOWN",
    "Aaaab,5,SOUND",
    "abbBB,5,DISPUTED"
  })
  void majority(String answers, int replicas, ComparisonResult expected) {
    var all =
        answers
            .chars()
            .mapToObj(it ->
                new ComparisonResult.Answer<>(
                    (char) Character.toLowerCase(it), Character.isUpperCase(it)))
            .toList();

    assertThat(ComparisonResult.of('a', all, replicas)).isEqualTo(expected);
  }

  @Test
  @DisplayName("a copy and its source do not outvote the third replica")
  void copyAndSource() {
    majority("abB", 3, ComparisonResult.DISPUTED);
  }

  @Test
  @DisplayName("a span is first read by just a majority: the newest replicas that have a vote")
  void askedFirst() {
    var pins =
        Map.of(
            PeerId.of("copy"), new ReplicaComparison.Pinned(1, 1, 9, true),
            PeerId.of("new"), new ReplicaComparison.Pinned(1, 1, 8, false),
            PeerId.of("older"), new ReplicaComparison.Pinned(1, 1, 7, false),
            PeerId.of("oldest"), new ReplicaComparison.Pinned(1, 1, 6, false));

    assertThat(SpanComparison.askedFirst(pins, 5, /* isOwnCopy= */ false))
        .map(PeerId::value)
        .containsExactly("new", "older");
    assertThat(SpanComparison.askedFirst(pins, 5, /* isOwnCopy= */ true))
        .map(PeerId::value)
        .containsExactly("new", "older", "oldest");
  }

  @Test
  @DisplayName("an empty replica is confirmed only if a majority is known to be empty")
  void emptyReplica() {
    var empty = new ReplicaComparison.Pinned(1, 1, 0, false);
    var filled = new ReplicaComparison.Pinned(1, 1, 1, false);

    assertThat(SpanComparison.verdictIfEmpty(true, List.of(empty), 3))
        .isEqualTo(ComparisonResult.UNKNOWN);
    assertThat(SpanComparison.verdictIfEmpty(false, List.of(), 1))
        .isEqualTo(ComparisonResult.SOUND);
    assertThat(SpanComparison.verdictIfEmpty(false, List.of(empty), 3))
        .isEqualTo(ComparisonResult.SOUND);
    assertThat(SpanComparison.verdictIfEmpty(false, List.of(), 3))
        .isEqualTo(ComparisonResult.UNKNOWN);
    assertThat(SpanComparison.verdictIfEmpty(false, List.of(empty), 4))
        .isEqualTo(ComparisonResult.UNKNOWN);
    assertThat(SpanComparison.verdictIfEmpty(false, List.of(empty, filled), 3))
        .isEqualTo(ComparisonResult.UNKNOWN);
  }

  @Test
  @DisplayName("the messages keep their format")
  void format() {
    var key = Bytes.wrap(new byte[] {1, 2});
    Map.of(
            "scrub/pin", new ReplicaComparison.Pin("g", PeerId.of("s1")),
            "scrub/pinned", new ReplicaComparison.Pinned(-1, -2, 3, true),
            "scrub/read", new ReplicaComparison.Read(-1, 4, key, 7),
            "scrub/digest", new PinnedHandle.Digest(-5, 6, Optional.of(key)))
        .forEach(GoldenFile::assertRecord);
  }

  @Test
  @DisplayName("a comparison does not wait for a lagging replica once it has enough replies")
  void laggingReplica() {
    var calls =
        Map.of(
            PeerId.of("s2"),
            new CompletableFuture<String>(),
            PeerId.of("s3"),
            CompletableFuture.completedFuture("a"));

    assertThat(SpanComparison.replies(calls, some -> some.contains("a")))
        .isCompletedWithValue(Map.of(PeerId.of("s3"), "a"));
  }

  @ParameterizedTest
  @CsvSource({
    "SOUND SOUND UNKNOWN, UNKNOWN, 2",
    "SOUND DISPUTED SOUND, DISPUTED, 0",
    "SOUND SOUND, SOUND, 0"
  })
  @DisplayName("a comparison continues at the first span that was not sound, unless it has ended")
  void position(String spans, ComparisonResult expected, int nextSpan) {
    var verdicts = spans.split(" ");
    var position = new AtomicInteger(); // The length of a key is the number of its span.
    var results = new ArrayList<ComparisonResult>();
    var check =
        new KeyCheck(
            Bytes.EMPTY,
            from ->
                CompletableFuture.completedFuture(
                    new ReplicaComparison.Span(
                        ComparisonResult.valueOf(verdicts[from.size()]),
                        1,
                        Optional.of(Bytes.wrap(new byte[from.size() + 1]))
                            .filter(next -> next.size() < verdicts.length))),
            key -> position.set(key.size()),
            results::add);

    while (results.isEmpty()) {
      check.step(size -> {});
    }

    assertThat(results).containsExactly(expected);
    assertThat(position).hasValue(nextSpan);
  }

  @Test
  @DisplayName("the position of an interrupted comparison does not pass a difference")
  void positionAfterDifference() {
    position("SOUND DISPUTED SOUND UNKNOWN", ComparisonResult.DISPUTED, 1);
  }
}
