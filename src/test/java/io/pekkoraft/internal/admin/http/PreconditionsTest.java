package io.pekkoraft.internal.admin.http;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.pekkoraft.internal.admin.http.EntityTags.EntityTag;
import java.util.List;
import java.util.Optional;
import org.apache.pekko.http.javadsl.model.HttpRequest;
import org.apache.pekko.http.javadsl.model.headers.EntityTagRanges;
import org.apache.pekko.http.javadsl.model.headers.IfMatch;
import org.apache.pekko.http.javadsl.model.headers.RawHeader;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class PreconditionsTest {
  @Test
  @DisplayName("header lines with the same name, ignoring case, form one list (RFC 9110 §5.3)")
  void joinsLines() {
    var request =
        HttpRequest.PUT("/")
            .withHeaders(
                List.of(
                    RawHeader.create("If-Match", "\"1\""), RawHeader.create("if-match", "\"2\"")));
    assertThat(Preconditions.of(request))
        .isEqualTo(
            new Preconditions(
                Optional.of(
                    new EntityTags(false, List.of(EntityTag.strong("1"), EntityTag.strong("2")))),
                Optional.empty()));
  }

  @Test
  @DisplayName("a header that Pekko HTTP has already parsed is accepted")
  void takesParsedHeaders() {
    var request = HttpRequest.GET("/").addHeader(IfMatch.create(EntityTagRanges.ALL));
    assertThat(Preconditions.of(request).ifMatch()).contains(new EntityTags(true, List.of()));
  }

  @Test
  @DisplayName(
      "a request with a malformed header is rejected with 400, and the problem names the header")
  void rejectsMalformed() {
    var request = HttpRequest.PUT("/").addHeader(RawHeader.create("If-None-Match", "5"));
    assertThatThrownBy(() -> Preconditions.of(request))
        .isInstanceOfSatisfying(
            ProblemException.class,
            rejection -> {
              assertThat(rejection.problem().status().intValue()).isEqualTo(400);
              assertThat(rejection.problem().detail()).contains("If-None-Match", "position 1");
            });
  }
}
