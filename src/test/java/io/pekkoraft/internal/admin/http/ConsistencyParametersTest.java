package io.pekkoraft.internal.admin.http;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.pekkoraft.ReadConsistency;
import java.time.Duration;
import org.apache.pekko.http.javadsl.model.HttpRequest;
import org.apache.pekko.http.javadsl.model.StatusCodes;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ConsistencyParametersTest {
  private static ReadConsistency consistencyOf(String query) {
    return ConsistencyParameters.of(HttpRequest.GET("/kv/k" + query));
  }

  @Test
  @DisplayName("the query parameter 'read' selects the consistency; the default is linearizable")
  void kinds() {
    assertThat(consistencyOf("")).isEqualTo(ReadConsistency.linearizable());
    assertThat(consistencyOf("?read=linearizable")).isEqualTo(ReadConsistency.linearizable());
    assertThat(consistencyOf("?read=lease&x=y")).isEqualTo(ReadConsistency.lease());
    assertThat(consistencyOf("?read=follower")).isEqualTo(ReadConsistency.follower());
  }

  @Test
  @DisplayName(
      "the maximum age of a stale read is in milliseconds or seconds, and one second by default")
  void stale() {
    assertThat(consistencyOf("?read=stale"))
        .isEqualTo(ReadConsistency.stale(Duration.ofSeconds(1)));
    assertThat(consistencyOf("?max-age=500ms&read=stale"))
        .isEqualTo(ReadConsistency.stale(Duration.ofMillis(500)));
    assertThat(consistencyOf("?read=stale&max-age=0ms"))
        .isEqualTo(ReadConsistency.stale(Duration.ZERO));
    assertThat(consistencyOf("?read=stale&max-age=999999999s"))
        .isEqualTo(ReadConsistency.stale(Duration.ofSeconds(999_999_999)));
  }

  @ParameterizedTest
  @DisplayName(
      "invalid parameters are rejected, because ignoring them could weaken the consistency")
  @ValueSource(
      strings = {
        "?read=",
        "?read=LEASE",
        "?read=eventual",
        "?read=stale&read=stale",
        "?read=stale&max-age=",
        "?read=stale&max-age=5",
        "?read=stale&max-age=-5s",
        "?read=stale&max-age=1.5s",
        "?read=stale&max-age=9999999999s",
        "?read=stale&max-age=1s&max-age=2s",
        "?read=follower&max-age=1s",
        "?max-age=1s"
      })
  void invalid(String query) {
    assertThatThrownBy(() -> consistencyOf(query))
        .isInstanceOfSatisfying(
            ProblemException.class,
            rejection ->
                assertThat(rejection.problem().status()).isEqualTo(StatusCodes.BAD_REQUEST));
  }
}
