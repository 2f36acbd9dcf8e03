package io.pekkoraft.internal.core.raft.rules.read;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.LogIndex;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class ReadIndexTest {
  private static final int MAX_ROUNDS = 2;

  private final ReadIndex<String> reads = new ReadIndex<>(MAX_ROUNDS, _ -> 1);
  private final List<String> answered = new ArrayList<>();

  private void applied(long index) {
    reads.applied(LogIndex.of(index), answered::add);
  }

  @Test
  @DisplayName("a read waits for a round that begins after the read has arrived")
  void waitsForLaterRound() {
    reads.add("a");
    reads.begin(5);
    reads.add("b");
    reads.confirmed(4, LogIndex.ZERO);
    applied(9);
    assertThat(answered).isEmpty();

    reads.confirmed(5, LogIndex.ZERO);
    applied(9);
    assertThat(answered).containsExactly("a");
  }

  @Test
  @DisplayName("reads that arrive during a round share the next one")
  void oneRoundAtATime() {
    reads.add("a");
    assertThat(reads.needsRound()).isTrue();

    reads.begin(1);
    reads.add("b");
    reads.add("c");
    assertThat(reads.needsRound()).isFalse();

    reads.confirmed(1, LogIndex.ZERO);
    assertThat(reads.needsRound()).isTrue();

    reads.begin(2);
    reads.confirmed(2, LogIndex.ZERO);
    applied(0);
    assertThat(answered).containsExactly("a", "b", "c");
  }

  @Test
  @DisplayName("if many reads wait, further rounds begin, up to the limit")
  void overlappingRounds() {
    reads.add("first");
    reads.begin(1);
    addMany("second", ReadIndex.READS_PER_EXTRA_ROUND - 1);
    assertThat(reads.needsRound()).isFalse();
    reads.add("second");
    assertThat(reads.needsRound()).isTrue();

    reads.begin(2);
    addMany("third", ReadIndex.READS_PER_EXTRA_ROUND);
    assertThat(reads.needsRound()).isFalse();

    reads.confirmed(1, LogIndex.ZERO);
    applied(0);
    assertThat(answered).containsExactly("first");
    assertThat(reads.needsRound()).isTrue();

    reads.begin(3);
    reads.confirmed(3, LogIndex.ZERO);
    applied(0);
    assertThat(answered).hasSize(1 + 2 * ReadIndex.READS_PER_EXTRA_ROUND);
  }

  private void addMany(String read, int count) {
    for (var i = 0; i < count; i++) {
      reads.add(read);
    }
  }

  @Test
  @DisplayName("a confirmed read waits until the entries up to its read index are applied")
  void waitsUntilApplied() {
    reads.add("a");
    reads.begin(1);
    reads.confirmed(1, LogIndex.of(7));
    applied(6);
    assertThat(answered).isEmpty();

    applied(7);
    assertThat(answered).containsExactly("a");
  }

  @Test
  @DisplayName("abandoning refuses all pending reads, whether or not their round is confirmed")
  void abandon() {
    for (var read : List.of("a", "b")) {
      reads.add(read);
      reads.begin(1);
      reads.confirmed(1, LogIndex.of(9));
    }
    reads.add("c");
    reads.begin(2);
    reads.add("d");
    assertThat(reads.size()).isEqualTo(4);

    var refused = new ArrayList<String>();
    reads.abandon(refused::add);
    assertThat(refused).containsExactlyInAnyOrder("a", "b", "c", "d");
    assertThat(reads.size()).isZero();
    assertThat(reads.needsRound()).isFalse();
  }

  @Test
  @DisplayName("removed reads are no longer counted or answered, and the others keep their round")
  void remove() {
    var lists = new ReadIndex<String>(1, String::length);
    List.of("aa", "b").forEach(lists::add);
    lists.begin(1);
    List.of("aaa", "bb").forEach(lists::add);

    assertThat(lists.remove(it -> it.startsWith("a"))).containsExactly("aa", "aaa");
    assertThat(lists.size()).isEqualTo(3);
    assertThat(lists.waiting()).isEqualTo(2);
    lists.confirmed(1, LogIndex.ZERO);
    lists.applied(LogIndex.ZERO, answered::add);
    assertThat(answered).containsExactly("b");
  }
}
