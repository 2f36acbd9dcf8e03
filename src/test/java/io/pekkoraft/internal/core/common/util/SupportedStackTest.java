package io.pekkoraft.internal.core.common.util;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SupportedStackTest {
  @ParameterizedTest
  @DisplayName("an unsupported version is refused by its name")
  @CsvSource({
    "1.0.2, 2.13.12, Pekko 1.0.2",
    "2.0.0-M1, 2.13.18, Pekko 2.0.0-M1",
    "1.1.5, 2.12.20, Scala 2.12.20"
  })
  void versions(String pekko, String scala, String named) {
    assertThatThrownBy(() -> SupportedStack.requireVersions(pekko, scala))
        .hasMessageContaining(named);
  }
}
