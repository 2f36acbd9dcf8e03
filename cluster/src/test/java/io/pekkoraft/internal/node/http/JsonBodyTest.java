package io.pekkoraft.internal.node.http;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.pekkoraft.LogIndex;
import io.pekkoraft.PeerId;
import io.pekkoraft.internal.ops.adminapi.GroupApi.ChangeMembers;
import java.util.Optional;
import java.util.SortedSet;
import org.apache.pekko.http.javadsl.model.HttpRequest;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class JsonBodyTest {
  record Body(Optional<PeerId> to, SortedSet<PeerId> add, Optional<LogIndex> from) {}

  private static Body body(String text) {
    return JsonBody.of(HttpRequest.POST("/raft/x").withEntity(text), Body.class);
  }

  @Test
  @DisplayName("peers and optional numbers may be missing, and so may the body")
  void missingFields() {
    for (var empty : new String[] {"", "{}", " { } "}) {
      assertThat(body(empty).to()).isEmpty();
      assertThat(body(empty).add()).isEmpty();
      assertThat(body(empty).from()).isEmpty();
    }
  }

  @Test
  @DisplayName("a field can be read as a peer id, a list of peer ids or a number")
  void fields() {
    var body = body("{\"to\": \"p2\", \"add\": [\"p5\", \"p4\"], \"from\": 17}");
    assertThat(body.to()).contains(PeerId.of("p2"));
    assertThat(body.add()).containsExactly(PeerId.of("p4"), PeerId.of("p5"));
    assertThat(body.from()).contains(LogIndex.of(17));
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
  void invalidValue(String text) throws Exception {
    for (var field : new ObjectMapper().readTree(text).properties()) {
      var name = "\"" + field.getKey() + "\"";
      var alone = "{" + name + ":" + field.getValue() + "}";
      assertRejected(() -> body(alone), 400);
      assertThatThrownBy(() -> body(alone)).hasMessageStartingWith(name);
    }
  }

  @Test
  @DisplayName("the error names a missing field, or an unknown one")
  void namesField() {
    assertThatThrownBy(() -> JsonBody.of(HttpRequest.POST("/"), ChangeMembers.class))
        .hasMessage("\"from\" is missing.");
    assertThatThrownBy(() -> body("{\"too\": 1}")).hasMessageContainingAll("\"too\"", "add");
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
