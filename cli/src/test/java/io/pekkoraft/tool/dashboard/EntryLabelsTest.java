package io.pekkoraft.tool.dashboard;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class EntryLabelsTest {
  @Test
  @DisplayName("invisible characters in a label are escaped")
  void escapesInvisibleCharacters() {
    assertThat(EntryLabels.printable("put a\nb\u0000")).isEqualTo("put a\\nb\\u0000");
  }

  @Test
  @DisplayName("a label is cut after 48 characters; a surrogate pair counts as one character")
  void cutsLongLabel() {
    assertThat(EntryLabels.printable("\uD83D\uDE00".repeat(48)))
        .isEqualTo("\uD83D\uDE00".repeat(48));
    assertThat(EntryLabels.printable("x".repeat(49))).isEqualTo("x".repeat(48) + "\u2026");
  }
}
