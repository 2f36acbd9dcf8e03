package io.pekkoraft.internal.core.raft.rules.apply;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.pekkoraft.KeyedMachine;
import io.pekkoraft.Keys;
import io.pekkoraft.LogIndex;
import io.pekkoraft.internal.core.raft.rules.apply.NotificationBuffer.Gap;
import io.pekkoraft.internal.core.raft.rules.apply.NotificationBuffer.Page;
import io.pekkoraft.internal.core.raft.rules.log.EntryTimestamp;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/** Tests what a subscriber of some keys reads from a buffer that has discarded or lost values. */
class NotificationBufferTest {
  private NotificationBuffer buffer = NotificationBuffer.EMPTY;

  private void publish(long capacity, List<String> keys) {
    var effect = KeyedMachine.noChange();
    for (var key : keys) {
      effect = effect.thenPublish(key, "value");
    }
    var index = buffer.lastPublished().next();
    buffer =
        buffer.with(PublishedValues.of(index, effect.thenReply(""), new TextCodec()), capacity);
  }

  private static String randomKey(SplittableRandom random, int minLength) {
    return IntStream.range(0, minLength + random.nextInt(5))
        .mapToObj(_ -> "abcdefgh".charAt(random.nextInt(8)) + "")
        .reduce("", String::concat);
  }

  @Test
  @DisplayName("however many keys were discarded, a read gives all selected values or a gap")
  void neverSkips() {
    var random = new SplittableRandom(1);
    var history = new ArrayList<List<String>>();
    for (var i = 0; i < 3000; i++) {
      history.add(
          Stream.generate(() -> randomKey(random, 2)).limit(1 + random.nextInt(3)).toList());
      publish(10_000, history.getLast());
    }
    assertThat(buffer.discarded()).hasSizeLessThan(4 * KeyRange.MAX_MERGED);

    var pages = 0;
    for (var i = 0; i < 500; i++) {
      var key = randomKey(random, 1);
      var keys = random.nextBoolean() ? Keys.exact(key) : Keys.prefix(key);
      var after = 3000 - random.nextInt(1500);
      if (buffer.read(keys, LogIndex.of(after)) instanceof Page page) {
        pages++;
        assertThat(page.through()).isEqualTo(buffer.lastPublished());
        assertThat(page.notifications().stream().map(it -> (int) it.index().value()).toList())
            .isEqualTo(
                IntStream.rangeClosed(after + 1, 3000)
                    .filter(index -> history.get(index - 1).stream().anyMatch(keys::matches))
                    .boxed()
                    .toList());
      }
    }
    assertThat(pages).isBetween(50, 450);
  }

  private void advancePeriods(long from, long to) {
    var period = NotificationBuffer.AGE_PERIOD_MILLIS;
    buffer =
        RuntimeState.INITIAL
            .at(new EntryTimestamp(from * period, 0), true)
            .withNotifications(buffer)
            .at(new EntryTimestamp(to * period, 0), true)
            .notifications();
  }

  @Test
  @DisplayName("a value is discarded after one to two periods, which fails only its subscribers")
  void age() {
    publish(10_000, List.of("deleted"));
    advancePeriods(0, 1);
    publish(10_000, List.of("recent"));
    assertThat(buffer.buffered()).hasSize(2);

    advancePeriods(1, 2);
    assertThat(buffer.buffered()).flatMap(PublishedValues::keys).containsExactly("recent");
    assertThat(buffer.read(Keys.exact("deleted"), LogIndex.ZERO)).isInstanceOf(Gap.class);
    assertThat(buffer.read(Keys.exact("recent"), LogIndex.ZERO)).isInstanceOf(Page.class);

    publish(10_000, List.of("last"));
    advancePeriods(2, 4);
    assertThat(buffer.buffered()).isEmpty();
    assertThat(buffer.lastPublished()).isEqualTo(LogIndex.of(3));
  }

  @Test
  @DisplayName("a quiet prefix stays apart from thousands of discarded keys on both sides")
  void quietPrefix() {
    publish(1, List.of("/config/x"));
    for (var i = 0; i < 3000; i++) {
      publish(1, List.of("/apps/" + i, "/pods/" + i));
    }
    assertThat(buffer.read(Keys.prefix("/config/"), LogIndex.of(1)))
        .isEqualTo(new Page(List.of(), LogIndex.of(3001)));
    assertThat(buffer.read(Keys.prefix("/config/"), LogIndex.ZERO)).isInstanceOf(Gap.class);
  }

  @Test
  @DisplayName("a command beyond 4 MiB loses its last values, and displaces no earlier ones")
  void hugeCommand() {
    publish(8 << 20, List.of("/config/x"));
    publish(
        8 << 20,
        IntStream.range(0, 10_000).mapToObj(i -> "/pods/" + i + "x".repeat(1000)).toList());

    assertThat(((Page) buffer.read(Keys.prefix("/config/"), LogIndex.ZERO)).notifications())
        .hasSize(1);
    assertThat(((Page) buffer.read(Keys.prefix("/pods/0x"), LogIndex.ZERO)).notifications())
        .hasSize(1);
    assertThat(
            ((Gap) buffer.read(Keys.prefix("/pods/9999x"), LogIndex.ZERO))
                .loss()
                .orElseThrow()
                .problem())
        .contains("the limit is 4194304");
  }

  @Test
  @DisplayName("a read far behind ends early, and says how far it has come")
  void boundedRead() {
    for (var i = 0; i < 5; i++) {
      publish(8 << 20, Collections.nCopies(NotificationBuffer.MAX_KEYS_PER_READ / 4, "busy"));
    }
    assertThat(buffer.read(Keys.exact("quiet"), LogIndex.ZERO))
        .isEqualTo(new Page(List.of(), LogIndex.of(4)));
  }

  @Test
  @DisplayName("a key that is too long, or a prefix that cannot be sent, is refused")
  void invalidKeys() {
    var tooLong = "x".repeat(Keys.MAX_LENGTH + 1);
    assertThatIllegalArgumentException().isThrownBy(() -> publish(1, List.of(tooLong)));
    assertThatIllegalArgumentException().isThrownBy(() -> Keys.prefix(tooLong));
    assertThatIllegalArgumentException().isThrownBy(() -> Keys.prefix("😀".substring(0, 1)));
    assertThat(Keys.prefix("😀").matches("😀!")).isTrue();
  }
}
