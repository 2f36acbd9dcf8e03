package io.pekkoraft.internal.admin.http;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.pekkoraft.PeerId;
import java.util.OptionalLong;
import org.apache.pekko.http.javadsl.model.HttpRequest;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class JsonBodyTest {
  private static JsonBody body(String text) {
    return JsonBody.of(HttpRequest.POST("/raft/x").withEntity(text), "to", "add", "from");
  }

  @Test
  @DisplayName("peers and optional numbers may be missing, and so may the body")
  void missingFields() {
    for (var empty : new String[] {"", "{}", " { } "}) {
      assertThat(body(empty).peer("to")).isEmpty();
      assertThat(body(empty).peers("add")).isEmpty();
      assertThat(body(empty).optionalNumber("from")).isEmpty();
    }
  }

  @Test
  @DisplayName("a field can be read as a peer id, a list of peer ids or a number")
  void fields() {
    var body = body("{\"to\": \"p2\", \"add\": [\"p5\", \"p4\"], \"from\": 17}");
    assertThat(body.peer("to")).contains(PeerId.of("p2"));
    assertThat(body.peers("add")).containsExactly(PeerId.of("p4"), PeerId.of("p5"));
    assertThat(body.optionalNumber("from")).isEqualTo(OptionalLong.of(17));
  }

  @ParameterizedTest
  @DisplayName("a body that is not one JSON object with distinct, known fields is rejected")
  @ValueSource(
      strings = {
        "{",
        "null",
        "[]",
        "7",
        "\"p2\"",
        "{} {}",
        "{\"too\": \"p2\"}",
        "{\"to\": 1, \"to\": 1}"
      })
  void noObject(String text) {
    assertRejected(() -> body(text), 400);
  }

  @Test
  @DisplayName("a body in an unsupported encoding is rejected")
  void unsupportedEncoding() {
    assertRejected(() -> body("\0{\0\0"), 400);
  }

  @ParameterizedTest
  @DisplayName("a field with an invalid value is rejected")
  @ValueSource(
      strings = {
        "{\"to\": null, \"add\": null, \"from\": null}",
        "{\"to\": 2, \"add\": \"p4\", \"from\": \"17\"}",
        "{\"to\": [\"p2\"], \"add\": [4], \"from\": -1}",
        "{\"to\": \"\", \"add\": [\"\"], \"from\": 1.5}",
        "{\"to\": \"a/b\", \"add\": [\"p4\", \"p4\"], \"from\": 1e99}"
      })
  void invalidValue(String text) {
    assertRejected(() -> body(text).peer("to"), 400);
    assertRejected(() -> body(text).peers("add"), 400);
    assertRejected(() -> body(text).optionalNumber("from"), 400);
  }

  @Test
  @DisplayName("a body above the size limit is rejected with 413")
  void tooLarge() {
    assertRejected(() -> body(" ".repeat(JsonBody.MAX_BYTES - 1) + "{}"), 413);
  }

  @Test
  @DisplayName("a deeply nested body is rejected with 400")
  void deeplyNested() {
    assertRejected(() -> body("[".repeat(JsonBody.MAX_BYTES)), 400);
  }

  private static void assertRejected(Runnable reading, int status) {
    assertThatThrownBy(reading::run)
        .isInstanceOfSatisfying(
            ProblemException.class,
            rejection -> assertThat(rejection.problem().status().intValue()).isEqualTo(status));
  }
}
