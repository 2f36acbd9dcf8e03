package io.pekkoraft.internal.core.common.util;

import static org.assertj.core.api.Assertions.assertThatNoException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class SupportedStackTest {
  @ParameterizedTest
  @DisplayName("an unsupported version is refused by its name")
  @CsvSource({
    "1.0.2, 2.13.12, Pekko 1.0.2",
    "1.8.0, 2.13.18, Pekko 1.8.0",
    "1.10.0, 2.13.18, Pekko 1.10.0",
    "2.0.0, 2.13.18, Pekko 2.0.0",
    "2.2.0, 2.13.18, Pekko 2.2.0",
    "2.0.0-M1, 2.13.18, Pekko 2.0.0-M1",
    "1.1.5, 2.12.20, Scala 2.12.20"
  })
  void versions(String pekko, String scala, String named) {
    assertThatThrownBy(() -> SupportedStack.requireVersions(pekko, scala))
        .hasMessageContaining(named);
  }

  @ParameterizedTest
  @DisplayName("each supported version of Pekko is accepted")
  @ValueSource(strings = {"1.0.3", "1.1.0", "1.7.1", "2.1.0", "2.1.12"})
  void supportedVersions(String pekko) {
    assertThatNoException().isThrownBy(() -> SupportedStack.requireVersions(pekko, "2.13.18"));
  }

  @Test
  @DisplayName("projections are refused only on Pekko 2, with the cause")
  void projections() {
    SupportedStack.requireForProjections("1.7.0");
    assertThatThrownBy(() -> SupportedStack.requireForProjections("2.1.0"))
        .hasMessageContainingAll("Pekko 2.1.0", "Pekko Projection 1.x");
  }
}
