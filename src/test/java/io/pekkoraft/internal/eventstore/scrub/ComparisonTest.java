package io.pekkoraft.internal.eventstore.scrub;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.pekkoraft.GoldenFile;
import io.pekkoraft.PeerId;
import io.pekkoraft.internal.common.util.Bytes;
import io.pekkoraft.internal.eventstore.replica.Mutations;
import io.pekkoraft.internal.eventstore.replica.PinnedView;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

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
  void majority(String answers, int replicas, Verdict expected) {
    var all =
        answers
            .chars()
            .mapToObj(
                it ->
                    new Verdict.Answer<>(
                        (char) Character.toLowerCase(it), Character.isUpperCase(it)))
            .toList();

    assertThat(Verdict.of('a', all, replicas)).isEqualTo(expected);
  }

  @Test
  @DisplayName("a copy and its source do not outvote the third replica")
  void copyAndSource() {
    majority("abB", 3, Verdict.DISPUTED);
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

    assertThat(ReplicaComparison.askedFirst(pins, 5, /* isOwnCopy= */ false))
        .map(PeerId::value)
        .containsExactly("new", "older");
    assertThat(ReplicaComparison.askedFirst(pins, 5, /* isOwnCopy= */ true))
        .map(PeerId::value)
        .containsExactly("new", "older", "oldest");
  }

  @Test
  @DisplayName("the messages keep their format")
  void format() {
    var key = Bytes.wrap(new byte[] {1, 2});
    Map.of(
            "scrub/pin", new ReplicaComparison.Pin("g", PeerId.of("s1")),
            "scrub/pinned", new ReplicaComparison.Pinned(-1, -2, 3, true),
            "scrub/read", new ReplicaComparison.Read(-1, 4, key, 7),
            "scrub/digest", new PinnedView.Digest(-5, 6, Optional.of(key)))
        .forEach(GoldenFile::assertRecord);
  }

  @Test
  @DisplayName("the comparison for a backup keeps pace with it, and fails it at an outvoted span")
  void export() {
    var check =
        new ExportCheck(
            "g",
            (from, bytes, known) ->
                new ReplicaComparison.Span(
                    from.size() < 2 ? Verdict.SOUND : Verdict.OUTVOTED,
                    1,
                    Optional.of(Bytes.wrap(new byte[from.size() + 1]))),
            Runnable::run);

    check.compareThrough(Bytes.wrap(new byte[1]));

    assertThatThrownBy(() -> check.compareThrough(Bytes.wrap(new byte[2])))
        .hasMessageContaining("differs");
  }

  /** A backup has spans from the keys 0 and 2, and the rest from 4. Returns what is compared. */
  private static List<String> comparedForBackup(int keysPerSpan, int outvoted) {
    var compared = new ArrayList<String>();
    var check =
        new ExportCheck(
            "g",
            (from, bytes, known) -> {
              var key = from.size() == 0 ? 0 : from.toArray()[0];
              compared.add(key + (known.isPresent() ? " known" : " read"));
              return new ReplicaComparison.Span(
                  key == outvoted ? Verdict.OUTVOTED : Verdict.SOUND,
                  1,
                  Optional.of(at(key + keysPerSpan)));
            },
            Runnable::run);
    var puts = Mutations.builder().put(new byte[1], new byte[ExportCheck.SPAN_BYTES / 2]).build();
    for (var key = 1; key <= 5; key++) {
      check.add(new PinnedView.Page(puts, at(key)));
    }
    check.add(new PinnedView.Page(Mutations.NONE, at(5)));
    return compared;
  }

  @Test
  @DisplayName(
      "a backup offers the digests of its pages, and leaves no gap if the spans have changed")
  void knownDigests() {
    assertThat(comparedForBackup(2, -1)).containsExactly("0 known", "2 known", "4 read");
    assertThat(comparedForBackup(3, -1)).containsExactly("0 known", "2 known", "5 read");
    assertThat(comparedForBackup(1, -1))
        .containsExactly("0 known", "1 read", "2 known", "3 read", "4 read", "5 read");
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1, 2, 3, 4, 5})
  @DisplayName("a backup does not reach its end if any span is outvoted")
  void outvotedInBackground(int key) {
    assertThatThrownBy(() -> comparedForBackup(1, key)).hasMessageContaining("differs");
  }

  private static Bytes at(int key) {
    return Bytes.wrap(new byte[] {(byte) key});
  }

  @Test
  @DisplayName("a comparison does not wait for a lagging replica once it has enough replies")
  void laggingReplica() {
    var lagging = new CompletableFuture<String>().completeOnTimeout("late", 1, TimeUnit.MINUTES);
    var calls =
        Map.of(PeerId.of("s2"), lagging, PeerId.of("s3"), CompletableFuture.completedFuture("a"));

    assertThat(ReplicaComparison.await(calls, some -> some.contains("a"))).hasSize(1);
  }
}
