package io.pekkoraft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.pekkoraft.admin.LogPosition;
import io.pekkoraft.internal.core.common.util.Bytes;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class ValueTypesTest {
  @ParameterizedTest(
      name = "index {0}, term {1} is at least as up to date as index {2}, term {3}: {4}")
  @DisplayName("§5.4.1 log positions are compared by term, and then by index")
  @CsvSource({
    "5, 2,  5, 2, true",
    "6, 2,  5, 2, true",
    "4, 2,  5, 2, false",
    "1, 3,  9, 2, true",
    "9, 2,  1, 3, false",
    "0, 0,  0, 0, true",
    "0, 0,  1, 1, false",
  })
  void upToDate(long index, long term, long otherIndex, long otherTerm, boolean isUpToDate) {
    var own = new LogPosition(Term.of(term), LogIndex.of(index));
    var other = new LogPosition(Term.of(otherTerm), LogIndex.of(otherIndex));
    assertThat(own.isAtLeastAsUpToDateAs(other)).isEqualTo(isUpToDate);
  }

  @ParameterizedTest
  @DisplayName("the error for an invalid peer id names the allowed characters")
  @ValueSource(strings = {"", "a b", "a/b", "ü", "$a", "x\n", ".", ".."})
  void invalidPeerIds(String value) {
    assertThatThrownBy(() -> PeerId.of(value))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining("1 to 64 ASCII letters");
  }

  @Test
  @DisplayName("a peer id has at most 64 characters")
  void longPeerIds() {
    assertThat(PeerId.of("a".repeat(64)).value()).hasSize(64);
    assertThatThrownBy(() -> PeerId.of("a".repeat(65)))
        .isInstanceOf(IllegalArgumentException.class);
  }

  @Test
  @DisplayName("terms and log indexes are not negative")
  void negative() {
    assertThatThrownBy(() -> Term.of(-1)).isInstanceOf(IllegalArgumentException.class);
    assertThatThrownBy(() -> LogIndex.of(-1)).isInstanceOf(IllegalArgumentException.class);
    assertThatThrownBy(LogIndex.ZERO::previous).isInstanceOf(IllegalArgumentException.class);
  }

  @Test
  @DisplayName("ranges of bytes are equal if their content is equal")
  void equalBytes() {
    var slice = new Bytes(new byte[] {9, 1, 2, 9}, 1, 2);
    assertThat(slice).isEqualTo(Bytes.wrap(new byte[] {1, 2}));
    assertThat(slice).hasSameHashCodeAs(Bytes.wrap(new byte[] {1, 2}));
    assertThat(slice).isNotEqualTo(Bytes.wrap(new byte[] {1, 3}));
  }
}
