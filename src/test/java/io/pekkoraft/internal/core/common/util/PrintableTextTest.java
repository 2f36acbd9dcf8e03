package io.pekkoraft.internal.core.common.util;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.pekkoraft.PeerId;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class PrintableTextTest {
  private static final String FORGED_LOG_LINE =
      "x\n12:00 ERROR forged line\u001B[2J\u009B\u202E\u2028";

  @Test
  @DisplayName("control characters are escaped and letters are kept")
  void escapesControlCharacters() {
    assertThat(PrintableText.line(FORGED_LOG_LINE))
        .isEqualTo("x\\n12:00 ERROR forged line\\u001b[2J\\u009b\\u202e\\u2028");
    assertThat(PrintableText.line("Zoë \uD83C\uDF9F \u0663")).isEqualTo("Zoë \uD83C\uDF9F \u0663");
    assertThat(PrintableText.isPrintable(FORGED_LOG_LINE)).isFalse();
  }

  @Test
  @DisplayName("an array is shown by its content, and any other value by its toString")
  void showsArrays() {
    assertThat(PrintableText.of(new byte[] {10, -1})).isEqualTo("2 bytes: 0aff");
    assertThat(PrintableText.of(new byte[0])).isEqualTo("0 bytes");
    assertThat(PrintableText.of(new long[] {1, 2})).isEqualTo("[1, 2]");
    assertThat(PrintableText.of(new String[][] {{"a"}, {}})).isEqualTo("[[a], []]");
    assertThat(PrintableText.of("text")).isEqualTo("text");
  }

  @Test
  @DisplayName("lines() keeps line feeds and escapes the other control characters")
  void linesKeepsLineFeeds() {
    assertThat(PrintableText.lines("a\nb\r\u001B")).isEqualTo("a\nb\\r\\u001b");
  }

  @Test
  @DisplayName("an unpaired surrogate is escaped, and a surrogate pair is printable")
  void escapesUnpairedSurrogate() {
    assertThat(PrintableText.line("half \uD83C")).isEqualTo("half \\ud83c");
    assertThat(PrintableText.isPrintable("half \uD83C")).isFalse();
    assertThat(PrintableText.isPrintable("whole \uD83C\uDF9F")).isTrue();
  }

  @Test
  @DisplayName("the error for an invalid id escapes its control characters")
  void errorForInvalidIdIsEscaped() {
    assertThatThrownBy(() -> PeerId.of("p1\nERROR"))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining("p1\\nERROR");
  }
}
