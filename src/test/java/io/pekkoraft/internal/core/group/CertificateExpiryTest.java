package io.pekkoraft.internal.core.group;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.time.Instant;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class CertificateExpiryTest {
  @Test
  @DisplayName("the warning begins a week before the expiry, and continues after it")
  void period() {
    var expiry = Instant.parse("2030-05-08T12:00:00Z");
    var weekBefore = expiry.minus(Duration.ofDays(7));

    assertThat(CertificateExpiry.warning(expiry, weekBefore)).isEmpty();
    assertThat(CertificateExpiry.warning(expiry, weekBefore.plusSeconds(1)))
        .contains("expires at 2030-05-08T12:00:00Z");
    assertThat(CertificateExpiry.warning(expiry, expiry.plusSeconds(1)))
        .contains("expired at 2030-05-08T12:00:00Z");
  }
}
