package io.pekkoraft.internal.node.http;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.pekkoraft.RaftException;
import io.pekkoraft.RaftException.CommandFailed;
import io.pekkoraft.RaftException.CommandRefused;
import io.pekkoraft.RaftException.CommandRefused.Reason;
import io.pekkoraft.RaftException.NotLeader;
import io.pekkoraft.RaftException.OutcomeUnknown;
import io.pekkoraft.RaftException.Overloaded;
import io.pekkoraft.RaftException.ResultLost;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.apache.pekko.http.javadsl.model.HttpEntity;
import org.apache.pekko.http.javadsl.model.HttpHeader;
import org.apache.pekko.http.javadsl.model.StatusCodes;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

class HttpProblemTest {
  @ParameterizedTest(name = "{0} is {1}")
  @DisplayName(
      "the type and reason of a failure determine the status, and only 503 has Retry-After")
  @MethodSource
  void mapsFailures(RaftException failure, int status, boolean hasRetryAfter) {
    var problem = HttpProblem.of(failure).orElseThrow();
    assertThat(problem.status().intValue()).isEqualTo(status);
    assertThat(problem.headers().stream().map(HttpHeader::lowercaseName))
        .isEqualTo(hasRetryAfter ? List.of("retry-after") : List.of());
  }

  @Test
  @DisplayName("a request that no leader has served keeps the reason and the advice")
  void keepsTheReason() {
    var reason = "No peer of group kv [n1, n2] has served the request. Check the quorum.";

    assertThat(HttpProblem.of(new NotLeader(reason, Optional.empty())).orElseThrow().detail())
        .endsWith(reason);
    assertThat(HttpProblem.of(new OutcomeUnknown(reason)).orElseThrow().detail()).endsWith(reason);
  }

  static Stream<Arguments> mapsFailures() {
    return Stream.of(
        Arguments.of(new NotLeader(Optional.empty()), 503, true),
        Arguments.of(new Overloaded("full"), 503, true),
        Arguments.of(new OutcomeUnknown("late"), 504, false),
        Arguments.of(new ResultLost("no serializer"), 500, false),
        Arguments.of(new CommandRefused(Reason.RECOVERY_FAILED, "unreadable"), 503, true),
        Arguments.of(new CommandRefused(Reason.EVICTED, "evicted"), 503, true),
        Arguments.of(new CommandRefused(Reason.NO_SUCH_INDEX, "too high"), 422, false),
        Arguments.of(new CommandRefused(Reason.TOO_LARGE, "too large"), 413, false));
  }

  @Test
  @DisplayName(
      "HttpProblem.of is empty for server faults: a failed command, or one without a serializer")
  void serverFaults() {
    assertThat(HttpProblem.of(new CommandFailed("fault", new ArithmeticException()))).isEmpty();
    assertThat(HttpProblem.of(new CommandRefused(Reason.NOT_SERIALIZABLE, "no serializer")))
        .isEmpty();
  }

  @Test
  @DisplayName("a problem is sent as application/problem+json (RFC 9457)")
  void isAProblemDocument() throws Exception {
    var response = HttpProblem.of(StatusCodes.NOT_FOUND, "There is no \"x\".").response();
    assertThat(response.status()).isEqualTo(StatusCodes.NOT_FOUND);
    assertThat(response.entity().getContentType()).hasToString("application/problem+json");
    var json =
        new ObjectMapper().readTree(((HttpEntity.Strict) response.entity()).getData().toArray());
    assertThat(json)
        .isEqualTo(
            new ObjectMapper()
                .readTree(
                    """
                    {"type": "about:blank", "title": "Not Found", "status": 404,
                     "detail": "There is no \\"x\\"."}
                    """));
  }
}
