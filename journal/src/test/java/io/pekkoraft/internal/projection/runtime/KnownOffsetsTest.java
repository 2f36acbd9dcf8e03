package io.pekkoraft.internal.projection.runtime;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.pekkoraft.internal.projection.state.ProjectionState;
import io.pekkoraft.internal.projection.state.ProjectionState.Header;
import io.pekkoraft.internal.projection.state.ProjectionState.Origin;
import io.pekkoraft.internal.projection.state.ProjectionState.Pause;
import io.pekkoraft.internal.projection.state.ProjectionState.StoredOffset;
import io.pekkoraft.internal.projection.state.SourcePositions;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.apache.pekko.projection.MergeableOffset;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import scala.jdk.javaapi.CollectionConverters;

/**
 * Tests how {@link KnownOffsets} tracks the offsets of one run (execution) of a projection instance
 * with a Kafka-like source. The source has a single partition, which moves to a competing run,
 * called the rival, and back.
 */
class KnownOffsetsTest {
  private static final long RUN = 1;
  private static final long RIVAL = 2;
  private static final long OPERATOR = 0;

  private KnownOffsets known = ofRun(/* isExact= */ true);

  private static KnownOffsets ofRun(boolean isExact) {
    return new KnownOffsets(
        offset -> SourcePositions.payloadOf((Long) offset),
        payload -> SourcePositions.numberOf(payload).orElseThrow(),
        "1",
        isExact);
  }

  private static MergeableOffset<Long> at(long offset) {
    return new MergeableOffset<>(
        scala.collection.immutable.Map.from(CollectionConverters.asScala(Map.of("a", offset))));
  }

  private static ProjectionState stored(long offset, long revision, long run) {
    var partition =
        new StoredOffset("a", true, revision, run, Optional.of(SourcePositions.payloadOf(offset)));
    var header = new Header(1, Origin.CREATED, new Pause(false, 0));
    return new ProjectionState("p", header, Optional.empty(), List.of(), List.of(partition));
  }

  /** Returns the records that go on to the handler. */
  private List<Long> deliver(long... records) {
    return LongStream.of(records).filter(it -> known.receive(at(it), it)).boxed().toList();
  }

  /** Returns the revision that the commit writes. The store accepts only its next one. */
  private long commit(long offset) {
    var next = known.after(Stream.of(at(offset)), RUN).get(0);
    known.put(next);
    return next.revision();
  }

  @Test
  @DisplayName("a partition that is read again yields only new records, also across gaps")
  void replay() {
    for (var isExact : List.of(true, false)) {
      known = ofRun(isExact);
      known.learn(stored(2, 1, RIVAL));

      assertThat(deliver(0, 1, 2, 3, 7, 7, 0, 3, 7, 9)).containsExactly(3L, 7L, 9L);
      assertThat(known.latest()).contains(at(9));
    }
  }

  @Test
  @DisplayName(
      "a partition that comes back continues behind the rival's records, without a restart")
  void comesBack() {
    deliver(1, 2);
    commit(2);

    known.learnPartitions(stored(5, 4, RIVAL));

    assertThat(known.latest()).contains(at(5));
    assertThat(deliver(3, 4, 5, 6)).containsExactly(6L);
    assertThat(commit(6)).isEqualTo(5);
  }

  @Test
  @DisplayName("the store refuses the records that a rival has committed while they were waiting")
  void overtaken() {
    deliver(1, 2);
    commit(1);

    known.learnPartitions(stored(5, 4, RIVAL));

    assertThat(commit(2)).isNotEqualTo(5);
  }

  @Test
  @DisplayName("a read that is older than a commit or than another read changes nothing")
  void lateRead() {
    known.learnPartitions(stored(5, 4, RIVAL));
    known.learnPartitions(stored(2, 1, OPERATOR));
    deliver(6, 7);
    commit(6);
    commit(7);

    known.learnPartitions(stored(6, 5, RUN));

    assertThat(deliver(6, 7, 8)).containsExactly(8L);
    assertThat(commit(8)).isEqualTo(7);
  }

  @Test
  @DisplayName("an at-least-once run follows a rival forward, but not back")
  void atLeastOnce() {
    known = ofRun(/* isExact= */ false);
    deliver(1, 2);

    known.learnPartitions(stored(5, 4, RIVAL));
    known.learnPartitions(stored(3, 5, RIVAL));

    assertThat(deliver(3, 4, 5, 6)).containsExactly(6L);
  }

  @Test
  @DisplayName("an offset that an operator has set ends the run, so that no record is dropped")
  void rewound() {
    known.learn(stored(5, 1, RIVAL));

    assertThatThrownBy(() -> known.learnPartitions(stored(2, 2, OPERATOR)))
        .hasMessageContaining("was set");
  }

  @Test
  @DisplayName("the parts of a split record are never dropped in silence")
  void splitRecord() {
    for (var isExact : List.of(true, false)) {
      known = ofRun(isExact);
      known.receive(at(1), "first part");

      assertThat(known.receive(at(1), "second part")).isTrue();
    }
  }

  @Test
  @DisplayName("a record that a later one has overtaken is told from those of a replay")
  void overtakenRecord() {
    known.learn(stored(2, 1, RIVAL));
    deliver(3, 6);
    commit(6);
    known.learnPartitions(stored(9, 4, RIVAL));
    deliver(10);

    assertThat(LongStream.range(0, 12).filter(it -> known.wasOvertaken(at(it))))
        .containsExactly(4L, 5L);
  }
}
